// What the pods of a cluster are made of and found by: its ConfigMap, Services and
// PodDisruptionBudget, and the StatefulSet with its template. How many pods there are is a step of
// the plan, and so is scale().
//
// Owner: the pass.
#pragma once

#include <optional>
#include <string>

#include "operator/control/child_writer.h"
#include "operator/control/cluster_events.h"
#include "operator/plan/children.h"
#include "operator/plan/plan.h"

namespace aspen::control {

// How pods were made in the last pass. It carries their design from one StatefulSet to the next. An
// operator that starts between the two draws pods anew, which may restart them one by one.
struct DesignRecord {
  std::string cluster_uid;  // empty: none yet
  std::string design;       // as text, which is much smaller
};

class WorkloadWriter {
 public:
  struct Ports {
    ClusterApi& api;
    ChildWriter& children;
    ClusterEvents& events;
    const plan::Defaults& defaults;
    DesignRecord& record;
  };
  // `facts` gets the StatefulSet as it is after a write, the pods where there is none, and why
  // volumes are smaller than is asked for.
  WorkloadWriter(const Ports& ports, plan::Facts& facts) : ports_(ports), facts_(facts) {}

  // All of it, as the specification says. `outdated` also where a StatefulSet is exchanged.
  // `adopted`: the design of a StatefulSet that records none.
  [[nodiscard]] StepResult<> write(const std::optional<plan::PodDesign>& adopted = {});
  // For a cluster that is not reconciled: evicting unready members may become unsafe at any time.
  [[nodiscard]] StepResult<> reset_eviction_policy();
  // Precondition: write() succeeded or was `refused`, so that it is known how pods are made.
  [[nodiscard]] StepResult<> scale(const plan::SetReplicas& step);

 private:
  // `outdated` after an adoption: the next pass observes the StatefulSet and its pods.
  [[nodiscard]] StepResult<> adopt_stateful_set();
  [[nodiscard]] StepResult<> find_released_pods();
  void design_pods(const std::optional<plan::PodDesign>& adopted);
  // Goes back to the design that the StatefulSet has or had. Returns whether that is another one.
  bool keep_design();
  // Calls it if a new configuration or StatefulSet needs a template that would be refused.
  [[nodiscard]] StepResult<> check_design(int replicas);
  [[nodiscard]] StepResult<> write_budget(Json budget);
  [[nodiscard]] StepResult<> write_stateful_set(int replicas);
  [[nodiscard]] StepResult<> release_pods();
  void observe_template();
  [[nodiscard]] plan::Extent extent(int replicas) const;

  Ports ports_;
  plan::Facts& facts_;
  plan::PodDesign design_;
  std::optional<plan::PodDesign> remembered_;  // of a formed cluster whose StatefulSet is gone
  bool design_refused_ = false;                // so `design_` is the one before
};

}  // namespace aspen::control
