#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "grpc/health/v1/health.pb.h"
#include "node/api/services/health_watch.h"
#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

using ::grpc::health::v1::HealthCheckRequest;
using ::grpc::health::v1::HealthCheckResponse;
using ServingStatus = HealthCheckResponse::ServingStatus;

constexpr const char* health_service = "grpc.health.v1.Health";

class MalformedWatch final : public pipeline::StreamHandler {
 public:
  explicit MalformedWatch(std::shared_ptr<pipeline::Stream> stream) : stream_(std::move(stream)) {}
  void on_open() override { stream_->end(malformed_request); }

 private:
  const std::shared_ptr<pipeline::Stream> stream_;
};

ServingStatus status_of(const HealthPorts& ports, pipeline::Caller caller,
                        const std::string& service) {
  const bool known =
      service.empty() || std::ranges::find(ports.services, service) != ports.services.end();
  if (!known) return HealthCheckResponse::SERVICE_UNKNOWN;
  caller.deadline = ports.service.latest_deadline();
  const bool live = !ports.stopping && ports.service.health(std::move(caller)).live;
  return live ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING;
}

pipeline::ServeCall check(const HealthPorts& ports) {
  return on<HealthCheckRequest>([ports](pipeline::Call& call, HealthCheckRequest&& request) {
    const ServingStatus status = status_of(ports, call.caller(), request.service());
    if (status == HealthCheckResponse::SERVICE_UNKNOWN) {
      return call.refuse({Code::not_found, "unknown service"});
    }
    answer_with<HealthCheckResponse>(
        call, [status](HealthCheckResponse& out) { out.set_status(status); });
  });
}

pipeline::MakeStreamHandler watch(const HealthPorts& ports) {
  const auto places = std::make_shared<Places>(limits::health_watches_max);
  return [ports, places](std::shared_ptr<pipeline::Stream> stream,
                         std::string_view message) -> std::shared_ptr<pipeline::StreamHandler> {
    HealthCheckRequest request;
    if (!parse({&message, 1}, request)) return std::make_shared<MalformedWatch>(std::move(stream));
    auto status = [ports, service = request.service()](const pipeline::Caller& caller) {
      return status_of(ports, caller, service);
    };
    return std::make_shared<HealthWatch>(
        HealthWatch::Ports{ports.background, *places, std::move(status)}, std::move(stream));
  };
}

}  // namespace

pipeline::MethodTable health_methods(const HealthPorts& ports) {
  return {
      {{health_service, "Check"}, pipeline::Shape::unary, check(ports), aspen_status},
      {{health_service, "Watch"}, pipeline::Shape::server_stream, watch(ports), etcd_status},
  };
}

}  // namespace aspen::services
