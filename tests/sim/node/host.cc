#include "tests/sim/node/host.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/read_state.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/wal/segment_log.h"
#include "tests/sim/node/clients.h"
#include "tests/sim/node/host_process.h"
#include "tests/sim/node/level.h"
#include "tests/sim/node/tenants.h"
#include "tests/sim/node/transfers.h"
#include "tests/sim/node/watchers.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

constexpr std::uint64_t capacity_bytes = std::uint64_t{1} << 30U;
constexpr std::uint64_t recovery_calls_max = 30;
constexpr std::uint64_t long_log_segments = 16;
constexpr Time restart_delay = second;  // of the service manager
constexpr Time stop_deadline = 10 * second;
constexpr std::size_t log_worker = 1;
constexpr std::size_t state_worker = 2;
const std::size_t snapshot_worker = replica::ReplicaOptions{}.snapshot_worker;

}  // namespace

Host::Host(World& world, std::size_t number)
    : world_(world),
      number_(number),
      name_("n" + std::to_string(number + 1)),
      disk_dice_(world.stream("disk", number)),
      crash_prng_(world.stream("crash", number)),
      clock_(world.sim()),
      entropy_(world.stream("entropy", number)) {
  insert_disk();
}

void Host::insert_disk() {
  disk_ = std::make_unique<Disk>();
  insert_state();
}

void Host::insert_state() {
  contract::MemoryStateStore& state = disk_->state.emplace(disk_->files);
  state.split_checkpoints(world_.plan().disk.checkpoint_file_bytes);
  state.on_install([this] { world_.transfers().installed(number_); });
  cursor_ = {};
}

Host::Disk::Disk() {
  files.set_capacity(capacity_bytes);
  if (slips(Slip::sync_that_lies)) files.lie_about_syncs();
  if (slips(Slip::sync_error_ignored)) files.hide_failed_syncs();
}

Host::~Host() {
  if (up()) process_->crash();
}

// ---- life

void Host::start() {
  ASPEN_ASSERT(process_ == nullptr);
  set_dark(Dark::no);
  ++boots_;
  world_.count(Total::node_starts);
  started_at_ = world_.now();
  replicas_started_ = 0;
  actor_killed_ = false;
  stood_still_until_ = 0;
  hangs_.clear();
  ending_ = false;
  view_ = {};
  world_.trace(number_, fmt::format("starts, life {}", boots_));
  process_ = std::make_unique<Process>();
  failed_reads_ = disk_->files.failed_reads();
  if (crash_again_ > 0 && !healed_) {
    --crash_again_;
    world_.count(Site::crash_in_recovery);
    crash_at_io(1 + crash_prng_.below(recovery_calls_max), millisecond);
  }
  if (begin() && world_.plan().disk.flush_every != 0) flush_sometimes();
}

bool Host::begin() {
  process_->directory = std::make_unique<data_directory::DataDirectory>(
      data_directory::DataDirectory::Parts{disk_->files, entropy_, *this}, data_dir);
  std::unique_ptr<StartFailure> failed = process_->directory->open();
  if (!failed) failed = process_->directory->load_identity(name_);
  if (failed) {
    world_.trace(number_, "does not start: " + failed->text);
    const bool no_room = failed->exit_status == exit_durability && full_until_ != 0;
    end_itself({no_room ? Code::no_space : Code::io_error, "the node does not start"});
    return false;
  }
  take_identity(process_->directory->identity());
  spawn();
  return true;
}

// Of a removed member everything but the model of its state lies in another folder now.
void Host::take_identity(const Identity& identity) {
  const Incarnation& self = identity.self.incarnation;
  if (!disk_->of.empty() && disk_->of != self) {
    world_.count(Site::removed_moved_aside);
    insert_state();
  }
  disk_->of = self;
  if (!end_lost_ && !disk_->foreign) incarnation_ = self;
  sealed_ = false;
}

Result<std::shared_ptr<LogStore>> Host::open_log(const Identity& identity) {
  storage::wal::LogDamage damage;
  auto opened = storage::wal::SegmentLog::open(
      disk_->files, log_options(identity, world_.plan().disk.segment_bytes), &damage);
  if (!opened) {
    if (!damage.file.empty()) world_.trace(number_, storage::wal::describe(damage));
    return tl::unexpected<Error>(opened.error());
  }
  if ((*opened)->recovered().purged.index.value > 0) world_.count(Site::log_purged);
  return std::shared_ptr<LogStore>(std::move(*opened));
}

