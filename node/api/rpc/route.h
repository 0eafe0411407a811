// A row of the table of operations, bound to the handler that serves it.
//
// Owner: the Router. Thread: any.
#pragma once

#include <google/protobuf/descriptor.h>

#include <algorithm>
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

// Bounds the memory of requests or of responses. Small ones have a reserve of an eighth, so that
// large ones cannot stop a cluster.
class MessageBudget {
 public:
  // Up to this size a message always fits: the number of calls bounds these.
  static constexpr std::size_t tiny_bytes = 1024;

  // `parent` may be null. `copies`: how often a message is in memory at once.
  MessageBudget(std::size_t bytes_max, MemoryBudget* parent, std::size_t copies)
      : parent_(parent),
        copies_(copies),
        all_(bytes_max, parent),
        small_(std::max(bytes_max / 8, 16 * limits::answer_small_bytes)) {}

  // A message that is alone always fits.
  [[nodiscard]] bool take(std::size_t bytes) noexcept {
    const std::size_t cost = cost_of(bytes);
    if (bytes > limits::answer_small_bytes) return all_.take_or_alone(cost);
    if (bytes > tiny_bytes) {
      const bool fits = cost <= all_.left_bytes() && (!parent_ || cost <= parent_->left_bytes());
      if (!fits && cost > small_.left_bytes()) return false;
      small_.charge(cost);
    }
    all_.charge(cost);
    return true;
  }
  // Of one message.
  void give_back(std::size_t bytes) noexcept {
    all_.give_back(cost_of(bytes));
    if (bytes > tiny_bytes && bytes <= limits::answer_small_bytes) small_.give_back(cost_of(bytes));
  }

 private:
  // By measurement. The leader also holds the largest requests of its followers' clients.
  [[nodiscard]] std::size_t cost_of(std::size_t bytes) const noexcept {
    const std::size_t copied = bytes * (copies_ - 1);
    if (bytes > limits::request_bytes_max) return bytes + copied * 2 / 3;
    return bytes + (bytes > limits::answer_small_bytes ? copied / 2 : copied);
  }

  const MemoryBudget* const parent_;
  const std::size_t copies_;
  MemoryBudget all_;
  MemoryBudget small_;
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
    MessageBudget responses;  // until their clients have read them
    MessageBudget requests;   // until they are answered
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
