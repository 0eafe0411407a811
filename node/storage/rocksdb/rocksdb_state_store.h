// port/state_store over RocksDB. There is no write-ahead log here: the Raft log is it, and what a
// crash loses is replayed from there. Batches reach the disk in their order, so a crash leaves a
// prefix of them. RocksDB flushes by itself when its write buffers are full; whoever wants the log
// purged sooner calls flush().
//
// A full disk is not the end: write() gives no_space, RocksDB looks for room again every few
// seconds, and then writes succeed as if nothing had happened; reads go on. Every other failure in
// the background is found by the next write() as io_error or corrupt.
//
// Owner: one writer; everything but write(), flush(), install() and discard() may be called from
// any thread. Snapshots and iterators keep the database open; one that another has replaced is
// removed when the last of them is gone.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "node/base/error.h"
#include "node/base/limits.h"
#include "node/port/disk_space.h"
#include "node/port/row_head.h"
#include "node/port/state_store.h"

namespace rocksdb {
class Env;
}

namespace aspen::storage::rocksdb {

struct RocksdbOptions {
  std::string directory;  // made if its parent exists
  // Block cache, indexes, filters and write buffers together; at least
  // limits::state_store_memory_bytes_min. Background work takes some tens of MiB more.
  std::uint64_t memory_bytes = 0;
  enum class OnClose : std::uint8_t {
    flush,    // a clean stop: less to replay
    abandon,  // as a crash: what is not on the disk yet is lost
  };
  OnClose on_close = OnClose::flush;
  enum class IfDamaged : std::uint8_t {
    refuse,         // open() fails
    await_install,  // open() succeeds, damage() says what is wrong, and every read fails
  };
  IfDamaged if_damaged = IfDamaged::refuse;
  // Compaction and flush together; 0: no limit. Leaves the disk to the log's fsync.
  std::uint64_t background_bytes_per_second = 128ULL * 1024 * 1024;
  // Above it erased rows give their space back at once, not in due time; 0: no quota.
  std::uint64_t quota_bytes = 0;
  // Likewise while this says that the disk is full. By default, compactions may use all free space.
  CompactionBudget budget = [](std::uint64_t free_bytes) { return CompactionSpace{free_bytes}; };
  // What a full disk has free. Files are small enough to be rewritten in it; 0: no limit.
  std::uint64_t reserve_bytes = 0;
  std::size_t open_files_max = limits::state_store_open_files_max;  // tables and blob files
  std::size_t cpus = 1;           // of the node, for the number of background threads
  ::rocksdb::Env* env = nullptr;  // null: the real one; outlives the store
};

class Database;
struct RocksdbSettings;

class RocksdbStateStore final : public StateStore {
 public:
  // Opens or makes the store. Possible errors: unsupported (a newer format), corrupt, no_space,
  // io_error (detail: errno if known), invalid_argument (too little memory).
  [[nodiscard]] static Result<std::unique_ptr<RocksdbStateStore>> open(
      const RocksdbOptions& options);
  ~RocksdbStateStore() override;

  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view key) const override;
  [[nodiscard]] Result<std::optional<std::string>> get_once(std::string_view key) const override;
  [[nodiscard]] Result<std::vector<std::optional<std::string>>> multi_get(
      std::span<const std::string> keys, std::size_t bytes_max) const override;
  [[nodiscard]] std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                                        std::string_view upper) const override;
  [[nodiscard]] std::vector<std::string> files() const override;
  [[nodiscard]] Result<void> verify_file(const std::string& name) const override;
  [[nodiscard]] std::optional<std::string> damage() const override;
  void mark_damaged(std::string_view what) const override;
  void discard() override;
  [[nodiscard]] Result<void> write(const StateBatch& batch) override;
  [[nodiscard]] std::unique_ptr<StateView> snapshot() const override;
  [[nodiscard]] std::unique_ptr<StateView> scan_snapshot() const override;
  [[nodiscard]] Result<std::optional<std::string>> get_durable(std::string_view key) const override;
  [[nodiscard]] Result<void> flush() override;
  [[nodiscard]] StateSizes sizes() const override;
  void reclaim() override;
  [[nodiscard]] bool reclaiming() const override;
  [[nodiscard]] Result<void> reclaimed() const override;
  [[nodiscard]] Result<void> checkpoint(const std::string& directory) override;
  [[nodiscard]] Result<std::unique_ptr<StateView>> view_checkpoint(
      const std::string& directory) const override;
  [[nodiscard]] Result<void> install(const std::string& directory) override;
  [[nodiscard]] std::uint64_t unverified_copy() const override;
  void verify_copy(std::uint64_t copy) override;

  // The result must not outlive the store.
  [[nodiscard]] ReadRowHeads row_heads() const;

 private:
  enum class Open : std::uint8_t { existing, create };

  RocksdbStateStore(std::string directory, std::unique_ptr<RocksdbSettings> settings);

  // `finding`: the library's message if it fails, which names the file.
  [[nodiscard]] Result<void> open_live(std::string& finding);
  [[nodiscard]] Result<std::shared_ptr<Database>> open_database(const std::string& path, Open mode,
                                                                std::string& finding);
  void close_as_damaged(std::string what);
  void switch_to(std::shared_ptr<Database> database);
  [[nodiscard]] std::shared_ptr<Database> live() const;

  const std::string directory_;
  const std::unique_ptr<RocksdbSettings> settings_;  // its cache is shared by all databases
  mutable std::mutex mutex_;                         // of the pointer alone
  std::shared_ptr<Database> database_;
  std::uint64_t copies_ = 0;  // unverified ones that were opened
};

}  // namespace aspen::storage::rocksdb
