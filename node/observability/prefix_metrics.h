// The largest and the busiest prefixes as metrics. A scrape refreshes them: the traffic at once,
// and the sizes by a count in the background, at most every five minutes and for 1 % of the time.
//
// Owner: the assembly; the scanner ends first. Thread: any. Bound: Options::prefix_metrics prefixes
// for the sizes, and as many for each kind of access.
#pragma once

#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

#include "node/observability/options.h"
#include "node/observability/request_monitor.h"
#include "node/observability/usage_scanner.h"
#include "node/port/clock.h"
#include "node/port/telemetry.h"

namespace aspen::observability {

class PrefixMetrics {
 public:
  PrefixMetrics(const Options& options, const Clock& clock, Telemetry& telemetry)
      : count_(options.prefix_metrics),
        depth_(options.prefix_depth),
        clock_(clock),
        telemetry_(telemetry) {}

  void refresh(RequestMonitor& monitor, UsageScanner& scanner);

 private:
  using Series = std::vector<std::pair<MetricSpec, double>>;
  void start_count(UsageScanner& scanner);
  void show_sizes(const v1::KeyUsageResponse& usage);
  void replace(Series& shown, Series fresh);

  const std::size_t count_;
  const std::size_t depth_;
  const Clock& clock_;
  Telemetry& telemetry_;
  std::mutex mutex_;  // of what follows
  Instant next_count_;
  Series traffic_;
  Series sizes_;
};

}  // namespace aspen::observability
