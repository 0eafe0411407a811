#include "tests/sim/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace aspen::sim {

namespace {

std::string to_string(Family family) {
  static const std::vector<std::string> names = support::enumerators<Family>();
  std::string name = names[static_cast<std::size_t>(family)];
  std::ranges::replace(name, '_', ' ');
  return name;
}

Dice dice_of(Family family, const Prng& root) {
  return Dice(root.split("fault", static_cast<std::uint64_t>(family)));
}

bool is_on(Profile profile, Dice& dice) {
  return profile != Profile::swarm || !dice.percent(50);
}

}  // namespace

std::string describe(const Fault& fault) {
  const std::string node =
      fault.node == the_leader ? "the leader" : "n" + std::to_string(fault.node + 1);
  return fmt::format("{:10.6f} {} at {} for {:.6f} s", static_cast<double>(fault.at) / second,
                     to_string(fault.family), node, static_cast<double>(fault.duration) / second);
}

WorkloadPlan draw_workload(const Prng& root) {
  Dice dice(root.split("plan.workload"));
  WorkloadPlan w;
  w.clients = dice.between(1, 12);
  const std::uint64_t per_second = dice.log_uniform(10, 300);
  w.think = w.clients * second / per_second;
  w.keys = dice.between(1, 6);
  w.timeout = dice.log_uniform(300 * millisecond, 6 * second);
  w.payload_bytes =
      static_cast<std::uint32_t>(dice.log_uniform(1, dice.percent(20) ? 20'000 : 500));
  w.read_percent = static_cast<std::uint32_t>(dice.between(5, 70));
  w.compact_ppm = dice.percent(50) ? 0 : static_cast<std::uint32_t>(dice.log_uniform(500, 30'000));
  w.sticky = dice.percent(70);
  return w;
}

bool Plan::enables(Family family, const Prng& root) const {
  Dice dice = dice_of(family, root);
  return is_on(profile, dice);
}

void Plan::draw_faults(const Prng& root, std::span<const FaultRange> ranges, std::size_t most) {
  for (const FaultRange& range : ranges) {
    Dice dice = dice_of(range.family, root);
    if (!is_on(profile, dice)) continue;
    const Time every = dice.log_uniform(range.every_least, range.every_most);
    const Time mean =
        range.duration_least == 0 ? 0 : dice.log_uniform(range.duration_least, range.duration_most);
    Time at = 0;
    for (std::size_t k = 0; k < most; ++k) {
      at += dice.exponential(every) + 1;
      Fault fault{range.family, at, mean == 0 ? 0 : dice.exponential(mean) + 1, 0, 0, 0};
      // Half of what strikes one node strikes the leader.
      const bool leader = dice.percent(50);
      const std::uint64_t node = dice.below(machines());
      fault.node = leader ? the_leader : static_cast<std::uint32_t>(node);
      fault.peer = static_cast<std::uint32_t>(dice.below(machines()));
      fault.detail = dice.next();
      if (at >= horizon) break;
      faults.push_back(fault);
    }
  }
  std::stable_sort(faults.begin(), faults.end(),
                   [](const Fault& a, const Fault& b) { return a.at < b.at; });
}

std::string Plan::describe(const std::string& details) const {
  const WorkloadPlan& w = workload;
  std::string text = fmt::format(
      "{} nodes, {} spare, {:.0f} s, election timeout {} us\n{}"
      "  workload  {} clients, {} keys, think {} us, timeout {} us, delay {} us, values {} B, "
      "reads {} %, compactions {} ppm{}\n",
      nodes, spares, static_cast<double>(horizon) / second, election_timeout, details, w.clients,
      w.keys, w.think, w.timeout, w.client_delay, w.payload_bytes, w.read_percent, w.compact_ppm,
      w.sticky ? ", sticky" : "");
  std::map<Family, std::size_t> counts;
  for (const Fault& fault : faults) ++counts[fault.family];
  for (const auto& [family, times] : counts) {
    text += fmt::format("  fault     {} {} times\n", to_string(family), times);
  }
  return text;
}

}  // namespace aspen::sim
