// Reads many neighboring rows, such as the values of a list, faster than RocksDB's MultiGet. One
// walk over the tables finds their entries. The blobs are then read in file order, several with one
// system call, and decompressed into the result.
//
// It returns only what it has verified. Absent keys, damage and files that a compaction has removed
// are left to MultiGet, which also reports the errors. The walk always fills the block cache.
//
// Any thread. Bound: `bytes_max`, one step of the walk and one read.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <rocksdb/db.h>

#include "node/storage/rocksdb/blob_cache.h"

namespace aspen::storage::rocksdb {

struct BulkSource {
  ::rocksdb::DB& db;
  const ::rocksdb::Snapshot& snapshot;
  BlobCache* cache = nullptr;  // that of `db`; null: every blob is read from its file
};

// One element for each key: its value in the snapshot, or nothing if it was not read. It reads
// nothing unless the keys ascend, and stops where they lie far apart.
[[nodiscard]] std::vector<std::optional<std::string>> bulk_read(const BulkSource& source,
                                                                std::span<const std::string> keys,
                                                                std::size_t bytes_max);

}  // namespace aspen::storage::rocksdb
