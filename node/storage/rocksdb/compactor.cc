#include "node/storage/rocksdb/compactor.h"

#include <algorithm>
#include <filesystem>
#include <span>
#include <string_view>
#include <utility>

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include "node/storage/rocksdb/reclaimer.h"

namespace aspen::storage::rocksdb {
namespace {

using ::rocksdb::ColumnFamilyMetaData;
using ::rocksdb::LevelMetaData;
using ::rocksdb::SstFileMetaData;
using ::rocksdb::Status;

// Left for the MANIFEST and the Raft log.
constexpr std::uint64_t compaction_margin_bytes = std::uint64_t{2} * 1024 * 1024;
// RocksDB goes level by level, and the last one piece by piece: of a large store, a part at a time.
constexpr std::uint64_t level_piece_bytes = std::uint64_t{1024} * 1024 * 1024;

// Of the step that this thread runs. CompactFiles() works on its caller's thread.
thread_local std::span<const std::string> current_cuts;
thread_local bool step_running = false;

// After one of its compactions has filled the disk, RocksDB refuses any other unless twice its
// input and a write buffer are free. A step is planned to fit, so it skips that check.
class PlannedSpace final : public ::rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "AspenPlannedSpace"; }
  ::rocksdb::IOStatus GetFreeSpace(const std::string& path, const ::rocksdb::IOOptions& options,
                                   std::uint64_t* bytes,
                                   ::rocksdb::IODebugContext* debug) override {
    if (!step_running) return FileSystemWrapper::GetFreeSpace(path, options, bytes, debug);
    *bytes = UINT64_MAX;
    return {};
  }
};

class Cutter final : public ::rocksdb::SstPartitioner {
 public:
  const char* Name() const override { return "AspenCutter"; }
  ::rocksdb::PartitionerResult ShouldPartition(
      const ::rocksdb::PartitionerRequest& request) override {
    const auto next =
        std::upper_bound(cuts_.begin(), cuts_.end(), request.prev_user_key->ToStringView());
    const bool passed = next != cuts_.end() && *next <= request.current_user_key->ToStringView();
    return passed ? ::rocksdb::kRequired : ::rocksdb::kNotRequired;
  }
  bool CanDoTrivialMove(const ::rocksdb::Slice&, const ::rocksdb::Slice&) override { return false; }

 private:
  const std::span<const std::string> cuts_ = current_cuts;
};

class CutterFactory final : public ::rocksdb::SstPartitionerFactory {
 public:
  const char* Name() const override { return "AspenCutterFactory"; }
  std::unique_ptr<::rocksdb::SstPartitioner> CreatePartitioner(
      const ::rocksdb::SstPartitioner::Context&) const override {
    return current_cuts.empty() ? nullptr : std::make_unique<Cutter>();
  }
};

ColumnFamilyMetaData layout_of(::rocksdb::DB& database) {
  ColumnFamilyMetaData state;
  database.GetColumnFamilyMetaData(&state);
  return state;
}

bool has_long_read(::rocksdb::DB& database) {
  constexpr std::uint64_t long_read_s = 10;
  const std::uint64_t since_s = property(database, ::rocksdb::DB::Properties::kOldestSnapshotTime);
  return since_s != 0 && since_s + long_read_s < database.GetEnv()->NowMicros() / 1'000'000;
}

// The keys and bytes that a compaction reads.
struct Inputs {
  std::string_view first;
  std::string_view last;
  std::uint64_t bytes = 0;

  // As RocksDB does: the tables that overlap, and their neighbours that share a boundary key.
  void add(const LevelMetaData& level) {
    const auto take = [this](const SstFileMetaData& table) {
      if (table.largestkey < first || last < table.smallestkey) return false;
      first = std::min<std::string_view>(first, table.smallestkey);
      last = std::max<std::string_view>(last, table.largestkey);
      return true;
    };
    std::for_each(level.files.rbegin(), level.files.rend(), take);
    for (const SstFileMetaData& table : level.files) bytes += take(table) ? table.size : 0;
  }
};

// Of a table of level 0 only if it is the oldest.
Inputs inputs_of(const LevelMetaData& level, const SstFileMetaData& table) {
  Inputs inputs{table.smallestkey, table.largestkey, level.level == 0 ? table.size : 0};
  if (level.level > 0) inputs.add(level);
  return inputs;
}

