// What a command that goes on has besides the cluster: where its rows go, what ends it, and whom it
// tells of its progress.
#pragma once

#include "node/cli/core/feed.h"
#include "node/cli/core/interruption.h"
#include "node/cli/core/report.h"

namespace aspen::cli {

struct Live {
  Feed& feed;
  Interruption& interruption;
  const Progress& progress;
};

}  // namespace aspen::cli
