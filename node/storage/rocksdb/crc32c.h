// CRC-32C with the processor's instruction. Debian builds RocksDB with a lookup table, which is
// several times slower, so the linker also sends RocksDB's own calls here (CMakeLists.txt).
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace aspen::storage::rocksdb {

// The checksum of what `crc` covers, followed by `bytes`. That of nothing is 0.
[[nodiscard]] std::uint32_t extend_crc32c(std::uint32_t crc, std::string_view bytes) noexcept;

}  // namespace aspen::storage::rocksdb
