// What a Node's peers say once they have proved themselves, and what is said to them.
#include <algorithm>
#include <utility>

#include "node/actors/ractor/node.h"
#include "node/base/assert.h"
#include "node/base/utf8.h"

namespace aspen::ractor {

namespace {

// How long an actor of this process may take when the caller sets no limit.
constexpr std::uint64_t answer_ms_max = 3'600'000;
constexpr Duration room_wait_max = std::chrono::seconds(1);
// Of a frame around what actors say.
constexpr std::size_t frame_head_bytes_max = 128;

}  // namespace

bool Node::take(Session& session, const wire::Message& message, Ctx& context) {
  if (!session.is_open()) {
    on_handshake(session, message);
  } else if (const auto* cast = std::get_if<wire::Cast>(&message)) {
    return deliver(session, *cast, context);
  } else if (const auto* call = std::get_if<wire::Call>(&message)) {
    return deliver(session, *call, context);
  } else if (const auto* reply = std::get_if<wire::Reply>(&message)) {
    on_reply(session, *reply);
  } else {
    on_control(session, message);
  }
  return session.phase() != Session::Phase::over;
}

// ---- to actors of this process

bool Node::deliver(Session& session, const wire::Cast& cast, Ctx& context) {
  const auto to = exposed_.find(cast.to);
  if (to == exposed_.end()) {
    ++undelivered_;
    return true;
  }
  const ActorRef& actor = to->second.actor;
  const Result<void> told =
      actor.tell(Cast{std::string(cast.variant), std::string(cast.arguments)});
  return told.has_value() || !wait_for_room(session, actor, told.error(), context);
}

bool Node::deliver(Session& session, const wire::Call& call, Ctx& context) {
  const auto to = exposed_.find(call.to);
  if (to == exposed_.end()) {
    ++undelivered_;
    return true;
  }
  const ActorRef& actor = to->second.actor;
  const std::uint64_t timeout_ms = std::min(call.timeout_ms.value_or(answer_ms_max), answer_ms_max);
  const Result<void> asked =
      context.ask(actor, Call{std::string(call.variant), std::string(call.arguments)},
                  std::chrono::milliseconds(timeout_ms),
                  [number = session.number(), pid = call.to, tag = call.tag](
                      Node& self, Result<std::string>&& value, Ctx& own) {
                    self.now_ = own.now();
                    self.answer(number, {pid, tag, {}}, value);
                  });
  return asked.has_value() || !wait_for_room(session, actor, asked.error(), context);
}

bool Node::wait_for_room(Session& session, const ActorRef& actor, Error error, Ctx& context) {
  if (error.code != Code::overloaded) {
    ++undelivered_;
    return false;
  }
  session.stalled = true;
  // If this too is too much, the next tick goes on.
  static_cast<void>(context.wait_for_capacity(
      actor, room_wait_max,
      [number = session.number()](Node& self, Result<void>&&, Ctx&) { self.resume(number); }));
  return true;
}

void Node::resume(SessionNumber number) {
  Session* session = find_session(number);
  if (session == nullptr || !std::exchange(session->stalled, false)) return;
  session->readable = true;
}

void Node::answer(SessionNumber number, wire::Reply reply, const Result<std::string>& answer) {
  Session* session = find_session(number);
  if (session == nullptr) return;
  const std::size_t size_bytes = answer ? answer->size() + frame_head_bytes_max : 0;
  if (!answer || size_bytes > options_.frame_bytes_max) {
    ++unanswered_;
    return;
  }
  if (session->queued_bytes() + size_bytes > answers_bytes_max) {
    return end_session(*session, {Code::overloaded, "the peer is not reading its replies"});
  }
  reply.value = *answer;
  session->send(reply);
}

// ---- to actors of peers

Result<Session*> Node::route(const ActorId& to, std::string_view variant,
                             std::size_t size_bytes) noexcept {
  Session* session = find_session(to.session);
  if (session == nullptr || !session->is_open() || !session->actors.has(to.pid)) {
    return fail(Code::not_found, "no such actor");
  }
  size_bytes += variant.size() + frame_head_bytes_max;
  if (!is_valid_utf8(variant) || size_bytes > options_.frame_bytes_max) {
    return fail(Code::invalid_argument, "the variant is not UTF-8, or the arguments are too large",
                size_bytes);
  }
  if (session->queued_bytes() + size_bytes > queue_bytes_max) {
    return fail(Code::overloaded, "the send queue to the peer is full");
  }
  return session;
}

void Node::on(SendCast&& message, Ctx& context) noexcept {
  now_ = context.now();
  const Cast& cast = message.cast;
  const Result<Session*> session = route(message.to, cast.variant, cast.arguments.size());
  if (session) {
    (*session)->send(wire::Cast{message.to.pid, cast.arguments, cast.variant, std::nullopt});
  } else {
    ++casts_unsent_;
  }
}

void Node::on(SendCall&& message, actor::Responder<std::string>&& responder,
              Ctx& context) noexcept {
  now_ = context.now();
  const Call& call = message.call;
  const Result<Session*> route_there = route(message.to, call.variant, call.arguments.size());
  if (!route_there) return responder.fail(route_there.error());
  Session& session = **route_there;
  if (session.calls.size() >= calls_max) {
    return responder.fail({Code::overloaded, "too many pending calls to the peer"});
  }
  const std::uint64_t tag = ++session.last_tag;
  const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(message.timeout);
  session.send(wire::Call{message.to.pid, call.arguments, tag,
                          static_cast<std::uint64_t>(timeout.count()), call.variant, std::nullopt});
  session.calls.emplace(tag,
                        OpenCall{message.to.pid, now_ + message.timeout, std::move(responder)});
}

void Node::on_reply(Session& session, const wire::Reply& reply) {
  const auto call = session.calls.find(reply.tag);
  // It comes too late, or from nobody who was asked.
  if (call == session.calls.end() || call->second.to != reply.to) return;
  call->second.responder.reply(std::string(reply.value));
  session.calls.erase(call);
}

std::vector<Found> Node::on(Find&& wanted, Ctx& context) noexcept {
  now_ = context.now();
  std::vector<Found> found;
  for (const auto& [number, session] : sessions_) {
    if (!session->is_open()) continue;
    for (const PeerActors::Known& known :
         session->actors.find({wanted.name, wanted.group.name, wanted.group.scope})) {
      found.push_back({{number, known.pid}, std::string(known.name), session->peer().name});
    }
  }
  return found;
}

// ---- what peers say of themselves

void Node::on_groups(Session& session, const Result<void>& taken) {
  if (!taken) return end_session(session, taken.error());
  if (session.synced) emit(Event::Kind::groups_changed, session);
}

void Node::list_nodes(Session& session) {
  wire::Nodes others;
  for (const auto& [number, other] : sessions_) {
    const NodeName& peer = other->peer();
    if (!other->is_open() || peer.name == session.peer().name) continue;
    others.nodes.push_back({peer.name, wire::own_flags, peer.address});
  }
  session.send(others);
}

void Node::on_control(Session& session, const wire::Message& message) {
  ASPEN_ASSERT(session.is_open());
  if (const auto* ping = std::get_if<wire::Ping>(&message)) {
    session.send(wire::Pong{ping->timestamp});
  } else if (const auto* spawned = std::get_if<wire::Spawn>(&message)) {
    const Result<void> taken = session.actors.spawn(*spawned);
    if (!taken) end_session(session, taken.error());
  } else if (const auto* joined = std::get_if<wire::Join>(&message)) {
    on_groups(session, session.actors.join(*joined));
  } else if (const auto* left = std::get_if<wire::Leave>(&message)) {
    session.actors.leave(*left);
    on_groups(session, {});
  } else if (const auto* ended = std::get_if<wire::Terminate>(&message)) {
    session.actors.terminate(*ended);
    session.fail_calls({Code::connection_lost, "the actor has terminated"},
                       [&](const OpenCall& call) { return !session.actors.has(call.to); });
    on_groups(session, {});
  } else if (std::holds_alternative<wire::ListNodes>(message)) {
    list_nodes(session);
  } else if (std::holds_alternative<wire::Ready>(message)) {
    if (!std::exchange(session.synced, true)) emit(Event::Kind::ready, session);
  }
  // Everything else tells this node nothing: a pong has been heard, and what belongs to the
  // handshake changes nothing after it.
}

}  // namespace aspen::ractor
