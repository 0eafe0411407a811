// How RocksDB is set up for the state store, and why: see settings.cc.
#pragma once

#include <cstdint>
#include <memory>

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>

#include "node/storage/rocksdb/insert_hints.h"
#include "node/storage/rocksdb/rocksdb_state_store.h"

namespace aspen::storage::rocksdb {

struct RocksdbSettings {
  std::shared_ptr<::rocksdb::Env> env;  // that of `options`: whoever uses those keeps it
  ::rocksdb::Options options;
  ::rocksdb::Options uncached;  // to verify a table by what the disk has
  std::shared_ptr<::rocksdb::Cache> cache;
  std::uint64_t cache_bytes_max = 0;
  std::size_t blob_cache_bytes = 0;
  std::shared_ptr<InsertHints> hints;  // those of `options`
  std::uint64_t quota_bytes = 0;       // see RocksdbOptions
  CompactionBudget budget;             // likewise
};

// Precondition: options.memory_bytes >= limits::state_store_memory_bytes_min.
[[nodiscard]] RocksdbSettings make_settings(const RocksdbOptions& options);

// The capacity of the cache: the write buffers, the indexes and filters, and the hot blocks. The
// kernel caches the rest, so scans cannot grow the process to its memory limit.
[[nodiscard]] std::uint64_t cache_bytes_for(const RocksdbSettings& settings,
                                            std::uint64_t table_bytes);

// With a small cache of its own: a checkpoint is read whole, which would empty the store's.
[[nodiscard]] ::rocksdb::Options options_for_checkpoint(const RocksdbSettings& settings);

}  // namespace aspen::storage::rocksdb
