#include "node/replication/prefix/space_check.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "node/base/size_text.h"
#include "node/diagnosis/metrics_page.h"

namespace aspen::replication {
namespace {

// In bytes.
struct Space {
  double of_prefix = 0;
  double used = 0;
  double capacity = 0;
};

// Of the first member that answers.
std::optional<Space> space_of(client::Client& cluster, const std::string& prefix) {
  constexpr std::uint64_t key_overhead_bytes = 64;
  v1::KeyUsageRequest request;
  request.set_prefix(prefix);
  for (std::size_t i = 0; i < cluster.endpoints().size(); ++i) {
    const auto member = cluster.describe(i, std::chrono::seconds(1));
    if (!member) continue;
    const auto usage = cluster.key_usage(i, request, [](const auto&) {});
    if (!usage) continue;
    const diagnosis::MetricsPage metrics = diagnosis::parse_metrics(member->metrics());
    const v1::SpaceUsage& total = usage->total();
    return Space{static_cast<double>(total.live_bytes() + key_overhead_bytes * total.keys()),
                 diagnosis::value_of(metrics, "aspen_db_size_bytes"),
                 diagnosis::value_of(metrics, "aspen_db_capacity_bytes")};
  }
  return std::nullopt;
}

}  // namespace

Outcome<void> check_space(client::Client& from, client::Client& to, const std::string& prefix) {
  const std::optional<Space> source = space_of(from, prefix);
  const std::optional<Space> destination = space_of(to, prefix);
  if (!source || !destination || destination->capacity == 0) return {};
  const double needed = source->of_prefix - destination->of_prefix;
  const double available = std::max(destination->capacity - destination->used, 0.0);
  if (needed <= available) return {};
  const auto text = [](double bytes) { return size_text(static_cast<std::uint64_t>(bytes)); };
  return client::refused("the prefix needs about " + text(needed) +
                         " before compression, and the destination has " + text(available) +
                         " left: free space there, raise its --quota-bytes, or pass "
                         "--skip-space-check. Nothing was changed");
}

}  // namespace aspen::replication
