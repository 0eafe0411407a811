#include "operator/adapter/kube/condition_sleeper.h"

#include "node/port/sleep.h"

namespace aspen::adapter::kube {

SleepEnd ConditionSleeper::sleep(Duration duration, const std::stop_token& stop) {
  return sleep_unless_stopped(stop, duration) ? SleepEnd::elapsed : SleepEnd::stopped;
}

}  // namespace aspen::adapter::kube
