// What clients of this node and other nodes ask for, on its way to the object that it concerns.
#include <utility>

#include "node/kv/command.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/errors.h"
#include "node/replica/requests/request_ids.h"

namespace aspen::replica {

namespace {

constexpr Duration own_request_timeout = std::chrono::seconds(5);

bool reads_data(const ReadOperation& operation) noexcept {
  return std::holds_alternative<kv::RangeRequest>(operation) ||
         std::holds_alternative<kv::TxnRequest>(operation) ||
         std::holds_alternative<LeaseRead>(operation) ||
         std::holds_alternative<LeasesRead>(operation);
}

}  // namespace

void RaftActor::update_serving() noexcept {
  const Instant now = consensus_.now();
  const Freshness& freshness = reads_.freshness();
  const bool open = consensus_.core.has_value();
  // The clients of a single member have nowhere else to go.
  const bool has_others = open && consensus_.core->config().members.size() > 1;
  serving_ = {
      .out_of_service = opening_.waits_for_room ? error_no_log_space : place_.no_membership(),
      .log_open = open,
      .blank = place_.identity.joined && feed_.applied() == Index(),
      .has_leader = consensus_.soft.leader.value != 0,
      .search_failure = search_.failure(now),
      .caught_up = freshness.caught_up(),
      .lags = log_lag_.exceeded(feed_.through()),
      .outdated = has_others && freshness.outdated_for(now) > options_.election_timeout,
      .corrupt = place_.corrupt(),
      .replaces_state = place_.replaces_state,
      .repairing = repair_.active(),
      .quorum_has_space = !open || space_.quorum_has_space(),
      .refuses_puts =
          open && (quota_.exceeded() || admission_.lacks_space(Admission::Source::local))};
}

Index RaftActor::committed() const noexcept {
  return std::max(consensus_.core->metrics().commit.index, reads_.freshness().awaited());
}

// Until this member has stored its leader's term, it can ask the leader nothing. But that term
// begins with an entry, which this member lacks.
void RaftActor::check_log_lag() noexcept {
  if (consensus_.soft.leader.value == 0) return;
  const Index stored = feed_.through();
  const bool lacks_term = hard_state_write_ != raft::IoId() && !consensus_.leads();
  log_lag_.check(std::max(committed(), lacks_term ? Index(stored.value + 1) : stored), stored);
}

std::optional<Error> RaftActor::refusal(RequestClass request, Instant deadline) const noexcept {
  const std::optional<Error> refused = serving_.refusal(request);
  return !refused && deadline <= consensus_.now() ? error_late : refused;
}

void RaftActor::on(Propose&& message, CommandResponder&& responder, Context&) noexcept {
  const Result<kv::CommandTraits> traits =
      message.traits ? *message.traits : kv::decode_traits(message.request);
  const auto request = traits ? class_of(*traits, message.from_client) : RequestClass::put;
  const std::optional<Error> refused = refusal(request, message.deadline);
  if (refused) return proposals_.refuse(std::move(responder), *refused);
  proposals_.add(std::move(message), std::move(responder));
}

void RaftActor::on(RenewLease&& message, Renewals::Responder&& responder, Context&) noexcept {
  const std::optional<Error> refused = refusal(RequestClass::renewal, message.deadline);
  if (refused) return responder.fail(*refused);
  renewals_.add(message, std::move(responder));
}

void RaftActor::on(Read&& message, ReadResponder&& responder, Context&) noexcept {
  if (answer_without_state(message.operation, responder)) return;
  const auto request =
      reads_data(message.operation) ? RequestClass::read : RequestClass::status_read;
  if (const auto refused = refusal(request, message.deadline)) return responder.fail(*refused);
  if (auto* lease = std::get_if<LeaseRead>(&message.operation)) {
    lease_clock_.look(consensus_.now(), consensus_.soft.leader.value != 0);
    lease->now_ms = lease_clock_.ms();
  }
  if (auto* alarms = std::get_if<AlarmsRead>(&message.operation)) alarms->full = without_space();
  reads_.add(std::move(message), std::move(responder));
}

void RaftActor::on(LocalRead&& message, ReadResponder&& responder, Context&) noexcept {
  if (answer_without_state(message.operation, responder)) return;
  const auto request =
      reads_data(message.operation) ? RequestClass::local_read : RequestClass::local_status_read;
  if (const auto refused = refusal(request, message.deadline)) return responder.fail(*refused);
  reads_.add_local(std::move(message), std::move(responder));
}

void RaftActor::on(OpenWatches&& message, actor::Responder<WatchesOpened>&& responder,
                   Context&) noexcept {
  const auto request =
      message.needs_leader ? RequestClass::new_leader_watch : RequestClass::new_watch;
  if (const auto refused = serving_.refusal(request)) return responder.fail(*refused);
  message.term = consensus_.soft.term;
  if (!children_.applier.tell(TellWatches{})) return responder.fail(error_overloaded);
  const Result<void> sent = children_.watches.request(std::move(message), std::move(responder));
  if (!sent) responder.fail(error_overloaded);  // NOLINT(bugprone-use-after-move): it was not taken
}

void RaftActor::on(Control&& message, actor::Responder<ControlAnswer>&& responder,
                   Context&) noexcept {
  const std::optional<Error> refused = refusal(RequestClass::control, message.deadline);
  if (refused) return controls_.refuse(std::move(responder), *refused);
  controls_.add(std::move(message), std::move(responder));
}

void RaftActor::on(Defragment&& message, actor::Responder<Defragmented>&& responder,
                   Context&) noexcept {
  if (!children_.applier) return responder.reply(Defragmented{place_.header(consensus_.soft.term)});
  const Result<void> sent = children_.applier.request(message, std::move(responder));
  if (!sent) responder.fail(error_overloaded);  // NOLINT(bugprone-use-after-move): it was not taken
}

void RaftActor::compact_history() noexcept {
  const Instant now = consensus_.now();
  auto_compaction_.look(now, feed_.revision());
  if (!consensus_.leads()) return;
  const std::optional<kv::Revision> revision = auto_compaction_.due(now);
  if (!revision) return;
  const Bytes request(kv::encode_request(kv::CompactRequest{*revision, false}));
  proposals_.add({request, now + own_request_timeout}, CommandResponder());
}

void RaftActor::say_lease_time() noexcept {
  const Instant now = consensus_.now();
  if (consensus_.leads()) lease_clock_.heard_leader(now);
  lease_clock_.check_progress(now, consensus_.core->last());
  lease_clock_.look(now, consensus_.soft.leader.value != 0);
  if (!lease_clock_.due(now)) return;
  lease_clock_.proposed(now);
  const Bytes request(kv::encode_request(kv::LeaseClockRequest{}));
  proposals_.add({request, now + own_request_timeout}, CommandResponder());
}

void RaftActor::on(AddressProbed&& message, Context&) noexcept {
  const std::optional<Error> old = admission_.refusal_to_join(message.reply);
  if (old) message.reply = tl::unexpected<Error>(*old);
  controls_.probed(message.sequence, message.reply);
}

void RaftActor::on(HandOver&& message, actor::Responder<HandedOver>&& responder,
                   Context&) noexcept {
  hand_overs_.hand_over(message.after, std::move(responder));
}

// ---- between this node and the leader

void RaftActor::on(ForwardReceived&& message, Context&) noexcept {
  coalescer_.has_clients(message.from.id, consensus_.now());
  proposals_.forwarded(message, kv::decode_traits(message.forward.request));
}

void RaftActor::on(ForwardRefused&& message, Context&) noexcept {
  proposals_.refused(message.reply);
}

void RaftActor::on(RenewalRelayed&& message, Context&) noexcept {
  proposals_.relayed(message.renewed);
}

void RaftActor::on(ControlReceived&& message, Context&) noexcept {
  const wire::Control& control = message.control;
  const ControlService::Asker asker{message.from.id, control.origin, control.sequence};
  // The sender has not applied the enabling of auth, so it could not check its caller. It tries
  // again, and checks each time.
  if (ports_.policy->enabled() && !control.authorized) {
    return deliver({asker, membership::ControlRefusal{{}, membership::Objection::busy}});
  }
  if (auto outcome = service_.serve(asker, control)) deliver({asker, std::move(*outcome)});
}

void RaftActor::on(ControlAnswered&& message, Context&) noexcept {
  if (message.reply.origin != consensus_.boot) return;  // of a former boot
  controls_.settle(message.reply.sequence, std::move(message.reply.what));
}

void RaftActor::deliver(ControlService::Answer&& answer) noexcept {
  const ControlService::Asker& asker = answer.asker;
  if (asker.sequence == 0) return;  // the leader's own
  if (asker.from.value == 0) return controls_.settle(asker.sequence, std::move(answer.outcome));
  consensus_.cast(
      asker.from, wire::cast_control_reply,
      wire::encode(wire::ControlReply{asker.origin, asker.sequence, std::move(answer.outcome)}));
}

// ---- the core's answers

void RaftActor::complete(const raft::Completion& completion) noexcept {
  const std::uint64_t number = number_of(completion.request);
  switch (kind_of(completion.request)) {
    case RequestKind::own:
      return proposals_.complete(number, completion);
    case RequestKind::forwarded:
      return proposals_.complete_forwarded(number, completion);
    case RequestKind::read:
      return reads_.complete(number);
    case RequestKind::freshness:
      return reads_.freshness_refused(number);
    case RequestKind::hand_over:
      return hand_overs_.complete(number, completion);
    case RequestKind::control: {
      ControlService::Answer answer = service_.complete(number, completion);
      if (const auto* changed = std::get_if<membership::Changed>(&answer.outcome)) {
        const Member* member = changed->config.config.find(changed->subject);
        if (member != nullptr && !member->peer.incarnation.empty()) placement_.give(*member);
      }
      return deliver(std::move(answer));
    }
  }
  ASPEN_UNREACHABLE();
}

void RaftActor::execute(ExecuteReads&& reads) noexcept {
  if (reads.reads.empty() || children_.applier.tell(std::move(reads))) return;
  for (PendingRead& read : reads.reads) {  // NOLINT(bugprone-use-after-move): it was not taken
    read.responder.fail(error_overloaded);
  }
}

// ---- what waits

void RaftActor::route_waiting() noexcept {
  proposals_.route_waiting();
  reads_.route_waiting();
  controls_.route_waiting();
}

void RaftActor::expire_requests() noexcept {
  const Instant now = consensus_.now();
  proposals_.expire(now);
  if (const std::optional<Instant> as_of = reads_.freshness().as_of()) proposals_.fail_lost(*as_of);
  reads_.expire(now);
  proposals_.fail_joining();
  controls_.expire(now);
  if (place_.identity.removed) return fail_waiting(error_removed);  // what the leader refused since
  // What waits and has had no effect is refused like a new request.
  proposals_.refuse_unserved();
  if (const auto why = serving_.refusal(RequestClass::status_read)) reads_.fail_waiting(*why);
  if (const auto why = serving_.refusal(RequestClass::control)) controls_.fail_waiting(*why);
  if (const auto why = serving_.refusal(RequestClass::open_leader_watch);
      why && children_.watches) {
    const bool all = !serving_.serves(RequestClass::open_watch);
    const EndStreams end{all ? WhichStreams::all : WhichStreams::those_that_need_a_leader, *why};
    ASPEN_MAYBE(children_.watches.tell(end).has_value());
  }
  if (consensus_.soft.leader.value != 0) route_waiting();
}

void RaftActor::fail_waiting(const Error& error) noexcept {
  proposals_.fail_waiting(error);
  reads_.fail_waiting(error);
  controls_.fail_waiting(error);
}

void RaftActor::fail_requests(const Error& certain) noexcept {
  proposals_.fail_all(certain);
  if (children_.watches) {
    ASPEN_MAYBE(children_.watches.tell(EndStreams{WhichStreams::all, certain}).has_value());
  }
  reads_.fail_all(certain);
  controls_.fail_all(certain);
  hand_overs_.fail(error_ended);
}

void RaftActor::post_stop(Context&) noexcept {
  fail_requests(error_stopping);
  // Committed and not accepted by the applier: committed, but nobody will say so.
  feed_.fail(error_ended);
}

}  // namespace aspen::replica
