// The assembly's state store, log and disk budget.
#include <unistd.h>

#include <functional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/server/assembly_parts.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/wal/segment_log.h"

namespace aspen {

namespace {

// It follows "this member must be replaced".
std::string damaged_log_remedy(const config::NodeConfig& config, ClusterId cluster) {
  const std::string directory = data_directory::data_dir_flag_of(config.data_dir);
  return " if its cluster has other voters: move everything in " + directory +
         (config.wal_dir.empty() ? "" : " and in " + config.wal_dir) +
         " away, run `member remove` and `member add` for it, and start it with "
         "--initial-cluster-state existing. If it is the only voter, restore a backup; or, if the "
         "damage is in the newest segment, give up the writes from there on: `aspenctl recover "
         "--data-dir " +
         directory + " --give-up " + to_hex(cluster.value) + " --drop-damaged-tail`";
}

void report_torn_tail(LogSink& log, const storage::wal::TornTail& torn, Index last) {
  log.write(torn.doubtful ? LogLevel::info : LogLevel::warn, "raft",
            torn.doubtful
                ? "dropped bytes behind the end of the log, which may be an incomplete write"
                : "dropped an incomplete write at the end of the log; check the disk "
                  "unless this node crashed",
            {{"file", torn.file},
             {"offset", torn.offset},
             {"bytes", torn.size_bytes},
             {"last", last},
             {"copy", torn.copy}});
}

}  // namespace

std::unique_ptr<StartFailure> Assembly::Parts::open_state() {
  const std::uint64_t limit = memory_limit();
  if (limit < limits::memory_limit_bytes_min) {
    log.warn("node",
             "less than 256MiB of memory is available, so the node may run out of it under load: "
             "raise the memory limit of its container or cgroup",
             {{"memory_limit_bytes", limit}});
  }
  storage::rocksdb::RocksdbOptions options;
  options.directory = directory.state_directory();
  options.memory_bytes = rocksdb_memory(limit, config.request_bytes_max);
  options.open_files_max = open_files.tables;
  options.cpus = cpus;
  disk_budget = make_disk_budget();
  options.budget = [budget = disk_budget](std::uint64_t free) {
    return budget->compaction_space(free);
  };
  options.reserve_bytes = reserve_bytes();
  options.quota_bytes = config.quota_bytes;
  options.if_damaged = storage::rocksdb::RocksdbOptions::IfDamaged::await_install;
  if (auto full = directory.make_room_for_state()) return full;
  Result<std::unique_ptr<storage::rocksdb::RocksdbStateStore>> opened =
      storage::rocksdb::RocksdbStateStore::open(options);
  if (!opened) return failure("state store in " + options.directory, opened.error());
  state = std::move(*opened);
  if (auto incomplete = directory.check_restored(*state)) return incomplete;
  directory_watch.start();
  trimmer.emplace(limit);
  log.info("node", "state store open",
           {{"memory_limit_bytes", limit}, {"cpus", std::uint64_t{cpus}}});
  return nullptr;
}

Result<std::shared_ptr<LogStore>> Assembly::Parts::open_log(const Identity& of) {
  if (hooks != nullptr) {
    if (const Result<void> fenced = hooks->fence(); !fenced) return tl::unexpected(fenced.error());
  }
  storage::wal::SegmentLogOptions options;
  options.directory = directory.log_directory();
  options.cluster = of.cluster;
  options.self = of.self;
  options.segment_bytes = config.segment_bytes;
  if (config.segments_grow) options.initial_segment_bytes = limits::log_segment_bytes_initial;
  options.keep_free_bytes = config.segment_bytes;
  options.creation = of.started ? storage::wal::Creation::never : storage::wal::Creation::if_absent;
  options.watch = &directory_watch;
  fatal.advise(damaged_log_remedy(config, of.cluster));
  LogDamage damage;
  Result<std::unique_ptr<storage::wal::SegmentLog>> opened =
      storage::wal::SegmentLog::open(files, options, &damage);
  if (!opened) {
    fatal.note(std::move(damage));
    return tl::unexpected<Error>(opened.error());
  }
  if (const auto& torn = (*opened)->torn_tail()) report_torn_tail(log, *torn, (*opened)->last());
  const std::shared_ptr<LogStore> store(std::move(*opened));
  fatal.watch(store);
  return store;
}

// Safety: no orderly stop. It would write into whatever has taken the place of the files.
void Assembly::Parts::exit_for_loss_of(const std::string& path) {
  log.error("node",
            "the files of this member were deleted or replaced while it ran; exiting. Put them "
            "back, or replace the member (docs/operations/cluster.md)",
            {{"file", path}});
  ::_exit(exit_durability);
}

std::shared_ptr<replica::DiskBudget> Assembly::Parts::make_disk_budget() {
  const auto volume = [](const std::string& path, std::function<std::uint64_t()> free_bytes) {
    return replica::Volume{std::move(free_bytes), path, [path] { return lacks_inodes(path); }};
  };
  const auto free_bytes = [this] {
    ASPEN_MAYBE(disk.measure(clock.now()));  // the fullest moment
    return directory.free_bytes();
  };
  std::optional<replica::Volume> log_volume;
  if (const std::string& path = directory.log_directory(); is_other_volume(path, config.data_dir)) {
    log_volume = volume(path, [this, path] { return files.free_bytes(path).value_or(UINT64_MAX); });
  }
  return std::make_shared<replica::DiskBudget>(volume(config.data_dir, free_bytes), log_volume,
                                               reserve_bytes());
}

}  // namespace aspen
