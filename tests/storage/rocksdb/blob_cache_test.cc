#include "node/storage/rocksdb/blob_cache.h"

#include <gtest/gtest.h>

#include "node/base/prng.h"
#include "tests/support/first_seed.h"

namespace aspen::storage::rocksdb {
namespace {

class BlobCacheTest : public ::testing::Test {
 protected:
  static constexpr std::size_t value_bytes = 1000;
  static constexpr std::size_t capacity = 10;

  static BlobPlace place(std::uint64_t file, std::size_t index) {
    return {0, file, index * value_bytes, value_bytes};
  }
  static std::string value_at(std::uint64_t file, std::size_t index) {
    std::string value = std::to_string(file) + "/" + std::to_string(index);
    value.resize(value_bytes);
    return value;
  }
  // Reads the first `count` blobs of a file. Returns the number of hits.
  std::size_t list(std::uint64_t file, std::size_t count) {
    std::size_t hits = 0;
    for (std::size_t i = 0; i < count; ++i) {
      const auto found = cache.find(place(file, i), SIZE_MAX);
      EXPECT_TRUE(!found || *found == value_at(file, i));
      if (!found) cache.record_miss(place(file, i), value_at(file, i));
      hits += found ? 1U : 0U;
    }
    return hits;
  }

  BlobCache cache{capacity * value_bytes};
};

TEST_F(BlobCacheTest, AdmitsABlobAtItsSecondRead) {
  EXPECT_EQ(list(1, capacity), 0U);
  EXPECT_EQ(list(1, capacity), 0U);
  EXPECT_EQ(list(1, capacity), capacity);
  EXPECT_EQ(list(2, capacity), 0U);
  EXPECT_FALSE(cache.find(place(1, 0), value_bytes - 1).has_value());
}

TEST_F(BlobCacheTest, AScanThatDoesNotFitEvictsNothing) {
  for (int i = 0; i < 2; ++i) list(1, capacity);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(list(2, capacity + 1), 0U);
  EXPECT_EQ(list(1, capacity), capacity);
}

TEST_F(BlobCacheTest, ANewListEvictsTheOldestBlobs) {
  for (int i = 0; i < 2; ++i) list(1, capacity);
  for (int i = 0; i < 2; ++i) list(2, 4);
  EXPECT_EQ(list(2, 4), 4U);
  EXPECT_EQ(list(1, capacity), capacity - 4);
  EXPECT_EQ(cache.size_bytes(), capacity * value_bytes);
}

TEST_F(BlobCacheTest, BlobsWhoseHashesCollideAreAdmittedInTurn) {
  constexpr std::size_t count = 5000;
  BlobCache large(count * value_bytes);
  Prng random(support::first_seed());
  std::vector<BlobPlace> places(count);
  for (BlobPlace& each : places) each = {0, 1, random.next(), value_bytes};
  for (int round = 0; round < 32; ++round) {
    for (const BlobPlace& each : places) {
      if (!large.find(each, SIZE_MAX)) large.record_miss(each, value_at(1, 0));
    }
  }
  EXPECT_EQ(large.size_bytes(), count * value_bytes);
}

}  // namespace
}  // namespace aspen::storage::rocksdb
