// Keeps a standby cluster up to date with its source.
//
// Thread: one; blocks. Bounds: one pull or change log in memory; a base copy in a temporary folder.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "node/replication/outcome.h"
#include "node/replication/standby/source.h"

namespace aspen::replication {

struct FollowOptions {
  std::string source;  // as the standby shows it
  // If the cluster is at exactly this revision, data that the source lacks may be discarded.
  std::int64_t replace_revision = 0;
  std::stop_token stop{};
  Progress progress = [](const std::string&) {};
  Meter meter{};
};

enum class FollowEnd : std::uint8_t { stopped, promoted };

// Runs until a stop request or the standby's promotion, and waits out outages of both sides. It
// fails without any change if the cluster is not fit to follow this source.
[[nodiscard]] Outcome<FollowEnd> follow_source(client::Client& standby, StandbySource& source,
                                               const FollowOptions& options);

}  // namespace aspen::replication
