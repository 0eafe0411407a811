// Returns freed memory to the kernel when the process nears its memory limit. jemalloc keeps freed
// pages for ten seconds, in one arena for each thread. Without this, large operations that follow
// each other on different threads would add up. With another allocator it does nothing.
//
// Owner: the assembly. It has a thread of its own.
#pragma once

#include <cstdint>
#include <thread>

namespace aspen {

class MemoryTrimmer {
 public:
  explicit MemoryTrimmer(std::uint64_t limit_bytes);

 private:
  std::jthread thread_;
};

}  // namespace aspen
