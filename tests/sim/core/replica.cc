#include "tests/sim/core/replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/core/clients.h"
#include "tests/sim/core/level.h"
#include "tests/sim/core/operator.h"

namespace aspen::sim::core {

namespace {

constexpr std::size_t lane_inputs_max = 20'000;

}  // namespace

Replica::Replica(World& world, std::size_t node)
    : world_(world),
      node_(node),
      dice_(world.stream("driver", node)),
      disk_(world.plan().disk, Dice(world.stream("disk", node))),
      self_(peer_of(node)),
      tick_period_(tick_period) {
  const std::uint64_t skew = world.plan().driver.tick_skew_ppm;
  const std::uint64_t parts = 1'000'000 - skew + dice_.below(2 * skew + 1);
  tick_period_ = tick_period * parts / 1'000'000;
}

void Replica::format(const std::vector<Entry>& entries) {
  HardState hard_state;
  if (!entries.empty()) hard_state.term = entries.back().id.term;
  disk_.format(hard_state, entries);
}

void Replica::boot() {
  ASPEN_ASSERT(!up());
  ++boots_;
  open_state();
  // Rule P13: what the log had promised is gone, which only another member may make up for.
  const bool beyond = state_durable_.applied > disk_.durable().last();
  if (end_lost_ && beyond && !slips(Slip::lost_end_accepted)) return;
  if (!end_lost_) world_.oracle().booted(node_, state_durable_.applied);
  if (world_.violated()) return;
  state_ = state_durable_;
  raft::BootState state = disk_.durable().recover();
  state.self = self_;
  state.applied = state_.applied;
  state.seed = world_.stream("core", node_ + nodes_max * boots_).next();
  state.tuning = world_.plan().tuning;
  begin(std::move(state));
}

void Replica::begin(raft::BootState boot) {
  world_.count(Total::node_starts);
  world_.record(node_, "boots: term {}, last {}, purged {}, applied {}", boot.hard_state.term.value,
                boot.last.value, boot.purged.index.value, boot.applied.value);
  core_.emplace(std::move(boot));
  soft_ = core_->soft();
  durable_ = {};
  commit_ = state_.applied;
  applying_ = {};
  schedule(dice_.below(tick_period_), [this] { on_tick(); });
  schedule(dice_.below(world_.plan().driver.state_every) + 1, [this] { on_state_durable(); });
}

// A crash between the switch of the state and the reset of the log leaves a state that the log does
// not lead to: then the log is reset now.
void Replica::open_state() {
  if (slips(Slip::log_not_reset_at_start)) return;
  const LogImage& log = disk_.durable();
  const LogId applied = state_durable_.id();
  if (applied.index != snapshot_ || applied.index < log.purged().index) return;
  if (applied.index.value == 0 || log.term_at(applied.index) == applied.term) return;
  disk_.adopt({applied, state_durable_.config}, state_durable_.chain);
  world_.oracle().disk_changed(node_);
}

void Replica::wipe(const PeerId& self) {
  ASPEN_ASSERT(!up());
  world_.oracle().lose(node_);
  self_ = self;
  disk_ = ModelDisk(world_.plan().disk, Dice(world_.stream("disk", node_ + nodes_max * ++boots_)));
  state_ = state_durable_ = {};
  snapshot_ = {};
  end_lost_ = false;
  world_.oracle().identify(node_, self);
}

bool Replica::lose_end_of_log() {
  ASPEN_ASSERT(!up());
  const LogImage& log = disk_.durable();
  const Index applied = state_durable_.applied;
  const bool fits = applied > log.purged().index && applied <= log.last() && applied != snapshot_;
  if (!fits) return false;
  world_.oracle().lose(node_);
  const std::uint64_t held = std::min<std::uint64_t>(distance(log.purged().index, applied), 100);
  disk_.forget_from(Index(applied.value - dice_.below(held)));
  end_lost_ = true;
  return true;
}

void Replica::crash() {
  ASPEN_ASSERT(up());
  const auto loss = disk_.crash();
  // The state store may have written more than it told.
  if (dice_.percent(30)) state_durable_ = state_;
  world_.record(node_, "crashes: {} of {} LogIo kept, applied {}", loss.kept, loss.waiting,
                state_durable_.applied.value);
  world_.count(Site::crash);
  if (loss.kept < loss.waiting) world_.count(Site::crash_with_loss);
  world_.oracle().disk_changed(node_);
  core_.reset();
  soft_ = {};
  transfers_ = false;
  transfer_ticks_ = 0;
  new_config_.reset();
  for (auto& lane : lanes_) lane.clear();
  parked_.clear();
  reads_.clear();
  world_.workload().on_node_end(node_);
  turn_due_ = false;
  paused_ = false;
  armed_ = CrashPoint::none;
}

bool Replica::crash_at(CrashPoint point) {
  if (armed_ != point || world_.healed()) return false;
  crash();
  restart_after(down_);
  return true;
}

void Replica::restart_after(Time down) {
  ASPEN_ASSERT(!up());
  world_.schedule(down, [this, boots = boots_] {
    if (!up() && boots_ == boots) boot();
  });
}

void Replica::arm(CrashPoint point, Time down) noexcept {
  armed_ = point;
  down_ = down;
}

void Replica::fail_sync(Time down) noexcept {
  disk_.fail_sync();
  down_ = down;
}

void Replica::pause(Time duration) {
  if (!running()) return;
  paused_ = true;
  world_.count(Site::paused);
  schedule(duration, [this] { resume(); });
}

void Replica::resume() {
  if (!std::exchange(paused_, false)) return;
  world_.record(node_, "goes on");
  if (applying_) on_apply_done();
  if (!up()) return;
  start_disk();
  turn();
}

void Replica::heal() {
  tick_period_ = tick_period;
  armed_ = CrashPoint::none;
  disk_.heal();
  if (up() && disk_.busy()) await_disk(0);
  resume();
}

// ---- inputs

void Replica::receive(const PeerId& from, raft::Message message) {
  enqueue(Lane::messages, raft::Received{from, std::move(message)});
}

void Replica::tell(raft::Input input) {
  const bool campaigns = std::holds_alternative<raft::Campaign>(input);
  enqueue(campaigns ? Lane::messages : Lane::proposals, std::move(input));
}

void Replica::propose(std::uint64_t operation, Bytes payload) {
  enqueue(Lane::proposals,
          raft::Propose{raft::RequestId(operation), EntryKind::command, std::move(payload)});
}

void Replica::read(std::uint64_t operation) {
  enqueue(Lane::reads, raft::Read{raft::RequestId(operation)});
}

void Replica::link(std::size_t peer, bool is_up) {
  if (up()) enqueue(Lane::messages, raft::PeerLink{world_.replica(peer).self(), is_up});
}

void Replica::peer_down(std::size_t peer) {
  if (!up()) return;
  const NodeId id = world_.replica(peer).self().id;
  if (id == soft_.leader) world_.count(Site::leader_reported_down);
  enqueue(Lane::messages, raft::PeerDown{id});
}

void Replica::enqueue(Lane lane, raft::Input input) {
  if (!up()) return;
  auto& inputs = lanes_[static_cast<std::size_t>(lane)];
  if (inputs.size() >= lane_inputs_max && lane != Lane::disk) return;
  inputs.push_back(std::move(input));
  if (turn_due_ || paused_) return;
  const Time delay = world_.plan().driver.turn;
  if (delay == 0) return turn();
  turn_due_ = true;
  schedule(dice_.exponential(delay) + 1, [this] { turn(); });
}

void Replica::on_tick() {
  schedule(tick_period_, [this] { on_tick(); });
  if (!paused_) enqueue(Lane::messages, raft::Tick{});
  const bool leads = up() && !paused_ && soft_.role == raft::RoleState::leader;
  if (leads && world_.plan().changes_members()) world_.operators().bind_members(node_);
}

// ---- a turn

void Replica::turn() {
  turn_due_ = false;
  if (paused_ || world_.violated()) return;
  raft::IoId durable = durable_;
  for (const raft::Input& input : lanes_[static_cast<std::size_t>(Lane::disk)]) {
    if (const auto* done = std::get_if<raft::LogDurable>(&input)) {
      durable = std::max(durable, done->io);
    }
  }
  if (durable > durable_) on_durable(durable);
  if (!up()) return;
  for (auto& lane : lanes_) {
    world_.count(Site::steps_of_cores, lane.size());
    for (raft::Input& input : lane) step(std::move(input));
    lane.clear();
  }
  raft::Effects effects = core_->flush();
  core_->invariants();
  if (effects.config) world_.operators().in_force(node_, *effects.config);
  if (effects.config) new_config_ = *effects.config;
  check_rollbacks(effects.rollbacks);
  act(effects);
  // A leader whose disk hangs goes by what it has in memory alone.
  if (!up() || !new_config_ || core_->metrics().last != disk_.view().last_id()) return;
  world_.oracle().check_config(node_, *new_config_);
  new_config_.reset();
}

void Replica::act(raft::Effects& effects) {
  if (effects.soft) on_soft(*effects.soft);
  if (!up() || crash_at(CrashPoint::before_sends)) return;
  if (effects.commit.through > effects.commit.after && soft_.role == raft::RoleState::leader) {
    check_leader_commit();
    if (armed_ == CrashPoint::at_commit) {
      on_commit(effects.commit);
      if (crash_at(CrashPoint::at_commit)) return;
      effects.commit.after = effects.commit.through;
    }
  }
  for (raft::Send& send : effects.sends) {
    if (send.after <= durable_) dispatch_send(send);
  }
  if (effects.io) {
    if (crash_at(CrashPoint::before_io)) return;
    submit(*effects.io);
    if (crash_at(CrashPoint::after_io)) return;
  }
  for (raft::Send& send : effects.sends) {
    if (send.after > durable_) parked_.push_back(std::move(send));
  }
  if (effects.commit.through > effects.commit.after) on_commit(effects.commit);
  for (const raft::ReadGrant& grant : effects.reads) {
    world_.workload().granted(node_, grant);
    reads_.push_back({grant.index, grant.request.value});
  }
  serve_reads();
  for (const raft::Completion& completion : effects.completions) {
    constexpr std::array outcomes{"committed", "refused", "overwritten", "unknown"};
    world_.record(node_, "completes {}: {} {}.{}", completion.request.value,
                  outcomes.at(static_cast<std::size_t>(completion.outcome)),
                  completion.id.term.value, completion.id.index.value);
    if (Operator::is_own(completion.request)) {
      world_.operators().completed(node_, completion);
    } else {
      world_.workload().completed(node_, completion);
    }
  }
  for (const raft::SnapshotRequest& request : effects.snapshots) {
    world_.send_snapshot(node_, request);
  }
  if (effects.purge) purge(*effects.purge);
}

void Replica::on_soft(const raft::SoftState& soft) {
  const bool elected = soft.role == raft::RoleState::leader && soft_.role != soft.role;
  if (soft.removed && !soft_.removed) world_.count(Site::removal_learned);
  soft_ = soft;
  constexpr std::array roles{"follower", "pre-candidate", "candidate", "leader"};
  world_.record(node_, "is {} in term {}, leader id {}",
                roles.at(static_cast<std::size_t>(soft.role)), soft.term.value, soft.leader.value);
  if (!elected) return;
  elected_commit_ = core_->metrics().commit.index;
  world_.oracle().became_leader(node_, soft.term);
  crash_at(CrashPoint::as_leader);
}

// Thesis 3.6.2: what a leader learns to be committed by counting ends with an entry of its term.
void Replica::check_leader_commit() {
  const Index commit = core_->metrics().commit.index;
  if (world_.options().outside) return;
  if (commit == elected_commit_ || core_->term_at(commit) == soft_.term) return;
  if (commit <= disk_.view().purged().index) return;
  world_.violate(
      "a leader counts entries of its own term (P5)",
      fmt::format("n{} leads in term {} and commits {} of term {}", node_ + 1, soft_.term.value,
                  commit.value, core_->term_at(commit).value_or(Term()).value));
}

void Replica::purge(Index through) {
  if (through <= disk_.view().purged().index) return;
  if (!dice_.percent(world_.plan().driver.purge_percent)) return;
  world_.record(node_, "purges to {}", through.value);
  world_.oracle().purged(node_, through, state_durable_.applied);
  if (world_.violated()) return;
  world_.count(Site::log_purged);
  disk_.purge(through);
  start_disk();
}

// ---- the disk

void Replica::submit(const raft::LogIo& io) {
  const auto& append = io.append;
  world_.record(node_, "LogIo {}: truncate from {}, hard state term {}, {} entries to {}",
                io.id.value, io.truncate_from.value_or(Index()).value,
                io.hard_state ? io.hard_state->term.value : 0, append.size(),
                append.empty() ? 0 : append.back().id.index.value);
  if (io.truncate_from && *io.truncate_from <= commit_) {
    return world_.violate("truncation stays above the commit index",
                          fmt::format("n{} truncates from {}, it committed {}", node_ + 1,
                                      io.truncate_from->value, commit_.value));
  }
  if (io.reset) ASPEN_ASSERT(io.reset->id == state_.id() || io.reset->id.index < state_.applied);
  check_change(append);
  disk_.submit(io, io.reset ? state_.chain : 0);
  for (const Entry& entry : append) world_.oracle().appended(node_, entry.id);
  start_disk();
}

void Replica::start_disk() {
  if (paused_) return;
  if (const auto done = disk_.start(world_.now())) await_disk(*done - world_.now());
}

void Replica::await_disk(Time delay) {
  schedule(delay, [this, write = ++writes_started_] {
    if (write == writes_started_) on_disk_done();
  });
}

void Replica::on_disk_done() {
  // What of it is on the disk nobody knows, and no later sync will tell.
  if (disk_.fails() && !slips(Slip::sync_error_ignored)) {
    crash();
    return restart_after(down_);
  }
  raft::IoId last = disk_.finish();
  if (slips(Slip::completion_out_of_order) && disk_.newest()) last = disk_.newest();
  world_.oracle().disk_changed(node_);
  const LogImage& durable = disk_.durable();
  world_.record(node_, "LogIo {} durable, term {}, last {}", last.value,
                durable.hard_state.term.value, durable.last().value);
  if (crash_at(CrashPoint::at_durable)) return;
  start_disk();
  if (!last) return;
  const DriverPlan& driver = world_.plan().driver;
  const auto complete = [this, last] { enqueue(Lane::disk, raft::LogDurable{last}); };
  if (dice_.ppm(driver.durable_twice_ppm)) schedule(dice_.exponential(tick_period_), complete);
  if (driver.completion_late == 0) return complete();
  schedule(dice_.below(driver.completion_late) + 1, complete);
}

void Replica::on_durable(raft::IoId io) {
  durable_ = io;
  std::size_t kept = 0;
  for (raft::Send& send : parked_) {
    if (send.after <= io) {
      dispatch_send(send);
    } else {
      parked_[kept++] = std::move(send);
    }
  }
  parked_.resize(kept);
  crash_at(CrashPoint::after_release);
}

// ---- sends

void Replica::dispatch_send(raft::Send& send) {
  ASPEN_ASSERT(place_of(send.to.id) < world_.nodes());
  if (place_of(send.to.id) == node_) return;  // a former node of this place
  if (auto* message = std::get_if<raft::Message>(&send.what)) {
    return world_.send(node_, send.to, std::move(*message));
  }
  const auto& spec = std::get<raft::AppendSpec>(send.what);
  ASPEN_ASSERT(spec.lo <= spec.hi);
  const bool late = dice_.ppm(world_.plan().driver.append_late_ppm);
  schedule((late ? dice_.exponential(2 * tick_period_) : 0) + 1,
           [this, to = send.to, spec] { read_entries(to, spec); });
}

// Whatever the log holds by now: the core must tell whether it is still wanted.
void Replica::read_entries(const PeerId& to, const raft::AppendSpec& spec) {
  const LogImage& log = disk_.view();
  if (!log.term_at(spec.hi) || spec.lo <= log.purged().index) return;
  raft::EntriesRead read{to, spec, {}};
  // The driver reads as many as it likes, at least one.
  std::uint64_t count = distance(spec.lo, spec.hi) + 1;
  if (dice_.ppm(world_.plan().driver.append_short_ppm)) count = dice_.between(1, count);
  read.entries.reserve(count);
  for (Index i = spec.lo; i < spec.lo + count; i = i + 1) read.entries.push_back(log.at(i)->entry);
  enqueue(Lane::disk, std::move(read));
}

}  // namespace aspen::sim::core
