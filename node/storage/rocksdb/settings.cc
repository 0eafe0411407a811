#include "node/storage/rocksdb/settings.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>

#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/version.h>
#include <rocksdb/write_buffer_manager.h>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/storage/rocksdb/compactor.h"
#include "node/storage/rocksdb/failed_loads.h"
#include "node/storage/rocksdb/open_blob_files.h"
#include "node/storage/rocksdb/portable_manifest.h"
#include "node/storage/rocksdb/quota_file_system.h"
#include "node/storage/rocksdb/synced_manifest.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::size_t mib = 1024 * 1024;
constexpr double index_share = 0.3;  // of the cache, kept for indexes and filters
constexpr double bloom_bits = 10;
constexpr double memtable_bloom_share = 0.02;
constexpr std::size_t protection_bytes = 8;
constexpr std::size_t checkpoint_cache_bytes = 16 * mib;

// From this size on a value is stored in a blob file.
constexpr std::size_t blob_bytes_min = 1024;

// A run of deletions this dense makes a file worth compacting by itself: what physical deletion
// leaves behind goes before it is in the way of scans.
constexpr std::size_t deletion_window = 4096;
constexpr std::size_t deletion_trigger = 2048;

class WrappedManifests final : public ::rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "WrappedManifests"; }

  ::rocksdb::IOStatus NewWritableFile(const std::string& name,
                                      const ::rocksdb::FileOptions& options,
                                      std::unique_ptr<::rocksdb::FSWritableFile>* file,
                                      ::rocksdb::IODebugContext* debug) override {
    ::rocksdb::IOStatus status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
    if (status.ok() && name.substr(name.rfind('/') + 1).starts_with("MANIFEST-")) {
      // In this order, SYNCED has the checksum of the bytes that reach the disk.
      *file = portable_manifest(synced_manifest(std::move(*file), target_, name));
    }
    return status;
  }
};

// Small: a skip list that fits the processor's cache takes a row in half the time.
// A full disk must have the space to flush it.
std::size_t write_buffer_bytes(const RocksdbOptions& wanted) {
  const std::uint64_t by_disk = wanted.reserve_bytes > 0 ? wanted.reserve_bytes / 6 : UINT64_MAX;
  return std::clamp<std::size_t>(std::min(wanted.memory_bytes / 16, by_disk), 4 * mib, 32 * mib);
}

void set_memory(RocksdbSettings& out, const RocksdbOptions& wanted) {
  const std::uint64_t memory_bytes = wanted.memory_bytes;
  ::rocksdb::LRUCacheOptions cache;
  cache.capacity = memory_bytes;
  // A table's filter and index are one block each, of up to a few MiB. One that does not fit its
  // shard is read again for every lookup. cache_bytes_for() may lower the capacity to about 128
  // MiB.
  constexpr std::uint64_t shard_bytes_min = 16 * mib;
  cache.num_shard_bits =
      std::bit_width(std::clamp<std::uint64_t>(memory_bytes / shard_bytes_min, 1, 8)) - 1;
  cache.high_pri_pool_ratio = index_share;
  out.blob_cache_bytes = std::min<std::size_t>(memory_bytes / 16, 8 * mib);
  out.cache_bytes_max = memory_bytes - out.blob_cache_bytes;
  out.cache = ::rocksdb::NewLRUCache(cache);

  const std::size_t buffer = write_buffer_bytes(wanted);
  ::rocksdb::Options& o = out.options;
  o.write_buffer_size = buffer;
  // One buffer fills while the other is flushed. With two waiting, a flush that failed for lack of
  // room could be repeated out of order in this version.
  o.max_write_buffer_number = 2;
  // The buffers are paid for from the cache: one budget for all.
  o.write_buffer_manager =
      std::make_shared<::rocksdb::WriteBufferManager>(2 * buffer + buffer / 2, out.cache);
  o.memtable_prefix_bloom_size_ratio = memtable_bloom_share;
  o.memtable_whole_key_filtering = true;
  out.hints = std::make_shared<InsertHints>();
  o.memtable_insert_with_hint_prefix_extractor = out.hints;
  ASPEN_ASSERT(2 * buffer < memory_bytes);
}

// `cache` null: every block is read from the file.
void set_tables(::rocksdb::Options& options, const std::shared_ptr<::rocksdb::Cache>& cache) {
  ::rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.no_block_cache = cache == nullptr;
  table.cache_index_and_filter_blocks = cache != nullptr;
  table.cache_index_and_filter_blocks_with_high_priority = true;
  table.pin_l0_filter_and_index_blocks_in_cache = true;
  table.filter_policy.reset(::rocksdb::NewBloomFilterPolicy(bloom_bits));
  table.whole_key_filtering = true;
  // Fixed, so that RocksDB 7.8 reads what a newer release wrote: 9.0 defaults to version 6.
  table.checksum = ::rocksdb::kXXH3;
  table.format_version = 5;
  options.table_factory.reset(::rocksdb::NewBlockBasedTableFactory(table));
}