Result<std::shared_ptr<LogStore>> Host::open_watched_log(const Identity& identity) {
  Result<std::shared_ptr<LogStore>> log = open_log(identity);
  if (!log) return log;
  id_ = identity.self.id;
  process_->on_disk.node = id_.value;
  return std::make_shared<WatchedLog>(std::move(*log), process_->on_disk);
}

replica::ReplicaOptions Host::replica_options() const {
  replica::ReplicaOptions replica;
  replica.election_timeout = to_duration(world_.plan().election_timeout);
  replica.heartbeat_interval = to_duration(world_.plan().heartbeat);
  const DiskPlan& disk = world_.plan().disk;
  replica.log_bytes_max = disk.log_bytes_max;
  const bool keeps_long = ((disk.long_logs >> number_) & 1U) != 0;
  if (keeps_long)
    replica.log_bytes_max = std::max(disk.log_bytes_max, long_log_segments * disk.segment_bytes);
  replica.uncommitted_bytes_max = disk.uncommitted_bytes_max;
  replica.snapshot_bytes_per_second = disk.snapshot_bytes_per_second;
  // Small, so that slow clients fall behind within a run.
  replica.watch.window_bytes = 1000;
  replica.watch.recent_bytes = 4000;
  return replica;
}

void Host::spawn() {
  Process& p = *process_;
  actor::SystemOptions options;
  options.seed = entropy_.u64();
  options.on_failure = [](const actor::FailureEvent&) {};  // injected faults cause many
  options.on_give_up = [this](const Error& error) {
    world_.count(Site::ended_by_supervision);
    if (error.code == Code::unavailable && disk_hangs_beyond_stop_deadline()) actor_killed_ = true;
    end_itself(error);
  };
  p.system = std::make_unique<actor::SimSystem>(
      options, world_.sim(),
      actor::SimWorkers{workers, [this](std::size_t worker) { return turn_delay(worker); }});
  p.spawn({name_,
           world_.network().host(name_),
           clock_,
           entropy_,
           *this,
           *this,
           disk_->files,
           *disk_->state,
           [this](const Identity& of) { return open_watched_log(of); },
           world_.plan().disk.segment_bytes,
           {[this](NodeId to, const raft::Message& message) { hear(to, message); },
            [this](NodeId to, const snapshot::Message& message) {
              world_.transfers().said(number_, to, message);
            }}},
          replica_options());
}

pipeline::Pipeline& Host::pipeline() noexcept {
  ASPEN_ASSERT(process_ != nullptr && process_->entry.has_value());
  return *process_->entry;
}

// ---- ends

void Host::crash(contract::Crash kind, Time down) {
  if (!up() || ending_) return;
  if (leads()) world_.count(Site::leader_crashed);
  if (!world_.initialised()) world_.count(Site::crash_in_init);
  if (boots_ > 1 && world_.now() - started_at_ < 100 * millisecond) {
    world_.count(Site::crash_while_recovering);
  }
  if (kind == contract::Crash::power) world_.count(Site::crash_by_power);
  end_process(kind);
  start_after(down);
}

void Host::crash_after(std::uint64_t turns, Time down) {
  if (!up() || ending_ || process_->system == nullptr) return;
  process_->system->pause_after(turns, [this, down, life = boots_] {
    world_.after(0, [this, down, life] {
      if (life != boots_ || !up()) return;
      if (healed_) return process_->system->resume();
      world_.count(Site::crash_in_turn);
      const bool power = crash_prng_.chance(1, 2);
      crash(power ? contract::Crash::power : contract::Crash::process, down);
    });
  });
}

void Host::crash_at_io(std::uint64_t calls, Time down) {
  if (!up() || ending_) return;
  down_after_end_ = down;
  disk_->files.crash_at(disk_->files.operations() + calls);
  disk_->files.on_crash([this, life = boots_] {
    world_.count(Site::crash_at_io);
    if (process_->system != nullptr) process_->system->pause();
    world_.after(0, [this, life] {
      if (life != boots_ || !up()) return;
      ending_ = false;
      crash(contract::Crash::power, down_after_end_);
    });
  });
}

