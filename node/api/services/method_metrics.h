// The counters and the latency of one method, with go-grpc's label names.
//
// Owner: the method's entry in ClientServices. Thread: any. Every status code has its series from
// the start; a method that nobody serves has UNIMPLEMENTED alone, and no latency.
#pragma once

#include <array>
#include <cstddef>

#include "node/api/pipeline/method.h"
#include "node/base/time.h"
#include "node/port/telemetry.h"

namespace aspen::services {

class MethodMetrics {
 public:
  MethodMetrics(Telemetry& telemetry, const pipeline::Method& method);

  void on_started() noexcept { started_->add(1); }
  // Sizes of protobuf messages; all methods share the two counters.
  void on_received(std::size_t bytes) noexcept { received_bytes_->add(static_cast<double>(bytes)); }
  void on_sent(std::size_t bytes) noexcept { sent_bytes_->add(static_cast<double>(bytes)); }
  void on_handled(pipeline::StatusCode code, Duration took) noexcept;

 private:
  Counter* started_;
  Counter* received_bytes_;
  Counter* sent_bytes_;
  std::array<Counter*, pipeline::status_codes> handled_{};
  Histogram* seconds_ = nullptr;
};

}  // namespace aspen::services
