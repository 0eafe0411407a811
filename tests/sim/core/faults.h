// The faults of Raft cores, of their drivers and of their disks.
#pragma once

#include <cstddef>

#include "tests/sim/faults.h"

namespace aspen::sim::core {

class World;

class Faults final : public FaultSchedule {
 public:
  explicit Faults(World& world);

 private:
  void inject(const Fault& fault, std::size_t node, std::size_t peer, Dice& dice) override;
  void partition_changed(const Cut& cut, bool closed) override;
  void strike_disk(const Fault& fault, std::size_t node, Dice& dice);
  void crash(std::size_t node, Time down);
  // A moment later, `dialler` takes `peer` for down.
  void refuse(std::size_t dialler, std::size_t peer);

  World& world_;
  Dice hints_;  // what transports notice
};

}  // namespace aspen::sim::core
