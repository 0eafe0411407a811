// A new cluster out of what a member of a lost one has left: node/storage/data_directory/recover.h.
//
// Thread: one; calls block.
#pragma once

#include <cstdint>
#include <string>

#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

struct RecoverArguments {
  std::string data_directory;
  std::uint64_t given_up = 0;    // the lost cluster's id; 0: only look, and change nothing
  std::uint64_t cluster_id = 0;  // of the new one; 0: a random one
  bool drop_damaged_tail = false;
};
[[nodiscard]] client::Outcome<Report> recover(const RecoverArguments& arguments);

}  // namespace aspen::cli
