#include "operator/plan/access.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/key_prefix.h"
#include "operator/plan/enforcement.h"
#include "operator/plan/namespace_limits.h"
#include "operator/plan/prefix_rules.h"

namespace aspen::plan {
namespace {

using AuthChange = auth::Change::Kind;

constexpr std::string_view client_role_prefix = "aspenclient:";
constexpr std::string_view service_account_prefix = "oidc:system:serviceaccount:";
constexpr const char* crossing_hint =
    ", which can include keys of other namespaces: request a narrower prefix, with a separator "
    "such as / after the name of the namespace";

api::PrefixAccess all_keys() {
  return {"", true, true};
}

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

// The namespace in the name of a role that has this prefix; otherwise empty.
std::string namespace_in(const std::string& role, std::string_view prefix) {
  if (!role.starts_with(prefix)) return {};
  return role.substr(prefix.size(), role.find_first_of("/:", prefix.size()) - prefix.size());
}

class AccessPlanner {
 public:
  AccessPlanner(const auth::Policy& policy, const NamespaceFilter& known)
      : policy_(policy), known_(known) {}

  // `wanted`: the users of each role.
  void withdraw(const std::map<std::string, const ClientGrant*>& wanted) {
    ASPEN_ASSERT(steps.empty());
    std::set<std::string> wanted_users;
    for (const auto& [role, grant] : wanted)
      wanted_users.insert(grant->users.begin(), grant->users.end());
    for (const auth::User* user : policy_.users()) {
      std::vector<std::string> stale = user->roles;
      std::erase_if(stale, [&](const std::string& role) {
        const auto grant = wanted.find(role);
        return !manages(role, client_role_prefix) ||
               (grant != wanted.end() && std::ranges::count(grant->second->users, user->name) > 0);
      });
      ASPEN_ASSERT(stale.size() <= user->roles.size());
      if (!wanted_users.contains(user->name) && is_generated(*user)) {
        steps.push_back({{AuthChange::delete_user, user->name}, user->roles.front(), true});
        continue;
      }
      for (const std::string& role : stale) {
        revoke({AuthChange::revoke_role, user->name, role});
      }
    }
    for (const auth::Role* role : policy_.roles()) {
      if (!manages(role->name, client_role_prefix)) continue;
      if (const auto grant = wanted.find(role->name); grant != wanted.end()) {
        withdraw_permissions(*role, *grant->second);
      } else if (role->limits != auth::Limits{role->limits.prefix}) {
        // An administrator has limited it, and the AspenClient may come back.
        withdraw_permissions(*role, {role->name});
      } else {
        revoke({AuthChange::delete_role, {}, role->name});
      }
    }
  }

  // For the namespaces that have AspenClients, or once had.
  void set_limits(const api::AuthSpec& allowed, const std::vector<ClientGrant>& grants) {
    for (const ClientGrant& grant : grants) limits_.try_emplace(grant.space);
    for (const auth::Role* role : policy_.roles()) {
      if (manages(role->name, limit_role_prefix))
        limits_.try_emplace(namespace_in(role->name, limit_role_prefix));
    }
    for (auto& [space, roles] : limits_) {
      roles = namespace_limits(allowed, space);
      for (const auto& [name, limits] : roles) {
        const auth::Role* role = policy_.role(name);
        if (role == nullptr) steps.push_back({{AuthChange::add_role, {}, name}, limits_of(space)});
        if (role != nullptr && role->limits == limits) continue;
        steps.push_back(
            {{.kind = AuthChange::set_limits, .role = name, .limits = limits}, limits_of(space)});
      }
    }
  }

  // After their successors are in force.
  void lift_limits() {
    for (const auth::Role* role : policy_.roles()) {
      const std::string space = namespace_in(role->name, limit_role_prefix);
      if (manages(role->name, limit_role_prefix) && !limits_.at(space).contains(role->name))
        steps.push_back({{AuthChange::delete_role, {}, role->name}, limits_of(space)});
    }
  }

  // A user gets its limits before its permissions.
  void grant(const ClientGrant& grant) {
    ASPEN_ASSERT(!grant.role.empty() && !grant.users.empty());
    ASPEN_ASSERT(grant.role == auth::root || limits_.contains(grant.space));
    const auth::Role* role = policy_.role(grant.role);
    const auto add = [&](auth::Change change) {
      steps.push_back({std::move(change), grant.role, false, limits_of(grant.space)});
    };
    if (role == nullptr) add({AuthChange::add_role, {}, grant.role});
    for (const std::string& name : grant.users) {
      const auth::User* user = policy_.user(name);
      const auto give = [&](const std::string& wanted) {
        if (user == nullptr || std::ranges::count(user->roles, wanted) == 0)
          add({AuthChange::grant_role, name, wanted});
      };
      if (user == nullptr && added_users_.insert(name).second)
        add({.kind = AuthChange::add_user, .user = name, .no_password = true});
      if (const auto limits = limits_.find(grant.space); limits != limits_.end()) {
        for (const auto& limit : limits->second) give(limit.first);
      }
      give(grant.role);
    }
    for (const auth::Permission& permission : grant.permissions) {
      const auto settled = [&permission](const auth::Permission& held) {
        return held == permission || narrows(held, permission);  // withdraw() narrows it
      };
      if (role != nullptr && std::ranges::any_of(role->permissions, settled)) continue;
      add({.kind = AuthChange::grant_permission, .role = grant.role, .permission = permission});
    }
  }

