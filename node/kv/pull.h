// Reads what a standby needs from one state of its source. Thread: any; it blocks on the store.
#pragma once

#include <cstdint>

#include "node/base/error.h"
#include "node/kv/journal.h"
#include "node/kv/messages.h"
#include "node/kv/replication_batch.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

inline constexpr std::uint64_t pull_bytes_max = std::uint64_t{8} * 1024 * 1024;

// The state has all changes after this revision: compacted ones stay until they are deleted.
[[nodiscard]] Revision history_after(const State& state) noexcept;

// If `after` is below history_after() or lies ahead, the batch has no changes. With `bytes_max` 0
// it has none either, and still passes revisions that the source has skipped. Preconditions: the
// view does not change; after > 0. Possible errors: io_error, corrupt.
[[nodiscard]] Result<ReplicationBatch> pull(const StateView& view, const PullRequest& request);

// All leases, fences, users and roles. Possible errors: io_error, corrupt.
[[nodiscard]] Result<JournalEntry> read_checkpoint(const StateView& view, const State& state);

}  // namespace aspen::kv
