// All that this operator remembers of a cluster from one pass to the next. An operator that begins
// anew does without it: it makes some calls once more, looks after the cluster whoever did so
// before, and draws pods anew if it finds no StatefulSet.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "operator/control/ca_issuer.h"
#include "operator/control/child_writer.h"
#include "operator/control/kube.h"
#include "operator/control/report_round.h"
#include "operator/control/step_failure.h"
#include "operator/control/workload_writer.h"
#include "operator/plan/expansion.h"

namespace aspen::control {

struct ClusterRecord {
  OwnWrites own_writes;
  AppliedChildren applied;
  StepFailure step;      // of the plan
  StepFailure children;  // an object that follows from the specification
  StepFailure issuer;    // the CA that cert-manager is asked for
  IssuanceRecord issuance;
  DesignRecord pods;
  plan::ProbeRecord probe;
  ReportRound reports;
  std::map<int, std::string> capacities;  // of the data volumes, by ordinal
  bool at_rest =
      false;  // the last pass had nothing to do, so the next likely asks the same members
  std::uint64_t auth_version = 0;  // as the leader reported it last
  bool held = false;               // it was seen to be this operator's
};

}  // namespace aspen::control
