// Records on the CA's Secret that its certificates rely on authentication. The CA can outlive the
// volumes, and with them the users and roles that limited those certificates.
//
// Owner and thread: the pass.
#pragma once

#include "operator/control/cluster_api.h"
#include "operator/control/step_result.h"
#include "operator/plan/facts.h"

namespace aspen::control {

// Reads the record into `facts.ca_limited`, and writes it when it is due.
[[nodiscard]] StepResult<> record_limited_certificates(ClusterApi& api, plan::Facts& facts);

}  // namespace aspen::control
