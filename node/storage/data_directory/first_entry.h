// Migrates the log of a cluster that a release up to 0.4.0 restored from a backup in etcd's format.
// Those made the backup the state of entry 1, and kept that entry in the log. A member that
// replayed such a log would lack the restored keys, so the entry is purged.
//
// Threading: none; calls block on the disk.
#pragma once

#include "node/base/error.h"
#include "node/base/identity.h"
#include "node/port/identity_store.h"
#include "node/port/log.h"
#include "node/port/state_store.h"
#include "node/storage/wal/segment_log.h"

namespace aspen::data_directory {

// A restore has a single founder. Only that member's plan of Init proves that it began empty.
[[nodiscard]] bool may_have_restored(const Identity& identity, IdentityStore& identities);

struct OpenedMember {
  const Identity& identity;
  IdentityStore& identities;
  const StateStore& state;
};

// Call it right after the log is opened. The purge is an ordinary mark in the log, written once.
// Without a sound state or disk space it holds for this open only, and the next call repeats it.
// Possible errors: io_error.
[[nodiscard]] Result<void> purge_restored_entry(storage::wal::SegmentLog& log,
                                                const OpenedMember& member, LogSink& sink);

}  // namespace aspen::data_directory
