// A file system for RocksDB on which a disk quota that is used up (EDQUOT) is a full disk. RocksDB
// knows ENOSPC alone, and takes anything else for the end of the disk. Its info log loses the lines
// that find no room.
//
// Owner: the settings of a store. Any thread.
#pragma once

#include <memory>

#include <rocksdb/file_system.h>

namespace aspen::storage::rocksdb {

[[nodiscard]] std::shared_ptr<::rocksdb::FileSystem> with_quotas(
    const std::shared_ptr<::rocksdb::FileSystem>& base);

}  // namespace aspen::storage::rocksdb
