// The checks that every request passes, in order, before it is dispatched. A check that applies to
// all requests is one more function here; no handler has to remember it.
//
// Checks that depend on the replica's state (free space, quota, the members' formats) are in the
// replica's admission instead, because writes that other members forward must meet them too.
// The replica also checks permissions again, by the policy at the request's place in the log.
//
// Thread: any. A stage must not block.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/api/pipeline/requests.h"
#include "node/api/pipeline/security.h"

namespace aspen::pipeline {

// An error rejects the request: no later stage sees it, and nothing has changed.
using Stage = std::function<Result<void>(const RequestRef& request, RequestContext& context)>;

// The caller cannot be judged before Pipeline::refresh(). No client sees this error.
inline constexpr Error needs_refresh{Code::unavailable, "the token is not verified yet"};
// Otherwise optional client certificates would open the cluster until auth is enabled.
inline constexpr Error certificate_required{
    Code::unauthenticated,
    "etcdserver: a client certificate is required while authentication is not enabled"};
inline constexpr Error token_too_large{
    Code::unauthenticated, "etcdserver: invalid auth token: a token has at most 12 KiB"};

[[nodiscard]] std::string_view without_bearer(std::string_view token) noexcept;

// Sets the principal, from the token or the connection. Possible errors: those of
// confirmed() in known_policy.h.
[[nodiscard]] Stage authenticate(const Security& security = {});

// What a request must satisfy by itself, whatever the store holds. Possible errors:
// invalid_argument, unsupported, future_revision (a lease's TTL is too long).
[[nodiscard]] Result<void> validate(const RequestRef& request, RequestContext& context);

// What the table of operations and the caller's rights allow; nothing is allowed by default. A
// request outside of a call is judged by the first row that lists it. Possible errors: unsupported
// (no row lists it), certificate_required, those of auth::Rights.
[[nodiscard]] Result<void> admit(const RequestRef& request, RequestContext& context);

[[nodiscard]] std::vector<Stage> standard_stages(const Security& security = {});

}  // namespace aspen::pipeline
