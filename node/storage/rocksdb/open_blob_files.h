// Lends the blob files that RocksDB has open to our own readers. A list reads a few values from
// each of many files, and opening them would cost as much as reading them. RocksDB still decides
// how many stay open, and closes one when it deletes it.
//
// Any thread. Bound: one entry for each open blob file.
#pragma once

#include <cstdint>
#include <memory>

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

namespace aspen::storage::rocksdb {

[[nodiscard]] std::shared_ptr<::rocksdb::FileSystem> with_shared_blob_files(
    const std::shared_ptr<::rocksdb::FileSystem>& base);

// Null if it cannot be opened, as after a compaction.
// Precondition: with_shared_blob_files() made the outermost file system of `db`.
[[nodiscard]] std::shared_ptr<const ::rocksdb::FSRandomAccessFile> open_blob_file(
    ::rocksdb::DB& db, std::uint64_t number);

}  // namespace aspen::storage::rocksdb
