// What the audit log says of a request.
//
// Thread: pure functions.
#pragma once

#include <functional>

#include "node/api/pipeline/requests.h"
#include "node/api/pipeline/security.h"

namespace aspen::pipeline {

// Without its outcome.
[[nodiscard]] AuditRecord describe(const RequestRef& request, const RequestContext& context);

// Whether the request is recorded even if it is not refused.
[[nodiscard]] bool is_audited(const RequestRef& request, const Operation* called, AuditLevel level);
// Refusals are recorded at every level.
[[nodiscard]] bool is_refusal(const Error& error) noexcept;

// For a request that the replica may still refuse: call the result once, with the outcome.
[[nodiscard]] std::function<void(const Error&)> audit_later(const RequestRef& request,
                                                            const RequestContext& context,
                                                            const Security& security);

}  // namespace aspen::pipeline
