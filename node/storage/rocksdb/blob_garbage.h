// Decides when blob files are worth rewriting. A blob file goes by itself only when all of its
// values are dead, and RocksDB can rewrite only the oldest files, so the question is how many of
// them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace aspen::storage::rocksdb {

struct BlobFile {
  std::uint64_t live_bytes = 0;
  std::uint64_t garbage_bytes = 0;
};

struct BlobRewrite {
  std::size_t files = 0;  // the oldest ones; 0: none
  std::uint64_t live_bytes = 0;
};

struct BlobRewriteRules {
  std::uint64_t table_bytes = 0;  // all tables are rewritten too
  std::uint64_t step_bytes = 0;   // a step ends when it has moved this much
  bool any_garbage = false;       // otherwise it must free at least as much as it writes
};

// The next step. `files`: oldest first.
[[nodiscard]] BlobRewrite plan_blob_rewrite(std::span<const BlobFile> files,
                                            const BlobRewriteRules& rules);

}  // namespace aspen::storage::rocksdb
