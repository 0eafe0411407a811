// A member's metrics in Prometheus's text format, and what changed between two scrapes. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace aspen::diagnosis {

// By series, with its labels as they are written: name{label="value"}.
using MetricsPage = std::map<std::string, double, std::less<>>;

// Skips what is no sample.
[[nodiscard]] MetricsPage parse_metrics(std::string_view text);
// 0 if there is no such series.
[[nodiscard]] double value_of(const MetricsPage& page, std::string_view series);
[[nodiscard]] MetricsPage increase(const MetricsPage& before, MetricsPage after);

struct Latency {
  double samples = 0;
  double mean_seconds = 0;
  double median_above_seconds = 0;  // the lower bound of the median's bucket
};
// Of a histogram; `label` is empty, or such as peer="1a". Nothing if it has no samples.
[[nodiscard]] std::optional<Latency> latency_of(const MetricsPage& page, const std::string& name,
                                                const std::string& label = "");

}  // namespace aspen::diagnosis
