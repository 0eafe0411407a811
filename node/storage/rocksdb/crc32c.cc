#include "node/storage/rocksdb/crc32c.h"

#include <cstddef>
#include <cstring>

#ifdef __SSE4_2__
#include <nmmintrin.h>
#else
#include <boost/crc.hpp>
#endif

namespace aspen::storage::rocksdb {

#ifdef __SSE4_2__

std::uint32_t extend_crc32c(std::uint32_t crc, std::string_view bytes) noexcept {
  std::uint64_t wide = ~crc;
  for (std::uint64_t word = 0; bytes.size() >= sizeof word; bytes.remove_prefix(sizeof word)) {
    std::memcpy(&word, bytes.data(), sizeof word);
    wide = _mm_crc32_u64(wide, word);
  }
  crc = static_cast<std::uint32_t>(wide);
  for (const char byte : bytes) crc = _mm_crc32_u8(crc, static_cast<std::uint8_t>(byte));
  return ~crc;
}

// Stands in for rocksdb::crc32c::Extend().
std::uint32_t wrapped_extend(std::uint32_t crc, const char* bytes, std::size_t size_bytes) __asm__(
    "__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm");

std::uint32_t wrapped_extend(std::uint32_t crc, const char* bytes, std::size_t size_bytes) {
  return extend_crc32c(crc, {bytes, size_bytes});
}

#else

std::uint32_t extend_crc32c(std::uint32_t crc, std::string_view bytes) noexcept {
  // Boost takes its initial remainder in the other bit order.
  std::uint32_t remainder = 0;
  for (unsigned bit = 0; bit < 32; ++bit) remainder = remainder << 1U | (~crc >> bit & 1U);
  boost::crc_optimal<32, 0x1edc6f41U, ~0U, ~0U, true, true> table(remainder);
  table.process_bytes(bytes.data(), bytes.size());
  return table.checksum();
}

#endif

}  // namespace aspen::storage::rocksdb
