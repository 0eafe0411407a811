// The fault schedule: injects each fault of the plan at its time. Partitions work alike at each
// level; a level's subclass injects the other families.
#pragma once

#include <cstddef>
#include <vector>

#include "tests/sim/cluster.h"

namespace aspen::sim {

// Isolates one node, two sides, two sides with a bridge, a ring, the way out of or into one node,
// a pair, or random links. The one node is `chosen` in half of the cases.
[[nodiscard]] Cut draw_cut(std::size_t nodes, std::size_t chosen, Dice& dice);

class FaultSchedule {
 public:
  explicit FaultSchedule(Cluster& cluster) : cluster_(cluster) {}
  virtual ~FaultSchedule() = default;

  // Schedules all faults of the plan that are not left out.
  void start();
  // No further fault happens, and all partitions end.
  virtual void heal();

 protected:
  bool over_ = false;

 private:
  struct Partition {
    Cut cut{};
    bool closed = false;
    Time until = 0;
    Time flap = 0;  // mean time between closing and opening; 0: it stays closed
    Dice dice;
  };

  // `peer` differs from `node`, unless there is only one node.
  virtual void inject(const Fault& fault, std::size_t node, std::size_t peer, Dice& dice) = 0;
  virtual void partition_changed(const Cut& /*cut*/, bool /*closed*/) {}
  void happen(const Fault& fault);
  void toggle(std::size_t number);

  Cluster& cluster_;
  std::vector<Partition> partitions_;
};

}  // namespace aspen::sim
