// What a replica's words to its peers promise, against what its disk would hold after a loss of
// power: rules P1 and P3 of the log. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/base/ids.h"
#include "node/raft/message.h"

namespace aspen::sim {

// Nodes go by whatever numbers the caller has for them.
struct OnDisk {
  std::uint64_t node = 0;
  Term term;
  std::optional<std::uint64_t> vote;
  Index last;  // of the log, or where a snapshot left the state, if that is further
};

struct Violation {
  const char* check = "";
  std::string text;
};

// Whom the sender of a message says that it votes for, in the message's term.
[[nodiscard]] std::optional<std::uint64_t> vote_told(const raft::Message& message,
                                                     std::uint64_t from, std::uint64_t to);
// Nothing if the disk bears the message out.
[[nodiscard]] std::optional<Violation> broken_promise(const raft::Message& message,
                                                      std::uint64_t to, const OnDisk& disk);

}  // namespace aspen::sim
