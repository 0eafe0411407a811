#include "node/storage/rocksdb/database.h"

#include <algorithm>
#include <array>
#include <utility>

#include <rocksdb/convenience.h>
#include <rocksdb/metadata.h>

#include "node/base/assert.h"
#include "node/storage/rocksdb/blob_file.h"
#include "node/storage/rocksdb/bulk_read.h"
#include "node/storage/rocksdb/failed_loads.h"
#include "node/storage/rocksdb/format_file.h"
#include "node/storage/rocksdb/live_directory.h"

namespace aspen::storage::rocksdb {
namespace {

// By name, which begins with a slash.
std::vector<::rocksdb::LiveFileMetaData> tables_of(::rocksdb::DB& db) {
  std::vector<::rocksdb::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  std::ranges::sort(
      tables, {}, [](const auto& table) -> const auto& { return table.name; });
  return tables;
}

std::string name_with_slash(const std::string& path) {
  return '/' + path.substr(path.rfind('/') + 1);
}

// Of tables and blob files, ascending; each begins with a slash.
std::vector<std::string> files_of(::rocksdb::DB& db) {
  ::rocksdb::ColumnFamilyMetaData state;
  db.GetColumnFamilyMetaData(&state);
  std::vector<std::string> names;
  for (const auto& level : state.levels) {
    for (const auto& table : level.files) names.push_back(name_with_slash(table.name));
  }
  for (const auto& blobs : state.blob_files) names.push_back(name_with_slash(blobs.blob_file_name));
  std::ranges::sort(names);
  return names;
}

class Iterator final : public StateIterator {
 public:
  Iterator(std::shared_ptr<Database> database, ::rocksdb::ReadOptions options,
           std::string_view lower, std::string_view upper)
      : database_(std::move(database)), lower_(lower), upper_(upper) {
    options.fill_cache = options.fill_cache || iterators_drop_errors;
    if (!lower_.empty()) options.iterate_lower_bound = &lower_slice_;
    if (!upper_.empty()) options.iterate_upper_bound = &upper_slice_;
    if (database_->db() == nullptr) failure_ = error_damaged;
    move([&] { rows_.reset(database_->db()->NewIterator(options)); });
  }

  void seek(std::string_view key) override {
    move([&] { rows_->Seek(key); });
  }
  void seek_for_prev(std::string_view key) override {
    move([&] { rows_->SeekForPrev(key); });
  }
  void next() override {
    ASPEN_ASSERT(valid());
    move([&] { rows_->Next(); });
  }
  void prev() override {
    ASPEN_ASSERT(valid());
    move([&] { rows_->Prev(); });
  }
  bool valid() const override { return !failure_ && rows_->Valid(); }
  std::string_view key() const override { return rows_->key().ToStringView(); }
  std::string_view value() const override { return rows_->value().ToStringView(); }
  Result<void> status() const override {
    if (failure_) return tl::unexpected(*failure_);
    if (rows_->status().ok()) return {};
    return tl::unexpected(database_->read_failed(rows_->status()));
  }

 private:
  // A failure is final: a later seek must not hide it from the caller.
  template <class Call>
  void move(const Call& call) {
    if (failure_) return;
    const std::uint64_t before = failed_loads_of_thread();
    call();
    if (failed_loads_of_thread() == before && (rows_->Valid() || rows_->status().ok())) return;
    const ::rocksdb::Status told = rows_->status();
    failure_ =
        told.ok() ? database_->read_failed_silently(lower_, upper_) : database_->read_failed(told);
  }

