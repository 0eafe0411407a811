#include "operator/plan/access.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/key_prefix.h"
#include "operator/plan/prefix_rules.h"

namespace aspen::plan {
namespace {

using AuthChange = auth::Change::Kind;

constexpr std::string_view client_role_prefix = "aspenclient:";
constexpr std::string_view service_account_prefix = "oidc:system:serviceaccount:";
constexpr const char* crossing_hint =
    ", which can include keys of other namespaces: request a narrower prefix, with a separator "
    "such as / after the name of the namespace";

auth::Permission permission_for(const api::PrefixAccess& access) {
  ASPEN_ASSERT(access.read || access.write);
  const auth::Mode one = access.read ? auth::Mode::read : auth::Mode::write;
  return {access.read && access.write ? auth::Mode::read_write : one,
          access.prefix.empty() ? std::string(1, '\0') : access.prefix, prefix_end(access.prefix)};
}

// Whether `to` is reading or writing alone, on keys where `from` is both.
bool narrows(const auth::Permission& from, const auth::Permission& to) {
  return from.key == to.key && from.range_end == to.range_end &&
         from.mode == auth::Mode::read_write && to.mode != from.mode;
}

class AccessPlanner {
 public:
  explicit AccessPlanner(const auth::Policy& policy) : policy_(policy) {}

  // `wanted`: the users of each role.
  void withdraw(const std::map<std::string, const ClientGrant*>& wanted, const std::string& scope) {
    ASPEN_ASSERT(scope.starts_with(client_role_prefix));
    for (const auth::User* user : policy_.users()) {
      std::vector<std::string> stale = user->roles;
      std::erase_if(stale, [&](const std::string& role) {
        const auto grant = wanted.find(role);
        return !role.starts_with(scope) ||
               (grant != wanted.end() && std::ranges::count(grant->second->users, user->name) > 0);
      });
      ASPEN_ASSERT(stale.size() <= user->roles.size());
      const bool generated = user->no_password && (user->name.starts_with(service_account_prefix) ||
                                                   user->name.find('/') != std::string::npos);
      if (generated && !stale.empty() && stale.size() == user->roles.size()) {
        steps.push_back({{AuthChange::delete_user, user->name}, stale.front(), true});
        exists_[user->name] = false;
        continue;
      }
      for (const std::string& role : stale) {
        revoke({AuthChange::revoke_role, user->name, role});
      }
    }
    for (const auth::Role* role : policy_.roles()) {
      if (!role->name.starts_with(scope)) continue;
      const auto grant = wanted.find(role->name);
      if (grant == wanted.end()) revoke({AuthChange::delete_role, {}, role->name});
      if (grant != wanted.end()) withdraw_permissions(*role, *grant->second);
    }
  }

  void grant(const ClientGrant& grant) {
    ASPEN_ASSERT(!grant.role.empty() && !grant.users.empty());
    const auth::Role* role = policy_.role(grant.role);
    const auto add = [&](auth::Change change) { steps.push_back({std::move(change), grant.role}); };
    if (role == nullptr) add({AuthChange::add_role, {}, grant.role});
    for (const auth::Permission& permission : grant.permissions) {
      const auto settled = [&permission](const auth::Permission& held) {
        return held == permission || narrows(held, permission);  // withdraw() narrows it
      };
      if (role != nullptr && std::ranges::any_of(role->permissions, settled)) continue;
      add({.kind = AuthChange::grant_permission, .role = grant.role, .permission = permission});
    }
    for (const std::string& name : grant.users) {
      const auth::User* user = policy_.user(name);
      if (!std::exchange(exists_.try_emplace(name, user != nullptr).first->second, true)) {
        add({.kind = AuthChange::add_user, .user = name, .no_password = true});
      }
      if (user == nullptr || std::ranges::count(user->roles, grant.role) == 0) {
        add({AuthChange::grant_role, name, grant.role});
      }
    }
  }

  std::vector<AccessStep> steps;

 private:
  void revoke(const auth::Change& change) { steps.push_back({change, change.role, true}); }

