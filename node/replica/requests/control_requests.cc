#include "node/replica/requests/control_requests.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/membership/plan.h"
#include "node/replica/errors.h"

namespace aspen::replica {

namespace {

using membership::AddMember;
using membership::Change;
using membership::Changed;
using membership::ControlRefusal;
using membership::Objection;
using membership::TransferRequest;
using membership::TransferResult;
using raft::Refusal;

constexpr Duration probe_time_max = std::chrono::seconds(3);

// Reasons that pass without the request having taken effect.
bool passes(const ControlRefusal& refusal, const ControlService::Ask& what) {
  if (refusal.objection == Objection::not_leader || refusal.objection == Objection::busy) {
    return true;
  }
  // Whoever expects a configuration would find another one.
  const auto* change = std::get_if<Change>(&what);
  const bool expects = change != nullptr && change->expect.has_value();
  return refusal.refusal == Refusal::leader_is_new || refusal.refusal == Refusal::transferring ||
         (refusal.refusal == Refusal::change_in_flight && !expects);
}

std::uint32_t to_ms(Duration duration) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(ms, 0, UINT32_MAX));
}

}  // namespace

ControlRequests::ControlRequests(Parts parts)
    : parts_(std::move(parts)), requests_(limits::controls_pending_max) {}

// Whoever wants to change the members learns that too few of them are there.
Error ControlRequests::undecided(const Error& error) const noexcept {
  const Config* config = parts_.place.config.get();
  if (error != error_no_leader || config == nullptr) return error;
  const bool lost =
      !parts_.search
           .missing_majority(*config, parts_.place.identity.self.id, parts_.consensus.now())
           .empty();
  return lost ? error_no_majority : error;
}

void ControlRequests::refuse(Responder&& responder, const Error& error) const noexcept {
  responder.fail(undecided(error));
}

void ControlRequests::add(Control&& message, Responder&& responder) noexcept {
  if (requests_.full()) return responder.fail(error_overloaded);
  const auto* change = std::get_if<Change>(&message.what);
  const auto* added = change != nullptr ? std::get_if<AddMember>(&change->what) : nullptr;
  if (added != nullptr && !acceptable(*added)) {
    return responder.fail(membership::error_of(Objection::bad_member));
  }
  const bool probes = added != nullptr && added->binding == membership::Binding::at_once;
  const std::string address = probes ? added->peer_address : std::string();
  const Duration left = message.deadline - parts_.consensus.now();
  const std::uint64_t sequence = requests_.add(
      {Asked{std::move(message.what), std::move(responder), std::move(message.caller)},
       message.deadline, Term(), probes});
  if (probes) return parts_.probe(sequence, address, std::min<Duration>(left, probe_time_max));
  route(sequence);
}

Objection ControlRequests::objection_to(const AddMember& add,
                                        const Result<wire::ProbeReply>& reply) const {
  const Identity& own = parts_.place.identity;
  if (!reply) return Objection::not_reached;
  if (reply->self.incarnation == own.self.incarnation) return Objection::self;
  if (reply->cluster.value != 0) {
    // The same request again finds the member that it made.
    const Config* config = parts_.place.config.get();
    const Member* member = config != nullptr ? config->find(reply->self.id) : nullptr;
    const bool ours = reply->cluster == own.cluster && member != nullptr &&
                      member->peer_address == add.peer_address;
    return ours ? Objection::none : Objection::not_empty;
  }
  // Its peers would refuse it by its name.
  const bool other = !add.name.empty() && add.name != reply->name;
  return other ? Objection::other_name : Objection::none;
}

void ControlRequests::probed(std::uint64_t sequence,
                             const Result<wire::ProbeReply>& reply) noexcept {
  Request* request = requests_.find(sequence);
  if (request == nullptr || !request->held) return;
  const Code refused = reply ? Code::ok : reply.error().code;
  if (refused == Code::unauthenticated || refused == Code::unsupported) {
    // Somebody answers, so the address is right: the reason says what to correct.
    return requests_.take(sequence)->what.responder.fail(Error{refused, reply.error().what, 0});
  }
  auto& add = std::get<AddMember>(std::get<Change>(request->what.what).what);
  const Objection wrong = objection_to(add, reply);
  if (wrong != Objection::none) return settle(sequence, ControlRefusal{Refusal::none, wrong});
  add.incarnation = reply->self.incarnation;
  if (add.name.empty()) add.name = reply->name;
  const std::string& client = reply->client_address;
  if (add.client_addresses.empty() && valid_address(client)) add.client_addresses = {client};
  request->held = false;
  route(sequence);
}

