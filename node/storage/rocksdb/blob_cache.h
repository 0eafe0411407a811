// The decompressed blobs of lists that clients repeat, such as the first page of a collection. A
// blob is admitted when it is read again before `bytes_max` of other blobs, so a single scan that
// does not fit admits and evicts nothing. Eviction is first in, first out.
//
// Entries cannot be stale: blobs are immutable, and an open database never reuses a file number.
//
// Owner: one open database. Any thread. Bound: `bytes_max` of values, and 128 KiB of recent misses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "node/storage/rocksdb/blob_file.h"

namespace aspen::storage::rocksdb {

class BlobCache {
 public:
  explicit BlobCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Nothing if the blob is not cached, or is larger than `value_bytes_max`.
  [[nodiscard]] std::optional<std::string> find(const BlobPlace& place,
                                                std::size_t value_bytes_max) const;
  // `value` was read from the file and verified.
  void record_miss(const BlobPlace& place, const std::string& value);
  [[nodiscard]] std::size_t size_bytes() const;

 private:
  using Key = std::pair<std::uint64_t, std::uint64_t>;  // file number and offset
  struct Hash {
    std::uint64_t operator()(const Key& key) const noexcept;
  };
  struct Miss {
    std::uint64_t hash = 0;
    std::uint64_t missed_bytes = 0;  // `missed_bytes_` after it; 0: the slot is free
  };

  const std::size_t bytes_max_;
  mutable std::mutex mutex_;
  std::unordered_map<Key, std::string, Hash> values_;
  std::deque<Key> order_;  // of `values_`, the oldest first
  std::size_t bytes_ = 0;
  std::vector<Miss> misses_;  // by hash; a colliding blob waits for a later read
  std::uint64_t missed_bytes_ = 0;
};

}  // namespace aspen::storage::rocksdb
