// The quotas and rate limits of spec.auth.allow, as roles without permissions. All users of a
// namespace have its roles, and the roles outlive its AspenClients: so adding or deleting an
// AspenClient neither escapes a limit nor resets what counts against it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "node/auth/types.h"
#include "operator/api/auth.h"

namespace aspen::plan {

// A role is named aspenlimit:NAMESPACE:PREFIX.
inline constexpr std::string_view limit_role_prefix = "aspenlimit:";

// By role. Of several rules for one prefix, the first that names the namespace wins over "*".
[[nodiscard]] std::map<std::string, auth::Limits> namespace_limits(const api::AuthSpec& allowed,
                                                                   const std::string& space);
// Whether the rule has a quota that would count keys of other namespaces. It then grants nothing.
[[nodiscard]] bool quota_crosses_namespaces(const api::AllowRule& rule,
                                            const api::AuthSpec& allowed, const std::string& space);

}  // namespace aspen::plan
