// Keeps large values out of the cache where they would only take memory: those of a scan on RocksDB
// 7, whose iterators must read with fill_cache (failed_loads.h), and those of a quiet member's
// flush.
//
// Any thread.
#pragma once

#include <memory>

#include <rocksdb/cache.h>
#include <rocksdb/listener.h>

namespace aspen::storage::rocksdb {

// For Options::blob_cache: stores its entries in `cache`, except during a BlobCacheBypass.
[[nodiscard]] std::shared_ptr<::rocksdb::Cache> blob_cache_in(
    std::shared_ptr<::rocksdb::Cache> cache);

// While an active one lives, the values that this thread reads do not stay in the cache.
class BlobCacheBypass {
 public:
  explicit BlobCacheBypass(bool active) noexcept;
  ~BlobCacheBypass();
  BlobCacheBypass(const BlobCacheBypass&) = delete;
  BlobCacheBypass& operator=(const BlobCacheBypass&) = delete;

 private:
  bool before_;
};

// A listener that lets only the flush of a full write buffer put its values into the cache. So the
// first list of a busy member is fast, and a quiet member stays small.
[[nodiscard]] std::shared_ptr<::rocksdb::EventListener> cache_busy_flushes();

}  // namespace aspen::storage::rocksdb
