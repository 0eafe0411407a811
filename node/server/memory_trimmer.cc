#include "node/server/memory_trimmer.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>

#include "node/port/sleep.h"
#include "node/port/thread_name.h"

// Null unless the program is linked with jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace aspen {
namespace {

std::uint64_t resident_bytes() {
  std::uint64_t mapped = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> mapped >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

void trim_until(const std::stop_token& stop, std::uint64_t limit_bytes) {
  name_this_thread("memory");
  constexpr std::uint64_t growth_bytes_per_ms = std::uint64_t{2} * 1024 * 1024;  // at most
  constexpr const char* purge_all_arenas = "arena.4096.purge";
  for (;;) {
    const std::uint64_t left = limit_bytes - std::min(limit_bytes, resident_bytes());
    if (left < limit_bytes / 4) mallctl(purge_all_arenas, nullptr, nullptr, nullptr, 0);
    // jemalloc returns unused pages only as an arena allocates, which an idle thread's never does.
    mallctl("arena.4096.decay", nullptr, nullptr, nullptr, 0);
    const std::chrono::milliseconds pause(
        std::clamp<std::uint64_t>(left / growth_bytes_per_ms, 5, 1000));
    if (!sleep_unless_stopped(stop, pause)) return;
  }
}

}  // namespace

MemoryTrimmer::MemoryTrimmer(std::uint64_t limit_bytes) {
  if (mallctl != nullptr) thread_ = std::jthread(trim_until, limit_bytes);
}

}  // namespace aspen
