#include "node/server/disk_gauge.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>

namespace aspen {

bool lacks_inodes(const std::string& path) {
  // A write that failed gives back those of its unfinished files.
  constexpr fsfilcnt_t inodes_min = 8;
  struct statvfs status {};
  return ::statvfs(path.c_str(), &status) == 0 && status.f_files > 0 &&
         status.f_favail < inodes_min;
}

bool is_other_volume(const std::string& path, const std::string& than) {
  struct stat one {};
  struct stat other {};
  return ::stat(path.c_str(), &one) == 0 && ::stat(than.c_str(), &other) == 0 &&
         one.st_dev != other.st_dev;
}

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
