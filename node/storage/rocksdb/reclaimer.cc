#include "node/storage/rocksdb/reclaimer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/table_properties.h>

#include "node/base/assert.h"
#include "node/port/thread_name.h"
#include "node/storage/rocksdb/blob_garbage.h"
#include "node/storage/rocksdb/format_file.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::chrono::seconds look_interval{1};
// What is written for tidiness alone, on average. Tables of 1 GiB are rewritten at most every four
// minutes.
constexpr std::uint64_t tidy_bytes_per_second = 4 * 1024 * 1024;
constexpr std::chrono::seconds little_interval_min{10};
constexpr std::uint64_t blob_step_bytes = std::uint64_t{512} * 1024 * 1024;
// While RocksDB's own compactions pause, so many flushed tables are merged whatever they hold.
constexpr std::size_t unmerged_tables_max = 8;

using Properties = ::rocksdb::DB::Properties;

}  // namespace

std::uint64_t property(::rocksdb::DB& database, const std::string& name) {
  std::uint64_t value = 0;
  if (!database.GetIntProperty(name, &value)) return 0;
  return value;
}

std::uint64_t bytes_in_use(::rocksdb::DB& database) {
  return property(database, Properties::kLiveSstFilesSize) +
         property(database, Properties::kLiveBlobFileSize) +
         property(database, Properties::kCurSizeAllMemTables);
}

Reclaimer::Reclaimer(::rocksdb::DB& database, const Limits& limits)
    : database_(database),
      quota_bytes_(limits.quota_bytes),
      compactor_(database, limits.budget),
      little_from_(Clock::now() + little_interval_min),
      thread_([this] { run(); }) {}

Reclaimer::~Reclaimer() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  wake_.notify_one();
  database_.DisableManualCompaction();
  thread_.join();
}

void Reclaimer::request() {
  const std::lock_guard lock(mutex_);
  ++requests_;
  wake_.notify_one();
}

bool Reclaimer::busy() const {
  const std::lock_guard lock(mutex_);
  return requests_done_ != requests_;
}

Result<void> Reclaimer::outcome() const {
  const std::lock_guard lock(mutex_);
  if (outcome_.ok()) return {};
  if (outcome_.IsBusy()) {
    return fail(Code::failed_precondition,
                "etcdserver: cannot defragment: a long read, such as a hash, still uses the "
                "deleted data; try again when it has ended");
  }
  const Error error = error_of(outcome_);
  if (error.code != Code::no_space) return tl::unexpected(error);
  return fail(Code::no_space,
              "etcdserver: cannot defragment: the disk has too little free space to rewrite a file "
              "of the database; enlarge the disk or remove other files from it");
}

void Reclaimer::run() {
  name_this_thread("rocksdb:reclaim");
  std::unique_lock lock(mutex_);
  for (std::uint64_t tried = 0;;) {
    wake_.wait_for(lock, look_interval, [this, tried] { return ends_ || tried != requests_; });
    if (ends_) return;
    tried = requests_;
    const bool requested = tried != requests_done_;
    lock.unlock();
    if (!requested) look();
    const ::rocksdb::Status status = requested ? reclaim_all(true) : ::rocksdb::Status();
    lock.lock();
    if (!requested || status.IsAborted()) continue;
    outcome_ = status;
    requests_done_ = tried;
  }
}

// The flush puts the newest erasures into a table, where erased() counts them. Each part may make
// the room that another one lacked.
::rocksdb::Status Reclaimer::reclaim_all(bool flush) {
  for (;;) {
    const std::uint64_t before = bytes_in_use(database_);
    ::rocksdb::Status status = flush ? compactor_.flush() : ::rocksdb::Status();
    const auto note = [&status](const ::rocksdb::Status& part) {
      if (status.ok()) status = part;
    };
    if (erased() != Erased::nothing) note(merge());
    note(collect_blobs(true));
    if (!status.IsNoSpace() || bytes_in_use(database_) >= before) return status;
  }
}

