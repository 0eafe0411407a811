// Node's streams and sessions: from a stream to a peer that has proved itself, and its end.
#include <algorithm>
#include <utility>

#include "node/actors/ractor/node.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::ractor {

namespace {

constexpr std::size_t lines_per_minute_max = 16;

}  // namespace

// ---- streams

Session& Node::add_session(std::unique_ptr<Stream> stream, Role role, std::string address) {
  ASPEN_ASSERT(stream != nullptr);
  HandshakeSetup setup{role, name_, options_.cookie,
                       static_cast<std::uint32_t>(deps_.entropy.u64())};
  while (role == Role::dialler && setup.connection == 0) setup.connection = deps_.entropy.u64();
  const SessionNumber number = ++last_session_;
  auto session = std::make_unique<Session>(
      Session::Start{number, std::move(address), std::move(stream), std::move(setup), now_}, *this);
  return *sessions_.emplace(number, std::move(session)).first->second;
}

void Node::on_accept(std::unique_ptr<Stream> stream) {
  if (accepted_.size() >= strangers_max) return;
  accepted_.push_back(std::move(stream));
  tell_self();
}

void Node::serve_accepted() {
  for (std::unique_ptr<Stream>& stream : std::exchange(accepted_, {})) {
    make_room_for_stranger();
    std::string address = stream->peer_address();
    add_session(std::move(stream), Role::acceptor, std::move(address));
  }
}

// Those who connect and say nothing give way to newer ones: a real peer is done in milliseconds.
void Node::make_room_for_stranger() {
  std::size_t strangers = 0;
  Session* oldest = nullptr;
  for (const auto& [number, session] : sessions_) {
    const bool greets = session->phase() == Session::Phase::greeting;
    if (!greets || session->handshake().role() == Role::dialler) continue;
    ++strangers;
    if (oldest == nullptr) oldest = session.get();
  }
  if (strangers < strangers_max) return;
  ASPEN_ASSERT(oldest != nullptr);
  end_session(*oldest, {Code::overloaded, "too many concurrent handshakes"});
}

void Node::on_session_ready(Session& session) {
  session.unblock();
  session.readable = true;
  tell_self();
}

void Node::read_session(Session& session, Ctx& context) {
  if (session.stalled) return;
  for (std::size_t i = 0; i < limits::link_reads_per_turn_max; ++i) {
    if (!serve_frames(session, context)) return;
    const Result<cluster::Framing::Filled> filled = session.fill(now_);
    if (!filled) return end_session(session, filled.error());
    if (!filled->drained) continue;
    ASPEN_MAYBE(serve_frames(session, context));
    return;
  }
  on_session_ready(session);
}

bool Node::serve_frames(Session& session, Ctx& context) {
  while (session.phase() != Session::Phase::over) {
    const auto front = session.front();
    if (front && !front->has_value()) return true;
    const Result<wire::Message> message =
        front ? wire::decode(**front) : tl::unexpected<Error>(front.error());
    if (!message) {
      end_session(session, message.error());
      return false;
    }
    if (!take(session, *message, context)) return false;
    session.pop(now_);
    if (session.queued_bytes() > answers_bytes_max) {
      end_session(session, {Code::overloaded, "the peer is not reading its replies"});
    }
  }
  return false;
}

void Node::flush_sessions(Ctx& context) {
  for (const auto& [number, session] : sessions_) {
    if (session->phase() == Session::Phase::over || !session->wants_flush()) continue;
    // What the other side said before it closed is still to be read; that finds the end too.
    if (!session->flush(now_)) read_session(*session, context);
  }
}

// ---- who is there

