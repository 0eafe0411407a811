// The users and roles that follow from spec.auth and from AspenClients, and the changes that lead
// to them. Each AspenClient has one role, named aspenclient:NAMESPACE/NAME, and the roles of its
// namespace's limits; other roles are left alone. Any prefix of the changes is a safe state, so a
// failed pass is simply repeated.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/auth/policy.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/client.h"

namespace aspen::plan {

// The common names of the certificates of the operator and its Jobs, and of an AspenClient.
[[nodiscard]] std::string admin_common_name(const api::Cluster& cluster);
[[nodiscard]] std::string client_common_name(const api::Client& client);
[[nodiscard]] std::string client_role(const api::Client& client);
// What the service account tokens for this cluster must be issued for.
[[nodiscard]] std::string token_audience(const api::Cluster& cluster);

struct ClientGrant {
  std::string role;
  std::vector<std::string> users{};
  std::vector<auth::Permission> permissions{};
  std::string refusal{};  // the first thing that it asks for in vain; for people
  std::string space{};
};
[[nodiscard]] ClientGrant grant_of(const api::Client& client, const api::AuthSpec& allowed);

struct AccessStep {
  auth::Change change;
  // The role that it serves; root for the whole cluster. A grant depends on the role's earlier
  // steps.
  std::string role;
  bool withdraws = false;  // it only takes rights away, so it is always safe
  std::string needs{};     // the `role` of other earlier steps that it depends on
  std::string blocked{};   // why it must not be taken yet; empty: it may
};

using NamespaceFilter = std::function<bool(const std::string& space)>;
struct ClientGrants {
  std::vector<ClientGrant> all;
  NamespaceFilter complete_for;  // the roles of other namespaces are left alone
  // A member has not started with revocations_before_auth_off().
  bool admits_limited_certificate = false;
};

// Whether AspenClients of the namespace may use the cluster.
[[nodiscard]] bool is_open_to(const api::Cluster& cluster, const std::string& space);
// Whether the operator writes the cluster's roles. If the members enforce authentication without
// spec.auth, as on the retained volumes of a cluster that had it, it only withdraws access.
[[nodiscard]] bool manages_access(const api::Cluster& cluster);
[[nodiscard]] std::vector<ClientGrant> grants_of(const api::Cluster& cluster,
                                                 const std::vector<api::Client>& clients);

// Precondition: manages_access(cluster).
[[nodiscard]] std::vector<AccessStep> plan_access(const api::Cluster& cluster,
                                                  const auth::Policy& policy,
                                                  const ClientGrants& grants);

}  // namespace aspen::plan
