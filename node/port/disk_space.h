// What the file system of the data directory has.
#pragma once

#include <cstdint>
#include <functional>

namespace aspen {

struct DiskSpace {
  std::uint64_t size_bytes = 0;  // 0: not known
  std::uint64_t free_bytes = 0;  // for this process
  // With as much in use as there was within the last one to two minutes.
  std::uint64_t free_least_bytes = 0;
};

// What the state store's compactions may do with the free space.
struct CompactionSpace {
  std::uint64_t usable_bytes = 0;
  bool full = false;  // only compactions that are planned to fit may run, and they are urgent
};
// Called from any thread.
using CompactionBudget = std::function<CompactionSpace(std::uint64_t free_bytes)>;

}  // namespace aspen
