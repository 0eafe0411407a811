// How a replica comes up: from an empty directory with a place in a cluster, or from its disk.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/driver/gauges.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/log/boot_state.h"
#include "node/replica/log/log_opener.h"

namespace aspen::replica {

namespace {

constexpr Duration raft_tick_interval = std::chrono::milliseconds(10);
constexpr Duration open_again_delay = std::chrono::seconds(1);
constexpr Duration open_held_delay = std::chrono::milliseconds(20);
// A second in all: several such failures in a row are more than supervision puts up with.
constexpr std::uint32_t opens_held_max = 50;
// For ever: a log is as long as it is.
constexpr Duration open_timeout = std::chrono::hours(24 * 365);
constexpr Duration probe_timeout = std::chrono::seconds(2);
constexpr Duration place_timeout = std::chrono::seconds(5);

// Within the newest log segment, where a purge frees no space. See permit_purge() for the others.
constexpr std::uint64_t purge_entries = 64;
// A second: with a short election timeout, one slow sync is no reason to send clients away.
constexpr std::uint64_t lag_checks_min = 10;

std::uint32_t ticks_of(Duration duration) {
  const auto ticks = duration / raft_tick_interval;
  return static_cast<std::uint32_t>(ticks < 1 ? 1 : ticks);
}

// To wake a thread costs more than all that a tick does: an idle node would do little else. So
// several come at once, but at least two times in a heartbeat.
std::uint32_t ticks_together_of(const ReplicaOptions& options) {
  constexpr Duration longest = std::chrono::milliseconds(50);
  return ticks_of(std::min(options.heartbeat_interval / 2, longest));
}

raft::Tuning tuning_of(const ReplicaOptions& options) {
  raft::Tuning tuning;
  tuning.election_ticks_min = ticks_of(options.election_timeout);
  tuning.heartbeat_ticks = ticks_of(options.heartbeat_interval);
  tuning.purge_entries = purge_entries;
  tuning.uncommitted_bytes = options.uncommitted_bytes_max;
  tuning.tail_bytes = options.tail_bytes_max;
  tuning.window_bytes = options.window_bytes_max;
  return tuning;
}

}  // namespace

RaftActor::RaftActor(const ReplicaPorts& ports, const ReplicaOptions& options)
    : ports_(ports),
      options_(options),
      ticks_together_(ticks_together_of(options)),
      gauges_(std::make_unique<Gauges>(ports.telemetry)),
      consensus_{ports.clock},
      disk_(ports.disk),
      space_(consensus_, ports_.memory->space),
      log_lag_(
          std::max(ticks_of(options.election_timeout) / ticks_per_publication, lag_checks_min)),
      feed_(options.apply_backlog_bytes_max),
      lease_clock_(options.election_timeout),
      quota_(options.quota_bytes),
      auto_compaction_(options.history),
      retention_({options.log_bytes_max, options.log_bytes_in_transfer_max}),
      repair_(consensus_, place_, ports_.memory->repaired_at),
      search_(options.election_timeout, options.leaderless_elections_max),
      roster_(consensus_, place_, 3 * options.election_timeout,
              [this](const Config& members) {
                const Identity& identity = place_.identity;
                ports_.peers.set_members(identity.cluster, identity.self, members);
              }),
      service_(consensus_, place_, ports.entropy),
      placement_({consensus_, place_, service_, [this](const Member& member) { probe(member); },
                  [this](const Member& member, const wire::Assign& a) { assign(member, a); }}),
      hand_overs_({consensus_, place_, space_, ports_.memory->draining,
                   [this] { publish_health(); }, ports.log, gauges_->disk_lag,
                   gauges_->slow_disk_transfers}),
      admission_({consensus_, place_, feed_, lease_clock_, ports_.memory->peer_formats, *disk_,
                  space_, quota_, *ports_.policy}),
      proposals_({consensus_, place_, serving_, admission_, lease_clock_, ports.peers, ports.log,
                  gauges_->proposals_failed}),
      renewals_(proposals_, *ports_.policy),
      reads_(consensus_, place_, ports_.memory->freshness, gauges_->slow_reads),
      controls_({consensus_, place_, search_, service_, *ports_.policy,
                 [this](std::uint64_t sequence, const std::string& address, Duration within) {
                   probe(sequence, address, within);
                 }}) {
  register_early(ports.telemetry);
  if (ports.waiting_reason) {
    place_.waiting = ports.has_etcd_data ? error_awaits_switch : error_awaits_members;
  }
}

RaftActor::~RaftActor() = default;

// ---- questions to nodes at an address. What is lost in a full mailbox is asked again, or ends
// with its deadline.

void RaftActor::probe(const Member& member) noexcept {
  ports_.peers.probe(member.peer_address, probe_timeout,
                     [self = self_, id = member.peer.id](Result<wire::ProbeReply> reply) {
                       ASPEN_MAYBE(self.tell(MemberFound{id, std::move(reply)}).has_value());
                     });
}

void RaftActor::probe(std::uint64_t sequence, const std::string& address,
                      Duration within) noexcept {
  ports_.peers.probe(address, within, [self = self_, sequence](Result<wire::ProbeReply> reply) {
    ASPEN_MAYBE(self.tell(AddressProbed{sequence, std::move(reply)}).has_value());
  });
}

void RaftActor::assign(const Member& member, const wire::Assign& place) noexcept {
  ports_.peers.assign(member.peer_address, place, place_timeout,
                      [self = self_, id = member.peer.id](Result<void> result) {
                        ASPEN_MAYBE(self.tell(MemberPlaced{id, result}).has_value());
                      });
}

// ---- from an identity to an open log

Result<void> RaftActor::pre_start(Context& context) noexcept {
  Result<Identity> identity = ports_.identity.load();
  if (!identity) {
    ports_.fatal.fail("identity", identity.error());
    return tl::unexpected<Error>(identity.error());
  }
  place_.identity = std::move(*identity);
  self_ = context.self();
  tick_ = context.every(ticks_together_ * raft_tick_interval, RaftTick{});
  if (!place_.identity.initialised() || place_.identity.removed) {
    publish_health();
    return {};
  }
  boot(context);
  return {};
}

void RaftActor::on(Initialised&& message, Context& context) noexcept {
  if (place_.identity.initialised()) return;
  Result<Identity> identity = ports_.identity.load();
  if (!identity || !identity->initialised()) {
    return ports_.fatal.fail("identity", identity
                                             ? Error{Code::corrupt, "the identity file is missing"}
                                             : identity.error());
  }
  place_.identity = std::move(*identity);
  opening_.campaign = message.campaign;
  boot(context);
}

void RaftActor::boot(Context& context) noexcept {
  ASPEN_ASSERT(place_.identity.initialised());
  ASPEN_ASSERT(!consensus_.core.has_value());
  consensus_.boot = ports_.entropy.u64();
  children_.log_opener = context.spawn<LogOpener>(
      with_long_work(child("log-opener", options_.log_worker), options_.long_work_max),
      LogOpener::Parts{ports_.open_log, ports_.state, ports_.files, ports_.snapshot_directory});
  open_log(context);
}

void RaftActor::open_log(Context& context) noexcept {
  publish_health();
  const Result<void> asked =
      context.ask(children_.log_opener, OpenLog{place_.identity}, open_timeout,
                  [](RaftActor& self, Result<OpenedLog>&& opened, Context& own) noexcept {
                    self.on_opened(std::move(opened), own);
                  });
  if (!asked) context.fail(asked.error());
}

void RaftActor::on(OpenAgain&&, Context& context) noexcept {
  ASPEN_ASSERT(!consensus_.core.has_value());
  open_log(context);
}

// Safety: the identity says that the log was begun before this node votes.
void RaftActor::on_opened(Result<OpenedLog>&& opened, Context& context) noexcept {
  ASPEN_ASSERT(!consensus_.core.has_value());
  if (opened && !place_.identity.started) {
    Identity begun = place_.identity;
    begun.started = true;
    const Result<void> saved = ports_.identity.save(begun);
    if (saved) place_.identity = std::move(begun);
    if (!saved) opened = tl::unexpected<Error>(saved.error());
  }
  if (!opened && opened.error().code == Code::no_space) {
    disk_->measure({.log_refused = true}, consensus_.now());
    if (!opening_.waits_for_room) {
      ports_.log.error("raft", "waiting for disk space for the log; " + disk_->describe());
    }
    opening_.waits_for_room = true;
    opening_.again = context.after(open_again_delay, OpenAgain{});
    return publish_health();
  }
  if (std::exchange(opening_.waits_for_room, false)) disk_->measure({}, consensus_.now());
  if (!opened && opened.error().code == Code::unavailable) return open_when_released(context);
  if (!opened) return ports_.fatal.fail("log", opened.error());
  if (opened->has_users) ports_.policy->note_users();
  log_ = std::move(opened->log);
  start(context);
}

// The instance before has ended, but what it sent or was answered may still hold the log.
void RaftActor::open_when_released(Context& context) noexcept {
  ASPEN_ASSERT(!consensus_.core.has_value());
  ++opening_.held;
  if (opening_.held > opens_held_max) {
    return context.fail(Error{Code::unavailable, "the log is still in use"});
  }
  opening_.again = context.after(open_held_delay, OpenAgain{});
}

void RaftActor::start(Context& context) noexcept {
  ASPEN_ASSERT(log_ != nullptr);
  ASPEN_ASSERT(place_.identity.started);
  raft::BootState begun;
  begun.self = place_.identity.self;
  begun.seed = ports_.entropy.u64();
  begun.tuning = tuning_of(options_);
  Result<Booted> booted = boot_state(std::move(begun), log_->recovered(), ports_.state);
  if (!booted) return ports_.fatal.fail("log", booted.error());
  ports_.telemetry
      .gauge({"aspen_server_id",
              "1, with this member's ID as a label.",
              {{"server_id", to_hex(place_.identity.self.id.value)}}})
      .set(1);
  const Index applied = booted->core.applied;
  const Index last = booted->core.last;
  feed_.start(applied, booted->revision);
  place_.alarms = std::move(booted->alarms);
  consensus_.core.emplace(std::move(booted->core));
  measure_disk();
  consensus_.soft = consensus_.core->soft();
  // A repair may lower both: the snapshot can be older, and a diverged revision can be too high.
  reads_.freshness().start(applied, ports_.memory->position->index.exchange(applied));
  ports_.memory->position->revision = booted->revision;
  search_.follow(consensus_.soft.leader, consensus_.now());
  spawn(children_, context, {ports_, options_, place_.identity, log_, consensus_.boot, disk_});
  on_config(consensus_.core->config());
  ports_.log.info("raft", "replica started",
                  {{"node", place_.identity.self.id},
                   {"term", consensus_.soft.term},
                   {"last", last},
                   {"applied", applied}});
  // Damage that this member found before it restarted is known only by its alarm.
  if (place_.corrupt()) ASPEN_MAYBE(children_.auditor.tell(AuditNow{}).has_value());
  look_after_state();
  publish_health();
  if (opening_.campaign) consensus_.core->step(raft::Campaign{});
  opening_.campaign = false;
}

}  // namespace aspen::replica
