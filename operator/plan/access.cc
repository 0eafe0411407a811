#include "operator/plan/access.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"

namespace aspen::plan {
namespace {

using AuthChange = auth::Change::Kind;

constexpr std::string_view client_role_prefix = "aspenclient:";
constexpr std::string_view service_account_prefix = "oidc:system:serviceaccount:";

bool rule_covers(const api::AllowRule& rule, const std::string& space, const std::string& prefix) {
  constexpr std::string_view placeholder = "{namespace}";
  ASPEN_ASSERT(!space.empty());
  std::string allowed = rule.access.prefix;
  for (std::size_t at = 0; (at = allowed.find(placeholder, at)) != std::string::npos;
       at += space.size()) {
    allowed.replace(at, placeholder.size(), space);
  }
  const auto listed = [&space](const std::string& each) { return each == "*" || each == space; };
  return std::ranges::any_of(rule.namespaces, listed) && prefix.starts_with(allowed);
}

auth::Permission permission_for(const api::PrefixAccess& access) {
  ASPEN_ASSERT(access.read || access.write);
  const auth::Mode one = access.read ? auth::Mode::read : auth::Mode::write;
  return {access.read && access.write ? auth::Mode::read_write : one,
          access.prefix.empty() ? std::string(1, '\0') : access.prefix,
          auth::prefix_end(access.prefix)};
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
        changes.push_back({AuthChange::delete_user, user->name});
        exists_[user->name] = false;
        continue;
      }
      for (const std::string& role : stale) {
        changes.push_back({AuthChange::revoke_role, user->name, role});
      }
    }
    for (const auth::Role* role : policy_.roles()) {
      if (!role->name.starts_with(scope)) continue;
      const auto grant = wanted.find(role->name);
      if (grant == wanted.end()) changes.push_back({AuthChange::delete_role, {}, role->name});
      if (grant != wanted.end()) withdraw_permissions(*role, *grant->second);
    }
  }

  void grant(const ClientGrant& grant) {
    ASPEN_ASSERT(!grant.role.empty() && !grant.users.empty());
    const auth::Role* role = policy_.role(grant.role);
    if (role == nullptr) changes.push_back({AuthChange::add_role, {}, grant.role});
    for (const auth::Permission& permission : grant.permissions) {
      if (role != nullptr && std::ranges::count(role->permissions, permission) > 0) continue;
      changes.push_back(
          {.kind = AuthChange::grant_permission, .role = grant.role, .permission = permission});
    }
    for (const std::string& name : grant.users) {
      const auth::User* user = policy_.user(name);
      if (!std::exchange(exists_.try_emplace(name, user != nullptr).first->second, true)) {
        changes.push_back({.kind = AuthChange::add_user, .user = name, .no_password = true});
      }
      if (user == nullptr || std::ranges::count(user->roles, grant.role) == 0) {
        changes.push_back({AuthChange::grant_role, name, grant.role});
      }
    }
  }

  std::vector<auth::Change> changes;

 private:
  // A grant for the same keys replaces the mode, so that watches survive a widening.
  void withdraw_permissions(const auth::Role& role, const ClientGrant& grant) {
    ASPEN_ASSERT(role.name == grant.role);
    for (const auth::Permission& held : role.permissions) {
      const auto same_keys = [&held](const auth::Permission& each) {
        return each.key == held.key && each.range_end == held.range_end;
      };
      if (std::ranges::any_of(grant.permissions, same_keys)) continue;
      changes.push_back(
          {.kind = AuthChange::revoke_permission, .role = role.name, .permission = held});
    }
  }

  const auth::Policy& policy_;
  std::map<std::string, bool> exists_;  // of users, after `changes`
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

std::string token_audience(const api::Cluster& cluster) {
  return "aspen.io/" + cluster.space + "/" + cluster.name;
}

ClientGrant grant_of(const api::Client& client, const api::AuthSpec& allowed) {
  ASPEN_ASSERT(!client.space.empty() && !client.name.empty());
  ClientGrant grant{std::string(client_role_prefix) + client.space + "/" + client.name,
                    {client_common_name(client)}};
  if (!client.service_account.empty() && allowed.service_accounts) {
    grant.users.push_back(std::string(service_account_prefix) + client.space + ":" +
                          client.service_account);
  } else if (!client.service_account.empty()) {
    grant.refusal = "the cluster has spec.auth.serviceAccounts set to false";
  }
  std::map<std::string, api::PrefixAccess> merged;
  for (const api::PrefixAccess& asked : client.access) {
    api::PrefixAccess missing = asked;
    for (const api::AllowRule& rule : allowed.allow) {
      if (!rule_covers(rule, client.space, asked.prefix)) continue;
      missing.read = missing.read && !rule.access.read;
      missing.write = missing.write && !rule.access.write;
    }
    if (!missing.read && !missing.write) {
      api::PrefixAccess& sum = merged[asked.prefix];
      sum = {asked.prefix, sum.read || asked.read, sum.write || asked.write};
    } else if (grant.refusal.empty()) {
      grant.refusal = "the cluster's spec.auth.allow does not let namespace " + client.space +
                      (missing.read ? " read" : " write") + " the prefix \"" + asked.prefix + "\"";
    }
  }
  for (const auto& [prefix, access] : merged) grant.permissions.push_back(permission_for(access));
  ASPEN_ASSERT(grant.permissions.size() <= client.access.size());
  return grant;
}

std::vector<auth::Change> plan_access(const api::Cluster& cluster, const auth::Policy& policy,
                                      const std::vector<ClientGrant>& grants,
                                      const std::string& space) {
  ASPEN_ASSERT(cluster.spec.auth.has_value());
  AccessPlanner planner(policy);
  if (!cluster.spec.auth->enabled) {
    if (policy.enabled()) planner.changes.push_back({AuthChange::disable});
    return planner.changes;
  }
  std::map<std::string, const ClientGrant*> wanted;
  for (const ClientGrant& grant : grants) wanted[grant.role] = &grant;
  ASPEN_ASSERT(wanted.size() == grants.size());
  planner.withdraw(wanted, std::string(client_role_prefix) + (space.empty() ? "" : space + "/"));
  // The operator has a user, too: members learn --root-common-name only when they restart.
  const std::string root(auth::root);
  planner.grant({root, {root, admin_common_name(cluster)}});
  for (const ClientGrant& grant : grants) planner.grant(grant);
  // Last, so that running applications keep their access.
  if (!policy.enabled()) planner.changes.push_back({AuthChange::enable});
  return planner.changes;
}

}  // namespace aspen::plan
