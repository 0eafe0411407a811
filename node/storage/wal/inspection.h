// Reads a log without locking or changing it, so its member may be running or may have crashed.
//
// Thread: one; calls block. Memory: one segment while inspect() runs, and 32 bytes per record.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "node/storage/wal/entry_index.h"
#include "node/storage/wal/segment_log.h"

namespace aspen::storage::wal {

struct Inspection {
  PeerId self;
  EntryIndex index{Index(1)};         // up to the damage, if there is any
  std::vector<LiveSegment> segments;  // ascending generations without a gap
  std::optional<LogDamage> torn;      // an incomplete write, which the next start discards
  std::optional<LogDamage> damage;    // the member refuses to start on this log
  bool reached_tail = false;          // the scan got as far as the newest segment

  // The entries of index.at(number). Possible errors: not_found (the member has recycled the
  // segment since), io_error.
  [[nodiscard]] Result<std::vector<Entry>> read_record(std::size_t number) const;
};

// Possible errors: not_found, unsupported (a newer format), wrong_cluster and wrong_incarnation
// (segments of several logs), unavailable (the log changes too fast), io_error.
[[nodiscard]] Result<Inspection> inspect(FileSystem& files, const std::string& directory);

}  // namespace aspen::storage::wal
