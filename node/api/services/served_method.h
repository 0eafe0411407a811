// A method of the table while a server carries it, and what all of them share.
#pragma once

#include <atomic>
#include <cstddef>

#include "node/api/pipeline/method.h"
#include "node/api/pipeline/service.h"
#include "node/api/services/method_metrics.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/port/clock.h"

namespace aspen::services {

class OpenStreams;

// How many bytes of answers a server holds until their clients have read them. Thread: any.
class AnswerBudget {
 public:
  explicit AnswerBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // False if the answer has no room; one that was taken is given back. A small answer has always
  // room, and any has that is alone.
  [[nodiscard]] bool take(std::size_t bytes) noexcept {
    const std::size_t before = used_.fetch_add(bytes, std::memory_order_relaxed);
    if (bytes <= limits::answer_small_bytes || before == 0 || before + bytes <= bytes_max_) {
      return true;
    }
    give_back(bytes);
    return false;
  }
  void give_back(std::size_t bytes) noexcept {
    const std::size_t before = used_.fetch_sub(bytes, std::memory_order_relaxed);
    ASPEN_ASSERT(before >= bytes);
  }

 private:
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_{0};
};

// Owner: ClientServices; it outlives the calls. Thread: any.
struct Shared {
  pipeline::Service& service;
  Clock& clock;
  AnswerBudget answers;
  OpenStreams& streams;
};

struct ServedMethod {
  pipeline::Method method;
  MethodMetrics metrics;
  Shared& shared;
};

}  // namespace aspen::services
