// Which messages arrive over a link that is not cut, and when.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "tests/sim/core/plan.h"
#include "tests/sim/dice.h"

namespace aspen::sim::core {

class Network {
 public:
  Network(const NetworkPlan& plan, std::size_t nodes, Dice dice);

  // When a message sent now arrives; nothing if it is lost.
  [[nodiscard]] std::optional<Time> arrival(std::size_t from, std::size_t to, Time now);
  [[nodiscard]] bool twice() { return dice_.ppm(plan_.duplicate_ppm); }
  [[nodiscard]] bool encoded() const noexcept { return plan_.encoded; }
  // No losses and no stragglers from now on.
  void heal();

 private:
  NetworkPlan plan_;
  Dice dice_;
  std::array<std::array<std::uint16_t, nodes_max>, nodes_max> slowness_{};
  std::array<std::array<Time, nodes_max>, nodes_max> latest_{};  // arrival on an ordered link
};

}  // namespace aspen::sim::core
