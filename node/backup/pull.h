// Reads one replication batch from a running cluster. Thread: any; it blocks.
#pragma once

#include "node/backup/failure.h"
#include "node/kv/replication_batch.h"

namespace aspen::backup {

// The batch's `synced_ms` is a time at which the primary had no more than the source's revision.
[[nodiscard]] Outcome<kv::ReplicationBatch> pull_from(client::Client& source,
                                                      const kv::PullRequest& request);

}  // namespace aspen::backup
