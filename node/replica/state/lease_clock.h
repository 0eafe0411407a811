// The time that leases live by. It passes on every node, and the leader writes it into each command
// that concerns leases: what the log says decides what has ended, equally on every member.
//
// It runs slower than real time, never faster, so that no lease ends early:
//
//   - A node that does not lead takes over what it applies, even if that is earlier than its own
//     time: leases were granted by that.
//   - A leader says the time only when it has applied all that leaders before it said.
//   - No time passes while nobody could renew a lease: without a leader, with a leader that has
//     gone silent, or while entries wait in the log and none is applied.
//   - No more than look_max passes between two looks, whatever paused the process. The wall clock
//     means nothing.
//   - On a standby or a demoted cluster it stands at the time of the state.
//
// Owner: the RaftActor, which looks at it with every tick, and before it says the time.
#pragma once

#include <cstdint>
#include <optional>

#include "node/base/ids.h"
#include "node/base/time.h"

namespace aspen::replica {

// What the state knows of leases, as the Applier reports it.
struct LeaseNews {
  std::uint64_t clock_ms = 0;                 // as the newest command said it
  std::uint64_t commands = 0;                 // that concerned leases, since the replica started
  std::optional<std::uint64_t> first_end_ms;  // none: there is no lease
  bool paused = false;                        // the cluster is not a primary
  friend bool operator==(const LeaseNews&, const LeaseNews&) noexcept = default;
};

class LeaseClock {
 public:
  static constexpr Duration look_max = std::chrono::seconds(1);
  // Where more leases have ended than one command ends, the next waits for so many times as long as
  // the last one took, and at most for rest_max: the time between is that of other writes. If there
  // were none since the last time, it does not wait.
  static constexpr int rests_per_end = 6;
  static constexpr Duration rest_max = std::chrono::seconds(1);

  // The clock stops when the log has been stuck for `stall_max`, or the leader silent for half of
  // it.
  explicit LeaseClock(Duration stall_max = look_max) noexcept : stall_max_(stall_max) {}

  void look(Instant now, bool has_leader) noexcept;
  // A message from the leader has arrived, or this node leads.
  void heard_leader(Instant now) noexcept { leader_heard_at_ = now; }
  // Call it regularly, with the end of this node's log.
  void check_progress(Instant now, Index last) noexcept;
  // This node leads, and its own first entry is at `first`.
  void lead(Index first) noexcept { leads_from_ = first; }
  void follow() noexcept { leads_from_.reset(); }
  void applied(Index applied, const LeaseNews& news) noexcept;

  // Whether this node may say the time to the log.
  [[nodiscard]] bool rules() const noexcept;
  [[nodiscard]] std::uint64_t ms() const noexcept {
    return static_cast<std::uint64_t>(time_ / std::chrono::milliseconds(1));
  }

  // Whether the log has to hear the time now: a lease has ended, or there are leases and it has not
  // for a while, which a member that starts again would lose.
  [[nodiscard]] bool due(Instant now) const noexcept;
  // It was proposed; if it gets lost, it is due again.
  void proposed(Instant now) noexcept;

 private:
  Duration stall_max_;
  Instant leader_heard_at_;
  Instant progress_at_;
  Index progress_index_;
  Instant runs_until_ = Instant::never();
  Duration time_{0};
  Instant looked_at_;
  Index applied_;
  LeaseNews news_;
  std::optional<Index> leads_from_;
  std::optional<Instant> proposed_at_;  // and not applied yet
  std::optional<Instant> settled_;      // the same, applied since the last look
  Instant rests_until_;
  std::uint64_t others_ = 0;   // writes without leases by then, but for a constant
  bool others_write_ = false;  // since the time before
  std::uint64_t proposed_ms_ = 0;
};

}  // namespace aspen::replica
