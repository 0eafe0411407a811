// The counters and the latency of one operation, with go-grpc's label names. Every status code has
// its series from the start, so that rate() sees the first error.
//
// Owner: the operation's Route. Thread: any.
#pragma once

#include <array>
#include <cstddef>

#include "node/api/pipeline/operations.h"
#include "node/api/rpc/status.h"
#include "node/base/time.h"
#include "node/port/telemetry.h"

namespace aspen::rpc {

class MethodMetrics {
 public:
  MethodMetrics(Telemetry& telemetry, const pipeline::Operation& operation);

  void on_started() noexcept { started_->add(1); }
  // Sizes of protobuf messages; all methods share the two counters.
  void on_received(std::size_t bytes) noexcept { received_bytes_->add(static_cast<double>(bytes)); }
  void on_sent(std::size_t bytes) noexcept { sent_bytes_->add(static_cast<double>(bytes)); }
  void on_limited() noexcept { limited_->add(1); }
  void on_handled(StatusCode code, Duration took) noexcept;

 private:
  Counter* started_;
  Counter* limited_;
  Counter* received_bytes_;
  Counter* sent_bytes_;
  std::array<Counter*, status_codes> handled_{};
  Histogram* seconds_;
};

}  // namespace aspen::rpc
