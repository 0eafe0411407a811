// What counts against the request rates of a caller's roles.
//
// A role must be able to shrink, so a delete that removes something is exempt. Its shape does not
// show that. The stage therefore lets it pass, and a read decides before it is executed.
//
// Thread: any. Possible errors of both: auth::errors::rate_exceeded.
#pragma once

#include "node/api/pipeline/pipeline.h"

namespace aspen::pipeline {

[[nodiscard]] Stage limit_rate(RateLimiter& limiter);

// For every request that has passed the stages. `limiter` may be null.
void execute_within_rate(Backend& backend, RateLimiter* limiter, PendingRequest&& pending,
                         const RequestContext& context);

}  // namespace aspen::pipeline
