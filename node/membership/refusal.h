// Why a change of the membership or a transfer of the leadership is refused.
#pragma once

#include <cstdint>

#include "node/base/error.h"
#include "node/raft/status.h"

namespace aspen::membership {

// Why a request was refused, besides what the core says (raft::Refusal).
enum class Objection : std::uint8_t {
  none,
  not_leader,       // it never took effect; ask the leader
  busy,             // another request of this kind is under way
  unknown_member,   // no member has this id
  address_taken,    // another member has this peer address
  not_empty,        // the node at the address belongs to a cluster, or to another place in this one
  not_reached,      // nobody answers at the address
  self,             // the address is that of the node asked
  bad_member,       // a name or an address that is not accepted
  voter_unbound,    // a voter cannot be added bound: as a learner, then promoted
  not_learner,      // only a learner can be promoted
  last_voter,       // no voter would be left
  stopping,         // the node is stopping
  draining,         // the node hands over what it leads
  outcome_unknown,  // the leader stopped leading, or did not answer in time
  transfer_failed,  // the target did not take over in time; this leader goes on
  not_lost,         // the data directory of the member to be replaced is where it was, or unbound
  elsewhere,        // the member to be replaced has another address
  no_majority,      // too few of the new voters were heard of lately: nothing could be committed
  other_name,       // the node at the address has another name
};
inline constexpr std::uint8_t objection_max = static_cast<std::uint8_t>(Objection::other_name);
[[nodiscard]] Error error_of(Objection objection) noexcept;

struct ControlRefusal {
  raft::Refusal refusal = raft::Refusal::none;  // or
  Objection objection = Objection::none;
  friend bool operator==(const ControlRefusal&, const ControlRefusal&) noexcept = default;
};
// Precondition: one of the two is set. The Error's detail is the raft::Refusal, 0 for others.
[[nodiscard]] Error error_of(const ControlRefusal& refusal) noexcept;

}  // namespace aspen::membership
