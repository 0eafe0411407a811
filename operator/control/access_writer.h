// Keeps the users and roles of one cluster in line with its AspenClients.
// A paused cluster only withdraws access, and a standby is not written to.
//
// Owner: the cluster's record in ClientReconciler. Thread: one at a time.
#pragma once

#include <map>
#include <stop_token>
#include <string>

#include "operator/control/reconciler.h"
#include "operator/plan/access.h"

namespace aspen::control {

class AccessWriter {
 public:
  // Why a role is not as it should be. The error of the role root concerns all clients.
  using RoleErrors = std::map<std::string, std::string>;
  // Precondition: plan::manages_access(cluster).
  [[nodiscard]] RoleErrors write(const ReconcilerPorts& ports, const api::Cluster& cluster,
                                 const plan::ClientGrants& grants, const std::stop_token& stop);

 private:
  // As last read. A copy of the volumes has the id of its original, and a recovery changes the id.
  auth::Policy policy_;
  std::string policy_of_;  // the cluster's uid, id and role
};

}  // namespace aspen::control
