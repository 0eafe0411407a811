// A row of the table of operations, bound to the handler that serves it.
//
// Owner: the Router. Thread: any.
#pragma once

#include <google/protobuf/descriptor.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <string_view>

#include "node/api/pipeline/operations.h"
#include "node/api/rpc/call.h"
#include "node/api/rpc/method_metrics.h"
#include "node/api/rpc/status.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/port/clock.h"

namespace aspen::rpc {

class OpenStreams;

// Bounds the memory of unary responses that their clients have not read yet.
class ResponseBudget {
 public:
  explicit ResponseBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // A small response always fits, and so does any that is alone.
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

// Starts to serve a call: it responds, ends the call, or attaches a StreamHandler. `request` is
// valid until it returns, and empty for a bidirectional stream. It must not block.
using Handler = std::function<void(const CallPtr& call, std::string_view request)>;

struct Route {
  // What all routes share.
  struct Shared {
    pipeline::Pipeline& pipeline;
    const Clock& clock;
    OpenStreams& streams;
    FairQueue& queue;
    ResponseBudget responses;
  };

  const pipeline::Operation& operation;
  Handler handler;
  StatusOf status_of;
  MethodMetrics metrics;
  Shared& shared;
  const google::protobuf::MethodDescriptor* schema = nullptr;  // if it has a JSON route
};

}  // namespace aspen::rpc
