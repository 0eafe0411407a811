// Authentication is enabled, disabled, or not known to this member. This is the one place that
// decides on the third case. docs/security/authentication.md states the rule for users.
//
// Thread: any.
#pragma once

#include "node/api/pipeline/stages.h"

namespace aspen::pipeline {

// Both have the code by which clients move on to another member.
inline constexpr Error policy_unknown{
    Code::no_leader,
    "etcdserver: this member cannot check permissions until it has caught up with the majority: "
    "ask another one, or use its control socket"};
inline constexpr Error policy_unknown_without_leader{
    Code::no_leader,
    "etcdserver: no leader: this member cannot check permissions until a majority of the voters "
    "answers: ask another one, or use its control socket"};

// Whether the applied policy may judge a call without asking the leader. A null operation is a
// request outside of a call. Precondition: security.policy is not null.
[[nodiscard]] bool knows_policy(const Security& security, const Operation* called);

// Whether the operation only tells how this member is.
[[nodiscard]] bool is_status_probe(const Operation* called);

// Whether the client has just sent the request: as a call, or as a message on an open stream. Any
// other request is a step of a call that has been admitted.
[[nodiscard]] bool is_new_from_client(const RequestRef& request, const RequestContext& context);

// Succeeds if a leader has confirmed the policy for this request. Possible errors: needs_refresh,
// those of ReadAuth.
[[nodiscard]] Result<void> confirmed(const RequestContext& context);

// The stage that follows `authenticate`. Possible errors: those of confirmed().
[[nodiscard]] Result<void> require_known_policy(const RequestRef& request, RequestContext& context);

}  // namespace aspen::pipeline