  // A grant for the same keys replaces the mode, so that watches survive a widening.
  void withdraw_permissions(const auth::Role& role, const ClientGrant& grant) {
    ASPEN_ASSERT(role.name == grant.role);
    for (const auth::Permission& held : role.permissions) {
      const auto same_keys = [&held](const auth::Permission& each) {
        return each.key == held.key && each.range_end == held.range_end;
      };
      const auto wanted = std::ranges::find_if(grant.permissions, same_keys);
      const bool listed = wanted != grant.permissions.end();
      if (listed && (*wanted == held || narrows(*wanted, held))) continue;
      if (listed && narrows(held, *wanted)) {
        ASPEN_ASSERT(wanted->mode != auth::Mode::read_write);
        revoke({.kind = AuthChange::grant_permission, .role = role.name, .permission = *wanted});
        continue;
      }
      revoke({.kind = AuthChange::revoke_permission, .role = role.name, .permission = held});
    }
  }

  const auth::Policy& policy_;
  std::map<std::string, bool> exists_;  // of users, after `steps`
};

}  // namespace

std::string admin_common_name(const api::Cluster& cluster) {
  return cluster.name + "-client";
}

// As many characters as a certificate takes there.
std::string client_common_name(const api::Client& client) {
  constexpr std::size_t common_name_max = 64;
  std::string whole = client.space + "/" + client.name;
  if (whole.size() <= common_name_max) return whole;
  const std::string hash = to_hex(checksum64(whole));
  return whole.substr(0, common_name_max - hash.size() - 1) + "-" + hash;
}

std::string client_role(const api::Client& client) {
  return std::string(client_role_prefix) + client.space + "/" + client.name;
}

std::string token_audience(const api::Cluster& cluster) {
  return "aspen.io/" + cluster.space + "/" + cluster.name;
}

ClientGrant grant_of(const api::Client& client, const api::AuthSpec& allowed) {
  ASPEN_ASSERT(!client.space.empty() && !client.name.empty());
  ClientGrant grant{client_role(client), {client_common_name(client)}};
  if (!client.service_account.empty() && allowed.service_accounts) {
    grant.users.push_back(std::string(service_account_prefix) + client.space + ":" +
                          client.service_account);
  } else if (!client.service_account.empty()) {
    grant.refusal = "the cluster has spec.auth.serviceAccounts set to false";
  }
  std::map<std::string, api::PrefixAccess> merged;
  for (const api::PrefixAccess& asked : client.access) {
    api::PrefixAccess missing = asked;
    bool crosses = false;
    for (const api::AllowRule& rule : allowed.allow) {
      const Coverage found = coverage(rule, allowed.allow, client.space, asked.prefix);
      crosses = crosses || found == Coverage::crosses_namespaces;
      if (found != Coverage::covered) continue;
      missing.read = missing.read && !rule.access.read;
      missing.write = missing.write && !rule.access.write;
    }
    if (!missing.read && !missing.write) {
      api::PrefixAccess& sum = merged[asked.prefix];
      sum = {asked.prefix, sum.read || asked.read, sum.write || asked.write};
    } else if (grant.refusal.empty()) {
      grant.refusal = "the cluster's spec.auth.allow does not let namespace " + client.space +
                      (missing.read ? " read" : " write") + " the prefix \"" + asked.prefix + "\"" +
                      (crosses ? crossing_hint : "");
    }
  }
  for (const auto& [prefix, access] : merged) grant.permissions.push_back(permission_for(access));
  ASPEN_ASSERT(grant.permissions.size() <= client.access.size());
  return grant;
}

std::vector<AccessStep> plan_access(const api::Cluster& cluster, const auth::Policy& policy,
                                    const std::vector<ClientGrant>& grants,
                                    const std::string& space) {
  ASPEN_ASSERT(cluster.spec.auth.has_value());
  AccessPlanner planner(policy);
  const std::string root(auth::root);
  if (!cluster.spec.auth->enabled && !policy.enabled()) return {};
  std::map<std::string, const ClientGrant*> wanted;
  for (const ClientGrant& grant : grants) wanted[grant.role] = &grant;
  ASPEN_ASSERT(wanted.size() == grants.size());
  planner.withdraw(wanted, std::string(client_role_prefix) + (space.empty() ? "" : space + "/"));
  if (!cluster.spec.auth->enabled) {
    planner.steps.push_back({{AuthChange::disable}, root});
    return planner.steps;
  }
  // The operator has a user, too: members learn --root-common-name only when they restart.
  planner.grant({root, {root, admin_common_name(cluster)}});
  for (const ClientGrant& grant : grants) planner.grant(grant);
  // Last, so that running applications keep their access.
  if (!policy.enabled()) planner.steps.push_back({{AuthChange::enable}, root});
  return planner.steps;
}

}  // namespace aspen::plan
