// `aspenctl lock` and `aspenctl elect`: a name that one client has at a time, for as long as this
// command runs or a program below it. Both meet etcdctl's on the same name: node/client/place.h.
//
// Thread: the one that lives as long as the process; blocks.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "node/cli/core/live.h"
#include "node/client/client.h"

namespace aspen::cli {

struct HoldArguments {
  std::string name;
  std::optional<std::string> value;  // an election: what its leader shows
  std::chrono::seconds ttl{10};
  std::optional<Duration> wait;      // for those before; none: as long as it takes
  std::vector<std::string> program;  // empty: holds until interrupted
};

// Gives the program's exit status; without one, 0 when interrupted. A name that was held and is
// lost is a failure whose conclusion is `unknown`: the program was ended in its work.
[[nodiscard]] client::Outcome<int> hold(client::Client& client, const HoldArguments& arguments,
                                        const Live& live);

// A row for each holder of the name, the present one first. Gives the exit status.
[[nodiscard]] client::Outcome<int> observe(client::Client& client, const std::string& name,
                                           const Live& live);

}  // namespace aspen::cli