// The first tables that refer to a blob file up to `last_file`, within `room` bytes. RocksDB also
// rewrites the tables between them.
std::vector<std::string> tables_with_blobs(const LevelMetaData& level, std::uint64_t last_file,
                                           std::uint64_t room) {
  std::vector<std::string> names;
  std::uint64_t bytes = 0;
  for (const SstFileMetaData& table : level.files) {
    const bool refers =
        table.oldest_blob_file_number != 0 && table.oldest_blob_file_number <= last_file;
    if (refers || bytes > 0) bytes += table.size;
    if (bytes > room) break;
    if (refers) names.push_back(table.name);
  }
  return names;
}

}  // namespace

std::shared_ptr<::rocksdb::SstPartitionerFactory> Compactor::partitioner() {
  return std::make_shared<CutterFactory>();
}

std::shared_ptr<::rocksdb::FileSystem> Compactor::file_system(
    const std::shared_ptr<::rocksdb::FileSystem>& base) {
  return std::make_shared<PlannedSpace>(base);
}

std::uint64_t Compactor::free_bytes() const {
  std::uint64_t bytes = 0;
  const bool known = database_.GetEnv()->GetFreeSpace(database_.GetName(), &bytes).ok();
  // RocksDB includes the blocks that are reserved for root. Some volumes report no size at all.
  std::error_code ignored;  // then all sizes are the maximum
  const std::filesystem::space_info disk = std::filesystem::space(database_.GetName(), ignored);
  return known && disk.capacity > 0 ? std::min<std::uint64_t>(bytes, disk.available) : UINT64_MAX;
}

std::uint64_t Compactor::room_bytes() const {
  const std::uint64_t free = budget_(free_bytes()).usable_bytes;
  return free - std::min(free, compaction_margin_bytes + free / 16);
}

bool Compactor::check_full() {
  const bool full = budget_(free_bytes()).full;
  if (std::exchange(paused_, full) != full) {
    // It takes effect even if the OPTIONS file cannot be written.
    database_.SetOptions({{"disable_auto_compactions", full ? "true" : "false"}})
        .PermitUncheckedError();
  }
  return full;
}

Status Compactor::flush() {
  if (property(database_, ::rocksdb::DB::Properties::kCurSizeAllMemTables) > room_bytes())
    return Status::NoSpace();
  ::rocksdb::FlushOptions options;
  options.allow_write_stall = paused_;  // no compaction would end the wait
  return database_.Flush(options);
}

Status Compactor::run(const Step& step) {
  check_full();
  ::rocksdb::CompactionOptions options;
  // In every level: a compressed table must not grow beyond the room.
  options.compression = ::rocksdb::kLZ4Compression;
  options.output_file_size_limit = database_.GetOptions().target_file_size_base;
  std::vector<std::string> made;
  current_cuts = step.cuts;
  step_running = true;
  const Status status = database_.CompactFiles(options, step.tables, step.level, -1, &made);
  step_running = false;
  current_cuts = {};
  for (const std::string& path : made) {
    if (!step.cuts.empty()) cut_.push_back(path.substr(path.rfind('/')));
  }
  return status.IsInvalidArgument() ? Status::Aborted() : status;  // a table is gone
}

Status Compactor::merge() {
  const std::uint64_t bytes = property(database_, ::rocksdb::DB::Properties::kLiveSstFilesSize) +
                              property(database_, ::rocksdb::DB::Properties::kCurSizeAllMemTables);
  const bool ample =
      !check_full() && room_bytes() / 2 > std::min(bytes, bytes / 8 + level_piece_bytes);
  // Beside what RocksDB does by itself, and never so that writes have to wait.
  const Status merged = ample ? database_.CompactRange({}, nullptr, nullptr) : merge_in_steps();
  const Status cleaned = clean_last_level();
  return merged.ok() ? cleaned : merged;
}

