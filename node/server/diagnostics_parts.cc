#include "node/server/diagnostics_parts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/net/http/listen_address.h"
#include "node/version.h"

namespace aspen {
namespace {

v1::DescribeResponse description_of(const config::NodeConfig& config,
                                    const config::Listeners& listeners) {
  v1::DescribeResponse out;
  // aspen-etcd sets these apart from the flags.
  std::vector<config::ShownSetting> settings = config.shown_settings;
  std::erase_if(settings, [](const auto& each) {
    return each.name.starts_with("listen-") || each.name == "quota-bytes";
  });
  settings.push_back({"listen-client", join_list(listeners.client, ","), true});
  settings.push_back({"listen-peer", join_list(listeners.peer, ","), true});
  settings.push_back({"listen-http", join_list(listeners.http, ","), true});
  if (config.quota_bytes > 0)
    settings.push_back({"quota-bytes", std::to_string(config.quota_bytes)});
  std::ranges::sort(settings, {}, &config::ShownSetting::name);
  for (const config::ShownSetting& each : settings) {
    v1::Setting& setting = *out.add_settings();
    setting.set_name(each.name);
    setting.set_value(each.value);
    setting.set_identifying(each.identifying);
  }
  out.set_client_port_open(
      std::ranges::any_of(listeners.client, [&config](const std::string& text) {
        const net::http::ListenAddress address = net::http::listen_address_of(text);
        const bool certified = !address.plaintext && !config.client_tls.ca.empty();
        return !address.unix_socket && !certified && is_beyond_loopback(address.place);
      }));
  const bool certified = config.peer_tls.on() && !config.peer_tls.policy.unverified;
  out.set_peer_port_open(!certified && config.peer_secret_file.empty() &&
                         std::ranges::any_of(listeners.peer, is_beyond_loopback));
  return out;
}

}  // namespace

DiagnosticsParts::DiagnosticsParts(const config::NodeConfig& config,
                                   const config::Listeners& listeners,
                                   const observability::RequestMonitor::Ports& ports,
                                   observability::UsageSource source)
    : cpu_periods_(ports.telemetry.counter(
          {"aspen_cpu_periods_total",
           "Scheduler periods in which the node's cgroup ran under a CPU quota."})),
      cpu_throttled_periods_(ports.telemetry.counter(
          {"aspen_cpu_throttled_periods_total",
           "Scheduler periods in which the cgroup used up its CPU quota."})),
      monitor_(config.diagnostics, ports, version),
      prefix_metrics_(config.diagnostics, ports.clock, ports.telemetry),
      scanner_(std::move(source)),
      services_{monitor_, scanner_, ports.incidents, description_of(config, listeners)} {}

void DiagnosticsParts::refresh_metrics() {
  prefix_metrics_.refresh(monitor_, scanner_);
  const std::lock_guard lock(mutex_);
  const platform::posix::CpuThrottling now = platform::posix::cpu_throttling("/");
  const auto count = [](Counter& counter, std::uint64_t total, std::uint64_t before) {
    counter.add(static_cast<double>(total - std::min(total, before)));
  };
  count(cpu_periods_, now.periods, counted_.periods);
  count(cpu_throttled_periods_, now.throttled_periods, counted_.throttled_periods);
  counted_ = now;
}

}  // namespace aspen
