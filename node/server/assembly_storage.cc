// The assembly's state store, log and disk budget.
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/kv/read_state.h"
#include "node/kv/store.h"
#include "node/replica/repair/damage.h"
#include "node/server/assembly_parts.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/first_entry.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/snapshot/part_directory.h"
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

constexpr Error error_outdated_directory{Code::corrupt, replica::outdated_damage};
constexpr Error error_outdated_log{Code::corrupt,
                                   "the log in --wal-dir is older than the data directory"};

// The end of a state that the log cannot continue.
std::optional<Index> end_of_outdated_state(const StateStore& state, const LogRecovered& log) {
  if (state.damage()) return std::nullopt;
  const Result<kv::State> read = kv::read_state(state);
  if (!read || read->applied.index >= log.purged.index) return std::nullopt;
  return read->applied.index;
}

bool is_only_member(const LogRecovered& log) {
  const std::optional<Entry> newest =
      log.config_entries.empty() ? log.config_at_purge : log.config_entries.back();
  return newest && decode_config(newest->payload.view()).value_or(Config{}).members.size() == 1;
}

std::string give_up_command(const std::string& directory, ClusterId cluster) {
  return "`aspenctl recover --data-dir " + data_directory::data_dir_flag_of(directory) +
         " --give-up " + to_hex(cluster.value) + "`";
}

// aspen-etcd renames the node's folder at every start, so a message must not name it.
std::string lasting_name_of(const std::string& directory) {
  std::string given = data_directory::data_dir_flag_of(directory);
  std::error_code error;
  if (std::filesystem::equivalent(given, directory, error)) return given;
  return "the folder with the highest number in " + given + data_directory::etcd_root;
}

std::string outdated_directory_advice(const std::string& directory, ClusterId cluster, Index end) {
  std::string advice =
      "the log in --wal-dir begins after the end of the state: the data directory is a copy that "
      "was put back without its log, or has lost files of state/. Stop the service. Then put back "
      "the current data directory, or the log that was copied with this one, or restore a backup";
  if (end == Index()) return advice;
  return advice + ". To give up the writes since the copy instead, delete " +
         data_directory::log_location_file + ", " + data_directory::snapshots_folder +
         " and any link " + data_directory::log_folder + " in " + lasting_name_of(directory) +
         ", and run " + give_up_command(directory, cluster);
}

// The end of a state that is ahead of the log. A new log is still to get its first entries, and
// one that lags behind an installed snapshot is still to be reset (LogOpener).
std::optional<Index> end_of_newer_state(const StateStore& state, const LogRecovered& log,
                                        FileSystem& files, const std::string& snapshots) {
  if (state.damage() || log.last == Index()) return std::nullopt;
  const Result<kv::State> read = kv::read_state(state);
  if (!read || read->applied.index <= log.last) return std::nullopt;
  if (snapshot::keeps_manifest_of(files, snapshots, read->applied).value_or(true)) {
    return std::nullopt;
  }
  return read->applied.index;
}

// The state knows the members better than the older log.
std::string outdated_log_advice(const StateStore& state, const std::string& directory,
                                ClusterId cluster) {
  const std::string advice =
      "the log in --wal-dir ends before the state: it is a copy that was put back without its data "
      "directory, or has lost its newest files. Stop the service. Then put back the current log, "
      "or ";
  const auto entry = kv::read_config(state);
  const Config members =
      entry && *entry ? decode_config((*entry)->payload.view()).value_or(Config{}) : Config{};
  if (members.members.size() != 1) {
    return advice + "replace this member (docs/operations/cluster.md)";
  }
  return advice +
         "restore a backup. To give up the writes that only the current log has instead, run " +
         give_up_command(directory, cluster);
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
  options.overflow_directory = config.data_dir;
  fatal.advise(damaged_log_remedy(config, of.cluster));
  LogDamage damage;
  Result<std::unique_ptr<storage::wal::SegmentLog>> opened =
      storage::wal::SegmentLog::open(files, options, &damage);
  if (!opened) {
    fatal.note(std::move(damage));
    return tl::unexpected<Error>(opened.error());
  }
  if (const auto& torn = (*opened)->torn_tail()) report_torn_tail(log, *torn, (*opened)->last());
  const Result<void> fits = check_separate_log((*opened)->recovered(), of.cluster).and_then([&] {
    return data_directory::purge_restored_entry(**opened, {of, directory.identity_store(), *state},
                                                log);
  });
  if (!fits) return tl::unexpected(fits.error());
  std::shared_ptr<LogStore> store(std::move(*opened));
  fatal.watch(store);
  return store;
}

// A copy of the data directory that is put back continues with the present log, unless that was
// purged past it. A member that has peers then gets their state, as after any damage.
Result<void> Assembly::Parts::check_separate_log(const LogRecovered& found, ClusterId cluster) {
  if (config.wal_dir.empty()) return {};
  const std::string snapshots = directory.snapshot_directory();
  if (const std::optional<Index> newer = end_of_newer_state(*state, found, files, snapshots)) {
    log.error("node", outdated_log_advice(*state, config.data_dir, cluster),
              {{"state_through", *newer},
               {"log_through", found.last},
               {"log", directory.log_directory()}});
    return tl::unexpected(error_outdated_log);
  }
  const std::optional<Index> end = end_of_outdated_state(*state, found);
  if (!end) return {};
  if (!is_only_member(found)) {
    state->mark_damaged(error_outdated_directory.what);
    return {};
  }
  log.error("node", outdated_directory_advice(config.data_dir, cluster, *end),
            {{"state_through", *end},
             {"log_after", found.purged.index},
             {"log", directory.log_directory()}});
  return tl::unexpected(error_outdated_directory);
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
