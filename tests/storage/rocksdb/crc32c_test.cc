#include "node/storage/rocksdb/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::storage::rocksdb {
namespace {

// The check values of RFC 3720, B.4, and of the catalogue of CRC algorithms.
TEST(Crc32c, GivesThePublishedValuesHoweverTheInputIsSplit) {
  EXPECT_EQ(extend_crc32c(0, std::string(32, '\0')), 0x8a9136aaU);
  EXPECT_EQ(extend_crc32c(0, std::string(32, '\xff')), 0x62a8ab43U);
  const std::string text = "123456789";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    EXPECT_EQ(extend_crc32c(extend_crc32c(0, text.substr(0, cut)), text.substr(cut)), 0xe3069283U);
  }
}

}  // namespace
}  // namespace aspen::storage::rocksdb
