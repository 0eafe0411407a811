#include "node/storage/rocksdb/blob_garbage.h"

#include "node/base/assert.h"

namespace aspen::storage::rocksdb {
namespace {

// Each flush leaves a file, however small, and a snapshot holds at most 16,384. So each file counts
// as this much garbage times the number of files, which has small ones merged long before that.
constexpr std::uint64_t file_cost_bytes = 4096;
constexpr std::size_t files_free = 64;

}  // namespace

BlobRewrite plan_blob_rewrite(std::span<const BlobFile> files, const BlobRewriteRules& rules) {
  ASPEN_ASSERT(rules.step_bytes > 0);
  const std::uint64_t file_cost = files.size() > files_free ? files.size() * file_cost_bytes : 0;
  std::size_t worth = 0;
  std::uint64_t freed = 0;
  std::uint64_t written = rules.table_bytes;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const std::uint64_t gain = files[i].garbage_bytes + file_cost;
    freed += gain;
    written += files[i].live_bytes;
    const bool pays = freed >= written && gain >= files[i].live_bytes;
    if (pays || (rules.any_garbage && files[i].garbage_bytes > 0)) worth = i + 1;
  }
  BlobRewrite step;
  while (step.files < worth && step.live_bytes < rules.step_bytes) {
    step.live_bytes += files[step.files++].live_bytes;
  }
  ASPEN_ASSERT(step.files <= files.size());
  return step;
}

}  // namespace aspen::storage::rocksdb
