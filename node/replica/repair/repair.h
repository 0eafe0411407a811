// Replaces a damaged state by a snapshot from another member. The state is derived from the log,
// so the member keeps its identity, log and vote, and goes on acknowledging entries meanwhile.
//
//   sound ──damage──> asks the members in turn ──snapshot installed──> the replica restarts
//                        └──no member promises one──> the process ends
//
// The damaged files stay until a checked snapshot replaces them. Nothing about the damage is kept
// on disk: a member that restarts finds it again.
//
// Owner: the RaftActor.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/kv/messages.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/members/place.h"

namespace aspen::replica {

class Repair {
 public:
  // `repaired_at`: when this process last replaced a damaged state. It outlives the replica.
  Repair(Consensus& consensus, const Place& place, std::optional<Instant>& repaired_at)
      : consensus_(consensus), place_(place), repaired_at_(repaired_at) {}

  // `at_least`: the log goes on behind this index, so an older snapshot is useless.
  void begin(std::string damage, Index at_least);
  // An older snapshot is not accepted.
  void skip_to(Index at_least) noexcept { at_least_ = std::max(at_least_, at_least); }
  [[nodiscard]] bool active() const noexcept { return !damage_.empty(); }
  // For people; empty unless active().
  [[nodiscard]] const std::string& damage() const noexcept { return damage_; }
  [[nodiscard]] Index at_least() const noexcept { return at_least_; }

  // A member is preparing a snapshot; one is sending it.
  void promised(NodeId member) noexcept;
  void receiving(NodeId member) noexcept;

  // Asks a member when that is due. False: there is no sound member. Precondition: active().
  [[nodiscard]] bool ask() noexcept;
  // This member raises its own alarm while it is damaged, and disarms it after the repair: the
  // snapshot carries the alarm, and the scrub's next pass may be hours away.
  [[nodiscard]] std::optional<kv::AlarmRequest> alarm_due() noexcept;

 private:
  // Followers come before the leader, which has more to do. 0 if no member is a candidate.
  [[nodiscard]] NodeId next_source() noexcept;

  Consensus& consensus_;
  const Place& place_;
  std::optional<Instant>& repaired_at_;
  std::string damage_;
  Index at_least_;
  NodeId source_;
  bool source_promised_ = false;
  std::size_t sources_tried_ = 0;
  Instant next_source_at_;
  Instant next_ask_at_;
  Instant next_alarm_at_;
  Instant give_up_at_;
};

}  // namespace aspen::replica
