// The format of RocksDB's blob files, for what the library has no calls for: verifying a file, and
// reading values in bulk or in part. Any thread; one record is in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <rocksdb/env.h>
#include <rocksdb/status.h>

namespace aspen::storage::rocksdb {

// Values of KeyVersion::type.
inline constexpr int entry_type_value = 0x1;
inline constexpr int entry_type_blob_index = 0x11;
// Key size, value size, expiry and two checksums. The key and the blob follow.
inline constexpr std::size_t blob_record_header_bytes = 32;

struct BlobPlace {
  std::size_t row = 0;     // the caller's number for it
  std::uint64_t file = 0;  // 0: not the index of a blob with LZ4 compression
  std::uint64_t offset = 0;
  std::uint64_t stored_bytes = 0;
};
[[nodiscard]] BlobPlace decode_blob_index(std::size_t row, std::string_view index);

// The value; nothing if the record is damaged, has another key, or has more than `bytes_max`.
[[nodiscard]] std::optional<std::string> decode_blob_record(std::string_view record,
                                                            std::string_view key,
                                                            std::size_t bytes_max);

// CRC-32C as RocksDB stores it.
[[nodiscard]] std::uint32_t masked_crc32c(std::string_view bytes) noexcept;

// Corruption if any byte differs from what was written.
[[nodiscard]] ::rocksdb::Status verify_blob_file(::rocksdb::Env& env, const std::string& path);

}  // namespace aspen::storage::rocksdb
