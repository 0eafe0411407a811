// Keeps the values of a scan out of the cache on RocksDB 7. Its iterators must read with fill_cache
// there (failed_loads.h), which would copy every large value of the store into the cache.
//
// Any thread.
#pragma once

#include <memory>

#include <rocksdb/cache.h>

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

}  // namespace aspen::storage::rocksdb
