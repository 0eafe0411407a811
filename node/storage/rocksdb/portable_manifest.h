// A file through which newer RocksDB releases write a MANIFEST that 7.8 can read.
//
// When a compaction of RocksDB 8 or 9 starts an output table inside a range deletion, it may record
// the table's smallest key with the internal type kTypeMaxValid. Older releases reject such a
// MANIFEST as corrupt (facebook/rocksdb #14101), and no option avoids it. This wrapper writes
// the highest type that 7.8 accepts instead. The key then sorts as before among the puts, blob
// references, deletions and range deletions that a state store holds. All other bytes pass
// unchanged.
//
// Owner: the settings of a store. Any thread.
#pragma once

#include <memory>

#include <rocksdb/file_system.h>

namespace aspen::storage::rocksdb {

[[nodiscard]] std::unique_ptr<::rocksdb::FSWritableFile> portable_manifest(
    std::unique_ptr<::rocksdb::FSWritableFile> file);

}  // namespace aspen::storage::rocksdb
