#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "grpc/health/v1/health.pb.h"
#include "node/api/services/health_watch.h"
#include "node/api/services/services.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

using ::grpc::health::v1::HealthCheckRequest;
using ::grpc::health::v1::HealthCheckResponse;

HealthCheckResponse::ServingStatus serving_status(const Environment& environment,
                                                  const std::string& service) {
  const auto is_named = [&service](const pipeline::Operation& row) {
    return row.service == service && !row.service.starts_with("grpc.");
  };
  if (!service.empty() && std::ranges::none_of(pipeline::operations(), is_named)) {
    return HealthCheckResponse::SERVICE_UNKNOWN;
  }
  const bool live = !environment.stopping && environment.ports.pipeline.health().live;
  return live ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING;
}

void check_health(const Environment& environment, const CallPtr& call,
                  const HealthCheckRequest& request) {
  HealthCheckResponse out;
  out.set_status(serving_status(environment, request.service()));
  if (out.status() == HealthCheckResponse::SERVICE_UNKNOWN) {
    return call->end({Code::not_found, "unknown service"});
  }
  respond(*call, out);
}

void watch_health(Environment& environment, const std::shared_ptr<StreamLimit>& limit,
                  const CallPtr& call, const HealthCheckRequest& request) {
  // By the protocol, a client that gets UNIMPLEMENTED uses the server without watching its health.
  // Any other error would keep it away from a healthy server.
  if (!limit->take()) return call->end(Error{Code::unsupported});
  const auto watch = std::make_shared<HealthWatch>(
      call, *limit,
      [&environment, service = request.service()] { return serving_status(environment, service); });
  call->attach(watch);
  environment.background.add(watch);
}

}  // namespace

void add_health_service(rpc::Router& router, Environment& environment) {
  const ServiceRoutes routes{router, pipeline::health_service};
  const auto limit = std::make_shared<StreamLimit>(limits::health_watches_max);
  routes.add("Check", on<HealthCheckRequest>(check_health, std::cref(environment)), aspen_status);
  routes.add("Watch", on<HealthCheckRequest>(watch_health, std::ref(environment), limit));
}

}  // namespace aspen::services
