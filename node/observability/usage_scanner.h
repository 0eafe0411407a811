// Runs counts of a member's key space on one thread of low priority. They take turns, step by step.
//
// Owner: the assembly; the source outlives it. Thread: any. Bound: its callers'.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "node/observability/key_usage.h"
#include "node/platform/posix/background_thread.h"

namespace aspen::observability {

class UsageScanner {
 public:
  // Called on the scanner's thread after each step, until the count is done or has failed. False
  // cancels the count.
  using OnStep = std::function<bool(const Result<const v1::KeyUsageResponse*>&)>;

  explicit UsageScanner(UsageSource source) : source_(std::move(source)) {}

  // Precondition: the request is valid.
  void start(v1::KeyUsageRequest request, KeyUsageCount::Filter filter, OnStep on_step);

 private:
  void schedule(std::shared_ptr<KeyUsageCount> count, OnStep on_step);

  const UsageSource source_;
  platform::posix::BackgroundThread thread_{"usage"};
};

}  // namespace aspen::observability