// Gives it to this node as the leader, to another one, or lets it wait for one.
void ControlRequests::route(std::uint64_t sequence) noexcept {
  Consensus& consensus = parts_.consensus;
  Request* request = requests_.find(sequence);
  ASPEN_ASSERT(request != nullptr);
  ASPEN_ASSERT(request->waits());
  if (!consensus.core.has_value() || parts_.place.identity.removed) return;
  const raft::SoftState soft = consensus.core->soft();
  if (soft.leader.value == 0) return;
  const auth::PolicyPtr policy = parts_.policy.current();
  const Result<void> allowed =
      auth::authorize(*policy, request->what.caller.get(), {.admin = true});
  if (!allowed) return requests_.take(sequence)->what.responder.fail(allowed.error());
  request->given = soft.term;
  if (soft.role == raft::RoleState::leader) {
    auto outcome = parts_.service.serve({NodeId(), consensus.boot, sequence}, request->what.what);
    if (outcome) settle(sequence, std::move(*outcome));
    return;
  }
  const wire::Control control{consensus.boot, sequence, to_ms(request->deadline - consensus.now()),
                              request->what.what, policy->enabled()};
  consensus.cast(soft.leader, wire::cast_control, wire::encode(control));
}

void ControlRequests::route_waiting() noexcept {
  for (const std::uint64_t sequence : requests_.waiting()) route(sequence);
}

void ControlRequests::settle(std::uint64_t sequence, ControlService::Outcome outcome) noexcept {
  Request* request = requests_.find(sequence);
  if (request == nullptr) return;  // it timed out
  if (const auto* refusal = std::get_if<ControlRefusal>(&outcome)) {
    if (passes(*refusal, request->what.what)) {
      // Routed again at the next publication, or when a leader is known.
      request->given = Term();
      request->held = false;
      request->what.last_refusal = *refusal;
      return;
    }
    return requests_.take(sequence)->what.responder.fail(membership::error_of(*refusal));
  }
  Asked asked = std::move(requests_.take(sequence)->what);
  const bool transfers = std::holds_alternative<TransferRequest>(asked.what);
  if (transfers != std::holds_alternative<TransferResult>(outcome)) {
    return asked.responder.fail(error_control_unknown);  // the answer to something else
  }
  ControlAnswer answer{parts_.place.header(parts_.consensus.soft.term), {}};
  if (transfers) {
    answer.result = std::get<TransferResult>(outcome);
  } else {
    answer.result = std::get<Changed>(std::move(outcome));
  }
  asked.responder.reply(std::move(answer));
}

// The answer of a leader that hands over may be lost on its way; the new leader is known all the
// same.
void ControlRequests::note_leader() noexcept {
  const raft::SoftState& soft = parts_.consensus.soft;
  if (soft.leader.value == 0) return;
  const auto done = requests_.numbers([&soft](const Request& request) {
    const auto* transfer = std::get_if<TransferRequest>(&request.what.what);
    return transfer != nullptr && transfer->to == soft.leader;
  });
  for (const std::uint64_t sequence : done) {
    settle(sequence, TransferResult{soft.leader, soft.term});
  }
}

void ControlRequests::expire(Instant now) noexcept {
  requests_.expire(now, [this](Request&& request) {
    const auto& last = request.what.last_refusal;
    if (request.given != Term()) return request.what.responder.fail(error_control_unknown);
    if (request.held)
      return request.what.responder.fail(membership::error_of(Objection::not_reached));
    if (last && last->refusal != Refusal::none) {
      return request.what.responder.fail(membership::error_of(*last));
    }
    refuse(std::move(request.what.responder), error_no_leader);
  });
}

void ControlRequests::fail_waiting(const Error& error) noexcept {
  ASPEN_ASSERT(certainly_not_applied(error.code));
  requests_.take_if([](const Request& request) { return request.waits(); },
                    [&](Request&& request) { refuse(std::move(request.what.responder), error); });
}

void ControlRequests::fail_all(const Error& ungiven) noexcept {
  requests_.take_if([](const Request&) { return true; },
                    [&](Request&& request) {
                      const bool given = request.given != Term();
                      request.what.responder.fail(given ? error_ended : ungiven);
                    });
}

}  // namespace aspen::replica
