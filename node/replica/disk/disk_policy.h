// What a member does about its disk space: pure functions of bytes. Each threshold is a share of
// the reserve R, which is kept free for deletes, votes and the rewriting of state files.
//
//   free space below   consequence
//   5/3 R              idle checkpoints are deleted, and spare log segments stop growing
//   9/8 R              the log kept for lagging members is purged; if that is not enough, the spare
//                      segments shrink; then transfers end whose checkpoints hold deleted data
//   R                  the member is full: no put is admitted that depends on it
//   3/4 R              the leader holds puts back until the member has freed space
//   1/2 R              the member is exhausted: it stops appending the puts that others have stored
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "node/base/time.h"
#include "node/port/disk_space.h"
#include "node/port/log_store.h"

namespace aspen::replica {

struct DiskUsage {
  std::uint64_t free_bytes = 0;                   // on the volume of the data directory
  std::optional<std::uint64_t> log_free_bytes{};  // if the log has a volume of its own
  std::uint64_t state_bytes = 0;
  std::uint64_t log_bytes = 0;
  LogSpace log{};
  std::uint64_t checkpoint_bytes = 0;  // of files that only checkpoints still link to
  std::uint64_t incoming_bytes = 0;    // of a snapshot that is being received
  std::uint64_t promised_bytes = 0;    // the rest of that snapshot
  std::uint64_t unapplied_bytes = 0;   // of committed entries, which the state will still take
  // A write failed for lack of space. With a quota or without inodes, the volume still looks free.
  bool log_refused = false;
  bool state_refused = false;
};

// What the log gives back to the volume of the data directory when it is purged.
[[nodiscard]] inline std::uint64_t reclaimable_log_bytes(const DiskUsage& usage) noexcept {
  return usage.log_free_bytes ? 0 : usage.log.purgeable_bytes + usage.log.excess_spare_bytes;
}

// A member is not full while it can free enough space, unless it has freed none for so long.
inline constexpr Duration reclaim_time_max = std::chrono::seconds(2);

struct DiskHistory {
  bool was_full = false;
  Duration freed_nothing_for{};  // while it was below the reserve
};

enum class DropCheckpoints : std::uint8_t {
  none,
  idle,  // and partial snapshots that nobody sends
  all,   // also those of running transfers; backups keep theirs
};

struct DiskDecision {
  DropCheckpoints checkpoints = DropCheckpoints::none;
  std::uint64_t log_bytes_max = UINT64_MAX;  // whatever lagging members need
  SpareSegments spares = SpareSegments::plenty;
  bool below_reserve = false;
  bool full = false;
  bool exhausted = false;
  std::uint64_t needed_bytes = 0;        // free, not to be full
  std::uint64_t headroom_bytes = 0;      // until it is full
  std::uint64_t log_headroom_bytes = 0;  // the same on the log's volume
  // Entries that a follower takes before it measures again.
  std::uint64_t appendable_bytes = 0;
  // Entries that the leader may admit for this member. That reaches into the reserve, so that a
  // member fills up, and says so, before the leader has to hold a put back.
  std::uint64_t writable_bytes = 0;
};

[[nodiscard]] DiskDecision decide(const DiskUsage& usage, std::uint64_t reserve_bytes,
                                  const DiskHistory& history = {}) noexcept;

// The largest snapshot that fits beside the state, and leaves the member able to follow the log.
[[nodiscard]] std::uint64_t snapshot_bytes_max(const DiskUsage& usage,
                                               std::uint64_t reserve_bytes) noexcept;
// The same if the state is deleted first.
[[nodiscard]] std::uint64_t replacement_bytes_max(const DiskUsage& usage,
                                                  std::uint64_t reserve_bytes) noexcept;
// The free space that a flush of the state needs. A flush that fails stops the state store.
[[nodiscard]] std::uint64_t flush_bytes(std::uint64_t unflushed_bytes,
                                        std::uint64_t reserve_bytes) noexcept;
// Compactions may use the reserve, but not the space that an incoming snapshot still needs.
[[nodiscard]] CompactionSpace compaction_space(const DiskUsage& usage,
                                               std::uint64_t reserve_bytes) noexcept;
// Puts stop here at the latest, and a member that installs a snapshot must end up above it.
[[nodiscard]] constexpr std::uint64_t admission_floor(std::uint64_t reserve_bytes) noexcept {
  return reserve_bytes - reserve_bytes / 4;
}
// The log alone needs space for a segment, beyond the one that it leaves free.
[[nodiscard]] constexpr std::uint64_t log_volume_reserve(std::uint64_t reserve_bytes) noexcept {
  return reserve_bytes / 3 * 2;
}
// A checkpoint that holds no more deleted data than this is not worth deleting.
[[nodiscard]] constexpr std::uint64_t notable_bytes(std::uint64_t reserve_bytes) noexcept {
  return reserve_bytes / 32;
}

}  // namespace aspen::replica