std::optional<Compactor::Step> Compactor::step_for(const ColumnFamilyMetaData& state,
                                                   const LevelMetaData& level,
                                                   const SstFileMetaData& table) const {
  const LevelMetaData& below =
      *std::find_if(state.levels.begin() + level.level + 1, state.levels.end() - 1,
                    [](const LevelMetaData& each) { return !each.files.empty(); });
  const std::uint64_t room = room_bytes();
  Inputs inputs = inputs_of(level, table);
  if (inputs.bytes > room) return std::nullopt;
  inputs.add(below);
  // Level 0 is gathered above the last level, so that the last level is rewritten only once.
  const bool gathers = level.level == 0 && &below == &state.levels.back();
  if (inputs.bytes <= room && !gathers) return Step{{table.name}, below.level};
  Step step{{table.name}, level.level == 0 ? below.level - 1 : level.level};
  for (const SstFileMetaData& lower : below.files) step.cuts.push_back(lower.smallestkey);
  if (step.level == 0 || std::ranges::count(cut_, table.name) > 0) return std::nullopt;
  return step;
}

// It ends with the rows that are there when it begins. A table that has no room is tried again
// after the others, which may free some.
Status Compactor::merge_in_steps() {
  cut_.clear();
  const std::uint64_t newest = database_.GetLatestSequenceNumber();
  for (;;) {
    const ColumnFamilyMetaData state = layout_of(database_);
    std::optional<Step> step;
    bool left = false;
    for (const LevelMetaData& level : std::span(state.levels).first(state.levels.size() - 1)) {
      for (const SstFileMetaData& table : level.files) {
        const bool movable = level.level > 0 || &table == &level.files.back();
        const bool due = movable && table.smallest_seqno <= newest;
        left = left || due;
        step = due && !step ? step_for(state, level, table) : step;
      }
    }
    if (!step) return left ? Status::NoSpace() : Status::OK();
    if (Status status = run(*step); !status.ok()) return status;
  }
}

// The last level keeps erased rows that a snapshot still read when they got there.
Status Compactor::clean_last_level() {
  const ColumnFamilyMetaData state = layout_of(database_);
  ::rocksdb::TablePropertiesCollection tables;
  Status outcome = database_.GetPropertiesOfAllTables(&tables);
  const LevelMetaData& level = state.levels.back();
  for (const SstFileMetaData& table : level.files) {
    const auto found = tables.find(table.db_path + table.name);
    if (found == tables.end() || found->second->num_deletions == 0) continue;
    const std::uint64_t read =
        property(database_, ::rocksdb::DB::Properties::kOldestSnapshotSequence);
    if (read != 0 && read < table.largest_seqno) {
      if (has_long_read(database_)) outcome = Status::Busy();
      continue;
    }
    const Status status = inputs_of(level, table).bytes <= room_bytes()
                              ? run({{table.name}, level.level})
                              : Status::NoSpace();
    if (!status.ok()) outcome = status;
  }
  return outcome;
}

// RocksDB takes the blob files to empty as a share of those that exist when a compaction begins, so
// the share is computed for each compaction.
Status Compactor::move_blobs(std::uint64_t last_file, std::uint64_t live_bytes) {
  const std::uint64_t room = room_bytes();
  const std::uint64_t table_room = std::min(room - std::min(room, live_bytes), level_piece_bytes);
  Status status;
  while (status.ok()) {
    const ColumnFamilyMetaData state = layout_of(database_);
    const auto level = std::find_if(
        state.levels.begin() + 1, state.levels.end(), [last_file](const LevelMetaData& each) {
          return !tables_with_blobs(each, last_file, UINT64_MAX).empty();
        });
    if (level == state.levels.end()) break;
    const Step step{tables_with_blobs(*level, last_file, table_room), level->level};
    const auto files = std::ranges::count_if(state.blob_files, [last_file](const auto& file) {
      return file.blob_file_number <= last_file;
    });
    // The library rounds down.
    const double share =
        (static_cast<double>(files) + 0.5) / static_cast<double>(state.blob_files.size());
    status = step.tables.empty() ? Status::NoSpace()
                                 : database_.SetOptions({{"enable_blob_garbage_collection", "true"},
                                                         {"blob_garbage_collection_age_cutoff",
                                                          std::to_string(std::min(share, 1.0))}});
    // From RocksDB 10 on, the change takes effect although the OPTIONS file cannot be written.
    if (!step.tables.empty() && (status.ok() || status.IsIOError())) status = run(step);
  }
  database_.SetOptions({{"enable_blob_garbage_collection", "false"}}).PermitUncheckedError();
  return status;
}

}  // namespace aspen::storage::rocksdb
