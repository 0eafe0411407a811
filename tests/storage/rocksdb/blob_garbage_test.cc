#include "node/storage/rocksdb/blob_garbage.h"

#include <gtest/gtest.h>

#include <vector>

namespace aspen::storage::rocksdb {
namespace {

constexpr BlobRewriteRules large_steps{.step_bytes = UINT64_MAX};

std::size_t files_of(const std::vector<BlobFile>& files,
                     const BlobRewriteRules& rules = large_steps) {
  return plan_blob_rewrite(files, rules).files;
}

TEST(BlobGarbage, ARewriteFreesAtLeastWhatItWrites) {
  EXPECT_EQ(files_of({}), 0U);
  EXPECT_EQ(files_of({{60, 40}, {60, 40}}), 0U);
  EXPECT_EQ(files_of({{10, 90}, {100, 0}}), 1U);
  EXPECT_EQ(files_of({{100, 0}, {10, 90}}), 0U);
  EXPECT_EQ(files_of({{100, 0}, {10, 90}, {10, 90}}), 3U);
  EXPECT_EQ(files_of({{10, 90}}, {.table_bytes = 100, .step_bytes = UINT64_MAX}), 0U);
}

TEST(BlobGarbage, OnRequestItEndsWithTheLastFileThatHasAny) {
  EXPECT_EQ(files_of({{100, 0}, {99, 1}, {100, 0}}, {0, UINT64_MAX, true}), 2U);
  EXPECT_EQ(files_of({{100, 0}}, {0, UINT64_MAX, true}), 0U);
}

TEST(BlobGarbage, AStepIsBounded) {
  const BlobRewrite step = plan_blob_rewrite(std::vector<BlobFile>(10, {10, 90}), {0, 25, false});
  EXPECT_EQ(step.files, 3U);
  EXPECT_EQ(step.live_bytes, 30U);
}

TEST(BlobGarbage, ManySmallFilesAreMergedAndLargeOnesAreNot) {
  EXPECT_EQ(files_of(std::vector<BlobFile>(50, {4096, 0})), 0U);
  EXPECT_EQ(files_of(std::vector<BlobFile>(100, {4096, 0})), 100U);
  EXPECT_EQ(files_of(std::vector<BlobFile>(2000, {16 << 20, 0})), 0U);
}

}  // namespace
}  // namespace aspen::storage::rocksdb
