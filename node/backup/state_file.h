// The state file of a cluster in a backup location: what a standby needs and change logs lack. That
// is the leases without keys, the compaction floor, fences, timelines and the demotion token.
// Continuous backup replaces it at each interval; a restore reads only the demotion and fences.
//
//   checksum of the rest   8 bytes
//   a kv::ReplicationBatch without changes, with its sync
//
// Thread: one; calls block.
#pragma once

#include <optional>

#include "node/backup/failure.h"
#include "node/backup/store.h"
#include "node/kv/replication_batch.h"

namespace aspen::backup {

// Encrypts it if the store has keys.
[[nodiscard]] Outcome<void> write_state_file(BackupStore& store, const kv::ReplicationBatch& state);
// Nothing: it is missing or damaged.
[[nodiscard]] Outcome<std::optional<kv::ReplicationBatch>> read_state_file(BackupStore& store,
                                                                           ClusterId cluster);

}  // namespace aspen::backup
