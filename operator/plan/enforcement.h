// Whether a cluster enforces authentication, as its members report it. The spec is no evidence: a
// restore or an administrator can change the state, and a change of the spec takes time.
#pragma once

#include <optional>

#include "operator/api/aspen_cluster.h"
#include "operator/plan/view.h"

namespace aspen::plan {

// Absent until the first observation. While it is Unknown, its reason keeps the last one.
inline constexpr const char* auth_condition = "AuthEnforced";

// The last observation in a status, or in a view. Nothing: there was none.
[[nodiscard]] std::optional<bool> last_enforced(const api::Status& status);
[[nodiscard]] std::optional<bool> last_enforced(const View& view);
// Whether the cluster has yet to follow spec.auth.enabled.
[[nodiscard]] bool auth_is_pending(const View& view);
// Without transition time and generation.
[[nodiscard]] std::optional<api::Condition> auth_condition_of(const View& view);

inline constexpr const char* unmanaged_auth =
    "The cluster enforces authentication, but has no spec.auth. Add spec.auth; to turn "
    "authentication off, add it with enabled: false";

}  // namespace aspen::plan
