// Verifies a blob file by what the disk holds. RocksDB has such a call only for tables, and its
// reads of values may come from the cache. Any thread; one record is in memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <rocksdb/env.h>
#include <rocksdb/status.h>

namespace aspen::storage::rocksdb {

// CRC-32C as RocksDB stores it.
[[nodiscard]] std::uint32_t masked_crc32c(std::string_view bytes) noexcept;

// Corruption if any byte differs from what was written.
[[nodiscard]] ::rocksdb::Status verify_blob_file(::rocksdb::Env& env, const std::string& path);

}  // namespace aspen::storage::rocksdb
