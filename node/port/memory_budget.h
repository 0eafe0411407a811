// Counts memory against a limit. A budget can be part of a larger one, so that responses and watch
// events each have a limit of their own and also share one.
//
// Thread: any.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "node/base/assert.h"

namespace aspen {

class MemoryBudget {
 public:
  // `parent`, if any, outlives this budget.
  explicit MemoryBudget(std::size_t bytes_max, MemoryBudget* parent = nullptr) noexcept
      : bytes_max_(bytes_max), parent_(parent) {}

  // False if this budget or its parent has less left; then nothing is taken.
  [[nodiscard]] bool take(std::size_t bytes) noexcept {
    const bool fits = used_.fetch_add(bytes) + bytes <= bytes_max_;
    if (fits && (parent_ == nullptr || parent_->take(bytes))) return true;
    used_ -= bytes;
    note_refusal();
    return false;
  }
  // Like take(), but an unused budget accepts any size.
  [[nodiscard]] bool take_or_alone(std::size_t bytes) noexcept {
    if (used_ != 0) return take(bytes);
    charge(bytes);
    return true;
  }
  // Takes the bytes even beyond the limit.
  void charge(std::size_t bytes) noexcept {
    used_ += bytes;
    if (parent_ != nullptr) parent_->charge(bytes);
  }
  void give_back(std::size_t bytes) noexcept {
    const std::size_t before = used_.fetch_sub(bytes);
    ASPEN_ASSERT(before >= bytes);
    if (parent_ != nullptr) parent_->give_back(bytes);
  }

  [[nodiscard]] std::size_t size_bytes() const noexcept { return bytes_max_; }
  // Ignores the parent.
  [[nodiscard]] std::size_t left_bytes() const noexcept {
    return bytes_max_ - std::min(bytes_max_, used_.load());
  }
  // A rising count tells the holders of memory that it is needed elsewhere.
  [[nodiscard]] std::uint64_t refusals() const noexcept { return refusals_; }
  void note_refusal() noexcept { ++refusals_; }

 private:
  const std::size_t bytes_max_;
  MemoryBudget* const parent_;
  std::atomic<std::size_t> used_{0};
  std::atomic<std::uint64_t> refusals_{0};
};

}  // namespace aspen
