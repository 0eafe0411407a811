// Keeps the users and roles of the clusters that have spec.auth in line with their AspenClients.
// A paused cluster only withdraws access.
//
// Owner and thread: the ClientReconciler's.
#pragma once

#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "operator/control/reconciler.h"
#include "operator/plan/access.h"

namespace aspen::control {

[[nodiscard]] bool is_open_to(const api::Cluster& cluster, const std::string& space);

class AccessWriter {
 public:
  // `ports` outlives it.
  explicit AccessWriter(const ReconcilerPorts& ports) : ports_(ports) {}

  // Why a role is not as it should be. The error of the role root concerns all clients.
  using RoleErrors = std::map<std::string, std::string>;
  using Errors = std::map<NamespacedName, RoleErrors>;  // of each cluster with spec.auth
  // `clients`: all in the namespace `space`; empty: in all namespaces.
  [[nodiscard]] Errors write(const std::vector<api::Client>& clients, const std::string& space,
                             const std::stop_token& stop);

 private:
  [[nodiscard]] RoleErrors write_cluster(const api::Cluster& cluster,
                                         const std::vector<api::Client>& clients,
                                         const std::string& space, const std::stop_token& stop);
  [[nodiscard]] RoleErrors apply(const api::Cluster& cluster, const NodeTargets& targets,
                                 const std::vector<plan::AccessStep>& steps,
                                 const std::stop_token& stop);

  const ReconcilerPorts& ports_;
  std::map<std::string, auth::Policy> policies_;  // as last read, of each live cluster
  LastErrors errors_;
};

}  // namespace aspen::control
