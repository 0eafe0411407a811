// A compaction makes the source forget the floors by which a standby knows that it has yet to pass
// a prefix restore (node/kv/fence_history.h). These put them back into the sync of a batch. Pure.
#pragma once

#include <string_view>

#include "node/auth/fences.h"
#include "node/kv/journal.h"

namespace aspen::replication {

[[nodiscard]] inline bool may_lack_floors(const kv::ReplicationBatch& batch) {
  return batch.source.compact_revision > batch.after;
}

void keep_floors(kv::ReplicationBatch& batch, const auth::Fences& earlier);
void keep_floors(kv::ReplicationBatch& batch, std::string_view journal);

}  // namespace aspen::replication
