#include "node/observability/usage_scanner.h"

#include "node/port/thread_priority.h"

namespace aspen::observability {

void UsageScanner::start(v1::KeyUsageRequest request, KeyUsageCount::Filter filter,
                         OnStep on_step) {
  schedule(std::make_shared<KeyUsageCount>(source_, std::move(request), std::move(filter)),
           std::move(on_step));
}

void UsageScanner::schedule(std::shared_ptr<KeyUsageCount> count, OnStep on_step) {
  thread_.run([this, count = std::move(count), on_step = std::move(on_step)] {
    lower_priority_of_this_thread(10);
    const Result<void> stepped = count->step();
    const bool wanted = on_step(stepped.map([&count] { return &count->result(); }));
    if (wanted && stepped && !count->result().done()) schedule(count, on_step);
  });
}

}  // namespace aspen::observability
