// What the core reports about itself. It is apart from core.h so that the client API, which shows
// these values, cannot see the core.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/raft/message.h"

namespace aspen::raft {

enum class RoleState : std::uint8_t { follower, pre_candidate, candidate, leader };

// A configuration and where it stands in the log.
struct LoggedConfig {
  LogId id;
  Config config;
  friend bool operator==(const LoggedConfig&, const LoggedConfig&) = default;
};

// Why a change of the configuration or a transfer of the leadership was refused.
enum class Refusal : std::uint8_t {
  none,
  leader_is_new,        // it has committed nothing of its own term yet; try again
  change_in_flight,     // the configuration in force is joint or not committed yet; try again
  transferring,         // the leadership is being handed over; try again
  stale_expect,         // another configuration is in force than expected
  malformed,            // unordered, id 0, not at rest, one data directory twice, or too large
  no_voter,             // nobody could decide anything any more
  too_many_voters,      // limits::voters_max
  too_many_members,     // limits::members_max, the old ones included
  incarnation_changed,  // a member's data directory was exchanged: it needs a new id
  not_caught_up,        // a new voter lags, or was not heard
  no_target,            // nobody could take over, or `to` is no voter, or the leader itself
};
// With the request's fault (invalid_argument, wrong_incarnation), the cluster's present state
// (failed_precondition), or a reason that passes (unavailable).
[[nodiscard]] Error error_of(Refusal refusal) noexcept;

struct SoftState {
  RoleState role = RoleState::follower;
  NodeId leader;  // 0 if not known
  Term term;
  // A committed configuration lacks this node, an earlier one had it: its time is over.
  bool removed = false;
  friend bool operator==(const SoftState&, const SoftState&) noexcept = default;
};

enum class ProgressState : std::uint8_t { probe, replicate, snapshot };

struct PeerMetrics {
  PeerId peer;
  Index match;
  Index next;
  bool active = false;  // heard from within an election timeout
  // It lost entries that it had acknowledged, and counts in no quorum until it holds them again.
  bool lost_data = false;
  std::uint64_t in_flight_bytes = 0;
  Epoch epoch;  // of the stream to it
  ProgressState state = ProgressState::probe;
  bool caught_up = false;  // may be promoted
  bool leaving = false;    // no member any more, and told so
};

struct Metrics {
  SoftState soft;
  LogId last;
  Index stable;
  LogId commit;
  LogId applied;
  LogId config;  // the entry of the configuration in force
  LogId purged;
  std::optional<PeerId> vote;
  std::uint64_t uncommitted_bytes = 0;
  std::uint64_t reads_pending = 0;
  std::uint64_t malformed = 0;     // messages that contradict themselves or what is known; dropped
  bool joint = false;              // the configuration in force
  NodeId transfer_to;              // 0: no transfer under way
  std::vector<PeerMetrics> peers;  // empty unless leading
};

}  // namespace aspen::raft
