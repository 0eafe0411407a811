// The RaftActor between the core, which asks for snapshots, and the actors that carry them.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/outvoted_state.h"
#include "node/replica/snapshots/work.h"

namespace aspen::replica {

namespace {
// The sender may have to make another checkpoint first.
constexpr Duration next_offer_timeout = std::chrono::seconds(30);
constexpr Duration overtaken_log_interval = std::chrono::seconds(30);
}  // namespace

// ---- the sending side

void RaftActor::request_snapshots(const std::vector<raft::SnapshotRequest>& requests) noexcept {
  for (const raft::SnapshotRequest& each : requests) {
    const Index retained =
        retention_.snapshot_requested(each.to.id, feed_.applied(), consensus_.now());
    const SendSnapshot asked{each.to, each.epoch, std::max(each.at_least, retained),
                             consensus_.core->soft().term};
    if (children_.exporter && !place_.unusable_state() && children_.exporter.tell(asked)) continue;
    consensus_.ask(raft::SnapshotSent{each.to, each.epoch, LogId(), raft::SnapshotResult::failed});
  }
}

void RaftActor::on(SnapshotEnded&& message, Context&) noexcept {
  if (!is_current(message.boot)) return;
  consensus_.core->step(raft::SnapshotSent{message.to, message.epoch, message.id, message.result});
}

void RaftActor::on(TakeSnapshot&& message, actor::Responder<SnapshotTaken>&& responder,
                   Context&) noexcept {
  if (const auto why = serving_.refusal(RequestClass::snapshot)) return responder.fail(*why);
  if (!children_.exporter) {
    return responder.fail(Error{Code::unsupported, "this node does not support snapshots"});
  }
  message.at_least = std::max(message.at_least, feed_.applied());
  // If it fails, the responder has answered.
  ASPEN_MAYBE(children_.exporter.request(std::move(message), std::move(responder)).has_value());
}

// A member that is gone must not hold the log for ever: it gets a snapshot when it comes back.
void RaftActor::permit_purge() noexcept {
  if (!children_.exporter || options_.log_bytes_max == 0) return;
  const raft::Metrics metrics = consensus_.core->metrics();
  retention_.update(metrics.peers, consensus_.now());
  const StateSizes& sizes = feed_.sizes();
  const LogRetention::Purge purge = retention_.purge(
      *log_, {std::max(sizes.on_disk_bytes, sizes.in_use_bytes),
              disk_->decision().log_headroom_bytes, disk_->decision().log_bytes_max});
  if (purge.overtakes && consensus_.now() >= next_overtaken_log_) {
    next_overtaken_log_ = consensus_.now() + overtaken_log_interval;
    ports_.log.warn(
        snapshot_component,
        "the log outgrew its limit before a member caught up, so the member needs "
        "another snapshot: raise --snapshot-rate or --log-keep-bytes, or add disk space",
        {{"log_bytes", log_->size_bytes()}});
  }
  const bool short_of_space = disk_->decision().log_bytes_max < log_->size_bytes();
  disk_->set_flush_wanted(short_of_space && purge.through > metrics.purged.index);
  // A whole segment that every member holds may go, however few entries it has.
  const Index through =
      std::max(purge.through, std::min(consensus_.core->held(), log_->purge_for(0)));
  if (through > metrics.purged.index) consensus_.core->step(raft::PurgeUpTo{through});
  // The store keeps a segment that was its newest when the core purged it.
  const Index released = std::min(purge.through, metrics.purged.index);
  if (short_of_space && !installation_ && released > log_->purge_for(UINT64_MAX)) {
    ASPEN_MAYBE(children_.log_writer.tell(PurgeLog{released}).has_value());
  }
}

// ---- the receiving side

void RaftActor::on(SnapshotReceived&& message, Context&) noexcept {
  if (!consensus_.core.has_value() || !children_.exporter || place_.identity.removed) return;
  const bool to_sender = std::holds_alternative<snapshot::Want>(message.message) ||
                         std::holds_alternative<snapshot::Verdict>(message.message);
  if (to_sender) {
    retention_.heard(message.from.id, consensus_.now());
    ASPEN_MAYBE(children_.exporter.tell(std::move(message)).has_value());
    return;
  }
  // Safety: a snapshot holds committed state only, so it may come from a former leader.
  message.needed = needs_snapshot_ || repair_.active() || stalled();
  if (repair_.active()) repair_.receiving(message.from.id);
  message.applied = repair_.active() ? repair_.at_least() - 1 : feed_.applied();
  ASPEN_MAYBE(children_.importer.tell(std::move(message)).has_value());
}

void RaftActor::on(SnapshotArrived&& message, Context&) noexcept {
  if (!is_current(message.boot)) return;
  ASPEN_ASSERT(!installation_.has_value());
  const LogId id = message.meta.id;
  installation_.emplace(std::move(message.meta));
  // The log has brought this replica there meanwhile.
  const bool older = repair_.active() ? id.index < repair_.at_least() : id.index <= feed_.through();
  if (older && !mutant_active(Mutant::older_snapshot_installed)) return settle_installation({});
  const Result<void> told = children_.applier.tell(InstallState{std::move(message.directory), id});
  if (!told) settle_installation(told);
}

void RaftActor::on(SnapshotRoom&& message, Context&) noexcept {
  if (!is_current(message.boot)) return;
  const bool news = message.missing != snapshot_room_.missing;
  snapshot_room_ = std::move(message);
  refused_snapshot_ = {};
  if (snapshot_room_.missing.empty()) return;
  refused_snapshot_ = {consensus_.core->soft().term, consensus_.now() + next_offer_timeout};
  if (!repair_.active() && may_replace_state(snapshot_room_)) {
    return begin_replacement();
  }
  // The damaged state is expendable: another member offers a newer one that passed its audit.
  // An outvoted state passes its audit too, so it stays.
  const bool outvoted = repair_.damage().ends_with(outvoted_damage);
  if (!repair_.active() || outvoted) return;
  if (news) ASPEN_MAYBE(children_.applier.tell(DiscardState{}).has_value());
  purge_for_snapshot();
}

void RaftActor::on(SnapshotProgressed&& message, Context&) noexcept {
  if (is_current(message.boot)) snapshot_progress_ = message.progress;
}

void RaftActor::on(StateInstalled&& message, Context& context) noexcept {
  if (!is_current(message.boot)) return;
  ASPEN_ASSERT(installation_.has_value());
  if (!message.result) return settle_installation(message.result);
  if (message.replaced_damaged || repair_.active()) return finish_repair(context);
  const LogId id = installation_->meta().id;
  ASPEN_ASSERT(message.applied >= id.index);
  // By the log, while it was on its way.
  if (message.applied > id.index) return settle_installation({});
  ASPEN_FAILPOINT("raftAfterApplySnap");
  installation_->in_state();
  // Whether what it covers took effect is not known, and must not be proposed again.
  proposals_.fail_covered(id);
  feed_.installed(id.index, message.revision, error_timed_out);
  reads_.freshness().applied(feed_.applied());
  consensus_.core->step(raft::SnapshotInstalled{installation_->meta()});
  if (mutant_active(Mutant::taken_over_before_reset)) return settle_installation({});
  // Otherwise the log holds the snapshot's last entry, durable, and stays.
  if (consensus_.core->metrics().purged != id) settle_installation({});
}

void RaftActor::settle_installation(const Result<void>& result) noexcept {
  ASPEN_ASSERT(installation_.has_value());
  installation_.reset();
  // The leader may be another one than the sender. It has to try the log before its own snapshot.
  if (result) {
    needs_snapshot_ = false;
    dropped_ = {};
  }
  // It waits for nothing else; one that has ended takes the replica with it.
  ASPEN_MAYBE(children_.importer.tell(ArrivalSettled{result}).has_value());
}

}  // namespace aspen::replica
