// What the file system of the data directory has, now and at its fullest of late: merges of tables
// take room and give it back, which a short look now and then would miss.
//
// Owner: the assembly. Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

#include "node/base/time.h"
#include "node/port/disk_space.h"

namespace aspen {

// Both are false if the file system does not tell.
[[nodiscard]] bool lacks_inodes(const std::string& path);
[[nodiscard]] bool is_other_volume(const std::string& path, const std::string& than);

class DiskGauge {
 public:
  static constexpr Duration span = std::chrono::seconds(60);  // remembered once or twice as long

  explicit DiskGauge(std::string directory) : directory_(std::move(directory)) {}
  // Nothing if the file system does not tell.
  [[nodiscard]] DiskSpace measure(Instant now);
  // The same of figures that are known.
  [[nodiscard]] DiskSpace note(std::uint64_t size_bytes, std::uint64_t free_bytes, Instant now);

 private:
  const std::string directory_;
  std::mutex mutex_;
  Instant since_;
  std::uint64_t most_bytes_ = 0;    // in use, since then
  std::uint64_t before_bytes_ = 0;  // in the span before
};

}  // namespace aspen