void Host::fail_at_io(std::uint64_t calls, Time down) {
  if (!up() || ending_) return;
  down_after_end_ = down;
  io_failed_ = io_fault_struck();
  io_fault_at_ = disk_->files.operations() + calls;
  disk_->files.fail_at(io_fault_at_, Code::io_error);
}

void Host::fail_read(Time down) {
  if (!up() || ending_) return;
  down_after_end_ = down;
  disk_->files.fail_next_read();
}

bool Host::io_fault_struck() const {
  return io_failed_ || disk_->files.failed_reads() > failed_reads_ ||
         (io_fault_at_ != 0 && disk_->files.operations() >= io_fault_at_);
}

void Host::fail(std::string_view component, const Error& error) noexcept {
  world_.trace(number_, fmt::format("fatal in {}: {}: {} ({})", component, to_string(error.code),
                                    error.what, error.detail));
  end_itself(error);
}

// What was told to stop overruns its deadline while its machine stands still, and supervision ends
// the process, as it is to.
bool Host::stood_still_lately() const {
  const Duration deadline = to_duration(stood_still_until_) + actor::ChildOptions{}.stop_deadline;
  return stood_still_until_ != 0 && to_duration(world_.now()) < deadline;
}

// Supervision kills a child that waits for the disk beyond its stop deadline.
bool Host::disk_hangs_beyond_stop_deadline() const {
  return std::ranges::any_of(hangs_, [now = world_.now()](const auto& hang) {
    return now < hang.second &&
           to_duration(now - hang.first) >= actor::ChildOptions{}.stop_deadline;
  });
}

// What the log met while there was no room is told to others when its turn ends, and with a slow
// disk that takes seconds.
bool Host::was_full_lately() const {
  return full_until_ != 0 || (room_since_ != 0 && world_.now() < room_since_ + 10 * second);
}

void Host::end_itself(const Error& error) {
  if (process_->system != nullptr) process_->system->pause();
  if (std::exchange(ending_, true)) return;
  // A new node that cannot keep its identity.
  const bool full = error.code == Code::no_space && was_full_lately();
  if (full) {
    world_.count(Site::ended_by_full_disk);
  } else if (io_fault_struck()) {
    world_.count(Site::ended_by_io_error);
  } else if (error.code == Code::corrupt && disk_->state->rotten()) {
    world_.count(Site::ended_without_sound_member);
  } else if (end_lost_) {
    world_.count(Site::end_of_log_lost);
  } else if (!disk_->files.crashed() && !actor_killed_ && !stood_still_lately()) {
    world_.violate(
        "a node ends by itself only for a fault",
        fmt::format("{}: {}: {} ({})", name_, to_string(error.code), error.what, error.detail));
  }
  world_.after(0, [this, life = boots_] {
    if (life != boots_ || !up()) return;
    const bool power = disk_->files.crashed();
    if (end_lost_) return lose_disk(restart_delay);
    end_process(power ? contract::Crash::power : contract::Crash::process);
    start_after(std::max(restart_delay, down_after_end_));
  });
}

void Host::end_process(contract::Crash kind) {
  ASPEN_ASSERT(up());
  observe();
  const bool power = kind == contract::Crash::power;
  const std::size_t unflushed = disk_->state->unflushed();
  const std::size_t kept = crash_prng_.below(unflushed + 1);
  if (kept < unflushed) world_.count(Site::crash_with_state_lost);
  world_.trace(number_, fmt::format("{}, the state keeps {} of {} batches",
                                    power ? "loses power" : "dies", kept, unflushed));
  world_.workload().on_node_end(number_);
  world_.watchers().on_node_end(number_);
  world_.tenants().on_node_end(number_);
  // Nobody is told: what is sent to the machine waits until it is there again, or gives up.
  if (power) set_dark(Dark::yes);
  process_->crash();
  process_.reset();
  disk_->files.restart(kind, crash_prng_);
  disk_->files.on_crash(nullptr);
  io_fault_at_ = 0;
  io_failed_ = false;
  disk_->state->crash(kept);
  const kv::State after = state_of(disk_->state->rows());
  cursor_ = {after.revision, after.applied.index};
  view_ = {};
  ending_ = false;
}

