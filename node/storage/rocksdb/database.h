// One open RocksDB database, the live one of a store or a checkpoint, and how it is read. A read
// that meets damage fails, and the database remembers the first such finding with its file.
//
// Owner: shared by a store and its views and iterators. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <rocksdb/db.h>

#include "node/base/error.h"
#include "node/port/state_store.h"
#include "node/storage/rocksdb/blob_cache.h"
#include "node/storage/rocksdb/reclaimer.h"
#include "node/storage/rocksdb/settings.h"
#include "node/storage/rocksdb/stalled_writes.h"

namespace aspen::storage::rocksdb {

class Database {
 public:
  // `opened` null: the database is too damaged to be opened, and every read fails.
  Database(std::unique_ptr<::rocksdb::DB> opened, std::string path,
           const RocksdbSettings& settings);
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database();

  // Null if it is not open.
  [[nodiscard]] ::rocksdb::DB* db() const noexcept { return db_.get(); }
  // Empty if it is not open.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] BlobCache& blob_cache() noexcept { return blob_cache_; }
  // `stalls`: a listener that it was opened with.
  void start_writing(std::shared_ptr<StalledWrites> stalls, const RocksdbSettings& settings);
  // Precondition: start_writing() was called.
  [[nodiscard]] ::rocksdb::Status write(::rocksdb::WriteBatch& writes);
  // Null if it is only read.
  [[nodiscard]] Reclaimer* reclaimer() const noexcept { return reclaimer_.get(); }
  // Ends its background work; its files are removed with its last owner.
  void retire();

  // The error of a failed read; damage is remembered. Precondition: !status.ok().
  [[nodiscard]] Error read_failed(const ::rocksdb::Status& status);
  // The same for a read in [lower, upper) whose status the library dropped.
  [[nodiscard]] Error read_failed_silently(std::string_view lower, std::string_view upper);
  void mark_damaged(std::string what);
  [[nodiscard]] std::optional<std::string> damage() const;

  // As StateView::verify_file. Precondition: it is open.
  [[nodiscard]] Result<void> verify_file(const std::string& name);
  // RocksDB checks only the sizes of tables when it opens, and a read from a truncated blob file
  // does not name the file. Damage is remembered. Precondition: it is open.
  void check_blob_sizes();

  // As in StateStore.
  void set_unverified_copy(std::uint64_t copy) noexcept { unverified_copy_ = copy; }
  [[nodiscard]] std::uint64_t unverified_copy() const noexcept { return unverified_copy_; }
  void verify_copy(std::uint64_t copy);

 private:
  const std::shared_ptr<::rocksdb::Env> env_;
  const ::rocksdb::Options uncached_;
  const std::string path_;
  BlobCache blob_cache_;
  std::unique_ptr<::rocksdb::DB> db_;
  std::unique_ptr<Reclaimer> reclaimer_;   // null: it is only read
  std::shared_ptr<StalledWrites> stalls_;  // likewise
  bool retired_ = false;                   // set before the last owner drops it
  mutable std::mutex mutex_;               // of damage_
  std::optional<std::string> damage_;
  std::atomic<std::uint64_t> unverified_copy_{0};
};

// Reads a database: as it is when the view is made, or always its newest state.
class DatabaseView final : public StateView {
 public:
  enum class Of : std::uint8_t { snapshot, newest, durable };
  enum class Cache : std::uint8_t { fill, bypass };  // for what is read from the files
  DatabaseView(std::shared_ptr<Database> database, Of of, Cache cache = Cache::fill);
  ~DatabaseView() override;
  DatabaseView(const DatabaseView&) = delete;
  DatabaseView& operator=(const DatabaseView&) = delete;

  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view key) const override;
  [[nodiscard]] Result<std::vector<std::optional<std::string>>> multi_get(
      std::span<const std::string> keys, std::size_t bytes_max) const override;
  [[nodiscard]] std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                                        std::string_view upper) const override;
  [[nodiscard]] std::vector<std::string> files() const override;
  [[nodiscard]] Result<void> verify_file(const std::string& name) const override;
  [[nodiscard]] std::optional<std::string> damage() const override { return database_->damage(); }

 private:
  // Reads some of the values that are missing at the front. Returns the number of their keys.
  [[nodiscard]] Result<std::size_t> look_up_missing(
      std::span<const std::string> keys, std::span<std::optional<std::string>> values) const;

  const std::shared_ptr<Database> database_;
  ::rocksdb::ReadOptions options_;
};

}  // namespace aspen::storage::rocksdb
