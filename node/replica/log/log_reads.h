// Which members a read of the log is under way for. The core asks again every few heartbeats, so a
// slow disk would otherwise get a queue of reads for the same entries.
//
// Owner: the RaftActor. Bound: one read for each member.
#pragma once

#include <chrono>
#include <map>

#include "node/base/ids.h"
#include "node/base/time.h"

namespace aspen::replica {

class LogReads {
 public:
  // A full mailbox drops the result of a read.
  static constexpr Duration lost_after = std::chrono::seconds(10);

  // False if a read for this member is under way.
  [[nodiscard]] bool begin(NodeId to, Instant now) {
    std::erase_if(begun_, [now](const auto& read) { return now - read.second >= lost_after; });
    return begun_.try_emplace(to, now).second;
  }
  void finish(NodeId to) noexcept { begun_.erase(to); }

 private:
  std::map<NodeId, Instant> begun_;
};

}  // namespace aspen::replica
