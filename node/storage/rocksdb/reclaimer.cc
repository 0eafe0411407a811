#include "node/storage/rocksdb/reclaimer.h"

#include <algorithm>

#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/table_properties.h>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::chrono::seconds look_interval{1};
// What is written for tidiness alone, on average. A store of 1 GiB is rewritten at most every four
// minutes.
constexpr std::uint64_t tidy_bytes_per_second = 4 * 1024 * 1024;
// RocksDB goes level by level, and the last one piece by piece: of a large store, a part at a time.
constexpr std::uint64_t step_bytes = 1024 * 1024 * 1024;

}  // namespace

std::uint64_t property(::rocksdb::DB& database, const std::string& name) {
  std::uint64_t value = 0;
  if (!database.GetIntProperty(name, &value)) return 0;
  return value;
}

std::uint64_t bytes_in_use(::rocksdb::DB& database) {
  return property(database, ::rocksdb::DB::Properties::kLiveSstFilesSize) +
         property(database, ::rocksdb::DB::Properties::kCurSizeAllMemTables);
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
  const std::uint64_t used = bytes_in_use(database_);
  // The flush puts the newest erasures into a table, where worth_it() counts them.
  if (!has_room(used) || !database_.Flush({}).ok() || !worth_it(true)) return;
  // The last level too: it keeps erased rows that a snapshot still read at the last compaction.
  ::rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = ::rocksdb::BottommostLevelCompaction::kForceOptimized;
  rewrite(used, options);
}

void Reclaimer::look() {
  const std::uint64_t used = bytes_in_use(database_);
  // From a little below the quota on, as writes return only there; and until all of it is done.
  urgent_ = urgent_ || (quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 16);
  const Situation now{property(database_, ::rocksdb::DB::Properties::kCurrentSuperVersionNumber),
                      urgent_};
  if (now == judged_ || Clock::now() < (urgent_ ? urgent_from_ : from_) || !has_room(used)) return;
  judged_ = now;
  const bool near_quota = quota_bytes_ != 0 && used > quota_bytes_ - quota_bytes_ / 4;
  if (worth_it(urgent_ || near_quota)) rewrite(used);
}

// Of the new tables, which lie beside the old ones for a while.
bool Reclaimer::has_room(std::uint64_t used_bytes) const {
  std::uint64_t free_bytes = 0;
  if (!database_.GetEnv()->GetFreeSpace(database_.GetName(), &free_bytes).ok()) return false;
  return free_bytes > std::min(used_bytes, used_bytes / 4 + step_bytes);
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
  // Nobody knows how many rows a range has. An erasure is an entry itself: of 3 one is, when half
  // of the rows are erased.
  return room_is_scarce ? erasures > 0 : ranges > 0 || erasures >= entries / 3 + 1;
}

void Reclaimer::rewrite(std::uint64_t used_bytes, const ::rocksdb::CompactRangeOptions& options) {
  const Clock::time_point begun = Clock::now();
  // Beside what RocksDB does by itself, and never so that writes have to wait. What fails is found
  // by the next write.
  database_.CompactRange(options, nullptr, nullptr).PermitUncheckedError();
  urgent_ = false;
  const Clock::time_point now = Clock::now();
  urgent_from_ = now + (now - begun);
  from_ = now + std::chrono::seconds(used_bytes / tidy_bytes_per_second);
}

}  // namespace aspen::storage::rocksdb