  std::shared_ptr<Database> database_;
  // RocksDB keeps pointers to the slices.
  const std::string lower_;
  const std::string upper_;
  const ::rocksdb::Slice lower_slice_{lower_};
  const ::rocksdb::Slice upper_slice_{upper_};
  std::unique_ptr<::rocksdb::Iterator> rows_;
  std::optional<Error> failure_;
};

}  // namespace

Database::Database(std::unique_ptr<::rocksdb::DB> opened, std::string path,
                   const RocksdbSettings& settings)
    : env_(settings.env),
      uncached_(settings.uncached),
      path_(std::move(path)),
      blob_cache_(settings.blob_cache_bytes),
      db_(std::move(opened)) {}

Database::~Database() {
  reclaimer_.reset();
  db_.reset();
  if (retired_ && !path_.empty()) remove_database(*env_, path_);
}

void Database::start_writing(std::shared_ptr<StalledWrites> stalls,
                             const RocksdbSettings& settings) {
  stalls_ = std::move(stalls);
  reclaimer_ =
      std::make_unique<Reclaimer>(*db_, Reclaimer::Limits{settings.quota_bytes, settings.budget});
}

::rocksdb::Status Database::write(::rocksdb::WriteBatch& writes) {
  ASPEN_ASSERT(stalls_ != nullptr);
  ::rocksdb::WriteOptions options;
  options.disableWAL = true;
  return stalls_->write(*db_, options, writes);
}

void Database::retire() {
  retired_ = true;
  if (db_ == nullptr) return;
  db_->SetDBOptions({{"avoid_flush_during_shutdown", "true"}}).PermitUncheckedError();
  ::rocksdb::CancelAllBackgroundWork(db_.get(), false);
}

Error Database::read_failed(const ::rocksdb::Status& status) {
  if (!is_damage(status)) return error_of(status);
  mark_damaged(status.ToString());
  return error_damaged;
}

// The tables are read again to learn which one failed. If none does, the cause has passed, such as
// a lack of file descriptors.
Error Database::read_failed_silently(std::string_view lower, std::string_view upper) {
  if (damage()) return error_damaged;
  for (const ::rocksdb::LiveFileMetaData& table : tables_of(*db_)) {
    if (table.largestkey < lower || (!upper.empty() && table.smallestkey >= upper)) continue;
    if (const Result<void> sound = verify_file(table.name); !sound) return sound.error();
  }
  return {Code::io_error, "state store: a read failed"};
}

void Database::mark_damaged(std::string what) {
  const std::lock_guard lock(mutex_);
  if (!damage_) damage_ = std::move(what);
}

std::optional<std::string> Database::damage() const {
  const std::lock_guard lock(mutex_);
  return damage_;
}

void Database::verify_copy(std::uint64_t copy) {
  if (copy != 0 && copy == unverified_copy_ && mark_verified(*env_, path_)) unverified_copy_ = 0;
}

Result<void> Database::verify_file(const std::string& name) {
  const std::string path = path_ + name;
  const auto status = name.ends_with(".blob") ? verify_blob_file(*env_, path)
                                              : ::rocksdb::VerifySstFileChecksum(
                                                    uncached_, ::rocksdb::EnvOptions(), path);
  if (status.ok()) return {};
  // A compaction may have removed it meanwhile.
  if (!std::ranges::binary_search(files_of(*db_), name)) return {};
  if (is_damage(status)) mark_damaged(path + ": " + status.ToString());
  return tl::unexpected(read_failed(status));
}

void Database::check_blob_sizes() {
  ::rocksdb::ColumnFamilyMetaData state;
  db_->GetColumnFamilyMetaData(&state);
  for (const auto& blobs : state.blob_files) {
    const std::string name = name_with_slash(blobs.blob_file_name);
    std::uint64_t size_bytes = 0;
    const bool found = env_->GetFileSize(path_ + name, &size_bytes).ok();
    if ((!found || size_bytes != blobs.blob_file_size) && !verify_file(name)) return;
  }
}

// ---- DatabaseView

DatabaseView::DatabaseView(std::shared_ptr<Database> database, Of of, Cache cache)
    : database_(std::move(database)) {
  // Skips the write buffers, as long as there is no write-ahead log that holds them too.
  if (of == Of::durable) options_.read_tier = ::rocksdb::kPersistedTier;
  options_.fill_cache = cache == Cache::fill;
  if (of != Of::snapshot || database_->db() == nullptr) return;
  options_.snapshot = database_->db()->GetSnapshot();
  ASPEN_ASSERT(options_.snapshot != nullptr);
}

DatabaseView::~DatabaseView() {
  if (options_.snapshot != nullptr) database_->db()->ReleaseSnapshot(options_.snapshot);
}

Result<std::optional<std::string>> DatabaseView::get(std::string_view key) const {
  ::rocksdb::DB* const db = database_->db();
  if (db == nullptr) return tl::unexpected(error_damaged);
  std::string value;
  const auto status = db->Get(options_, db->DefaultColumnFamily(), key, &value);
  if (status.ok()) return value;
  if (status.IsNotFound()) return std::nullopt;
  return tl::unexpected(database_->read_failed(status));
}

Result<std::vector<std::optional<std::string>>> DatabaseView::multi_get(
    std::span<const std::string> keys, std::size_t bytes_max) const {
  ASPEN_ASSERT(!keys.empty());
  ::rocksdb::DB* const db = database_->db();
  if (keys.size() == 1 || db == nullptr) return StateView::multi_get(keys.first(1), bytes_max);
  auto values =
      options_.snapshot != nullptr && options_.fill_cache
          ? bulk_read({*db, *options_.snapshot, &database_->blob_cache()}, keys, bytes_max)
          : std::vector<std::optional<std::string>>(keys.size());
  std::size_t bytes = 0;
  for (std::size_t i = 0, looked_up = 0; i < keys.size(); ++i) {
    if (!values[i] && i >= looked_up) {
      const auto count = look_up_missing(keys.subspan(i), std::span(values).subspan(i));
      if (!count) return tl::unexpected(count.error());
      looked_up = i + *count;
    }
    bytes += values[i] ? values[i]->size() : 0;
    if (bytes <= bytes_max || i == 0) continue;
    values.resize(i);
    break;
  }
  return values;
}

Result<std::size_t> DatabaseView::look_up_missing(
    std::span<const std::string> keys, std::span<std::optional<std::string>> values) const {
  // Few at a time: the library's own size limit does not hold back the blobs of a batch.
  constexpr std::size_t keys_at_once = 16;
  std::array<::rocksdb::Slice, keys_at_once> slices;
  std::array<::rocksdb::PinnableSlice, keys_at_once> found;
  std::array<::rocksdb::Status, keys_at_once> statuses;
  std::size_t count = 0;
  for (; count < std::min(keys_at_once, keys.size()) && !values[count]; ++count)
    slices[count] = keys[count];
  ::rocksdb::DB& db = *database_->db();
  db.MultiGet(options_, db.DefaultColumnFamily(), count, slices.data(), found.data(),
              statuses.data());
  // Before RocksDB 9.2, one failed key leaves the blobs of the others unread, with status OK.
  for (std::size_t i = 0; i < count; ++i) {
    if (statuses[i].IsNotFound()) continue;
    if (!statuses[i].ok()) return tl::unexpected(database_->read_failed(statuses[i]));
    values[i].emplace(found[i].data(), found[i].size());
  }
  return count;
}

std::unique_ptr<StateIterator> DatabaseView::iterator(std::string_view lower,
                                                      std::string_view upper) const {
  return std::make_unique<Iterator>(database_, options_, lower, upper);
}

std::vector<std::string> DatabaseView::files() const {
  if (database_->db() == nullptr) return {};
  return files_of(*database_->db());
}

Result<void> DatabaseView::verify_file(const std::string& name) const {
  if (database_->db() == nullptr) return tl::unexpected(error_damaged);
  return database_->verify_file(name);
}

}  // namespace aspen::storage::rocksdb
