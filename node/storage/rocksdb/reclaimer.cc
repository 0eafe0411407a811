#include "node/storage/rocksdb/reclaimer.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/table_properties.h>

#include "node/base/assert.h"
#include "node/port/thread_name.h"
#include "node/storage/rocksdb/blob_garbage.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::chrono::seconds look_interval{1};
// What is written for tidiness alone, on average. Tables of 1 GiB are rewritten at most every four
// minutes.
constexpr std::uint64_t tidy_bytes_per_second = 4 * 1024 * 1024;
// RocksDB goes level by level, and the last one piece by piece: of a large store, a part at a time.
constexpr std::uint64_t step_bytes = 1024 * 1024 * 1024;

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

Reclaimer::Reclaimer(::rocksdb::DB& database, std::uint64_t quota_bytes)
    : database_(database), quota_bytes_(quota_bytes), thread_([this] { run(); }) {}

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

void Reclaimer::run() {
  name_this_thread("rocksdb:reclaim");
  std::unique_lock lock(mutex_);
  for (;;) {
    const bool woken = wake_.wait_for(lock, look_interval,
                                      [this] { return ends_ || requests_done_ != requests_; });
    if (ends_) return;
    const std::uint64_t requests = requests_;
    lock.unlock();
    woken ? serve_request() : look();
    lock.lock();
    requests_done_ = requests;
  }
}

void Reclaimer::serve_request() {
  // The flush puts the newest erasures into a table, where worth_it() counts them.
  if (!has_room() || !database_.Flush({}).ok()) return;
  // The last level too: it keeps erased rows that a snapshot still read at the last compaction.
  ::rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = ::rocksdb::BottommostLevelCompaction::kForceOptimized;
  if (worth_it(true)) rewrite(options);
  collect_blobs(true);
}

void Reclaimer::look() {
  const std::uint64_t used = bytes_in_use(database_);
  // From a little below the quota on, as writes return only there; and until all of it is done.
  urgent_ = urgent_ || (quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 16);
  const Situation now{property(database_, Properties::kCurrentSuperVersionNumber), urgent_};
  if (std::exchange(blobs_judged_, now.version) != now.version) collect_blobs(false);
  if (now == judged_ || Clock::now() < (urgent_ ? urgent_from_ : from_) || !has_room()) return;
  judged_ = now;
  const bool near_quota = quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 4;
  const bool urgent = urgent_;
  const Clock::time_point begun = Clock::now();
  if (worth_it(urgent || near_quota)) rewrite();
  if (!urgent) return;
  collect_blobs(true);
  urgent_from_ = Clock::now() + (Clock::now() - begun);
}

std::uint64_t Reclaimer::free_bytes() const {
  // A file system without a size, such as ramfs, reports no free space either.
  constexpr std::uint64_t unlimited_bytes = std::uint64_t{1} << 60U;
  std::error_code ignored;
  if (std::filesystem::space(database_.GetName(), ignored).capacity == 0) return unlimited_bytes;
  std::uint64_t bytes = 0;
  return database_.GetEnv()->GetFreeSpace(database_.GetName(), &bytes).ok() ? bytes : 0;
}

// Of the new tables, which lie beside the old ones for a while.
bool Reclaimer::has_room() const {
  const std::uint64_t used_bytes = property(database_, Properties::kLiveSstFilesSize) +
                                   property(database_, Properties::kCurSizeAllMemTables);
  return free_bytes() > std::min(used_bytes, used_bytes / 4 + step_bytes);
}

bool Reclaimer::worth_it(bool room_is_scarce) const {
  ::rocksdb::TablePropertiesCollection tables;
  if (!database_.GetPropertiesOfAllTables(&tables).ok()) return false;
  std::uint64_t entries = 0;
  std::uint64_t erasures = 0;
  std::uint64_t ranges = 0;
  for (const auto& [name, table] : tables) {
    entries += table->num_entries;
    erasures += table->num_deletions;
    ranges += table->num_range_deletions;
  }
  ASPEN_ASSERT(erasures <= entries);
  if (room_is_scarce) return erasures > 0;
  // Nobody knows how many rows a range has. An erasure is an entry itself: of 3 one is, when half
  // of the rows are erased.
  if (ranges > 0 || erasures >= entries / 3 + 1) return true;
  // Among many small rows, a few erasures may stand for most of the large values.
  ::rocksdb::ColumnFamilyMetaData files;
  database_.GetColumnFamilyMetaData(&files);
  std::uint64_t blobs = 0;
  for (const auto& file : files.blob_files) blobs += file.total_blob_count;
  return files.blob_file_size > files.size && erasures > blobs / 2;
}

void Reclaimer::rewrite(const ::rocksdb::CompactRangeOptions& options) {
  const std::uint64_t table_bytes = property(database_, Properties::kLiveSstFilesSize);
  // Beside what RocksDB does by itself, and never so that writes have to wait. What fails is found
  // by the next write.
  database_.CompactRange(options, nullptr, nullptr).PermitUncheckedError();
  urgent_ = false;
  from_ = Clock::now() + std::chrono::seconds(table_bytes / tidy_bytes_per_second);
}

// It ends with the files that are there when it begins. An old file goes only at the end of its
// step, so the disk must hold what the step moves.
void Reclaimer::collect_blobs(bool any_garbage) {
  std::uint64_t newest = 0;
  for (std::uint64_t oldest = 0; has_room();) {
    ::rocksdb::ColumnFamilyMetaData state;
    database_.GetColumnFamilyMetaData(&state);
    // The same oldest file: the last step has failed, or was broken off.
    if (state.blob_files.empty() || state.blob_files.front().blob_file_number == oldest) return;
    oldest = state.blob_files.front().blob_file_number;
    if (newest == 0) newest = state.blob_files.back().blob_file_number;
    std::vector<BlobFile> files;
    for (const ::rocksdb::BlobMetaData& file : state.blob_files) {
      if (file.blob_file_number > newest) break;
      files.push_back({file.total_blob_bytes - file.garbage_blob_bytes, file.garbage_blob_bytes});
    }
    const std::uint64_t free = free_bytes();
    const std::uint64_t step_max = std::min(std::max(step_bytes / 2, 4 * state.size), free / 4 + 1);
    const BlobRewrite step = plan_blob_rewrite(files, {state.size, step_max, any_garbage});
    if (step.files == 0 || step.live_bytes + state.size > free) return;
    ::rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = ::rocksdb::BottommostLevelCompaction::kForce;
    options.blob_garbage_collection_policy = ::rocksdb::BlobGarbageCollectionPolicy::kForce;
    // The library rounds down.
    const double share =
        (static_cast<double>(step.files) + 0.5) / static_cast<double>(state.blob_files.size());
    options.blob_garbage_collection_age_cutoff = std::min(share, 1.0);
    rewrite(options);
  }
}

}  // namespace aspen::storage::rocksdb
