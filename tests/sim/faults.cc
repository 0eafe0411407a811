#include "tests/sim/faults.h"

#include <algorithm>
#include <array>

namespace aspen::sim {

Cut draw_cut(std::size_t nodes, std::size_t chosen, Dice& dice) {
  Cut cut{};
  const std::uint64_t shape = dice.below(8);
  const std::size_t one = dice.percent(50) ? chosen : dice.below(nodes);
  const std::uint64_t sides = dice.next();
  for (std::size_t from = 0; from < nodes; ++from) {
    for (std::size_t to = 0; to < nodes; ++to) {
      const bool split = ((sides >> from) & 1U) != ((sides >> to) & 1U);
      const std::size_t apart = (from + nodes - to) % nodes;
      const bool neighbours = apart == 1 || apart == nodes - 1;
      const bool pair =
          (from == one && to == (one + 1) % nodes) || (to == one && from == (one + 1) % nodes);
      const std::array<bool, 8> shapes{from == one || to == one,
                                       split,
                                       split && from != one && to != one,
                                       !neighbours,
                                       from == one,
                                       to == one,
                                       pair,
                                       dice.percent(30)};
      if (shapes[shape] && from != to) cut[from] |= static_cast<std::uint8_t>(1U << to);
    }
  }
  return cut;
}

void FaultSchedule::start() {
  const std::vector<Fault>& faults = cluster_.plan().faults;
  const RunOptions& options = cluster_.options();
  if (options.begun != nullptr) options.begun->faults = faults.size();
  for (std::size_t i = 0; i < faults.size(); ++i) {
    if (options.reduction.faults.contains(i)) continue;
    cluster_.after(faults[i].at, [this, &fault = faults[i]] {
      if (!over_) happen(fault);
    });
  }
}

void FaultSchedule::happen(const Fault& fault) {
  const std::size_t node =
      fault.node == the_leader ? cluster_.leader().value_or(fault.peer) : fault.node;
  const std::size_t peer = fault.peer == node ? (node + 1) % cluster_.nodes() : fault.peer;
  cluster_.count(Total::faults);
  cluster_.trace(node, "FAULT " + describe(fault));
  Dice dice{Prng(fault.detail)};
  if (fault.family != Family::partition) return inject(fault, node, peer, dice);
  cluster_.count(Total::partitions);
  const Cut cut = draw_cut(cluster_.nodes(), node, dice);
  partitions_.push_back({cut, false, cluster_.now() + fault.duration, 0, dice});
  if (dice.percent(25)) partitions_.back().flap = dice.log_uniform(10 * millisecond, 2 * second);
  toggle(partitions_.size() - 1);
}

void FaultSchedule::toggle(std::size_t number) {
  if (over_) return;
  Partition& partition = partitions_[number];
  const bool ends = cluster_.now() >= partition.until;
  if (ends && !partition.closed) return;
  partition.closed = !partition.closed;
  partition.closed ? cluster_.cut(partition.cut) : cluster_.join(partition.cut);
  partition_changed(partition.cut, partition.closed);
  if (ends) return;
  Time wait = partition.until - cluster_.now();
  if (partition.flap != 0) wait = std::min(wait, partition.dice.exponential(partition.flap) + 1);
  cluster_.after(wait, [this, number] { toggle(number); });
}

void FaultSchedule::heal() {
  over_ = true;
  for (const Partition& partition : partitions_) {
    if (partition.closed) cluster_.join(partition.cut);
  }
  partitions_.clear();
}

}  // namespace aspen::sim
