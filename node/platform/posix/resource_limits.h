// How much memory and CPU the machine or the container gives this process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace aspen::platform::posix {

// The smallest memory limit of this process's cgroup (v2 or v1) and of those above it, below `root`
// if there is one, otherwise half of the machine's memory. `root` is "/" but for tests.
[[nodiscard]] std::uint64_t memory_limit_bytes(const std::string& root);

// The CPUs that this process may run on, or the smallest CPU quota of its cgroups, rounded up, if
// that is less. At least 1.
[[nodiscard]] std::size_t cpu_limit(const std::string& root);

// The scheduler's periods in which the process's cgroup ran, and those in which it used up its CPU
// quota: of the innermost cgroup that has a quota. Zero without one.
struct CpuThrottling {
  std::uint64_t periods = 0;
  std::uint64_t throttled_periods = 0;
};
[[nodiscard]] CpuThrottling cpu_throttling(const std::string& root);

}  // namespace aspen::platform::posix
