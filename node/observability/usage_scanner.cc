#include "node/observability/usage_scanner.h"

#include <unistd.h>

namespace aspen::observability {

void UsageScanner::start(v1::KeyUsageRequest request, KeyUsageCount::Filter filter,
                         OnStep on_step) {
  schedule(std::make_shared<KeyUsageCount>(source_, std::move(request), std::move(filter)),
           std::move(on_step));
}

void UsageScanner::schedule(std::shared_ptr<KeyUsageCount> count, OnStep on_step) {
  thread_.run([this, count = std::move(count), on_step = std::move(on_step)] {
    // On Linux the nice value belongs to the thread.
    static thread_local const int lowered = ::nice(10);
    static_cast<void>(lowered);
    const Result<void> stepped = count->step();
    const bool wanted = on_step(stepped.map([&count] { return &count->result(); }));
    if (wanted && stepped && !count->result().done()) schedule(count, on_step);
  });
}

}  // namespace aspen::observability