  std::vector<AccessStep> steps;

 private:
  [[nodiscard]] bool manages(const std::string& role, std::string_view prefix) const {
    const std::string space = namespace_in(role, prefix);
    return !space.empty() && known_(space);
  }

  // What the steps for a namespace's limits serve.
  static std::string limits_of(const std::string& space) {
    return std::string(limit_role_prefix) + space;
  }

  // By this operator, and nobody else has given it a role.
  [[nodiscard]] bool is_generated(const auth::User& user) const {
    return user.no_password && !user.roles.empty() &&
           (user.name.starts_with(service_account_prefix) ||
            user.name.find('/') != std::string::npos) &&
           std::ranges::all_of(user.roles, [this](const std::string& role) {
             return manages(role, client_role_prefix) || manages(role, limit_role_prefix);
           });
  }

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
  const NamespaceFilter& known_;
  std::set<std::string> added_users_;
  std::map<std::string, std::map<std::string, auth::Limits>> limits_;  // by namespace and role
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
  grant.space = client.space;
  if (!client.service_account.empty() && allowed.service_accounts) {
    grant.users.push_back(std::string(service_account_prefix) + client.space + ":" +
                          client.service_account);
  } else if (!client.service_account.empty()) {
    grant.refusal = "the cluster has spec.auth.serviceAccounts set to false";
  }
  std::map<std::string, api::PrefixAccess> merged;
  std::vector<api::PrefixAccess> requests = client.access;
  if (client.full_access) requests.push_back(all_keys());
  for (const api::PrefixAccess& asked : requests) {
    api::PrefixAccess missing = asked;
    bool crosses = false;
    for (const api::AllowRule& rule : allowed.allow) {
      Coverage found = coverage(rule, allowed.allow, client.space, asked.prefix);
      if (found == Coverage::covered && quota_crosses_namespaces(rule, allowed, client.space))
        found = Coverage::crosses_namespaces;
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
  ASPEN_ASSERT(grant.permissions.size() <= requests.size());
  return grant;
}

bool is_open_to(const api::Cluster& cluster, const std::string& space) {
  const auto& open = cluster.spec.client_namespaces;
  return space == cluster.space || std::ranges::contains(open, space) ||
         std::ranges::contains(open, "*");
}

bool manages_access(const api::Cluster& cluster) {
  return cluster.spec.auth || last_enforced(cluster.status).value_or(false);
}

std::vector<ClientGrant> grants_of(const api::Cluster& cluster,
                                   const std::vector<api::Client>& clients) {
  // Without spec.auth nothing is granted, and a role keeps what its client still asks for.
  const api::AuthSpec allowed =
      cluster.spec.auth.value_or(api::AuthSpec{.allow = {api::AllowRule{{"*"}, all_keys()}}});
  std::vector<ClientGrant> grants;
  for (const api::Client& client : clients) {
    if (is_open_to(cluster, client.space)) grants.push_back(grant_of(client, allowed));
  }
  ASPEN_ASSERT(grants.size() <= clients.size());
  return grants;
}

std::vector<AccessStep> plan_access(const api::Cluster& cluster, const auth::Policy& policy,
                                    const ClientGrants& grants) {
  ASPEN_ASSERT(manages_access(cluster));
  AccessPlanner planner(policy, grants.complete_for);
  const std::string root(auth::root);
  std::map<std::string, const ClientGrant*> wanted;
  for (const ClientGrant& grant : grants.all) wanted[grant.role] = &grant;
  ASPEN_ASSERT(wanted.size() == grants.all.size());
  const bool enables = cluster.spec.auth && cluster.spec.auth->enabled;
  if (!enables && !policy.enabled()) return {};
  planner.withdraw(wanted);
  if (!cluster.spec.auth) return planner.steps;
  if (!enables) {
    AccessStep& step = planner.steps.emplace_back(auth::Change{AuthChange::disable}, root);
    if (grants.admits_limited_certificate) {
      step.blocked =
          "authentication stays on until the members have restarted with the revocation list";
    }
    return planner.steps;
  }
  // The operator has a user, too: members learn --root-common-name only when they restart.
  planner.grant({root, {root, admin_common_name(cluster)}});
  planner.set_limits(*cluster.spec.auth, grants.all);
  for (const ClientGrant& grant : grants.all) planner.grant(grant);
  planner.lift_limits();
  // Last, so that running applications keep their access.
  if (!policy.enabled()) planner.steps.push_back({{AuthChange::enable}, root});
  return planner.steps;
}

}  // namespace aspen::plan