void Host::set_dark(Dark dark) {
  if (dark_ == dark) return;
  dark_ = dark;
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (i == number_) continue;
    for (const auto& [from, to] : {std::pair(number_, i), std::pair(i, number_)}) {
      dark == Dark::yes ? world_.cut(from, to) : world_.join(from, to);
    }
  }
}

void Host::start_after(Time down) {
  down_after_end_ = 0;
  world_.after(down + 1, [this, life = boots_] {
    if (life == boots_ && !up() && !retired_) start();
  });
}

void Host::stop(Time down) {
  if (!up() || ending_ || process_->system == nullptr) return;
  world_.count(Site::stopped_in_order);
  world_.trace(number_, "is asked to stop");
  process_->system->stop();
  await_stop(down, world_.now() + stop_deadline);
}

void Host::await_stop(Time down, Time deadline) {
  world_.after(10 * millisecond, [this, down, deadline, life = boots_] {
    if (life != boots_ || !up() || ending_) return;
    const bool over = process_->system->stopped() || world_.now() >= deadline;
    if (!over) return await_stop(down, deadline);
    end_process(contract::Crash::process);
    start_after(down);
  });
}

// ---- weather

void Host::pause(Time duration) {
  if (!up() || ending_ || process_->system == nullptr || process_->system->paused()) return;
  world_.count(Site::paused);
  stood_still_until_ = world_.now() + duration;
  process_->system->pause();
  world_.after(duration, [this, life = boots_] {
    if (life != boots_ || !up() || ending_ || disk_->files.crashed()) return;
    process_->system->resume();
  });
}

void Host::kill_actor(std::uint64_t choice) {
  if (!up() || ending_ || process_->system == nullptr) return;
  const auto actors = process_->system->snapshot();
  if (actors.empty()) return;
  const actor::ActorStats& victim = actors[choice % actors.size()];
  const Error error{Code::failed_precondition, "killed by the simulator"};
  if (!process_->system->fail_actor(victim.id, error)) return;
  actor_killed_ = true;
  world_.count(Site::actor_killed);
  world_.trace(number_, fmt::format("{} is killed", victim.type));
}

void Host::lose_disk(Time down) {
  if (retired_) return;
  if (up() && (!ending_ || end_lost_)) end_process(contract::Crash::power);
  if (up()) return;  // it is just ending for another reason
  world_.trace(number_, "its disk is lost");
  set_dark(Dark::yes);
  lost_operations_ += disk_->files.operations();
  insert_disk();
  end_lost_ = false;
  incarnation_ = {};
  id_ = {};
  sealed_ = false;
  full_until_ = 0;
  ++boots_;  // whatever was to start the former machine does not
  start_after(down);
}

void Host::take_foreign_disk(const Identity& identity, Time down) {
  if (retired_ || (up() && ending_)) return;
  lose_disk(down);
  disk_->foreign = true;
  const Result<void> saved =
      data_directory::FileIdentityStore(disk_->files, data_dir).save(identity);
  ASPEN_ASSERT(saved.has_value());
  world_.trace(number_, "it has a disk of another cluster");
}

void Host::lose_log_end(Time down) {
  if (retired_ || ending_ || end_lost_) return;
  if (up()) end_process(contract::Crash::power);
  set_dark(Dark::yes);
  const Result<bool> cut = cut_log();
  end_lost_ = cut && *cut;
  if (end_lost_) incarnation_ = {};  // a member without its data
  ++boots_;                          // whatever was to start it does not
  start_after(down);
}

// True if there was something to lose.
Result<bool> Host::cut_log() {
  Result<Identity> identity = data_directory::FileIdentityStore(disk_->files, data_dir).load();
  if (!identity || !identity->started || identity->removed) return false;
  Result<std::shared_ptr<LogStore>> log = open_log(*identity);
  if (!log) return false;
  const LogId purged = (*log)->recovered().purged;
  const Index last = (*log)->recovered().last;
  const Index applied = state_of(disk_->state->rows()).applied.index;
  if (applied <= purged.index || applied > last) return false;
  const std::uint64_t held = std::min<std::uint64_t>(distance(purged.index, applied), 100);
  LogBatch batch;
  batch.truncate_from = Index(applied.value - crash_prng_.below(held));
  if (auto done = (*log)->append(batch); !done) return tl::unexpected<Error>(done.error());
  Result<void> synced;
  (*log)->sync([&synced](Result<void> result) { synced = result; });
  if (!synced) return tl::unexpected<Error>(synced.error());
  world_.trace(number_, fmt::format("its log loses its end, from {} on; the state is at {}",
                                    batch.truncate_from->value, applied.value));
  return true;
}

