#include "node/observability/stages.h"

#include <cstddef>
#include <cstdint>

namespace aspen::observability {

StageTimes times_of(const v1::StageNanos& stages) {
  return {Duration(stages.queue()), Duration(stages.disk()), Duration(stages.consensus()),
          Duration(stages.apply()), Duration(stages.read()), Duration(stages.send())};
}

void add_times(const StageTimes& times, v1::StageNanos& sum) {
  const auto nanos = [&times](RequestStage stage) {
    return static_cast<std::uint64_t>(times[static_cast<std::size_t>(stage)].count());
  };
  sum.set_queue(sum.queue() + nanos(RequestStage::queue));
  sum.set_disk(sum.disk() + nanos(RequestStage::disk));
  sum.set_consensus(sum.consensus() + nanos(RequestStage::consensus));
  sum.set_apply(sum.apply() + nanos(RequestStage::apply));
  sum.set_read(sum.read() + nanos(RequestStage::read));
  sum.set_send(sum.send() + nanos(RequestStage::send));
}

}  // namespace aspen::observability
