// Finds members whose data is not what the others have. The leader walks over all keys, again and
// again, a part about each second: every member says the digest of the part as it was at one
// revision. Deletion behind the compaction floor, flushes and what each has applied since make no
// difference there. A member that cannot say it (it lags, joins, is silent, or has compacted the
// revision) is left out of the part.
//
//   part ──equal──> next part ──...──> the pass ends: alarms of sound members end
//     └──differs──> looked at again, at a newer revision ──differs again──> alarm CORRUPT
//
// Who differs from a majority of those that answered gets the alarm; without a majority whoever
// differs from the leader. The leader itself may be the odd one. Only a member that a majority has
// outvoted is told to repair its state, because a repair destroys what it had.
//
// Owner: the ScrubActor. Bounds: one part at a time, of limits::digest_keys_max keys; members_max.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "node/replica/messages.h"

namespace aspen::replica {

class Scrubber {
 public:
  struct Parts {
    NodeId self;
    LogSink& log;
    Counter& compared;     // parts
    Counter& differences;  // that were found twice
    Gauge& pass_seconds;   // of the last pass over all keys
  };
  struct Question {
    NodeId to;
    wire::DigestQuestion what;
  };

  explicit Scrubber(const Parts& parts) : parts_(parts) {}

  // How this node is; about once a second.
  void look(Instant now, const ReplicaView& view);
  void answered(NodeId member, wire::DigestAnswer answer);

  // What is to be asked, also of this node itself, and to be proposed. Both may get lost.
  [[nodiscard]] std::vector<Question> take_questions() { return std::exchange(questions_, {}); }
  [[nodiscard]] std::vector<kv::AlarmRequest> take_alarms() { return std::exchange(alarms_, {}); }
  [[nodiscard]] std::vector<NodeId> take_outvoted() { return std::exchange(outvoted_, {}); }

 private:
  using Digests = std::map<NodeId, kv::Digest>;
  struct Part {
    std::uint64_t number = 0;
    kv::Revision revision = 0;
    std::set<NodeId> awaited;
    Digests digests;
    std::uint64_t spent_us = 0;  // by the slowest
    Instant deadline;
  };
  struct Pass {
    Instant begun;
    std::string from{};            // where the next part begins
    std::set<NodeId> suspected{};  // differed when this part was looked at first
    std::set<NodeId> unproven{};   // did not answer for each part, or differed
  };

  void ask(Instant now, const ReplicaView& view, kv::Revision revision);
  void judge(Instant now, const ReplicaView& view);
  void condemn(const std::set<NodeId>& odd, bool majority, const Part& part,
               const ReplicaView& view);
  void go_on(Instant now, const ReplicaView& view, const std::string& next);
  void end_alarms_of_removed(const ReplicaView& view);
  void raise_alarms(const ReplicaView& view);

  const Parts parts_;
  Term term_;                  // that this node leads in; 0: it does not
  kv::Revision revision_ = 0;  // at the last look: by now all others should have it too
  std::uint64_t number_ = 0;
  std::optional<Part> part_;
  Pass pass_;
  Instant next_;                   // not before that, so that the load stays small
  std::map<NodeId, bool> guilty_;  // whose alarm is not raised yet, and whether it was outvoted
  std::vector<NodeId> outvoted_;
  std::vector<Question> questions_;
  std::vector<kv::AlarmRequest> alarms_;
};

}  // namespace aspen::replica
