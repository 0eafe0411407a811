// The RaftActor's part in the repair of a damaged state, its own or that of another member.
#include <utility>

#include "node/base/assert.h"
#include "node/kv/command.h"
#include "node/replica/driver/gauges.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/errors.h"
#include "node/replica/repair/damage.h"

namespace aspen::replica {

namespace {
constexpr Duration alarm_timeout = std::chrono::seconds(5);
}  // namespace

void RaftActor::look_after_state() noexcept {
  ASPEN_ASSERT(consensus_.core.has_value());
  if (place_.identity.removed) return;
  if (!repair_.active()) {
    if (std::optional<std::string> damage = ports_.state.damage()) begin_repair(std::move(*damage));
  }
  if (repair_.active() && !(children_.importer && repair_.ask())) return give_up_repair();
  if (const std::optional<kv::AlarmRequest> alarm = repair_.alarm_due()) {
    proposals_.add({Bytes(kv::encode_request(*alarm)), consensus_.now() + alarm_timeout},
                   CommandResponder());
  }
}

// The alarm holds here at once: clients are refused, and a leader transfers the leadership.
void RaftActor::begin_repair(std::string damage) noexcept {
  ports_.log.error(
      "repair",
      damage.ends_with(outdated_damage)
          ? "the data directory is older than its log in --wal-dir: it is a copy that was put "
            "back without its log, or has lost files of state/. This member gets the state of its "
            "peers"
          : "the state of this member is damaged: check its disk",
      {{"damage", damage}});
  repair_.begin(std::move(damage), feed_.through());
  if (!place_.corrupt()) {
    place_.alarms.push_back({place_.identity.self.id, kv::AlarmKind::corrupt, true});
  }
  stop_serving(error_corrupt);
}

// It goes the way of a repair, but raises no alarm: nothing is wrong with the data.
void RaftActor::begin_replacement() noexcept {
  constexpr const char* reason = "deleted to make space for a snapshot";
  if (!children_.applier.tell(DiscardState{reason})) return;  // the next offer repeats it
  ports_.log.warn(
      "repair",
      "deleting this member's outdated state: a majority has stored newer data, and the "
      "disk cannot hold both",
      {{"applied", feed_.applied()}, {"snapshot_bytes", snapshot_room_.snapshot_bytes}});
  place_.replaces_state = true;
  repair_.begin(reason, feed_.through());
  stop_serving(error_stale);
  measure_disk();
}

void RaftActor::stop_serving(const Error& error) noexcept {
  update_serving();
  ASPEN_MAYBE(children_.watches.tell(EndStreams{WhichStreams::all, error}).has_value());
  if (children_.exporter) ASPEN_MAYBE(children_.exporter.tell(StopSending{}).has_value());
}

void RaftActor::give_up_repair() noexcept {
  ASPEN_ASSERT(repair_.active());
  const char* const text =
      consensus_.core->config().members.size() == 1
          ? "the only member of the cluster cannot repair its state: if a file is missing, put it "
            "back; else move the data directory "
            "aside and restore a backup (docs/data-protection/backup.md)"
          : "no other member can provide an intact state: start the other members, then this one; "
            "if all are damaged, restore a backup (docs/data-protection/backup.md)";
  ports_.log.error("repair", text, {{"damage", repair_.damage()}});
  ports_.fatal.fail("state", Error{Code::corrupt, "the state is damaged"});
}

// Starting again is the short way to a replica whose parts all agree with the new state. If the
// snapshot lies beyond the log, the start resets the log as it does after a crash (P8); the sender
// hears of the result when it offers the snapshot again.
void RaftActor::finish_repair(Context& context) noexcept {
  ASPEN_ASSERT(installation_.has_value());
  ports_.memory->repaired_at = consensus_.now();
  if (!place_.replaces_state) gauges_->repairs.add(1);
  ports_.log.warn("repair",
                  place_.replaces_state
                      ? "replaced the outdated state with a snapshot from another member"
                      : "replaced the damaged state with a snapshot from another member",
                  {{"index", installation_->meta().id.index}});
  context.interrupt(Error{Code::unavailable, "the state was repaired"});
}

void RaftActor::on(DigestReceived&& message, Context&) noexcept {
  if (!consensus_.core.has_value() || place_.identity.removed) return;
  if (const auto* wanted = std::get_if<wire::SnapshotWanted>(&message.message)) {
    return serve_repair(message.from, wanted->at_least);
  }
  if (std::holds_alternative<wire::SnapshotPromised>(message.message)) {
    return repair_.promised(message.from.id);
  }
  ASPEN_ASSERT(children_.scrub);
  ASPEN_MAYBE(children_.scrub.tell(std::move(message)).has_value());
}

// Any member may send it: what it has applied is committed.
void RaftActor::serve_repair(const PeerId& to, Index at_least) noexcept {
  if (!children_.exporter || place_.unusable_state() || feed_.applied() < at_least) return;
  const SendSnapshot request{to, raft::Epoch(), at_least, consensus_.core->soft().term};
  if (!children_.exporter.tell(request)) return;
  consensus_.cast(to.id, wire::cast_digest, wire::encode(wire::SnapshotPromised{}));
}

// People who look for what is wrong ask the damaged member, too.
bool RaftActor::answer_without_state(const ReadOperation& operation,
                                     ReadResponder& responder) noexcept {
  if (!repair_.active() || place_.identity.removed) return false;
  const ReplyHeader header = place_.header(consensus_.soft.term);
  if (std::holds_alternative<MembersRead>(operation)) {
    responder.reply(ReadReply{header, consensus_.core->config()});
  } else if (std::holds_alternative<AlarmsRead>(operation)) {
    responder.reply(ReadReply{header, kv::AlarmsResponse{feed_.revision(), place_.alarms}});
  } else {
    return false;
  }
  return true;
}

}  // namespace aspen::replica
