// Which prefixes a rule of spec.auth.allow covers. A rule with {namespace} never covers keys that
// such a rule gives to another namespace, whether or not that namespace exists.
#pragma once

#include <string>
#include <vector>

#include "operator/api/auth.h"

namespace aspen::plan {

enum class Coverage { none, crosses_namespaces, covered };

// The rule's prefix for one namespace.
[[nodiscard]] std::string expand_rule(const api::AllowRule& rule, const std::string& space);
// `rule` is one of `rules`.
[[nodiscard]] Coverage coverage(const api::AllowRule& rule,
                                const std::vector<api::AllowRule>& rules, const std::string& space,
                                const std::string& prefix);

}  // namespace aspen::plan
