#include "operator/plan/namespace_limits.h"

#include <algorithm>

#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/plan/prefix_rules.h"

namespace aspen::plan {
namespace {

std::string limit_role(const std::string& space, const std::string& prefix) {
  constexpr std::size_t prefix_bytes_max = 256;  // a role's name is shorter than a prefix may be
  return std::string(limit_role_prefix) + space + ":" +
         (prefix.size() <= prefix_bytes_max ? prefix : to_hex(checksum64(prefix)));
}

}  // namespace

bool quota_crosses_namespaces(const api::AllowRule& rule, const api::AuthSpec& allowed,
                              const std::string& space) {
  return rule.limits && (rule.limits->bytes > 0 || rule.limits->keys > 0) &&
         coverage(rule, allowed.allow, space, expand_rule(rule, space)) ==
             Coverage::crosses_namespaces;
}

std::map<std::string, auth::Limits> namespace_limits(const api::AuthSpec& allowed,
                                                     const std::string& space) {
  std::map<std::string, auth::Limits> roles;
  for (const std::string& named : {space, std::string("*")}) {
    for (const api::AllowRule& rule : allowed.allow) {
      if (!rule.limits || std::ranges::count(rule.namespaces, named) == 0 ||
          quota_crosses_namespaces(rule, allowed, space))
        continue;
      const std::string prefix = expand_rule(rule, space);
      const api::NamespaceLimits& most = *rule.limits;
      roles.emplace(limit_role(space, prefix),
                    auth::Limits{prefix, most.bytes, most.keys, most.leases,
                                 most.requests_per_second, most.watches});
    }
  }
  return roles;
}

}  // namespace aspen::plan
