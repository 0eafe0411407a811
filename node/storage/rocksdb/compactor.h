// Manual compactions that fit into the free disk space. A compaction frees its input only when it
// ends, and one of RocksDB's own may take a whole level. So with little space the tables of an
// upper level are first cut at the boundaries of the level below, and then merged one at a time.
//
// Owner and thread: the Reclaimer's. Every call blocks. NoSpace means that work was left undone for
// lack of space, Busy that a long read keeps erased rows, and Aborted that RocksDB's own
// compactions were in the way.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <rocksdb/db.h>
#include <rocksdb/sst_partitioner.h>

#include "node/port/disk_space.h"

namespace aspen::storage::rocksdb {

class Compactor {
 public:
  // The database must be opened with these two.
  [[nodiscard]] static std::shared_ptr<::rocksdb::SstPartitionerFactory> partitioner();
  [[nodiscard]] static std::shared_ptr<::rocksdb::FileSystem> file_system(
      const std::shared_ptr<::rocksdb::FileSystem>& base);

  Compactor(::rocksdb::DB& database, CompactionBudget budget)
      : database_(database), budget_(std::move(budget)) {}

  // Whether the disk is full. RocksDB's own compactions pause meanwhile: they would use up the
  // rest.
  bool check_full();
  // What a compaction may write.
  [[nodiscard]] std::uint64_t room_bytes() const;

  [[nodiscard]] ::rocksdb::Status flush();
  // Merges all tables into the last level, which drops erased rows.
  [[nodiscard]] ::rocksdb::Status merge();
  // Moves the live values out of the blob files up to this number, each once. They take
  // `live_bytes`. Precondition: no table of level 0 refers to these files.
  [[nodiscard]] ::rocksdb::Status move_blobs(std::uint64_t last_file, std::uint64_t live_bytes);

 private:
  struct Step {
    std::vector<std::string> tables;
    int level = 0;                    // of the output
    std::vector<std::string> cuts{};  // keys at which the output begins a new table, ascending
  };
  [[nodiscard]] std::uint64_t free_bytes() const;
  [[nodiscard]] ::rocksdb::Status run(const Step& step);
  [[nodiscard]] ::rocksdb::Status merge_in_steps();
  [[nodiscard]] ::rocksdb::Status clean_last_level();
  // How to bring this table nearer to the last level; nothing if there is no room for that.
  [[nodiscard]] std::optional<Step> step_for(const ::rocksdb::ColumnFamilyMetaData& state,
                                             const ::rocksdb::LevelMetaData& level,
                                             const ::rocksdb::SstFileMetaData& table) const;

  ::rocksdb::DB& database_;
  const CompactionBudget budget_;
  bool paused_ = false;
  std::vector<std::string> cut_;  // tables that this merge has cut: cutting again gains nothing
};

}  // namespace aspen::storage::rocksdb
