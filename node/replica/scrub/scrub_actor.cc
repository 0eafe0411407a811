#include "node/replica/scrub/scrub_actor.h"

#include <utility>

#include "node/base/assert.h"
#include "node/kv/command.h"
#include "node/replica/scrub/scrub_metrics.h"

namespace aspen::replica {

namespace {

constexpr Duration look_interval = std::chrono::seconds(1);
constexpr Duration own_answer_time_max = std::chrono::seconds(5);

Scrubber::Parts scrubber_parts(const ScrubActor::Parts& parts) {
  const ScrubMetrics metrics(parts.telemetry);
  return {parts.self, parts.log, metrics.compared, metrics.differences, metrics.pass_seconds};
}

std::uint64_t whole_us(Duration duration) {
  return static_cast<std::uint64_t>(duration / std::chrono::microseconds(1));
}

}  // namespace

ScrubActor::ScrubActor(const Parts& parts) : parts_(parts), scrubber_(scrubber_parts(parts)) {}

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
  for (Scrubber::Question& question : scrubber_.take_questions()) {
    if (question.to == parts_.self) {
      read(parts_.self, question.what, context);
    } else {
      parts_.peers.transfer({question.to, wire::cast_digest, wire::encode(question.what)});
    }
  }
  for (const NodeId member : scrubber_.take_outvoted()) {
    if (member == parts_.self) {
      mark_outvoted();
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

void ScrubActor::on(DigestReceived&& message, Context& context) noexcept {
  if (const auto* question = std::get_if<wire::DigestQuestion>(&message.message)) {
    return read(message.from.id, *question, context);
  }
  if (std::holds_alternative<wire::StateOutvoted>(message.message)) return mark_outvoted();
  scrubber_.answered(message.from.id, std::get<wire::DigestAnswer>(std::move(message.message)));
}

void ScrubActor::mark_outvoted() const noexcept {
  parts_.state.mark_damaged("its data differs from that of a majority of the members");
}

void ScrubActor::read(NodeId asker, const wire::DigestQuestion& question,
                      Context& context) noexcept {
  const Instant begun = parts_.clock.now();
  const auto done = [asker, begun, number = question.number](
                        ScrubActor& self, Result<ReadReply>&& reply, Context&) noexcept {
    const Duration spent = self.parts_.clock.now() - begun;
    wire::DigestAnswer answer{number, whole_us(spent), std::nullopt};
    if (reply) answer.digest = std::get<kv::Digest>(std::move(reply->result));
    self.answer(asker, std::move(answer));
  };
  const Result<void> asked =
      context.ask(parts_.raft, LocalRead{DigestRead{question.part}, begun + own_answer_time_max},
                  2 * own_answer_time_max, done);
  if (!asked) answer(asker, {question.number, 0, std::nullopt});
}

void ScrubActor::answer(NodeId asker, wire::DigestAnswer&& answer) noexcept {
  if (asker == parts_.self) return scrubber_.answered(asker, std::move(answer));
  parts_.peers.transfer({asker, wire::cast_digest, wire::encode(std::move(answer))});
}

}  // namespace aspen::replica
