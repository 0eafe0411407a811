// What each of the operator's long-running loops works with.
#pragma once

#include "node/base/prng.h"
#include "node/port/clock.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "operator/kube/kube_api.h"
#include "operator/port/sleeper.h"

namespace aspen::kube {

struct LoopPorts {
  KubeApi& api;
  const Clock& clock;
  Sleeper& sleeper;
  LogSink& log;
  Telemetry& telemetry;
  Prng prng;
};

}  // namespace aspen::kube
