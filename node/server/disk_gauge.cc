#include "node/server/disk_gauge.h"

#include <algorithm>
#include <filesystem>

namespace aspen {

DiskSpace DiskGauge::measure(Instant now) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory_, error);
  return error ? DiskSpace() : note(space.capacity, space.available, now);
}

DiskSpace DiskGauge::note(std::uint64_t size_bytes, std::uint64_t free_bytes, Instant now) {
  const std::lock_guard lock(mutex_);
  if (now - since_ >= span) {
    before_bytes_ = now - since_ < 2 * span ? most_bytes_ : 0;
    most_bytes_ = 0;
    since_ = now;
  }
  most_bytes_ = std::max(most_bytes_, size_bytes - std::min(size_bytes, free_bytes));
  // What was in use then, and not what was free: the disk may have grown since.
  const std::uint64_t used = std::min(size_bytes, std::max(most_bytes_, before_bytes_));
  return {size_bytes, free_bytes, size_bytes - used};
}

}  // namespace aspen
