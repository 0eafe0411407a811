#include "node/storage/rocksdb/rocksdb_state_store.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdarg>
#include <memory>
#include <utility>
#include <vector>

#if __has_include(<rocksdb/advanced_cache.h>)  // defines Cache from RocksDB 8.0 on
#include <rocksdb/advanced_cache.h>
#endif
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>
#include <array>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/port/thread_name.h"
#include "node/storage/rocksdb/background_priority.h"
#include "node/storage/rocksdb/database.h"
#include "node/storage/rocksdb/format_file.h"
#include "node/storage/rocksdb/live_directory.h"
#include "node/storage/rocksdb/reclaimer.h"
#include "node/storage/rocksdb/row_heads.h"
#include "node/storage/rocksdb/settings.h"
#include "node/storage/rocksdb/synced_manifest.h"

namespace aspen::storage::rocksdb {
namespace {

// The last parameter of DB::Open(). RocksDB 11 has dropped the form with a raw pointer.
auto result_in(std::unique_ptr<::rocksdb::DB>& database) {
#if ROCKSDB_MAJOR >= 10
  return &database;
#else
  return std::out_ptr(database);
#endif
}

class NoLog final : public ::rocksdb::Logger {
 public:
  using ::rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

::rocksdb::Status add(::rocksdb::WriteBatch& writes, const StateBatch::Operation& operation) {
  switch (operation.kind) {
    case StateBatch::Kind::put: {
      const ::rocksdb::Slice key(operation.key);
      const std::array<::rocksdb::Slice, 2> value{operation.value, operation.tail};
      return writes.Put(::rocksdb::SliceParts(&key, 1), ::rocksdb::SliceParts(value.data(), 2));
    }
    case StateBatch::Kind::erase:
      return writes.Delete(operation.key);
    case StateBatch::Kind::erase_range:
      return writes.DeleteRange(operation.key, operation.value);
  }
  ASPEN_UNREACHABLE();
}

// A compaction that met damage fails the next write. A write that the disk refuses is no damage.
Result<void> written(Database& database, const ::rocksdb::Status& status) {
  if (status.ok()) return {};
  const bool damaged = status.IsCorruption() || status.IsPathNotFound();
  return tl::unexpected(damaged ? database.read_failed(status) : error_of(status));
}

void resize_cache(const RocksdbSettings& settings, ::rocksdb::DB& db) {
  settings.cache->SetCapacity(
      cache_bytes_for(settings, property(db, ::rocksdb::DB::Properties::kLiveSstFilesSize)));
}

// RocksDB makes its folders and files readable by everyone, and the data directory may be open too.
// Only the owner can change the mode: on a volume that Kubernetes shares by group, it stays.
void make_private(const std::string& directory) {
  struct stat found = {};
  if (::mkdir(directory.c_str(), S_IRWXU) == 0 || ::stat(directory.c_str(), &found) != 0) return;
  constexpr mode_t shared = S_IRWXG | S_IRWXO;
  if ((found.st_mode & shared) != 0) ::chmod(directory.c_str(), found.st_mode & ~shared);
}

}  // namespace

RocksdbStateStore::RocksdbStateStore(std::string directory,
                                     std::unique_ptr<RocksdbSettings> settings)
    : directory_(std::move(directory)), settings_(std::move(settings)) {}

RocksdbStateStore::~RocksdbStateStore() = default;

Result<std::unique_ptr<RocksdbStateStore>> RocksdbStateStore::open(const RocksdbOptions& options) {
  if (options.memory_bytes < limits::state_store_memory_bytes_min) {
    return fail(Code::invalid_argument, "state store: the memory budget must be at least 32 MiB",
                options.memory_bytes);
  }
  if (options.env == nullptr) make_private(options.directory);
  std::unique_ptr<RocksdbStateStore> store(new RocksdbStateStore(
      options.directory, std::make_unique<RocksdbSettings>(make_settings(options))));
  std::string finding;
  const Result<void> opened = store->open_live(finding);
  if (opened) return store;
  const bool kept = options.if_damaged == RocksdbOptions::IfDamaged::await_install;
  if (opened.error().code != Code::corrupt || !kept) return tl::unexpected(opened.error());
  store->close_as_damaged(options.directory + ": " +
                          (finding.empty() ? opened.error().what : finding));
  return store;
}

Result<void> RocksdbStateStore::open_live(std::string& finding) {
  ::rocksdb::Env& env = *settings_->options.env;
  if (auto prepared = prepare_directory(env, directory_); !prepared) return prepared;
  const auto found = live_database(env, directory_, finding);
  if (!found) return tl::unexpected(found.error());
  const bool is_new = found->found == LiveDatabase::Found::nothing;
  auto database = open_database(found->path, is_new ? Open::create : Open::existing, finding);
  if (!database) return tl::unexpected(database.error());
  database_ = std::move(*database);
  if (found->found != LiveDatabase::Found::by_pointer) return {};
  // Only now: whoever holds the lock of the live one may be taking over another.
  return remove_others(env, directory_, found->path);
}

Result<std::shared_ptr<Database>> RocksdbStateStore::open_database(const std::string& path,
                                                                   Open mode,
                                                                   std::string& finding) {
  std::unique_ptr<::rocksdb::DB> opened;
  const auto stalls = std::make_shared<StalledWrites>();
  ::rocksdb::Options options = settings_->options;
  options.create_if_missing = mode == Open::create;
  options.listeners.push_back(stalls);
  options.listeners.push_back(std::make_shared<BackgroundPriority>());
  ::rocksdb::Status status = verify_manifest(*options.env, path);
  if (status.ok()) {
    // RocksDB names the threads that flush and compact, but not the one that keeps its timers.
    do_on_thread("rocksdb:timer",
                 [&] { status = ::rocksdb::DB::Open(options, path, result_in(opened)); });
  }
  if (!status.ok()) {
    finding = status.ToString();
    // RocksDB names a missing table by the last name that it has tried, which is LevelDB's.
    constexpr std::string_view leveldb_suffix = ".ldb:";
    if (const std::size_t at = finding.rfind(leveldb_suffix); at != std::string::npos) {
      finding.replace(at, leveldb_suffix.size(), ".sst:");
    }
    return tl::unexpected(is_damage(status) ? error_damaged : error_of(status));
  }
  ASPEN_ASSERT(opened != nullptr);
  resize_cache(*settings_, *opened);
  auto database = std::make_shared<Database>(std::move(opened), path, *settings_);
  database->check_blob_sizes();
  database->start_writing(stalls, *settings_);
  if (is_unverified_copy(*options.env, path)) database->set_unverified_copy(++copies_);
  return database;
}

void RocksdbStateStore::close_as_damaged(std::string what) {
  auto closed = std::make_shared<Database>(nullptr, std::string(), *settings_);
  closed->mark_damaged(std::move(what));
  switch_to(std::move(closed));
}

void RocksdbStateStore::switch_to(std::shared_ptr<Database> database) {
  const std::lock_guard lock(mutex_);
  std::swap(database_, database);
  if (database != nullptr) database->retire();
}

std::shared_ptr<Database> RocksdbStateStore::live() const {
  const std::lock_guard lock(mutex_);
  return database_;
}

Result<std::optional<std::string>> RocksdbStateStore::get(std::string_view key) const {
  return DatabaseView(live(), DatabaseView::Of::newest).get(key);
}

Result<std::optional<std::string>> RocksdbStateStore::get_once(std::string_view key) const {
  return DatabaseView(live(), DatabaseView::Of::newest, DatabaseView::Cache::bypass).get(key);
}

Result<std::vector<std::optional<std::string>>> RocksdbStateStore::multi_get(
    std::span<const std::string> keys, std::size_t bytes_max) const {
  return DatabaseView(live(), DatabaseView::Of::newest).multi_get(keys, bytes_max);
}

std::unique_ptr<StateIterator> RocksdbStateStore::iterator(std::string_view lower,
                                                           std::string_view upper) const {
  return DatabaseView(live(), DatabaseView::Of::newest).iterator(lower, upper);
}

ReadRowHeads RocksdbStateStore::row_heads() const {
  return [this](std::string_view lower, std::string_view upper) {
    return read_row_heads(live(), lower, upper);
  };
}

std::vector<std::string> RocksdbStateStore::files() const {
  return DatabaseView(live(), DatabaseView::Of::newest).files();
}

Result<void> RocksdbStateStore::verify_file(const std::string& name) const {
  return DatabaseView(live(), DatabaseView::Of::newest).verify_file(name);
}

std::optional<std::string> RocksdbStateStore::damage() const {
  return live()->damage();
}

void RocksdbStateStore::mark_damaged(std::string_view what) const {
  const std::shared_ptr<Database> database = live();
  database->mark_damaged(database->path() + ": " + std::string(what));
}

Result<void> RocksdbStateStore::write(const StateBatch& batch) {
  const std::shared_ptr<Database> database = live();
  if (database->db() == nullptr) return tl::unexpected(error_damaged);
  constexpr std::size_t operation_overhead_bytes = 16;
  // Without checksums of its own, for which RocksDB would copy each value once more. The batch
  // lives for microseconds, and the memtable computes its checksums as it takes the rows.
  ::rocksdb::WriteBatch writes(batch.size_bytes() + (batch.size() + 1) * operation_overhead_bytes);
  bool erases_ranges = false;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    erases_ranges = erases_ranges || batch[i].kind == StateBatch::Kind::erase_range;
    const ::rocksdb::Status added = add(writes, batch[i]);
    if (!added.ok()) return tl::unexpected(error_of(added));
  }
  ASPEN_ASSERT(static_cast<std::size_t>(writes.Count()) == batch.size());
  settings_->hints->use(!erases_ranges);
  return written(*database, database->write(writes));
}

std::unique_ptr<StateView> RocksdbStateStore::snapshot() const {
  return std::make_unique<DatabaseView>(live(), DatabaseView::Of::snapshot);
}

std::unique_ptr<StateView> RocksdbStateStore::scan_snapshot() const {
  return std::make_unique<DatabaseView>(live(), DatabaseView::Of::snapshot,
                                        DatabaseView::Cache::bypass);
}

Result<std::optional<std::string>> RocksdbStateStore::get_durable(std::string_view key) const {
  return DatabaseView(live(), DatabaseView::Of::durable).get(key);
}

Result<void> RocksdbStateStore::flush() {
  const std::shared_ptr<Database> database = live();
  if (database->db() == nullptr) return tl::unexpected(error_damaged);
  resize_cache(*settings_, *database->db());
  ::rocksdb::FlushOptions options;
  options.wait = false;
  options.allow_write_stall = true;
  const ::rocksdb::Status status = database->db()->Flush(options);
  // During a write stall RocksDB starts no flush. The applier asks again while it is behind.
  if (status.IsTryAgain()) return {};
  return written(*database, status);
}

StateSizes RocksdbStateStore::sizes() const {
  const std::shared_ptr<Database> database = live();
  if (database->db() == nullptr) return {};
  ::rocksdb::DB& db = *database->db();
  StateSizes sizes;
  sizes.on_disk_bytes = property(db, ::rocksdb::DB::Properties::kTotalSstFilesSize) +
                        property(db, ::rocksdb::DB::Properties::kTotalBlobFileSize);
  // Read twice, because a compaction may end in between.
  const auto garbage = [&db] {
    return property(db, ::rocksdb::DB::Properties::kLiveBlobFileGarbageSize);
  };
  const std::uint64_t garbage_before = garbage();
  sizes.in_use_bytes = bytes_in_use(db);
  sizes.garbage_bytes = std::min({garbage_before, garbage(), sizes.in_use_bytes});
  // The cache's usage counts the write buffers.
  sizes.memory_bytes = settings_->cache->GetUsage() + database->blob_cache().size_bytes() +
                       property(db, ::rocksdb::DB::Properties::kEstimateTableReadersMem);
  return sizes;
}

void RocksdbStateStore::reclaim() {
  const std::shared_ptr<Database> database = live();
  if (database->reclaimer() != nullptr) database->reclaimer()->request();
}

bool RocksdbStateStore::reclaiming() const {
  const std::shared_ptr<Database> database = live();
  return database->reclaimer() != nullptr && database->reclaimer()->busy();
}

Result<void> RocksdbStateStore::reclaimed() const {
  const std::shared_ptr<Database> database = live();
  if (database->reclaimer() == nullptr) return tl::unexpected(error_damaged);
  return database->reclaimer()->outcome();
}

// ---- snapshots

Result<void> RocksdbStateStore::checkpoint(const std::string& directory) {
  const std::shared_ptr<Database> database = live();
  if (database->db() == nullptr) return tl::unexpected(error_damaged);
  ::rocksdb::Checkpoint* created = nullptr;
  auto status = ::rocksdb::Checkpoint::Create(database->db(), &created);
  const std::unique_ptr<::rocksdb::Checkpoint> owner(created);
  // Without a write-ahead log everything must be flushed first.
  constexpr std::uint64_t flush_always = 0;
  if (status.ok()) status = created->CreateCheckpoint(directory, flush_always);
  if (status.IsCorruption()) return tl::unexpected(database->read_failed(status));
  if (!status.ok()) return tl::unexpected(error_of(status));
  return {};
}

Result<std::unique_ptr<StateView>> RocksdbStateStore::view_checkpoint(
    const std::string& directory) const {
  std::unique_ptr<::rocksdb::DB> database;
  ::rocksdb::Options options = options_for_checkpoint(*settings_);
  options.info_log = std::make_shared<NoLog>();  // it would be a file among the others
  const auto status = ::rocksdb::DB::OpenForReadOnly(options, directory, result_in(database));
  if (is_damage(status)) return fail(Code::corrupt, "state store: the checkpoint is corrupt");
  if (!status.ok()) return tl::unexpected(error_of(status));
  ASPEN_ASSERT(database != nullptr);
  return std::unique_ptr<StateView>(std::make_unique<DatabaseView>(
      std::make_shared<Database>(std::move(database), directory, *settings_),
      DatabaseView::Of::snapshot));
}

Result<void> RocksdbStateStore::install(const std::string& directory) {
  ::rocksdb::Env& env = *settings_->options.env;
  if (const auto sound = view_checkpoint(directory); !sound) {
    return tl::unexpected(sound.error());
  }
  // Without a pointer, the next start could not remove what a crash leaves of the copy.
  const bool was_open = live()->db() != nullptr;
  if (was_open) {
    if (auto recorded = point_to(env, directory_, live()->path()); !recorded) return recorded;
  }
  const auto path = take_over(env, directory_, directory);
  if (!path) return tl::unexpected(path.error());
  std::string finding;
  auto database = open_database(*path, Open::existing, finding);
  if (!database) return tl::unexpected(database.error());
  if (auto switched = point_to(env, directory_, *path); !switched) return switched;
  switch_to(std::move(*database));
  if (was_open) return {};
  // The damage may have been in FORMAT or LIVE.
  if (auto formatted = write_format(env, directory_); !formatted) return formatted;
  return remove_others(env, directory_, *path);
}

std::uint64_t RocksdbStateStore::unverified_copy() const {
  return live()->unverified_copy();
}

void RocksdbStateStore::verify_copy(std::uint64_t copy) {
  live()->verify_copy(copy);
}

void RocksdbStateStore::discard() {
  const std::optional<std::string> what = damage();
  ASPEN_ASSERT(what.has_value());
  const bool was_open = live()->db() != nullptr;
  close_as_damaged(*what);
  // An open database goes with its last view. What is left goes with the next install().
  if (!was_open) ASPEN_MAYBE(remove_others(*settings_->options.env, directory_, {}).has_value());
}

}  // namespace aspen::storage::rocksdb
