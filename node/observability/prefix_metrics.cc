#include "node/observability/prefix_metrics.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <string>

#include "node/observability/keys.h"

namespace aspen::observability {
namespace {

constexpr Duration count_interval_min = std::chrono::minutes(5);
constexpr std::int64_t count_rest_factor = 100;

// Prometheus takes an empty label for none.
std::string label_of(const std::string& prefix) {
  return prefix.empty() ? "(none)" : readable(prefix);
}

}  // namespace

void PrefixMetrics::refresh(RequestMonitor& monitor, UsageScanner& scanner) {
  if (count_ == 0) return;
  const v1::ActivityResponse activity = monitor.activity(std::chrono::minutes(1));
  const double seconds = std::max(activity.seconds(), 1.0);
  Series fresh;
  std::array<std::size_t, v1::AccessKind_ARRAYSIZE> shown{};
  for (const v1::Traffic& each : activity.prefixes()) {
    if (++shown[static_cast<std::size_t>(each.access())] > count_) continue;
    const std::vector<std::pair<std::string, std::string>> labels{
        {"prefix", label_of(each.name())}, {"access", name_of(each.access())}};
    fresh.emplace_back(
        MetricSpec{"aspen_prefix_operations_per_second",
                   "Operations on one of the busiest prefixes, over the last minute.", labels},
        static_cast<double>(each.count()) / seconds);
    fresh.emplace_back(
        MetricSpec{"aspen_prefix_bytes_per_second",
                   "Traffic of one of the busiest prefixes, over the last minute.", labels},
        static_cast<double>(each.bytes()) / seconds);
  }
  const std::lock_guard lock(mutex_);
  replace(traffic_, std::move(fresh));
  if (clock_.now() >= next_count_) start_count(scanner);
}

void PrefixMetrics::start_count(UsageScanner& scanner) {
  next_count_ = Instant::never();
  v1::KeyUsageRequest request;
  request.set_depth(static_cast<std::uint32_t>(depth_));
  request.set_prefix_limit(static_cast<std::uint32_t>(count_ * depth_));
  scanner.start(std::move(request), {}, [this, began = clock_.now()](const auto& usage) {
    if (usage && !(*usage)->done()) return true;
    const Instant now = clock_.now();
    const std::lock_guard lock(mutex_);
    if (usage) show_sizes(**usage);
    // An empty member, such as one that is joining, is counted again with the next scrape.
    const bool empty = usage && total_bytes((*usage)->total()) == 0;
    next_count_ =
        empty ? now : now + std::max(count_interval_min, count_rest_factor * (now - began));
    return false;
  });
}

// Only the prefixes with none below them, so that no byte counts twice.
void PrefixMetrics::show_sizes(const v1::KeyUsageResponse& usage) {
  std::vector<const v1::SpaceUsage*> leaves;
  for (const v1::SpaceUsage& each : usage.prefixes()) {
    if (!leaves.empty() && leaves.back()->depth() < each.depth()) leaves.pop_back();
    leaves.push_back(&each);
  }
  if (leaves.empty()) leaves.push_back(&usage.total());
  std::ranges::stable_sort(leaves, std::greater(),
                           [](const auto* each) { return total_bytes(*each); });
  leaves.resize(std::min(leaves.size(), count_));
  Series fresh;
  for (const v1::SpaceUsage* each : leaves) {
    const std::pair<std::string, std::string> prefix("prefix", label_of(each->name()));
    fresh.emplace_back(
        MetricSpec{"aspen_prefix_keys", "Keys in one of the largest prefixes.", {prefix}},
        static_cast<double>(each->keys()));
    for (const auto& [kind, bytes] :
         {std::pair("live", each->live_bytes()), {"history", each->history_bytes()}}) {
      fresh.emplace_back(MetricSpec{"aspen_prefix_size_bytes",
                                    "Bytes of keys and values in one of the largest prefixes.",
                                    {prefix, {"kind", kind}}},
                         static_cast<double>(bytes));
    }
  }
  replace(sizes_, std::move(fresh));
}

void PrefixMetrics::replace(Series& shown, Series fresh) {
  for (const auto& [spec, value] : fresh) telemetry_.gauge(spec).set(value);
  for (const auto& old : shown) {
    const auto same = [&old](const auto& each) {
      return each.first.labels == old.first.labels && each.first.name == old.first.name;
    };
    if (std::ranges::none_of(fresh, same)) telemetry_.forget(old.first);
  }
  shown = std::move(fresh);
}

}  // namespace aspen::observability
