// The faults of whole nodes. Together they never destroy the last quorum of an acknowledged entry,
// so a violation is always a bug of the product: crashes destroy nothing that a disk promised, and
// the operator (operator.h) keeps the budget of lost disks.
#pragma once

#include <cstddef>

#include "tests/sim/faults.h"

namespace aspen::sim::node {

class Host;
class World;

class Faults final : public FaultSchedule {
 public:
  explicit Faults(World& world);

  void heal() override;

 private:
  void inject(const Fault& fault, std::size_t node, std::size_t peer, Dice& dice) override;
  void strike_pair(const Fault& fault, std::size_t node, std::size_t peer);
  void strike_disk(const Fault& fault, std::size_t node);
  void slow_disk(const Fault& fault, Host& host);
  void swing(const Fault& fault);
  void hollow_majority(Dice& dice);
  void crash_some(const Fault& fault, Dice& dice);
  void firewall(const Cut& cut, Time duration);

  World& world_;
};

}  // namespace aspen::sim::node
