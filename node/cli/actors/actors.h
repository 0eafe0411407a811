// The verbs of aspenctl that look at the actors of one node, and end one to see the tree heal.
//
// Thread: one; calls block until answered.
#pragma once

#include <cstdint>
#include <string>

#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

// Of the node that serves the client's first endpoint: parents before children, names indented by
// depth in tables.
[[nodiscard]] client::Outcome<Report> actors_tree(client::Client& client);

// Those that did most within `interval`, by "busy", "messages", "mailbox" or "restarts".
struct TopWanted {
  std::string by = "busy";
  std::uint32_t limit = 20;
  double seconds = 1;
};
[[nodiscard]] client::Outcome<Report> actors_top(client::Client& client, const TopWanted& wanted);

// What one actor holds, says of itself, and waits for. `who`: see below.
[[nodiscard]] client::Outcome<Report> actors_inspect(client::Client& client,
                                                     const std::string& who);

enum class EndAs { failed, stopped };

// `who` is a registered name or an id.
[[nodiscard]] client::Outcome<Report> actors_kill(client::Client& client, const std::string& who,
                                                  EndAs how);

}  // namespace aspen::cli
