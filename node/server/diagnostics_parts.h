// What a node needs to explain itself: the request monitor, the usage scanner, and their metrics.
//
// Owner: the assembly; it outlives the client port, and ends before the state store. Thread: any.
#pragma once

#include <mutex>

#include "node/api/services/diagnostics.h"
#include "node/observability/prefix_metrics.h"
#include "node/platform/posix/resource_limits.h"
#include "node/server/config/config.h"

namespace aspen {

class DiagnosticsParts {
 public:
  DiagnosticsParts(const config::NodeConfig& config, const config::Listeners& listeners,
                   const observability::RequestMonitor::Ports& ports,
                   observability::UsageSource source);

  [[nodiscard]] services::Diagnostics& for_services() noexcept { return services_; }
  // Before each scrape.
  void refresh_metrics();

 private:
  Counter& cpu_periods_;
  Counter& cpu_throttled_periods_;
  std::mutex mutex_;  // of `counted_`
  platform::posix::CpuThrottling counted_;
  observability::RequestMonitor monitor_;
  observability::PrefixMetrics prefix_metrics_;
  observability::UsageScanner scanner_;  // after the metrics, which its thread updates
  services::Diagnostics services_;
};

}  // namespace aspen
