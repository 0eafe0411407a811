#include "node/api/rpc/method_metrics.h"

#include <string>
#include <utility>
#include <vector>

#include "node/base/assert.h"

namespace aspen::rpc {
namespace {

using Labels = std::vector<std::pair<std::string, std::string>>;

Labels labels_of(const pipeline::Operation& operation) {
  return {{"grpc_service", std::string(operation.service)},
          {"grpc_method", std::string(operation.method)}};
}

}  // namespace

MethodMetrics::MethodMetrics(Telemetry& telemetry, const pipeline::Operation& operation)
    : started_(&telemetry.counter({"aspen_grpc_server_started_total",
                                   "Total number of RPCs started on the server.",
                                   labels_of(operation)})),
      limited_(
          &telemetry.counter({"aspen_grpc_server_limited_total",
                              "RPCs that ended with ResourceExhausted because of a role's limit.",
                              labels_of(operation)})),
      received_bytes_(&telemetry.counter({"aspen_grpc_server_received_bytes_total",
                                          "Total bytes of messages received from clients."})),
      sent_bytes_(&telemetry.counter(
          {"aspen_grpc_server_sent_bytes_total", "Total bytes of messages sent to clients."})) {
  for (std::size_t i = 0; i < handled_.size(); ++i) {
    const auto code = static_cast<StatusCode>(i);
    Labels labels = labels_of(operation);
    labels.emplace_back("grpc_code", code_name(code));
    handled_[i] = &telemetry.counter(
        {"aspen_grpc_server_handled_total",
         "Total number of RPCs completed on the server, by status code.", std::move(labels)});
  }
  seconds_ = &telemetry.histogram(
      {"aspen_grpc_server_handling_seconds",
       "RPC latency, from the arrival of the call until its status is sent.", labels_of(operation)},
      Buckets::request_seconds);
}

void MethodMetrics::on_handled(StatusCode code, Duration took) noexcept {
  const auto index = static_cast<std::size_t>(code);
  ASPEN_ASSERT(index < handled_.size());
  handled_[index]->add(1);
  seconds_->observe(std::chrono::duration<double>(took).count());
}

}  // namespace aspen::rpc
