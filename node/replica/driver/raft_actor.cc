#include "node/replica/driver/raft_actor.h"

#include <algorithm>
#include <utility>

#include "node/actors/wire/frame.h"
#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/base/limits.h"
#include "node/replica/driver/gauges.h"
#include "node/replica/driver/standing_facts.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/state/alarms.h"
#include "node/wire/raft_codec.h"

namespace aspen::replica {

namespace {
constexpr std::uint64_t ticks_per_look = 50;  // at members that are not bound, or silent
constexpr Duration join_refusal_log_interval = std::chrono::seconds(30);
// Freshness asks the leader every second.
constexpr Duration policy_age_max = std::chrono::seconds(3);

OutgoingCast raft_cast(NodeId to, const raft::Message& message, Urgency urgency) {
  wire::SplitMessage parts = wire::encode_split(message);
  return {to, wire::cast_raft, std::move(parts.head), Lane::normal, urgency, std::move(parts.tail)};
}
}  // namespace

// ---- the other members

void RaftActor::on(PeerMessage&& message, Context&) noexcept {
  if (!consensus_.core.has_value() || place_.identity.removed) return;
  const Instant now = consensus_.now();
  search_.heard(message.from.id, now);
  if (message.from.id == consensus_.soft.leader) lease_clock_.heard_leader(now);
  if (drops(message)) return;
  if (std::holds_alternative<raft::TimeoutNow>(message.message)) {
    hand_overs_.disks().handed_over(now);
  }
  const auto* reply = std::get_if<raft::AppendReply>(&message.message);
  if (reply != nullptr && reply->accepted) coalescer_.acknowledged(message.from.id, reply->match);
  if (std::holds_alternative<raft::ReadIndex>(message.message))
    coalescer_.has_clients(message.from.id, now);
  consensus_.core->step(raft::Received{message.from, std::move(message.message)});
}

void RaftActor::on(PeerLinkChanged&& message, Context&) noexcept {
  // Links may be there before the log is open.
  if (message.up) {
    ports_.memory->peer_formats.linked(message.peer.id, message.format);
    space_.linked(message.peer.id);
  }
  if (!consensus_.core.has_value()) return;
  if (children_.importer) ASPEN_MAYBE(children_.importer.tell(message).has_value());
  if (message.refused) return on_peer_down(message.peer.id);
  consensus_.core->step(raft::PeerLink{message.peer, message.up});
  if (!message.up) return;
  if (message.peer.id == consensus_.core->soft().leader) proposals_.reconnected();
  users_announced_ = false;
  // Forwards that did not leave for want of this link wait no longer than it.
  if (message.peer.id == consensus_.core->soft().leader) route_waiting();
}

void RaftActor::on_peer_down(NodeId peer) noexcept {
  if (place_.identity.removed) return;
  if (peer == consensus_.core->soft().leader) {
    ports_.log.warn("raft", "the leader refuses connections: not waiting for the election timeout",
                    {{"leader", peer}});
  }
  consensus_.core->step(raft::PeerDown{peer});
}

void RaftActor::on(Introduced&& message, Context&) noexcept {
  roster_.introduce(std::move(message.members));
}

void RaftActor::on(UsersAnnounced&&, Context&) noexcept {
  ports_.policy->note_users();
}

// A member that joins or lags must not take its lack of users for the cluster's.
void RaftActor::announce_users() noexcept {
  ASPEN_ASSERT(consensus_.core.has_value());
  if (!ports_.policy->in_use() || std::exchange(users_announced_, true)) return;
  for (const Member& member : consensus_.core->config().members) {
    const NodeId id = member.peer.id;
    if (id != place_.identity.self.id) consensus_.cast(id, wire::cast_users, Bytes());
  }
}

void RaftActor::on(IdentityDoubted&& message, Context&) noexcept {
  place_.doubt = std::move(message.reason);
  publish_health();
}

void RaftActor::on(MembershipDoubted&& message, Context&) noexcept {
  search_.refused(std::move(message.reason), consensus_.now());
  update_serving();
}

void RaftActor::on(MemberFound&& message, Context&) noexcept {
  if (const std::optional<Error> old = admission_.refusal_to_join(message.reply)) {
    if (consensus_.now() >= next_join_refusal_log_) {
      next_join_refusal_log_ = consensus_.now() + join_refusal_log_interval;
      ports_.log.error("raft", old->what, {{"member", message.member}});
    }
    message.reply = tl::unexpected<Error>(*old);
  }
  placement_.found(message.member, message.reply);
}

// A refusal or silence is found again by the next look.
void RaftActor::on(MemberPlaced&& message, Context&) noexcept {
  if (message.result) {
    ports_.log.info("raft", "sent the membership to a member", {{"member", message.member}});
  } else {
    ports_.log.warn("raft", "a member has not joined the cluster yet",
                    {{"member", message.member}, {"error", message.result.error()}});
  }
}

// ---- log and state

bool RaftActor::is_current(std::uint64_t boot) noexcept {
  if (consensus_.core.has_value() && boot == consensus_.boot) return true;
  gauges_->stale_completions.add(1);
  return false;
}

void RaftActor::on(LogDone&& message, Context&) noexcept {
  if (!is_current(message.boot)) return;
  ASPEN_FAILPOINT("raftAfterSave");
  consensus_.core->step(raft::LogDurable{message.io});
  if (hard_state_write_ <= message.io) hard_state_write_ = raft::IoId();
  proposals_.written(message.io);
  hand_overs_.disks().own_disk_holds(message.io, consensus_.now());
  parked_.release(message.io, consensus_.casts);
  if (installation_ && installation_->durable(message.io)) settle_installation({});
}

// Entries wait that find no room, and votes would wait behind them. Nothing of them was
// acknowledged, so the replica starts again without them, as after a crash.
void RaftActor::on(LogStalled&& message, Context& context) noexcept {
  if (!is_current(message.boot) || !message.stalled) return;
  disk_->log_stalled();
  context.interrupt(
      Error{Code::no_space, "no disk space for log entries that were already accepted"});
}

void RaftActor::on(AppliedUpTo&& message, Context&) noexcept {
  if (!is_current(message.boot) || repair_.active()) return;
  gauges_->proposals_applied.add(static_cast<double>(distance(feed_.applied(), message.applied)));
  feed_.applied(message);
  lease_clock_.applied(message.applied, message.leases);
  const bool was_corrupt = place_.corrupt();
  place_.alarms = std::move(message.alarms);
  if (place_.corrupt() && !was_corrupt) {
    ASPEN_MAYBE(children_.watches.tell(EndStreams{WhichStreams::all, error_corrupt}).has_value());
    ASPEN_MAYBE(children_.auditor.tell(AuditNow{}).has_value());
  }
  reads_.freshness().applied(message.applied);
  update_serving();
  consensus_.core->step(raft::Applied{message.applied, message.durable});
  // A new leader refuses lease requests until it has applied the first entry of its term.
  const Term term = consensus_.core->term_at(message.applied).value_or(applied_term_);
  if (std::exchange(applied_term_, term) != term && consensus_.soft.leader) route_waiting();
  // A write that follows a defragmentation must find the space that it freed.
  if (message.sizes && full()) {
    measure_disk();
    publish_health();
  }
}

void RaftActor::on(LogRead&& message, Context&) noexcept {
  if (!is_current(message.boot)) return;
  log_reads_.finish(message.to.id);
  if (message.entries.empty()) return;  // the core asks again
  consensus_.core->step(raft::EntriesRead{message.to, message.spec, std::move(message.entries)});
}

// ---- a turn

void RaftActor::on(RaftTick&&, Context&) noexcept {
  ASPEN_ASSERT(ticks_together_ > 0);
  const std::uint64_t before = ticks_;
  ticks_ += ticks_together_;
  if (consensus_.core.has_value() && !place_.identity.removed) {
    for (std::uint32_t i = 0; i < ticks_together_; ++i) consensus_.core->step(raft::Tick{});
    say_lease_time();
    reads_.ask_how_fresh(consensus_.now());
  }
  const auto passed = [&](std::uint64_t period) { return ticks_ / period != before / period; };
  if (ports_.incidents != nullptr && consensus_.core.has_value()) record_incidents();
  if (passed(ticks_per_look)) placement_.look_after();
  if (passed(ticks_per_publication)) every_tenth_tick();
}

void RaftActor::on(BatchDue&&, Context&) noexcept {
  held_until_ = Instant::never();
}

void RaftActor::batch_end(Context& context) noexcept {
  renewals_.propose();
  if (!consensus_.core.has_value()) return;
  announce_users();
  hand_overs_.hand_over_if_unfit();
  if (auto answer = service_.answer_single_voter()) deliver(std::move(*answer));
  // What a flush completes may be routed anew, which steps the core again: once, since a request
  // that is refused twice waits.
  for (int round = 0; round < 2; ++round) {
    consensus_.asked = false;
    dispatch(consensus_.core->flush());
    flush_casts();
    if (!consensus_.asked) break;
  }
  hand_overs_.note_others();
  update_serving();
  if (proposals_.route_held()) flush_casts();
  schedule_held(context);
}

void RaftActor::schedule_held(Context& context) noexcept {
  Instant until = coalescer_.deadline();
  if (feed_.next()) until = std::min(until, applies_.deadline());
  if (std::exchange(held_until_, until) == until) return;
  held_timer_.cancel();
  if (until == Instant::never()) return;
  // The deadline has passed only if the applier's mailbox is full.
  const Duration left = until - consensus_.now();
  held_timer_ = context.after(left > Duration::zero() ? left : Throttle::interval, BatchDue{});
}

void RaftActor::describe(actor::Description& of) const {
  of.show("phase", standing().ready ? "ready" : standing().reason);
  if (!consensus_.core.has_value()) return;
  const raft::Metrics metrics = consensus_.core->metrics();
  of.show("leads", consensus_.leads() ? "yes" : "no");
  of.show("leader", to_hex(metrics.soft.leader.value));
  of.show("term", metrics.soft.term.value);
  of.show("last index", metrics.last.index.value);
  of.show("committed", metrics.commit.index.value);
  of.show("applied", metrics.applied.index.value);
  of.show("uncommitted bytes", metrics.uncommitted_bytes);
}

void RaftActor::dispatch(raft::Effects&& effects) noexcept {
  for (raft::Send& each : effects.sends) send(std::move(each));
  if (effects.io) {
    flush_casts();  // others write at the same time
    write(std::move(*effects.io));
  }
  while (!writes_.empty() && children_.log_writer.tell(std::move(writes_.front()))) {
    writes_.pop_front();
  }
  if (effects.config) on_config(effects.config->config);
  if (effects.soft) on_soft(*effects.soft);
  // Before the Applier gets entries of a new term, so that their events carry that term.
  const Term term = consensus_.soft.term;
  if (term != watch_term_ && children_.watches.tell(TermChanged{term})) watch_term_ = term;
  for (const raft::Completion& completion : effects.completions) complete(completion);
  if (effects.commit.after < effects.commit.through) feed(std::move(effects.commit));
  apply_and_read(effects.reads);
  flush_casts();  // clients wait for the state, nobody for the news that entries are committed
  if (effects.soft && effects.soft->leader.value != 0) route_waiting();
  if (effects.soft && effects.soft->removed) seal();
  request_snapshots(effects.snapshots);
  for (const raft::Rollback& each : effects.rollbacks) log_rollback(each);
  if (effects.purge) {
    // A permission that is lost is given again with the next.
    ASPEN_MAYBE(children_.log_writer.tell(PurgeLog{*effects.purge}).has_value());
  }
}

void RaftActor::apply_and_read(const std::vector<raft::ReadGrant>& grants) noexcept {
  ExecuteReads local = reads_.take_local();
  ExecuteReads granted = reads_.take_granted(grants, feed_.through());
  read_index_ = std::max(read_index_, granted.index);
  if (std::optional<ApplyCommitted>& apply = feed_.next()) {
    const Instant now = consensus_.now();
    const bool awaited =
        !apply->waiting.empty() || !local.reads.empty() || apply->range.after < read_index_;
    if ((awaited || applies_.open(now)) && children_.applier.tell(std::move(*apply))) {
      apply.reset();
      applies_.passed(now);
    }
  }
  execute(std::move(local));
  execute(std::move(granted));
}

void RaftActor::log_rollback(const raft::Rollback& rollback) noexcept {
  const Member* member = consensus_.core->config().find(rollback.peer);
  ports_.log.error("raft",
                   "a member lost log entries that it had acknowledged: it runs on an older copy "
                   "of its data directory, or its disk ignores fsync; the leader sends them again",
                   {{"member", rollback.peer},
                    {"name", member != nullptr ? member->name : std::string()},
                    {"acknowledged", rollback.acknowledged},
                    {"last", rollback.last}});
}

void RaftActor::send(raft::Send&& each) noexcept {
  if (const auto* spec = std::get_if<raft::AppendSpec>(&each.what)) {
    ASPEN_ASSERT(each.after == raft::IoId());
    if (!log_reads_.begin(each.to.id, consensus_.now())) return;
    const Result<void> asked = children_.log_reader.tell(ReadLog{each.to, *spec});
    if (!asked) log_reads_.finish(each.to.id);
    return;
  }
  raft::Message& message = std::get<raft::Message>(each.what);
  if (const auto* reply = std::get_if<raft::AppendReply>(&message))
    needs_snapshot_ = !reply->accepted;
  if (each.after == raft::IoId() || mutant_active(Mutant::answers_not_parked)) {
    consensus_.casts.push_back(raft_cast(each.to.id, message, urgency_of(message)));
  } else {
    parked_.add(each.after, each.to.id, std::move(message));
  }
}

void RaftActor::write(raft::LogIo&& io) noexcept {
  if (io.reset && !mutant_active(Mutant::taken_over_before_reset)) {
    ASPEN_ASSERT(installation_.has_value());
    installation_->reset_by(io);
  }
  if (io.hard_state) hard_state_write_ = io.id;
  hand_overs_.note_write(io);
  proposals_.writing(io);
  space_.writing(io);
  writes_.push_back(WriteLog{std::move(io)});
  ASPEN_ASSERT(writes_.size() <= limits::log_writes_waiting_max);
}

void RaftActor::flush_casts() noexcept {
  coalescer_.exchange(consensus_.casts, consensus_.now());
  if (consensus_.casts.empty()) return;
  ASPEN_FAILPOINT_IF("raftBeforeLeaderSend", consensus_.leads());
  ASPEN_FAILPOINT_IF("raftBeforeFollowerSend", !consensus_.leads());
  ports_.peers.cast(std::move(consensus_.casts));
  consensus_.casts.clear();
}

void RaftActor::feed(raft::CommitRange&& range) noexcept {
  gauges_->proposals_committed.add(static_cast<double>(distance(range.after, range.through)));
  const std::optional<Term> term = consensus_.core->term_at(range.through);
  ASPEN_ASSERT(term.has_value());
  std::vector<Waiting> waiting = proposals_.take_committed(range.entries);
  if (!waiting.empty()) reads_.freshness().answers_at(waiting.front().index);
  feed_.add(std::move(range), std::move(waiting), consensus_.core->soft().term);
  proposals_.overtaken_by(*term);
}

void RaftActor::on_config(const Config& config) noexcept {
  const std::shared_ptr<const Config> former = place_.follow(config);
  hand_overs_.disks().forget();
  ports_.memory->peer_formats.follow(config);
  coalescer_.follow(config, place_.identity.self.id);
  roster_.follow(former.get());
}

void RaftActor::on_soft(const raft::SoftState& soft) noexcept {
  const raft::SoftState former = std::exchange(consensus_.soft, soft);
  const bool leads = soft.role == raft::RoleState::leader;
  const bool led = former.role == raft::RoleState::leader;
  if (soft.leader != former.leader && soft.leader.value != 0) gauges_->leader_changes.add(1);
  // Between two turns it may have followed another leader. Its own first entry is the last one, or
  // before that.
  const bool elected = leads && (!led || soft.term != former.term);
  if (elected) {
    lease_clock_.lead(consensus_.core->metrics().last.index);
    space_.judge();
  }
  if (leads && !led) {
    ports_.log.info("raft", "this node became the leader", {{"term", soft.term}});
    roster_.forget_introduction();
  } else if (soft.leader != former.leader && soft.leader.value == 0) {
    ports_.log.warn("raft", "no leader is known", {{"term", soft.term}});
  } else if (soft.leader != former.leader) {
    ports_.log.info("raft", "leader known", {{"leader", soft.leader}, {"term", soft.term}});
  }
  if (led && !leads) {
    lease_clock_.follow();
    hand_overs_.disks().forget();
  }
  search_.follow(soft.leader, consensus_.now());
  controls_.note_leader();
}

// From now on it says nothing, also after a restart: its votes and acknowledgements would count for
// a cluster that it knows nothing of.
void RaftActor::seal() noexcept {
  if (place_.identity.removed) return;
  ASPEN_ASSERT(place_.identity.started);
  Identity sealed = place_.identity;
  sealed.removed = true;
  const Result<void> saved = ports_.identity.save(sealed);
  if (!saved) {
    ports_.log.error("raft", "cannot record this member's removal in its identity file",
                     {{"error", saved.error()}});
  }
  place_.identity = std::move(sealed);
  // What it said as a member has to leave first: to whoever takes over, and to who asked for it.
  roster_.end_at(consensus_.now() + options_.election_timeout);
  ports_.log.warn("raft", "the cluster removed this member: it has stopped participating",
                  {{"node", place_.identity.self.id}});
  consensus_.soft.leader = NodeId();
  consensus_.soft.role = raft::RoleState::follower;
  // What the leader has got already may still be answered while there are links.
  fail_waiting(error_removed);
  publish_health();
}

// ---- what is said of this node

void RaftActor::record_incidents() noexcept {
  const Instant now = consensus_.now();
  const Duration gap = now - std::exchange(last_tick_at_, now).value_or(now);
  if (gap > options_.election_timeout + options_.heartbeat_interval)
    ports_.incidents->record(Incident::pause, {});
  const NodeId leader = consensus_.soft.leader;
  if (!leader || leader == last_leader_) return;
  if (std::exchange(last_leader_, leader)) ports_.incidents->record(Incident::leader_change, {});
}

void RaftActor::every_tenth_tick() noexcept {
  const Instant now = consensus_.now();
  if (consensus_.core.has_value()) {
    measure_disk();  // first: puts may wait for its result
    check_log_lag();
  }
  update_serving();
  expire_requests();
  if (roster_.ended(now)) fail_requests(error_removed);
  roster_.expire(now);
  if (consensus_.core.has_value()) {
    look_after_state();
    free_disk_space();
    compact_history();
    hand_overs_.hand_over_if_disk_is_slow(options_.election_timeout);
    gauges_->proposals_pending.set(static_cast<double>(proposals_.pending()));
    gauges_->corrupt.set(place_.corrupt() ? 1 : 0);
    gauges_->nospace_alarm.set(any_raised(place_.alarms, kv::AlarmKind::no_space) ? 1 : 0);
    gauges_->disk_full.set(disk_->decision().full ? 1 : 0);
    gauges_->quota_exceeded.set(quota_.exceeded() ? 1 : 0);
    gauges_->show(view(), place_.identity.self.id, disk_->decision().headroom_bytes);
  }
  publish_health();
}

Standing RaftActor::standing() const noexcept {
  const Identity& identity = place_.identity;
  StandingFacts facts;
  facts.initialised = identity.initialised();
  facts.removed = identity.removed;
  facts.draining = ports_.memory->draining;
  facts.serving = serving_;
  facts.damage = repair_.damage();
  facts.waits_for_room = opening_.waits_for_room;
  facts.doubt = place_.doubt;
  if (!identity.initialised() && ports_.waiting_reason) {
    facts.waiting = ports_.waiting_reason();
    // The other members cannot see that data, and take this node for one that has lost its disk.
    if (ports_.has_etcd_data && !facts.doubt.empty()) facts.doubt = facts.waiting;
  }
  facts.full_disk = disk_->decision().full ? disk_->describe() : quota_.words();
  facts.space_warning = space_warning();
  facts.space_affects_member = !without_space().empty();
  facts.no_room_for_snapshot = snapshot_room_.missing;
  facts.snapshot = snapshot_progress_;
  if (!consensus_.core.has_value()) return standing_of(facts);
  const Instant now = consensus_.now();
  const Freshness& freshness = reads_.freshness();
  StandingFacts::Replica replica;
  replica.no_leader = search_.reason(consensus_.core->config(), identity.self.id, now);
  replica.applied = feed_.applied();
  replica.committed = committed();
  if (freshness.as_of()) replica.age = now - *freshness.as_of();
  facts.replica = std::move(replica);
  return standing_of(facts);
}

void RaftActor::publish_policy_status() noexcept {
  const Freshness& freshness = reads_.freshness();
  const bool opened = serving_.log_open && !serving_.blank && !serving_.repairing;
  ports_.policy->set_has_state(opened || serving_.caught_up);
  const std::optional<Instant> as_of = freshness.as_of();
  const bool confirmed = as_of && serving_.serves(RequestClass::login);
  ports_.policy->confirm_until(confirmed ? *as_of + policy_age_max : Instant());
}

void RaftActor::publish_health() noexcept {
  update_serving();
  publish_policy_status();
  Standing now = standing();
  const NodeId self = place_.identity.self.id;
  const bool runs = consensus_.core.has_value() && !place_.identity.removed;
  const Member* own = runs ? consensus_.core->config().find(self) : nullptr;
  const MemberHealth member{
      .in_service = now.phase == NodePhase::running,
      .leaderless = runs && consensus_.soft.leader.value == 0,
      .serializable = serving_.serves(RequestClass::local_status_read),
      .linearizable = now.current,
      .learner = own != nullptr && own->role == Role::learner,
      .corrupt = place_.corrupt(),
      .no_space = !without_space().empty() || any_raised(place_.alarms, kv::AlarmKind::no_space),
      .awaits_init = now.phase == NodePhase::uninitialised && !place_.waiting};
  ports_.health.publish(Health{true, now.ready, std::move(now.reason), member}, consensus_.now());
}

// Precondition: the log is open.
ReplicaView RaftActor::view() const noexcept {
  ReplicaView view{true,
                   full(),
                   consensus_.core->metrics(),
                   consensus_.core->config(),
                   feed_.applied(),
                   std::max(feed_.revision(), ports_.memory->position->revision.load()),
                   feed_.sizes(),
                   options_.quota_bytes,
                   std::make_shared<const PeerFormats>(ports_.memory->peer_formats)};
  view.caught_up = reads_.freshness().caught_up() && view.revision > 0;
  if (place_.identity.removed) {
    view.raft.soft.leader = NodeId();  // it would not hear of the next
    view.raft.soft.role = raft::RoleState::follower;
  }
  return view;
}

void RaftActor::on(GetView&&, actor::Responder<ReplicaView>&& responder, Context&) noexcept {
  ReplicaView shown = consensus_.core.has_value() ? view() : ReplicaView();
  Standing now = standing();
  now.alarms = with_own(place_.alarms, without_space());
  shown.standing = std::make_shared<const Standing>(std::move(now));
  responder.reply(std::move(shown));
}

}  // namespace aspen::replica
