#include "operator/assembly.h"

#include <atomic>
#include <utility>

#include "node/base/assert.h"
#include "node/net/http/probe_server.h"
#include "node/platform/posix/clock.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/prometheus/prometheus_telemetry.h"
#include "node/version.h"
#include "operator/adapter/kube/condition_sleeper.h"
#include "operator/adapter/nodes/grpc_node_control.h"
#include "operator/adapter/x509/remembering_authority.h"
#include "operator/adapter/x509/x509_authority.h"
#include "operator/adapter/zoneinfo/zoneinfo.h"
#include "operator/control/controller.h"

namespace aspen {

namespace {

constexpr const char* lease_name = "aspen-operator";

control::Controller::Options controller_options(const OperatorOptions& options) {
  control::Controller::Options out;
  out.namespaces = options.watch_namespaces;
  out.lease = {options.own_namespace, lease_name};
  out.identity = options.identity;
  out.concurrent_backups = options.concurrent_backups;
  const ImageName image = split_image(options.node_image);
  out.defaults = {image.repository,
                  image.tag.empty() ? std::string(version) : image.tag,
                  options.ca_grace_seconds,
                  options.node_pull_secrets,
                  control::to_string(out.lease),
                  options.pod_user};
  return out;
}

}  // namespace

struct OperatorAssembly::Parts {
  Parts(const OperatorOptions& wanted, KubeTransport& transport, LogSink& log)
      : options(wanted),
        controller({transport, nodes, authority, clock, sleeper, entropy, log, telemetry,
                    adapter::zoneinfo::system_time_zones()},
                   controller_options(wanted)) {}

  [[nodiscard]] Health health() const {
    if (stopping) return {true, false, "the operator is shutting down"};
    return controller.health();
  }

  const OperatorOptions& options;
  platform::posix::PosixClock clock;
  platform::posix::PosixEntropy entropy;
  adapter::kube::ConditionSleeper sleeper;
  platform::PrometheusTelemetry telemetry;
  adapter::nodes::GrpcNodeControl nodes{clock};
  adapter::x509::X509Authority x509;
  adapter::x509::RememberingAuthority authority{x509};
  std::atomic<bool> stopping{false};
  control::Controller controller;
  std::unique_ptr<net::http::ProbeServer> http;
};

OperatorAssembly::OperatorAssembly(const OperatorOptions& options, KubeTransport& transport,
                                   LogSink& log)
    : parts_(std::make_unique<Parts>(options, transport, log)) {}

OperatorAssembly::~OperatorAssembly() = default;

std::optional<std::string> OperatorAssembly::start() {
  Parts& parts = *parts_;
  ASPEN_ASSERT(parts.http == nullptr);
  parts.telemetry
      .gauge({"aspen_operator_build_info",
              "Always 1. The label gives the operator's version.",
              {{"version", version}}})
      .set(1);
  auto http = net::http::ProbeServer::start(
      {parts.options.listen_http},
      {[&parts] { return parts.telemetry.serialize(); }, [&parts] { return parts.health(); },
       version, net::http::Versions::own_alone},
      parts.clock);
  if (!http) return "--listen-http " + parts.options.listen_http + ": " + http.error().what;
  parts.http = std::move(*http);
  parts.controller.start();
  return std::nullopt;
}

void OperatorAssembly::stop() {
  parts_->stopping = true;
  parts_->controller.stop();
}

}  // namespace aspen
