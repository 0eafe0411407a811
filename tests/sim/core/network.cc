#include "tests/sim/core/network.h"

#include <algorithm>

namespace aspen::sim::core {

Network::Network(const NetworkPlan& plan, std::size_t nodes, Dice dice) : plan_(plan), dice_(dice) {
  for (std::size_t i = 0; i < nodes; ++i) {
    for (std::size_t j = 0; j < nodes; ++j) {
      const bool slow = plan_.skew > 1 && dice_.percent(30);
      slowness_[i][j] = static_cast<std::uint16_t>(slow ? plan_.skew : 1);
    }
  }
}

std::optional<Time> Network::arrival(std::size_t from, std::size_t to, Time now) {
  const bool lost = dice_.ppm(plan_.loss_ppm);
  Time at = now + (plan_.delay_least + dice_.exponential(plan_.delay_mean)) * slowness_[from][to];
  if (dice_.ppm(plan_.tail_ppm)) at += dice_.below(plan_.tail) + 1;
  if (lost) return std::nullopt;
  if (!plan_.ordered) return at;
  Time& latest = latest_[from][to];
  latest = std::max(latest + 1, at);
  return latest;
}

void Network::heal() {
  plan_.loss_ppm = 0;
  plan_.duplicate_ppm = 0;
  plan_.tail_ppm = 0;
  latest_ = {};
  for (auto& row : slowness_) row.fill(1);
}

}  // namespace aspen::sim::core
