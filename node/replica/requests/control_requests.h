// Changes of the membership and transfers of the leadership that this node's clients ask for, on
// their way to the leader: this node itself, or another one.
//
// Owner: the RaftActor. Bound: controls_pending_max requests.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/auth/policy_board.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/members/control_service.h"
#include "node/replica/members/leader_search.h"
#include "node/replica/members/place.h"
#include "node/replica/messages/client.h"
#include "node/replica/requests/leader_requests.h"

namespace aspen::replica {

class ControlRequests {
 public:
  using Responder = actor::Responder<ControlAnswer>;
  struct Parts {
    Consensus& consensus;
    const Place& place;
    const LeaderSearch& search;
    ControlService& service;
    const auth::PolicyBoard& policy;
    // Asks who is at the address of a new member; answered by probed(sequence, reply) or never.
    std::function<void(std::uint64_t sequence, const std::string& address, Duration within)> probe;
  };
  explicit ControlRequests(Parts parts);

  // Takes it and routes it, or answers why not.
  void add(Control&& message, Responder&& responder) noexcept;
  void refuse(Responder&& responder, const Error& error) const noexcept;
  void probed(std::uint64_t sequence, const Result<wire::ProbeReply>& reply) noexcept;
  // Gives what waits to the leader, if there is one.
  void route_waiting() noexcept;
  // The leader's answer.
  void settle(std::uint64_t sequence, ControlService::Outcome outcome) noexcept;
  // Another leader is known.
  void note_leader() noexcept;

  void expire(Instant now) noexcept;
  // What was given to no leader. Precondition: certainly_not_applied(error.code).
  void fail_waiting(const Error& error) noexcept;
  // All; what was given to a leader may have taken effect, `ungiven` is for the others.
  void fail_all(const Error& ungiven) noexcept;

 private:
  struct Asked {
    ControlService::Ask what;
    Responder responder;
    auth::CallerPtr caller;
    std::optional<membership::ControlRefusal> last_refusal{};
  };
  using Request = LeaderRequests<Asked>::Request;

  void route(std::uint64_t sequence) noexcept;
  [[nodiscard]] Error undecided(const Error& error) const noexcept;
  [[nodiscard]] membership::Objection objection_to(const membership::AddMember& add,
                                                   const Result<wire::ProbeReply>& reply) const;

  const Parts parts_;
  LeaderRequests<Asked> requests_;
};

}  // namespace aspen::replica