void Host::damage_state(Dice& dice) {
  constexpr std::array<const char*, 5> kinds{"", "k", "m", "r", "v"};
  disk_->state->rot(kinds[dice.below(kinds.size())]);
  ever_damaged_ = true;
  world_.count(Site::state_damaged);
}

bool Host::damaged() const {
  if (sealed_) return false;
  const auto corrupt = [](const kv::Alarm& each) { return each.kind == kv::AlarmKind::corrupt; };
  return disk_->state->rotten() ||
         (view_.standing != nullptr && std::ranges::any_of(view_.standing->alarms, corrupt));
}

void Host::stall(Time duration) {
  world_.count(Site::disk_stalled);
  stalled_until_ = std::max(stalled_until_, world_.now() + duration);
}

void Host::stall_snapshots(Time duration) {
  snapshots_stalled_until_ = world_.now() + duration;
  if (duration == 0 && up() && !ending_ && process_->system != nullptr) process_->system->unblock();
}

void Host::slow_down(std::uint64_t factor, Time duration) {
  slowness_ = factor;
  slow_until_ = world_.now() + duration;
}

void Host::fill(std::uint64_t bytes, Time duration) {
  if (full_until_ != 0) return;
  const std::uint64_t free = disk_->files.free_bytes(data_dir).value_or(0);
  const std::uint64_t used = capacity_bytes - std::min(free, capacity_bytes);
  full_until_ = world_.now() + duration;
  disk_->files.set_capacity(used + bytes);
  world_.after(duration, [this] {
    if (full_until_ == 0) return;
    full_until_ = 0;
    room_since_ = world_.now();
    disk_->files.set_capacity(capacity_bytes);
    world_.count(Site::disk_full_and_back);
  });
}

void Host::resize_disk(std::uint64_t bytes) {
  disk_->state->take_disk_space(world_.plan().disk.segment_bytes / 2);
  disk_->files.share_with_state([&state = *disk_->state] { return state.disk_bytes(); });
  disk_->files.set_capacity(bytes);
}

bool Host::serves() const noexcept {
  return up() && !ending_ && process_->entry.has_value() && !process_->crashed;
}

void Host::heal() {
  healed_ = true;
  stalled_until_ = 0;
  snapshots_stalled_until_ = 0;
  slow_until_ = 0;
  if (std::exchange(full_until_, 0) != 0) room_since_ = world_.now();
  clock_.offset = {};
  disk_->files.set_capacity(capacity_bytes);
  if (retired_) return;
  if (!up()) return start();
  // What was to happen in a later call of the file system does not.
  disk_->files.crash_at(UINT64_MAX);
  disk_->files.fail_at(UINT64_MAX, Code::io_error);
  if (process_->system == nullptr || ending_ || disk_->files.crashed()) return;
  process_->system->unblock();
  process_->system->resume();
}

Duration Host::turn_delay(std::size_t worker) {
  if (worker == 0) return {};
  const DiskPlan& disk = world_.plan().disk;
  if (worker == state_worker) return to_duration(disk_dice_.exponential(disk.state_latency));
  const Time mean = worker == log_worker ? disk.log_latency : disk.read_latency;
  Time delay = disk_dice_.exponential(mean);
  if (slow_until_ > world_.now()) delay *= slowness_;
  if (stalled_until_ > world_.now()) delay += stalled_until_ - world_.now();
  const bool waits = worker == snapshot_worker && snapshots_stalled_until_ > world_.now();
  if (waits) delay += snapshots_stalled_until_ - world_.now();
  if (to_duration(delay) >= actor::ChildOptions{}.stop_deadline)
    hangs_.emplace_back(world_.now(), world_.now() + delay);
  return to_duration(delay);
}

void Host::flush_sometimes() {
  world_.after(disk_dice_.exponential(world_.plan().disk.flush_every) + 1, [this, life = boots_] {
    if (life != boots_ || !up()) return;
    disk_->state->flush_some(disk_dice_.below(disk_->state->unflushed() + 1));
    flush_sometimes();
  });
}

}  // namespace aspen::sim::node