// What fails here is tried again, or found by the next write.
void Reclaimer::look() {
  const bool full = compactor_.check_full();
  const std::uint64_t used = bytes_in_use(database_);
  // From a little below the quota on, as writes return only there; and until all of it is done.
  urgent_ = urgent_ || full || (quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 16);
  const Clock::time_point now = Clock::now();
  if (urgent_) {
    if (now < urgent_from_) return;
    ::rocksdb::ColumnFamilyMetaData state;
    database_.GetColumnFamilyMetaData(&state);
    if (full && state.levels.front().files.size() >= unmerged_tables_max)
      merge().PermitUncheckedError();
    // The writer flushes only with room for a whole write buffer.
    reclaim_all(full && property(database_, Properties::kNumDeletesActiveMemTable) > 0)
        .PermitUncheckedError();
    urgent_from_ = Clock::now() + (Clock::now() - now);
    return;
  }
  if (now >= much_from_ && erased() != Erased::nothing) {
    const bool near_quota = quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 4;
    if (erased_ == Erased::much || near_quota || now >= little_from_)
      merge().PermitUncheckedError();
  }
  const std::uint64_t version = property(database_, Properties::kCurrentSuperVersionNumber);
  if (blobs_judged_ != version && collect_blobs(false).ok()) blobs_judged_ = version;
}

Reclaimer::Erased Reclaimer::erased() {
  const std::uint64_t version = property(database_, Properties::kCurrentSuperVersionNumber);
  ::rocksdb::TablePropertiesCollection tables;
  if (version == tables_judged_ || !database_.GetPropertiesOfAllTables(&tables).ok())
    return erased_;
  tables_judged_ = version;
  std::uint64_t entries = 0;
  std::uint64_t erasures = 0;
  std::uint64_t ranges = 0;
  for (const auto& [name, table] : tables) {
    entries += table->num_entries;
    erasures += table->num_deletions;
    ranges += table->num_range_deletions;
  }
  ASPEN_ASSERT(erasures <= entries);
  ::rocksdb::ColumnFamilyMetaData files;
  database_.GetColumnFamilyMetaData(&files);
  std::uint64_t blobs = 0;
  for (const auto& file : files.blob_files) blobs += file.total_blob_count;
  erased_ = erasures > 0 ? Erased::little : Erased::nothing;
  // Nobody knows how many rows a range has. An erasure is an entry itself: of 3 one is, when half
  // of the rows are erased.
  if (ranges > 0 || erasures >= entries / 3 + 1) erased_ = Erased::much;
  // Among many small rows, a few erasures may stand for most of the large values.
  if (files.blob_file_size > files.size && erasures > blobs / 2) erased_ = Erased::much;
  return erased_;
}

::rocksdb::Status Reclaimer::merge() {
  const std::chrono::seconds rest(property(database_, Properties::kLiveSstFilesSize) /
                                  tidy_bytes_per_second);
  ::rocksdb::Status status = compactor_.merge();
  if (status.IsAborted()) return status;
  urgent_ = false;
  much_from_ = Clock::now() + rest;
  little_from_ = Clock::now() + std::max(4 * rest, little_interval_min);
  return status;
}

// It ends with the files that are there when it begins. An old file goes only at the end of its
// step, so the disk must hold what the step moves.
::rocksdb::Status Reclaimer::collect_blobs(bool any_garbage) {
  std::uint64_t newest = 0;
  for (std::uint64_t emptied = 0;;) {
    ::rocksdb::ColumnFamilyMetaData state;
    database_.GetColumnFamilyMetaData(&state);
    if (state.blob_files.empty()) return {};
    if (state.blob_files.front().blob_file_number <= emptied)
      return ::rocksdb::Status::Incomplete();
    if (newest == 0) newest = state.blob_files.back().blob_file_number;
    std::vector<BlobFile> files;
    for (const ::rocksdb::BlobMetaData& file : state.blob_files) {
      if (file.blob_file_number > newest) break;
      files.push_back({file.total_blob_bytes - file.garbage_blob_bytes, file.garbage_blob_bytes});
    }
    const std::uint64_t room = compactor_.room_bytes();
    const std::uint64_t step_max =
        std::min(std::max(blob_step_bytes, 4 * state.size), room / 4 + 1);
    BlobRewrite step = plan_blob_rewrite(files, {state.size, step_max, any_garbage});
    if (step.live_bytes > room / 2) step = plan_blob_rewrite(files, {state.size, 1, any_garbage});
    if (step.files == 0) return {};
    if (step.live_bytes >= room) return ::rocksdb::Status::NoSpace();
    const std::uint64_t last = state.blob_files[step.files - 1].blob_file_number;
    const bool merged = std::ranges::none_of(state.levels.front().files, [last](const auto& table) {
      return table.oldest_blob_file_number != 0 && table.oldest_blob_file_number <= last;
    });
    if (merged) emptied = last;
    ::rocksdb::Status status = merged ? compactor_.move_blobs(last, step.live_bytes) : merge();
    if (!status.ok()) return status;
  }
}

}  // namespace aspen::storage::rocksdb