// Key-value separation: a large value is written once, by the flush, and compactions move only a
// reference to it. Every RocksDB from 7.8 on reads blob files whatever its options say, so this is
// no new format. RocksDB's blob cache is off: the kernel caches the files, kv::RecentKeys hot
// values, and BlobCache those of repeated lists.
void set_blobs(::rocksdb::Options& o) {
  o.enable_blob_files = true;
  o.min_blob_size = blob_bytes_min;
  o.blob_file_size = 128 * mib;
  // Each file is in key order, so a list reads all of them front to back: the kernel may read
  // ahead.
  o.advise_random_on_open = false;
  o.blob_compression_type = ::rocksdb::kLZ4Compression;
  // The library's own garbage collection rewrites the oldest quarter of the files in every
  // compaction, garbage or not. The Reclaimer asks for it when it pays.
  o.enable_blob_garbage_collection = false;
}

void set_compaction(::rocksdb::Options& o, const RocksdbOptions& wanted) {
  // One flushes. Of the others, one is left for the newest tables while the Reclaimer has one.
  o.max_background_jobs = static_cast<int>(std::clamp<std::size_t>(wanted.cpus / 2, 3, 8));
  const std::uint64_t bytes_per_second = wanted.background_bytes_per_second;
  o.max_subcompactions = 1;
  o.level_compaction_dynamic_level_bytes = true;
  o.target_file_size_base = 32 * mib;
  if (wanted.reserve_bytes > 0) {
    // A full disk must have room to rewrite one file.
    o.target_file_size_base = std::min(o.target_file_size_base, wanted.reserve_bytes / 6);
    o.blob_file_size = std::min(o.blob_file_size, wanted.reserve_bytes / 3);
  }
  o.sst_partitioner_factory = Compactor::partitioner();
  o.max_bytes_for_level_base = 128 * mib;
  // What is young is rewritten soon: packing it is wasted work.
  o.compression_per_level = {::rocksdb::kNoCompression, ::rocksdb::kNoCompression,
                             ::rocksdb::kLZ4Compression};
  o.bytes_per_sync = mib;
  o.table_properties_collector_factories.push_back(
      ::rocksdb::NewCompactOnDeletionCollectorFactory(deletion_window, deletion_trigger));
  if (bytes_per_second > 0) {
    o.rate_limiter.reset(
        ::rocksdb::NewGenericRateLimiter(static_cast<std::int64_t>(bytes_per_second)));
  }
}

}  // namespace

RocksdbSettings make_settings(const RocksdbOptions& options) {
  RocksdbSettings out;
  out.quota_bytes = options.quota_bytes;
  out.budget = options.budget;
  ::rocksdb::Options& o = out.options;
  const ::rocksdb::Env& base = options.env != nullptr ? *options.env : *::rocksdb::Env::Default();
  out.env = ::rocksdb::NewCompositeEnv(with_shared_blob_files(Compactor::file_system(
      std::make_shared<WrappedManifests>(with_quotas(base.GetFileSystem())))));
  o.env = out.env.get();
  o.avoid_flush_during_shutdown = options.on_close == RocksdbOptions::OnClose::abandon;

  // One column family, one writer, no write-ahead log: nothing to be gained by concurrency, and
  // snapshots must be immutable.
  o.unordered_write = false;
  o.enable_pipelined_write = false;
  o.allow_concurrent_memtable_write = false;

  // A flipped bit fails the operation instead of spreading.
  o.statistics = count_failed_loads();
  o.paranoid_checks = true;
  o.force_consistency_checks = true;
  o.memtable_protection_bytes_per_key = protection_bytes;
  // Only a full disk is waited for (by the file manager); any other background error is final.
  o.max_bgerror_resume_count = 0;
#if ROCKSDB_MAJOR < 10
  // Nothing reads the OPTIONS file, and the compactor changes options on a full disk.
  o.fail_if_options_file_error = false;
#endif

  o.max_open_files = static_cast<int>(options.open_files_max);
  set_memory(out, options);
  set_tables(o, out.cache);
  set_blobs(o);
  set_compaction(o, options);

  // The library's own log and manifest stay small.
  o.info_log_level = ::rocksdb::WARN_LEVEL;
  o.max_log_file_size = 4 * mib;
  o.keep_log_file_num = 2;
  o.max_manifest_file_size = 16 * mib;
  o.stats_dump_period_sec = 0;
  o.stats_persist_period_sec = 0;

  out.uncached.env = o.env;
  set_tables(out.uncached, nullptr);
  return out;
}

std::uint64_t cache_bytes_for(const RocksdbSettings& settings, std::uint64_t table_bytes) {
  constexpr std::uint64_t blocks_bytes_min = 96 * mib;
  const std::uint64_t buffers = settings.options.write_buffer_manager->buffer_size();
  return std::min(settings.cache_bytes_max, buffers + blocks_bytes_min + table_bytes / 2);
}

::rocksdb::Options options_for_checkpoint(const RocksdbSettings& settings) {
  ::rocksdb::Options options = settings.options;
  constexpr int one_shard = 0;
  set_tables(options, ::rocksdb::NewLRUCache(checkpoint_cache_bytes, one_shard));
  return options;
}

}  // namespace aspen::storage::rocksdb
