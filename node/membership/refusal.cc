#include "node/membership/refusal.h"

#include "node/base/assert.h"

namespace aspen::membership {

Error error_of(Objection objection) noexcept {
  switch (objection) {
    case Objection::none:
      break;
    case Objection::not_leader:
      return {Code::unavailable, "the leader changed before the request reached it: try again"};
    case Objection::busy:
      return {Code::unavailable, "another membership change is in progress: try again"};
    case Objection::unknown_member:
      return {Code::not_found, "no member has this node ID"};
    case Objection::address_taken:
      return {Code::already_exists, "another member has this peer address or data directory"};
    case Objection::not_empty:
      return {Code::already_initialised,
              "the new node already belongs to a cluster: check its address; only if you no longer "
              "need its data, start it with an empty data directory"};
    case Objection::not_reached:
      return {Code::unavailable,
              "the new member's peer address is unreachable, so nothing was changed: start the "
              "node, correct the address, or check that --peer-transport matches and, for quic, "
              "that UDP is not blocked"};
    case Objection::self:
      return {Code::invalid_argument,
              "the new member's peer address belongs to an existing member, the node that handled "
              "this request"};
    case Objection::bad_member:
      return {Code::invalid_argument,
              "invalid member: expected a name of up to 255 bytes, a peer address (HOST:PORT) and "
              "up to 16 client addresses (HOST:PORT)"};
    case Objection::voter_unbound:
      return {Code::invalid_argument,
              "add the member as a learner, and promote it once it has caught up"};
    case Objection::not_learner:
      return {Code::failed_precondition,
              "only a learner can be promoted: this member is already a voter"};
    case Objection::last_voter:
      return {Code::failed_precondition,
              "the last voter cannot be removed: add another voter first"};
    case Objection::stopping:
      return {Code::shutting_down, "the node is stopping"};
    case Objection::draining:
      return {Code::shutting_down, "the node is drained: ask another one"};
    case Objection::outcome_unknown:
      return {Code::leader_lost,
              "the leader was lost during the change: check the membership before you try again"};
    case Objection::transfer_failed:
      return {Code::timed_out, "leadership transfer timed out: the target did not become leader"};
    case Objection::not_lost:
      return {Code::failed_precondition,
              "the member to replace has not lost its data directory: the node at its address "
              "still has that directory, or the member has never started"};
    case Objection::elsewhere:
      return {Code::invalid_argument,
              "the member to replace has a different peer address: add a new member instead"};
    case Objection::no_majority:
      return {Code::unavailable,
              "the change would leave too few reachable voters for a quorum, so nothing was "
              "changed: start the unreachable voters, or remove them first"};
    case Objection::other_name:
      return {Code::invalid_argument,
              "the node at the new member's peer address has a different name, so nothing was "
              "changed: the member name must match the node's --name"};
  }
  ASPEN_UNREACHABLE();
}

Error error_of(const ControlRefusal& refusal) noexcept {
  ASPEN_ASSERT(refusal.refusal != raft::Refusal::none || refusal.objection != Objection::none);
  if (refusal.objection != Objection::none) return error_of(refusal.objection);
  Error error = raft::error_of(refusal.refusal);
  error.detail = static_cast<std::uint8_t>(refusal.refusal);
  return error;
}

}  // namespace aspen::membership
