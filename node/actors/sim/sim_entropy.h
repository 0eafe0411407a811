// What a simulated program takes for real randomness: it replays from a seed.
#pragma once

#include <cstddef>
#include <span>

#include "node/base/prng.h"
#include "node/port/entropy.h"

namespace aspen::sim {

class SimEntropy final : public Entropy {
 public:
  explicit SimEntropy(Prng prng) : prng_(prng) {}
  void fill(std::span<std::byte> space) noexcept override {
    for (std::byte& byte : space) byte = static_cast<std::byte>(prng_.next());
  }

 private:
  Prng prng_;
};

}  // namespace aspen::sim
