// A row of the table of operations, bound to the handler that serves it.
//
// Owner: the Router. Thread: any.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <functional>
#include <string_view>

#include "node/api/pipeline/operations.h"
#include "node/api/rpc/call.h"
#include "node/api/rpc/method_metrics.h"
#include "node/api/rpc/status.h"
#include "node/base/limits.h"
#include "node/port/clock.h"
#include "node/port/memory_budget.h"

namespace aspen::rpc {

class OpenStreams;

// Bounds the memory of responses that their clients have not read yet.
class ResponseBudget {
 public:
  explicit ResponseBudget(std::size_t bytes_max, MemoryBudget* parent = nullptr)
      : budget_(bytes_max, parent) {}

  // A small response always fits, and so does any that is alone.
  [[nodiscard]] bool take(std::size_t bytes) noexcept {
    if (bytes > limits::answer_small_bytes) return budget_.take_or_alone(bytes);
    budget_.charge(bytes);
    return true;
  }
  void give_back(std::size_t bytes) noexcept { budget_.give_back(bytes); }

 private:
  MemoryBudget budget_;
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
    MemoryBudget requests;  // large ones, until they are answered
    observability::RequestObserver* observer = nullptr;
  };

  const pipeline::Operation& operation;
  Handler handler;
  StatusOf status_of;
  MethodMetrics metrics;
  Shared& shared;
  const google::protobuf::MethodDescriptor* schema = nullptr;  // if it has a JSON route
};

}  // namespace aspen::rpc
