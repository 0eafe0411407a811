// `aspenctl watch`: one row for each change, until it is interrupted.
//
// Thread: one; blocks.
#pragma once

#include <cstdint>
#include <string>

#include "node/cli/core/live.h"
#include "node/client/client.h"

namespace aspen::cli {

struct WatchArguments {
  std::string key;
  std::string range_end;  // the first key behind those watched; empty: `key` alone, or its prefix
  bool prefix = false;
  std::int64_t revision = 0;  // the first one; 0: from now on
  bool shows_previous = false;
  bool no_puts = false;
  bool no_deletes = false;
};
// Gives the exit status.
[[nodiscard]] client::Outcome<int> watch(client::Client& client, const WatchArguments& arguments,
                                         const Live& live);

}  // namespace aspen::cli
