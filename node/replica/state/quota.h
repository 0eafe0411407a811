// How much the state may hold. Above it clients' writes are refused but for those that make room;
// what the cluster has accepted goes on. When space comes back, so do writes.
//
// Owner: the RaftActor.
#pragma once

#include <cstdint>
#include <string>

namespace aspen::replica {

class Quota {
 public:
  // 0: as much as the disk has.
  explicit Quota(std::uint64_t size_bytes) noexcept : size_bytes_(size_bytes) {}

  // True if it is exceeded from now on, or no longer.
  bool measured(std::uint64_t used_bytes) noexcept;
  [[nodiscard]] bool exceeded() const noexcept { return exceeded_; }
  [[nodiscard]] std::uint64_t headroom_bytes() const noexcept;
  // For people; empty if it is not exceeded.
  [[nodiscard]] std::string words() const;

 private:
  const std::uint64_t size_bytes_;
  std::uint64_t used_bytes_ = 0;
  bool exceeded_ = false;
};

}  // namespace aspen::replica
