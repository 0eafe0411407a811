#include "node/storage/rocksdb/blob_cache.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 9
#include <rocksdb/advanced_cache.h>
#endif

namespace aspen::storage::rocksdb {
namespace {

thread_local bool bypasses_blob_cache = false;

#if ROCKSDB_MAJOR < 8
class BlobCache final : public ::rocksdb::Cache {
 public:
  using Slice = ::rocksdb::Slice;
  using Cache::Insert, Cache::Lookup, Cache::Release;

  explicit BlobCache(std::shared_ptr<Cache> cache) : cache_(std::move(cache)) {}

  // The reader needs a handle. An erased entry lives until that is released.
  ::rocksdb::Status Insert(const Slice& key, void* value, std::size_t charge, DeleterFn deleter,
                           Handle** handle, Priority priority) override {
    ::rocksdb::Status status = cache_->Insert(key, value, charge, deleter, handle, priority);
    if (bypasses_blob_cache) cache_->Erase(key);
    return status;
  }

  const char* Name() const override { return cache_->Name(); }
  Handle* Lookup(const Slice& key, ::rocksdb::Statistics* stats) override {
    return cache_->Lookup(key, stats);
  }
  bool Ref(Handle* handle) override { return cache_->Ref(handle); }
  bool Release(Handle* handle, bool erase) override { return cache_->Release(handle, erase); }
  void* Value(Handle* handle) override { return cache_->Value(handle); }
  void Erase(const Slice& key) override { cache_->Erase(key); }
  std::uint64_t NewId() override { return cache_->NewId(); }
  void SetCapacity(std::size_t bytes) override { cache_->SetCapacity(bytes); }
  void SetStrictCapacityLimit(bool strict) override { cache_->SetStrictCapacityLimit(strict); }
  bool HasStrictCapacityLimit() const override { return cache_->HasStrictCapacityLimit(); }
  std::size_t GetCapacity() const override { return cache_->GetCapacity(); }
  std::size_t GetUsage() const override { return cache_->GetUsage(); }
  std::size_t GetUsage(Handle* handle) const override { return cache_->GetUsage(handle); }
  std::size_t GetPinnedUsage() const override { return cache_->GetPinnedUsage(); }
  std::size_t GetCharge(Handle* handle) const override { return cache_->GetCharge(handle); }
  DeleterFn GetDeleter(Handle* handle) const override { return cache_->GetDeleter(handle); }
  void ApplyToAllEntries(
      const std::function<void(const Slice&, void*, std::size_t, DeleterFn)>& each,
      const ApplyToAllEntriesOptions& options) override {
    cache_->ApplyToAllEntries(each, options);
  }
  void EraseUnRefEntries() override { cache_->EraseUnRefEntries(); }

 private:
  const std::shared_ptr<Cache> cache_;
};
#elif ROCKSDB_MAJOR >= 9
class BlobCache final : public ::rocksdb::CacheWrapper {
 public:
  using CacheWrapper::CacheWrapper;

  ::rocksdb::Status Insert(const ::rocksdb::Slice& key, ObjectPtr value,
                           const CacheItemHelper* helper, std::size_t charge, Handle** handle,
                           Priority priority, const ::rocksdb::Slice& compressed,
                           ::rocksdb::CompressionType type) override {
    ::rocksdb::Status status =
        target_->Insert(key, value, helper, charge, handle, priority, compressed, type);
    if (bypasses_blob_cache) target_->Erase(key);
    return status;
  }
  const char* Name() const override { return target_->Name(); }
};
#endif

// RocksDB calls it on the thread that flushes.
class BusyFlushes final : public ::rocksdb::EventListener {
 public:
  void OnFlushBegin(::rocksdb::DB*, const ::rocksdb::FlushJobInfo& flush) override {
    bypasses_blob_cache = flush.flush_reason != ::rocksdb::FlushReason::kWriteBufferFull &&
                          flush.flush_reason != ::rocksdb::FlushReason::kWriteBufferManager;
  }
};

}  // namespace

std::shared_ptr<::rocksdb::Cache> blob_cache_in(std::shared_ptr<::rocksdb::Cache> cache) {
#if ROCKSDB_MAJOR != 8
  return std::make_shared<BlobCache>(std::move(cache));
#else
  return cache;
#endif
}

std::shared_ptr<::rocksdb::EventListener> cache_busy_flushes() {
  return std::make_shared<BusyFlushes>();
}

BlobCacheBypass::BlobCacheBypass(bool active) noexcept
    : before_(std::exchange(bypasses_blob_cache, active)) {}

BlobCacheBypass::~BlobCacheBypass() {
  bypasses_blob_cache = before_;
}

}  // namespace aspen::storage::rocksdb
