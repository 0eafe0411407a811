// `aspenctl watch`: one row for each change, until it is interrupted.
//
// Thread: one; blocks.
#pragma once

#include <cstdint>
#include <string>

#include "node/cli/core/live.h"
#include "node/cli/kv/keys.h"
#include "node/client/client.h"

namespace aspen::cli {

enum class Previous { left_out, shown };
enum class Kinds { all, no_puts, no_deletes };

struct WatchArguments {
  std::string key;
  std::string range_end;  // the first key behind those watched; empty: `key` alone, or its prefix
  Extent extent = Extent::one_key;
  std::int64_t revision = 0;  // the first one; 0: from now on
  Previous previous = Previous::left_out;
  Kinds kinds = Kinds::all;
};
// Gives the exit status.
[[nodiscard]] client::Outcome<int> watch(client::Client& client, const WatchArguments& arguments,
                                         const Live& live);

}  // namespace aspen::cli
