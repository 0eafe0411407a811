// The checks that every request passes, in order, before it is dispatched. A check that applies to
// all requests is one more function here; no handler has to remember it.
//
// Checks that depend on the replica's state (free space, quota, the members' formats) are in the
// replica's admission instead, because writes that other members forward must meet them too.
//
// Thread: any. A stage must not block.
#pragma once

#include <functional>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/api/pipeline/requests.h"

namespace aspen::pipeline {

// An error rejects the request: no later stage sees it, and nothing has changed.
using Stage = std::function<Result<void>(const RequestRef& request, RequestContext& context)>;

// Sets the principal, from the connection.
[[nodiscard]] Result<void> authenticate(const RequestRef& request, RequestContext& context);

// What a request must satisfy by itself, whatever the store holds. Possible errors:
// invalid_argument, unsupported, future_revision (a lease's TTL is too long).
[[nodiscard]] Result<void> validate(const RequestRef& request, RequestContext& context);

// What the table of operations allows. A request outside of a call is judged by the first row that
// lists it. Possible errors: unsupported (no row lists it), permission_denied.
[[nodiscard]] Result<void> admit(const RequestRef& request, RequestContext& context);

[[nodiscard]] std::vector<Stage> standard_stages();

}  // namespace aspen::pipeline