void Node::on_handshake(Session& session, const wire::Message& message) {
  Handshake& handshake = session.handshake();
  const auto* asked = std::get_if<wire::Challenge>(&message);
  const bool own = asked != nullptr && std::ranges::any_of(sessions_, [&](const auto& each) {
                     const Session& other = *each.second;
                     return other.phase() == Session::Phase::greeting && &other != &session &&
                            other.handshake().challenge() == asked->challenge;
                   });
  if (own) {
    return end_session(session,
                       {Code::unauthenticated, "the peer reflected this node's own challenge"});
  }
  handshake.on_message(message, session.out());
  if (handshake.phase() == Handshake::Phase::verdict) {
    handshake.admit(verdict(session), session.out());
  }
  if (handshake.phase() == Handshake::Phase::refused)
    return end_session(session, handshake.error());
  if (handshake.phase() == Handshake::Phase::proven) on_proven(session);
}

std::vector<Candidate> Node::candidates(const Session& session) const {
  std::vector<Candidate> found{session.candidate()};
  for (const auto& [number, other] : sessions_) {
    if (other->is_open() && other->peer().name == session.peer().name) {
      found.push_back(other->candidate());
    }
  }
  return found;
}

wire::Status Node::verdict(const Session& session) const {
  const std::vector<Candidate> all = candidates(session);
  if (all.size() == 1) return wire::Status::ok;
  const std::vector<Candidate> kept = elect(name_.name, session.peer().name, all);
  const bool stays = std::ranges::count(kept, session.number(), &Candidate::number) > 0;
  return stays ? wire::Status::ok_simultaneous : wire::Status::not_ok;
}

void Node::on_proven(Session& session) {
  ASPEN_ASSERT(!session.is_open());
  const std::vector<Candidate> all = candidates(session);
  const std::vector<Candidate> kept = elect(name_.name, session.peer().name, all);
  for (const Candidate& each : all) {
    if (std::ranges::count(kept, each.number, &Candidate::number) > 0) continue;
    end_session(*find_session(each.number),
                {Code::cancelled, "duplicate session: keeping the other session with this peer"});
  }
  const auto open =
      std::ranges::count_if(sessions_, [](const auto& each) { return each.second->is_open(); });
  if (static_cast<std::size_t>(open) >= peers_max) {
    end_session(session, {Code::overloaded, "there are too many peers"});
  }
  if (session.phase() == Session::Phase::over) return;
  session.open(options_.frame_bytes_max);
  for (const auto& [pid, exposed] : exposed_) introduce(session, pid, exposed);
  session.send(wire::Ready{});
}

Session* Node::find_session(SessionNumber number) noexcept {
  const auto found = sessions_.find(number);
  if (found == sessions_.end() || found->second->phase() == Session::Phase::over) return nullptr;
  return found->second.get();
}

// ---- the end

void Node::end_session(Session& session, const Error& error) {
  if (session.phase() == Session::Phase::over) return;
  const bool was_open = session.is_open();
  Error reason = error;
  if (!was_open && error.code == Code::connection_lost) {
    reason.what = "closed during the handshake: check that cookies match and node names differ";
  }
  // A refusal is written before the end; one attempt.
  if (session.wants_flush()) ASPEN_MAYBE(session.flush(now_));
  session.fail_calls({Code::connection_lost, "lost the connection to the peer"},
                     [](const OpenCall&) { return true; });
  session.end();
  for (auto& [address, dial] : dials_) {
    if (dial.session != session.number()) continue;
    if (session.synced) dial.backoff.reset();
    dial.session = 0;
    dial.next = now_ + dial.backoff.next(prng_);
  }
  if (worth_a_line(session, error)) {
    deps_.log.warn(
        component,
        was_open ? "lost the connection to a ractor node"
                 : "cannot establish a session with a ractor node",
        {{"peer", session.peer().name}, {"address", session.address()}, {"error", reason}});
  }
  emit(session.synced ? Event::Kind::lost : Event::Kind::refused, session, reason);
}

bool Node::worth_a_line(const Session& session, const Error& error) {
  // One session too many is in the course of things, and so is this node's own end.
  if (error.code == Code::cancelled || error.code == Code::shutting_down) return false;
  if (session.synced) return true;
  if (now_ - log_minute_ >= std::chrono::minutes(1)) {
    log_minute_ = now_;
    logged_ = 0;
  }
  return ++logged_ <= lines_per_minute_max;
}

}  // namespace aspen::ractor
