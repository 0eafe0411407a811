// Copies of what recovery drops from the end of the log: `torn-<number>-<checksum>` in the log's
// directory or its overflow directory. Only people read them. Runs before the log has any thread,
// and blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/port/file_system.h"

namespace aspen::storage::wal {

inline constexpr std::string_view torn_prefix = "torn-";
// Of bytes without a record header. Most are old bytes of a recycled segment, and ordinary crashes
// leave them, so they never take the place of a torn record.
inline constexpr std::string_view doubtful_prefix = "torn-maybe-";
inline constexpr const char* unfinished_torn_file = "torn.new";
inline constexpr std::size_t torn_files_max = 8;  // of each kind; the oldest ones are deleted

struct FileRange {
  const File& file;
  std::uint64_t offset = 0;
  std::uint64_t size_bytes = 0;
  bool doubtful = false;
};

// The path of a durable copy; the newest file if that has the same bytes. Possible errors: those of
// the file system. No partial copy stays.
[[nodiscard]] Result<std::string> keep_torn_bytes(FileSystem& files, const std::string& directory,
                                                  const FileRange& range);

}  // namespace aspen::storage::wal
