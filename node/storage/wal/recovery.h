// Reads a log's directory and tells what it holds, what is torn and what is damaged. Inner header
// of the segment log; runs once, before the log has any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/storage/wal/entry_index.h"
#include "node/storage/wal/inspection.h"
#include "node/storage/wal/segment_log.h"

namespace aspen::storage::wal {

struct Recovery {
  EntryIndex index{Index(1)};
  HardState hard_state;
  std::vector<LiveSegment> segments;  // empty: there is no log
  std::uint64_t tail = 0;             // end of the last record, in the newest segment
  std::uint64_t chain = 0;
  std::vector<std::string> obsolete;  // segments that a purge had left
  std::vector<std::string> spares;    // files of the pool
  std::optional<TornTail> torn;
};

// Everything found is durable when it returns, and nothing that could be taken for a record stands
// behind the tail, except for the hint at the segment's end. Possible errors: those of
// SegmentLog::open.
[[nodiscard]] Result<Recovery> recover(FileSystem& files, const SegmentLogOptions& options,
                                       LogDamage& damage);

// One pass of inspect(): the same checks, for whichever member the segments name.
[[nodiscard]] Result<Inspection> scan_read_only(FileSystem& files, const std::string& directory);

// Fewer bytes only at the end of the file.
[[nodiscard]] Result<Bytes> read_bytes(const File& file, std::uint64_t offset,
                                       std::uint64_t size_bytes);

[[nodiscard]] std::string segment_name(std::uint64_t generation);

}  // namespace aspen::storage::wal
