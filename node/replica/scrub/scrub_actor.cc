#include "node/replica/scrub/scrub_actor.h"

#include <utility>

#include "node/base/assert.h"
#include "node/kv/command.h"
#include "node/kv/errors.h"
#include "node/replica/repair/outvoted_state.h"

namespace aspen::replica {

namespace {

constexpr Duration look_interval = std::chrono::seconds(1);
constexpr Duration own_answer_time_max = std::chrono::seconds(5);
// Several round trips between regions. A member that lags by more must not hold up the others.
constexpr Duration catch_up_time_max = std::chrono::seconds(2);

std::uint64_t whole_us(Duration duration) {
  return static_cast<std::uint64_t>(duration / std::chrono::microseconds(1));
}

}  // namespace

ScrubActor::ScrubActor(const Parts& parts)
    : parts_(parts), metrics_(parts.telemetry), scrubber_({parts.self, parts.log, metrics_}) {}

Result<void> ScrubActor::pre_start(Context& context) noexcept {
  tick_ = context.every(look_interval, ScrubTick{});
  return {};
}

// What finds no room or no answer is asked again with a later tick.
void ScrubActor::on(ScrubTick&&, Context& context) noexcept {
  ASPEN_MAYBE(context
                  .ask(parts_.raft, GetView{}, look_interval,
                       [](ScrubActor& self, Result<ReplicaView>&& view, Context& own) noexcept {
                         if (view && view->running) self.look(*view, own);
                       })
                  .has_value());
}

void ScrubActor::look(const ReplicaView& view, Context& context) noexcept {
  scrubber_.look(parts_.clock.now(), view);
  share_progress(view);
  take_verdict();
  send_questions(context);
  for (const NodeId member : scrubber_.take_outvoted()) {
    if (member == parts_.self) {
      parts_.state.mark_damaged(outvoted_damage);
    } else {
      parts_.peers.transfer({member, wire::cast_digest, wire::encode(wire::StateOutvoted{})});
    }
  }
  for (const kv::AlarmRequest& alarm : scrubber_.take_alarms()) {
    const Instant deadline = parts_.clock.now() + own_answer_time_max;
    const auto done = [](ScrubActor&, Result<CommandReply>&&, Context&) noexcept {};
    ASPEN_MAYBE(context
                    .ask(parts_.raft, Propose{Bytes(kv::encode_request(alarm)), deadline},
                         2 * own_answer_time_max, done)
                    .has_value());
  }
}

void ScrubActor::send_questions(Context& context) noexcept {
  for (const Scrubber::Question& question : scrubber_.take_questions()) {
    if (question.to == parts_.self) {
      read(parts_.self, question.what, context);
    } else {
      parts_.peers.transfer({question.to, wire::cast_digest, wire::encode(question.what)});
    }
  }
}

void ScrubActor::on(DigestReceived&& message, Context& context) noexcept {
  if (const auto* question = std::get_if<wire::DigestQuestion>(&message.message)) {
    return read(message.from.id, *question, context);
  }
  if (std::holds_alternative<wire::StateOutvoted>(message.message))
    return parts_.state.mark_damaged(outvoted_damage);
  if (auto* progress = std::get_if<wire::ScrubProgress>(&message.message)) {
    scrubber_.follow(parts_.clock.now(), std::move(*progress));
    return take_verdict();
  }
  answered(message.from.id, std::get<wire::DigestAnswer>(std::move(message.message)), context);
}

void ScrubActor::share_progress(const ReplicaView& view) noexcept {
  if (!scrubber_.leads()) return;
  const Bytes progress = wire::encode(scrubber_.progress());
  for (const Member& member : view.config.members) {
    const NodeId id = member.peer.id;
    if (id == parts_.self || !view.formats->has_linked(id)) continue;
    parts_.peers.transfer({id, wire::cast_digest, progress});
  }
}

void ScrubActor::take_verdict() noexcept {
  const wire::ScrubProgress::States& verified = scrubber_.progress().verified;
  const auto own = verified.find(parts_.self);
  if (own != verified.end() && own->second == parts_.boot + copy_) parts_.state.verify_copy(copy_);
  metrics_.unverified.set(parts_.state.unverified_copy() != 0 ? 1 : 0);
}

// A pass that begins at a revision before the snapshot's would not see all that was copied. The
// boot, which is random, keeps the numbers of different processes apart.
wire::Provenance ScrubActor::provenance(std::uint64_t copy, kv::Revision asked,
                                        kv::Revision newest) noexcept {
  if (std::exchange(copy_, copy) != copy) copied_through_ = newest;
  if (copy == 0) return wire::independent_state;
  return asked >= copied_through_ ? parts_.boot + copy : wire::unknown_provenance;
}

void ScrubActor::read(NodeId asker, const wire::DigestQuestion& question,
                      Context& context) noexcept {
  const std::uint64_t copy = parts_.state.unverified_copy();
  const Instant begun = parts_.clock.now();
  const auto done = [asker, begun, copy, question](ScrubActor& self, Result<ReadReply>&& reply,
                                                   Context& own) noexcept {
    const bool lags = !reply && reply.error() == kv::errors::future_revision;
    const bool compacted = !reply && reply.error() == kv::errors::compacted;
    if (lags || compacted) return self.catch_up(asker, question, lags, own);
    const Duration spent = self.parts_.clock.now() - begun;
    wire::DigestAnswer answer{question.number, whole_us(spent), std::nullopt};
    if (reply && self.parts_.state.unverified_copy() == copy) {
      answer.digest = std::get<kv::Digest>(std::move(reply->result));
      answer.provenance = self.provenance(copy, question.part.revision, reply->header.revision);
    }
    self.answer(asker, std::move(answer), own);
  };
  const Result<void> asked =
      context.ask(parts_.raft, LocalRead{DigestRead{question.part}, begun + own_answer_time_max},
                  2 * own_answer_time_max, done);
  if (!asked) answer(asker, {question.number, 0, std::nullopt}, context);
}

// A member had applied the revision before the question was asked. So if this one still lacks it
// after a linearizable read, it does not lag: one of the two has diverged.
void ScrubActor::catch_up(NodeId asker, const wire::DigestQuestion& question, bool lags,
                          Context& context) noexcept {
  const auto done = [asker, question, lags](ScrubActor& self, Result<ReadReply>&& reply,
                                            Context& own) noexcept {
    wire::DigestAnswer answer{question.number, 0, std::nullopt};
    if (reply) answer.reached = reply->header.revision;
    if (reply && lags && answer.reached >= question.part.revision)
      return self.read(asker, question, own);
    self.answer(asker, std::move(answer), own);
  };
  const Read barrier{AlarmsRead{}, parts_.clock.now() + catch_up_time_max};
  if (!context.ask(parts_.raft, barrier, own_answer_time_max, done))
    answer(asker, {question.number, 0, std::nullopt}, context);
}

void ScrubActor::answer(NodeId asker, wire::DigestAnswer&& answer, Context& context) noexcept {
  if (asker == parts_.self) return answered(asker, std::move(answer), context);
  parts_.peers.transfer({asker, wire::cast_digest, wire::encode(std::move(answer))});
}

void ScrubActor::answered(NodeId member, wire::DigestAnswer&& answer, Context& context) noexcept {
  scrubber_.answered(member, std::move(answer));
  send_questions(context);
  if (const auto delay = scrubber_.take_retry(parts_.clock.now()))
    retry_ = context.after(*delay, ScrubTick{});
}

}  // namespace aspen::replica
