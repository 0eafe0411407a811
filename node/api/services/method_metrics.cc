#include "node/api/services/method_metrics.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/api/services/status.h"
#include "node/base/assert.h"

namespace aspen::services {
namespace {

using Labels = std::vector<std::pair<std::string, std::string>>;

Labels labels_of(const pipeline::MethodName& name) {
  return {{"grpc_service", name.service}, {"grpc_method", name.method}};
}

}  // namespace

MethodMetrics::MethodMetrics(Telemetry& telemetry, const pipeline::Method& method)
    : started_(&telemetry.counter({"aspen_grpc_server_started_total",
                                   "Total number of RPCs started on the server.",
                                   labels_of(method.name)})),
      received_bytes_(&telemetry.counter({"aspen_grpc_server_received_bytes_total",
                                          "Total bytes of messages received from clients.",
                                          {}})),
      sent_bytes_(&telemetry.counter(
          {"aspen_grpc_server_sent_bytes_total", "Total bytes of messages sent to clients.", {}})) {
  const bool served = !std::holds_alternative<pipeline::Unserved>(method.serve);
  for (std::size_t i = 0; i < handled_.size(); ++i) {
    const auto code = static_cast<pipeline::StatusCode>(i);
    if (!served && code != pipeline::StatusCode::unimplemented) continue;
    Labels labels = labels_of(method.name);
    labels.emplace_back("grpc_code", code_name(code));
    handled_[i] = &telemetry.counter(
        {"aspen_grpc_server_handled_total",
         "Total number of RPCs completed on the server, by status code.", std::move(labels)});
  }
  if (!served) return;
  seconds_ =
      &telemetry.histogram({"aspen_grpc_server_handling_seconds",
                            "RPC latency, from the arrival of the call until its status is sent.",
                            labels_of(method.name)},
                           Buckets::request_seconds);
}

void MethodMetrics::on_handled(pipeline::StatusCode code, Duration took) noexcept {
  const auto index = static_cast<std::size_t>(code);
  ASPEN_ASSERT(index < handled_.size());
  ASPEN_ASSERT(handled_[index] != nullptr);
  handled_[index]->add(1);
  if (seconds_ != nullptr) seconds_->observe(std::chrono::duration<double>(took).count());
}

}  // namespace aspen::services
