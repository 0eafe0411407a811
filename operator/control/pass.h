// One pass over one cluster, from the facts to the one step that is taken; see reconciler.h. It
// decides the order, and what follows from an obstacle; the work is done by the pieces that it
// owns. Lives for that pass.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "operator/control/adoption.h"
#include "operator/control/child_writer.h"
#include "operator/control/cluster_api.h"
#include "operator/control/cluster_certificates.h"
#include "operator/control/cluster_events.h"
#include "operator/control/cluster_reconciler.h"
#include "operator/control/cluster_record.h"
#include "operator/control/workload_writer.h"
#include "operator/plan/plan.h"

namespace aspen::control {

class Pass {
 public:
  struct Context {
    const ReconcilerPorts& ports;
    const plan::Defaults& defaults;
    PassMetrics& metrics;
    ClusterRecord& record;
    ReportRound::Ports reports;
  };
  // `resource`: what `cluster` was read from.
  Pass(const Context& context, api::Cluster cluster, Object resource, const std::stop_token& stop);

  [[nodiscard]] ReconcileResult run();
  // Instead of a pass: says that the cluster cannot be observed, and why.
  void explain(const std::string& why);

 private:
  // Whether another operator took this cluster over.
  [[nodiscard]] bool displaced();
  // What follows from the specification alone. An obstacle ends the pass: one that has lasted is a
  // fact instead, which the status shows.
  [[nodiscard]] StepResult<> write_objects();
  // False if there was an obstacle; `end` is then what ends the pass, if anything does.
  bool settle(const StepResult<>& written, StepResult<>& end);
  // What an issuer of cert-manager owes the cluster, with how long it has done so.
  [[nodiscard]] std::optional<plan::Issuance> issuance();
  // Has the users and roles checked if somebody has changed them.
  void follow_auth_version();
  [[nodiscard]] StepResult<> write_status(const api::Status& status);
  [[nodiscard]] ReconcileResult rest(const plan::Plan& plan);
  [[nodiscard]] ReconcileResult step(const plan::Plan& plan);
  [[nodiscard]] ReconcileResult hindered(const plan::Plan& plan, const Obstacle& obstacle);

  Context context_;
  const ReconcilerPorts& ports_;
  Object resource_;
  NamespacedName key_;
  plan::Facts facts_;
  ClusterApi api_;
  ClusterEvents events_;
  ChildWriter children_;
  ClusterCertificates certificates_;
  WorkloadWriter workload_;
  Adoption adoption_;
};

}  // namespace aspen::control
