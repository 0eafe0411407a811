// Random bits of the kernel. Any thread; no state.
#pragma once

#include "node/port/entropy.h"

namespace aspen::platform::posix {

class PosixEntropy final : public Entropy {
 public:
  void fill(std::span<std::byte> space) noexcept override;
};

}  // namespace aspen::platform::posix
