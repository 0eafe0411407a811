#include "node/replica/requests/proposals.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/requests/request_ids.h"

namespace aspen::replica {

namespace {

// What the leader's refusal means to the client. Precondition: certainly_not_applied(code).
Error error_of_refusal(Code code, const kv::CommandTraits& traits) {
  ASPEN_ASSERT(certainly_not_applied(code));
  // A leader of a release that does not know the request says that it is malformed.
  const bool unknown = code == Code::unsupported || code == Code::invalid_argument;
  if (unknown && traits.format > oldest_peer_format) return error_older_member;
  if (code == Code::overloaded) return error_overloaded;
  if (code == Code::no_space) return error_no_space;
  if (code == Code::shutting_down) return error_stopping;
  return Error{code, "refused by the leader"};
}

// While auth is enabled, the state machine refuses a command without a caller.
void name_node_as_caller(Propose& message) {
  Reader request(message.request.view());
  if (mutant_active(Mutant::client_write_trusted) && message.from_client) {
    if (!message.traits || message.traits->format < kv::command_format_auth) return;
    static_cast<void>(request.u8());
    static_cast<void>(request.bytes());
  }
  message.request = Bytes(kv::encode_caller({.trusted = true}).append(request.rest()));
  message.traits.reset();
}

// A new member, to which the cluster's data is on its way.
constexpr Error error_joining{Code::uninitialised,
                              "etcdserver: this member has no data yet: ask another one"};

// For the leader to commit a forward that reached it before the link broke.
constexpr Duration forward_grace = std::chrono::milliseconds(250);
// After that, the sender's client has renewed again.
constexpr Duration relay_timeout = std::chrono::seconds(5);

}  // namespace

RequestClass class_of(const kv::CommandTraits& traits, bool from_client) noexcept {
  if (traits.changes_alarms) return from_client ? RequestClass::alarm : RequestClass::control;
  if (!from_client) return RequestClass::own_write;
  if (traits.renews_leases) return RequestClass::renewal;
  return traits.frees_space ? RequestClass::removal : RequestClass::put;
}

Proposals::Proposals(const Parts& parts)
    : parts_(parts),
      own_(limits::requests_pending_max, limits::proposals_bytes_max),
      forwarded_(limits::requests_pending_max) {}

void Proposals::add(Propose&& message, CommandResponder&& responder) noexcept {
  const bool own = !message.from_client || mutant_active(Mutant::client_write_trusted);
  if (own && parts_.admission.auth_enabled()) name_node_as_caller(message);
  const Result<kv::CommandTraits> traits =
      message.traits ? *message.traits : kv::decode_traits(message.request);
  if (!traits) return refuse(std::move(responder), error_malformed);
  const std::uint64_t bytes = message.request.size();
  if (own_.full(bytes)) return refuse(std::move(responder), error_overloaded);
  const Result<void> admitted = parts_.admission.admit(*traits, bytes, Admission::Source::local);
  if (!admitted) return refuse(std::move(responder), admitted.error());
  enter_stage(message.stages, RequestStage::consensus, parts_.consensus.now());
  Proposal proposal{
      std::move(message.request), *traits,          class_of(*traits, message.from_client),
      std::move(responder),       message.physical, std::move(message.stages)};
  route(own_.add({std::move(proposal), message.deadline}, bytes));
}

void Proposals::refuse(CommandResponder&& responder, const Error& error) noexcept {
  parts_.failed.add(1);
  responder.fail(error);
}

void Proposals::fail(Request&& request, const Error& error) noexcept {
  refuse(std::move(request.what.responder), error);
}

// Gives a proposal to the core, to the leader, or lets it wait for one. It waits also where this
// member would not hear what became of it: while it is being removed, of entries behind the one
// that ends its membership; while it joins, of those that come with a snapshot. Clients take
// elsewhere what was given to nobody.
void Proposals::route(std::uint64_t sequence) noexcept {
  Consensus& consensus = parts_.consensus;
  Request* request = own_.find(sequence);
  ASPEN_ASSERT(request != nullptr);
  request->given = Term();
  request->what.overdue_at = Instant::never();
  if (!consensus.core.has_value()) return;  // the log is being opened
  if (parts_.place.leaves || parts_.place.joins()) return;
  const raft::SoftState soft = consensus.core->soft();
  consensus.asked = true;
  if (soft.role == raft::RoleState::leader) {
    const std::optional<Code> refusal = parts_.admission.leader_refusal(request->what.traits);
    if (refusal == Code::unavailable) return;
    if (refusal) {
      const Error& error = refusal == Code::no_space ? error_no_space : error_older_member;
      return fail(std::move(*own_.take(sequence)), error);
    }
    request->given = soft.term;
    propose(request_id(RequestKind::own, sequence), {consensus.boot, sequence},
            request->what.request, request->what.traits);
  } else if (soft.leader.value != 0) {
    if (awaits_catch_up(request->what)) {
      holds_ = true;
      return;
    }
    request->given = soft.term;
    consensus.cast(
        soft.leader, wire::cast_forward,
        wire::encode(wire::Forward{soft.term, consensus.boot, sequence, request->what.request}));
  }
}

// After a start, a follower may be so far behind that it would hear the result too late. Renewals
// are answered by the leader, and alarms must get out of a member that never catches up.
bool Proposals::awaits_catch_up(const Proposal& proposal) const noexcept {
  const RequestClass request = proposal.request_class;
  return !parts_.serving.caught_up &&
         (request == RequestClass::put || request == RequestClass::removal);
}

bool Proposals::route_held() noexcept {
  if (!parts_.serving.caught_up || !std::exchange(holds_, false)) return false;
  route_waiting();
  return true;
}

void Proposals::propose(raft::RequestId request, const kv::Origin& origin, const Bytes& encoded,
                        const kv::CommandTraits& traits) noexcept {
  const auto wall_ms = static_cast<std::uint64_t>(parts_.consensus.clock.wall().ns / 1'000'000);
  // What waited for this turn begins now, not when the clock was looked at last.
  parts_.leases.look(parts_.consensus.now(), true);
  const bool lease = traits.uses_lease_clock && !mutant_active(Mutant::lease_time_of_the_wall);
  const std::uint64_t time_ms = lease ? parts_.leases.ms() : wall_ms;
  parts_.admission.proposed(encoded.size());
  parts_.consensus.core->step(raft::Propose{request, EntryKind::command,
                                            kv::encode_command({origin, time_ms}, encoded.view())});
}

void Proposals::route_waiting() noexcept {
  for (const std::uint64_t sequence : own_.waiting()) route(sequence);
}

// Safety: a proposal of an earlier term that the applier did not get is in no log that can still
// commit it.
void Proposals::overtaken_by(Term term) noexcept {
  if (term <= applied_term_) return;
  applied_term_ = term;
  const auto earlier = [term](const Request& request) {
    return request.given != Term() && request.given < term;
  };
  for (const std::uint64_t sequence : own_.numbers(earlier)) route(sequence);
}

void Proposals::complete(std::uint64_t number, const raft::Completion& completion) noexcept {
  Request* request = own_.find(number);
  if (request == nullptr) return;  // it timed out
  switch (completion.outcome) {
    case raft::Outcome::committed:  // answered when it is applied
    case raft::Outcome::unknown:    // until an entry of a later term is applied
      if (!mutant_active(Mutant::unknown_proposed_again)) return;
      [[fallthrough]];
    case raft::Outcome::overwritten:
      request->given = Term();
      return;
    case raft::Outcome::refused:
      break;
  }
  request->given = Term();
  // Without a leader, or while one hands over to the next, it waits and is proposed again.
  const bool waits = completion.reason == Code::not_leader ||
                     completion.reason == Code::no_leader || completion.reason == Code::unavailable;
  if (waits) return;
  const bool full = completion.reason == Code::overloaded;
  fail(std::move(*own_.take(number)),
       full ? error_overloaded : Error{completion.reason, "refused by the log"});
}

void Proposals::refused(const wire::ForwardReply& reply) noexcept {
  if (!parts_.consensus.core.has_value() || reply.origin != parts_.consensus.boot) return;
  Request* request = own_.find(reply.sequence);
  // A late refusal of a former attempt says nothing about the present one.
  if (request == nullptr || request->given != reply.term) return;
  request->given = Term();
  const bool waits = reply.code == Code::not_leader || reply.code == Code::no_leader ||
                     reply.code == Code::uninitialised || reply.code == Code::unavailable;
  if (waits) return;  // routed again when a leader is known, or at the next publication
  const Error error = error_of_refusal(reply.code, request->what.traits);
  fail(std::move(*own_.take(reply.sequence)), error);
}

void Proposals::relayed(const wire::Renewed& renewed) noexcept {
  if (renewed.origin != parts_.consensus.boot) return;
  const Request* const request = own_.find(renewed.sequence);
  if (request == nullptr || !request->what.traits.renews_leases) return;
  ReplyHeader header = parts_.place.header(parts_.consensus.soft.term);
  header.revision = static_cast<kv::Revision>(renewed.revision);
  kv::LeaseRenewResponse response{header.revision, {renewed.ttls_s.begin(), renewed.ttls_s.end()}};
  own_.take(renewed.sequence)->what.responder.reply(CommandReply{header, std::move(response)});
}

std::optional<std::uint64_t> Proposals::own_sequence(const Entry& entry) const noexcept {
  if (entry.kind != EntryKind::command) return std::nullopt;
  const std::optional<kv::Origin> origin = kv::command_origin(entry.payload);
  if (!origin.has_value() || origin->boot != parts_.consensus.boot) return std::nullopt;
  return origin->sequence;
}

void Proposals::enter(std::uint64_t sequence, RequestStage stage, Instant now) noexcept {
  if (const Request* request = own_.find(sequence)) enter_stage(request->what.stages, stage, now);
}

void Proposals::writing(const raft::LogIo& io) noexcept {
  if (own_.size() == 0) return;
  const Instant now = parts_.consensus.now();
  for (const Entry& entry : io.append) {
    const std::optional<std::uint64_t> sequence = own_sequence(entry);
    if (!sequence) continue;
    writing_.emplace_back(io.id, *sequence);
    enter(*sequence, RequestStage::disk, now);
  }
}

void Proposals::written(raft::IoId io) noexcept {
  if (writing_.empty()) return;
  const Instant now = parts_.consensus.now();
  for (; !writing_.empty() && writing_.front().first <= io; writing_.pop_front()) {
    enter(writing_.front().second, RequestStage::consensus, now);
  }
}

std::vector<Waiting> Proposals::take_committed(const std::vector<Entry>& entries) noexcept {
  std::vector<Waiting> waiting;
  const Instant now = parts_.consensus.now();
  for (const Entry& entry : entries) {
    const std::optional<std::uint64_t> sequence = own_sequence(entry);
    if (!sequence) {
      if (CommandResponder relay = take_relay(entry))
        waiting.push_back({entry.id.index, std::move(relay), now + relay_timeout});
      continue;
    }
    std::optional<Request> request = own_.take(*sequence);
    if (!request.has_value()) continue;  // it timed out
    enter_stage(request->what.stages, RequestStage::apply, now);
    waiting.push_back({entry.id.index, std::move(request->what.responder), request->deadline,
                       request->what.physical});
  }
  committed_renewals_.clear();
  return waiting;
}

// With a leader, a write waits for a member that may not know its format, or for disk space.
Error Proposals::late_error(const Request& request) const noexcept {
  const bool led = parts_.consensus.soft.leader.value != 0;
  if (request.given != Term())
    return led && request.given == parts_.consensus.soft.term ? error_timed_out
                                                              : error_leader_failed;
  if (led && parts_.admission.awaits_format(request.what.traits)) return error_older_member;
  if (led && awaits_catch_up(request.what)) return error_fallen_behind;
  return led && !parts_.place.leaves && !parts_.place.joins() ? error_late : error_no_leader;
}

void Proposals::expire(Instant now) noexcept {
  own_.expire(now, [this](Request&& request) { fail(std::move(request), late_error(request)); });
}

void Proposals::reconnected() noexcept {
  const auto given = [](const Request& request) { return request.given != Term(); };
  for (const std::uint64_t sequence : own_.numbers(given)) {
    Instant& overdue_at = own_.find(sequence)->what.overdue_at;
    overdue_at = std::min(overdue_at, parts_.consensus.now() + forward_grace);
  }
}

// Those of an earlier term are left to overtaken_by().
void Proposals::fail_lost(Instant as_of) noexcept {
  const auto lost = [as_of, term = parts_.consensus.soft.term](const Request& request) {
    return request.given == term && request.what.overdue_at <= as_of;
  };
  own_.take_if(lost, [this](Request&& request) { fail(std::move(request), error_ended); });
}

void Proposals::fail_waiting(const Error& error) noexcept {
  ASPEN_ASSERT(certainly_not_applied(error.code));
  own_.take_if([](const Request& request) { return request.waits(); },
               [&](Request&& request) { fail(std::move(request), error); });
}

void Proposals::refuse_unserved() noexcept {
  for (const std::uint64_t sequence : own_.waiting()) {
    if (const auto why = parts_.serving.refusal(own_.find(sequence)->what.request_class))
      fail(std::move(*own_.take(sequence)), *why);
  }
}

void Proposals::fail_joining() noexcept {
  if (parts_.place.joins()) fail_waiting(error_joining);
}

void Proposals::fail_all(const Error& certain) noexcept {
  own_.take_if([](const Request&) { return true; },
               [&](Request&& request) {
                 request.what.responder.fail(request.given == Term() ? certain : error_ended);
               });
}

void Proposals::fail_covered(LogId id) noexcept {
  own_.take_if([](const Request& request) { return request.given != Term(); },
               [this](Request&& request) { fail(std::move(request), error_timed_out); });
  applied_term_ = std::max(applied_term_, id.term);
}

// ---- of other nodes, at the leader

void Proposals::forwarded(const ForwardReceived& message,
                          const Result<kv::CommandTraits>& traits) noexcept {
  const wire::Forward& forward = message.forward;
  const wire::ForwardReply reply{forward.term, forward.origin, forward.sequence, Code::ok};
  const auto refuse = [&](Code code) { refuse_forwarded(message.from.id, reply, code); };
  if (!parts_.consensus.core.has_value()) return refuse(Code::uninitialised);
  const raft::Core& core = *parts_.consensus.core;
  // The sender relies on it: proposed in that term or never.
  const bool late =
      core.soft().term != forward.term && !mutant_active(Mutant::forward_of_other_term);
  if (!parts_.consensus.leads() || late) return refuse(Code::not_leader);
  // Its entry would end up behind the last one that the sender gets.
  if (core.config().find(message.from.id) == nullptr) return refuse(Code::unavailable);
  // A request that does not decode must not enter the log, where every member would stumble.
  if (!traits) {
    parts_.log.warn("raft", "refused a malformed forwarded request",
                    {{"from", message.from.id}, {"error", traits.error()}});
    return refuse(Code::invalid_argument);
  }
  if (const std::optional<Code> why = parts_.admission.leader_refusal(*traits)) return refuse(*why);
  if (forwarded_.full()) return refuse(Code::overloaded);
  const Result<void> admitted =
      parts_.admission.admit(*traits, forward.request.size(), Admission::Source::forwarded);
  if (!admitted) return refuse(admitted.error().code);
  const std::uint64_t number =
      forwarded_.insert(Forwarded{message.from.id, reply, traits->renews_leases});
  propose(request_id(RequestKind::forwarded, number), {forward.origin, forward.sequence},
          forward.request, *traits);
}

void Proposals::complete_forwarded(std::uint64_t number,
                                   const raft::Completion& completion) noexcept {
  const std::optional<Forwarded> forwarded = forwarded_.take(number);
  if (!forwarded.has_value()) return;
  if (completion.outcome == raft::Outcome::committed && forwarded->renews_leases)
    committed_renewals_.push_back(*forwarded);
  if (completion.outcome == raft::Outcome::refused)
    refuse_forwarded(forwarded->from, forwarded->refusal, completion.reason);
}

// A failure is not relayed: the sender's applier reports it.
CommandResponder Proposals::take_relay(const Entry& entry) noexcept {
  if (committed_renewals_.empty() || entry.kind != EntryKind::command) return {};
  const Forwarded next = committed_renewals_.front();
  const kv::Origin origin{next.refusal.origin, next.refusal.sequence};
  if (kv::command_origin(entry.payload) != origin) return {};
  committed_renewals_.pop_front();
  return CommandResponder::calling(
      [&peers = parts_.peers, to = next.from, origin](const Result<CommandReply>& reply) {
        if (!reply) return;
        const auto& [revision, ttls_s] = std::get<kv::LeaseRenewResponse>(reply->response);
        const wire::Renewed renewed{origin.boot,
                                    origin.sequence,
                                    static_cast<std::uint64_t>(revision),
                                    {ttls_s.begin(), ttls_s.end()}};
        peers.transfer({to, wire::cast_renewed, wire::encode(renewed)});
      });
}

void Proposals::refuse_forwarded(NodeId to, wire::ForwardReply reply, Code code) noexcept {
  reply.code = certainly_not_applied(code) ? code : Code::unavailable;
  parts_.consensus.cast(to, wire::cast_forward_reply, wire::encode(reply));
}

}  // namespace aspen::replica
