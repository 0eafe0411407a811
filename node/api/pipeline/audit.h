// What the audit log says of a request.
//
// Thread: pure functions.
#pragma once

#include "node/api/pipeline/requests.h"
#include "node/api/pipeline/security.h"

namespace aspen::pipeline {

// Without its outcome.
[[nodiscard]] AuditRecord describe(const RequestRef& request, const RequestContext& context);

// Whether the request is recorded even if it is not refused.
[[nodiscard]] bool is_audited(const RequestRef& request, AuditLevel level);
// Refusals are recorded at every level.
[[nodiscard]] bool is_refusal(const Error& error) noexcept;

}  // namespace aspen::pipeline
