// Keeps the users and roles of the clusters that have spec.auth in line with their AspenClients.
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

  // Of each cluster with spec.auth: why its users are not as they should be, or an empty text.
  using Errors = std::map<NamespacedName, std::string>;
  // `clients`: all in the namespace `space`; empty: in all namespaces.
  [[nodiscard]] Errors write(const std::vector<api::Client>& clients, const std::string& space,
                             const std::stop_token& stop);

 private:
  [[nodiscard]] std::string write_cluster(const api::Cluster& cluster,
                                          const std::vector<api::Client>& clients,
                                          const std::string& space, const std::stop_token& stop);

  const ReconcilerPorts& ports_;
  std::map<std::string, auth::Policy> policies_;  // as last read, by the id of a live cluster
  LastErrors errors_;
};

}  // namespace aspen::control
