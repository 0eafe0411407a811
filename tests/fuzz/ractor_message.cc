// What ractor nodes say. Choices: what becomes of the messages that follow, each with its length in
// front. The laws: what is accepted comes back; a handshake ends well for the right digest alone;
// of the actors that a peer tells of only those can be found that it has not ended; however a
// stream is cut, the same frames come out; the arguments of a call come back.
#include <algorithm>

#include "node/actors/ractor/arguments.h"
#include "node/actors/ractor/frame_reader.h"
#include "node/actors/ractor/handshake.h"
#include "node/actors/ractor/peer_actors.h"
#include "node/base/limits.h"
#include "tests/fuzz/pieces.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::ractor_message {
namespace {

using namespace std::string_literals;
using ractor::Handshake;
using ractor::HandshakeSetup;
using ractor::PeerActors;
using ractor::Role;
namespace wire = ractor::wire;

constexpr int comes_back_alone = 0;
constexpr int dials = 1;
constexpr int accepts = 2;
constexpr int tells_of_actors = 3;
constexpr int is_a_stream = 4;
constexpr int are_arguments = 5;
constexpr int choices = 6;

std::string body_of(const wire::Message& message) {
  std::string frame;
  std::visit(
      [&frame]<class M>(const M& one) {
        if constexpr (!std::is_same_v<M, std::monostate>) append_frame(one, frame);
      },
      message);
  return frame.empty() ? frame : frame.substr(wire::frame_head_bytes);
}

// One that every attempt has: the digests of the seeds fit it.
HandshakeSetup setup_of(Role role) {
  return {role, {"b@host", "host:2"}, "cookie", 42, role == Role::dialler ? 7U : 0U};
}

void shake_hands(Handshake& handshake, Reader& in) {
  std::string said;
  while (handshake.phase() < Handshake::Phase::proven && in.left() > 0) {
    const auto message = wire::decode(in.bytes());
    if (!message) return;
    handshake.on_message(*message, said);
    if (handshake.phase() == Handshake::Phase::verdict) handshake.admit(wire::Status::ok, said);
  }
  if (handshake.phase() == Handshake::Phase::refused) {
    ASPEN_ASSERT(handshake.error().code != Code::ok);
  }
  if (handshake.phase() == Handshake::Phase::proven) {
    ASPEN_ASSERT(!handshake.peer().name.empty());
    ASPEN_ASSERT(handshake.peer().name != "b@host");
  }
}

void keep_actors(Reader& in) {
  PeerActors actors;
  while (in.left() > 0) {
    const auto message = wire::decode(in.bytes());
    if (!message) return;
    if (const auto* spawned = std::get_if<wire::Spawn>(&*message)) {
      if (!actors.spawn(*spawned)) return;
    }
    if (const auto* joined = std::get_if<wire::Join>(&*message)) {
      if (!actors.join(*joined)) return;
      const bool found = !actors.find({{}, joined->group, joined->scope}).empty();
      if (!joined->actors.empty()) ASPEN_ASSERT(found);
    }
    if (const auto* left = std::get_if<wire::Leave>(&*message)) {
      actors.leave(*left);
      if (left->group.empty()) continue;
      for (const auto& known : actors.find({{}, left->group, left->scope})) {
        ASPEN_ASSERT(std::ranges::count(left->actors, known.pid, &wire::Actor::pid) == 0);
      }
    }
    if (const auto* ended = std::get_if<wire::Terminate>(&*message)) {
      actors.terminate(*ended);
      for (const std::uint64_t pid : ended->pids) ASPEN_ASSERT(!actors.has(pid));
    }
  }
}

std::vector<std::string> frames_of(std::string_view bytes, std::size_t piece_bytes) {
  constexpr std::size_t body_bytes_max = 1024;
  ractor::FrameReader reader(body_bytes_max);
  Pieces stream(bytes, piece_bytes);
  std::vector<std::string> bodies;
  for (auto body = reader.front(); body.has_value(); body = reader.front()) {
    if (body->has_value()) {
      bodies.emplace_back(**body);
      reader.pop();
    } else if (reader.fill(stream).value().bytes == 0) {
      break;
    }
  }
  return bodies;
}

void check_stream(Reader& in) {
  const std::size_t piece_bytes = std::size_t{in.u8()} + 1;
  ASPEN_ASSERT(frames_of(in.rest(), piece_bytes) == frames_of(in.rest(), SIZE_MAX));
}

void check_arguments(std::string_view bytes) {
  ractor::ArgumentReader in(bytes);
  const auto number = in.number<std::uint32_t>();
  const std::string_view text = in.text();
  if (in.done()) ASPEN_ASSERT(ractor::ArgumentWriter().number(number).text(text).take() == bytes);
}

void attempt(std::string_view text) {
  Reader in(text);
  const int choice = in.u8() % choices;
  if (choice == is_a_stream) return check_stream(in);
  if (choice == are_arguments) return check_arguments(in.rest());
  if (choice == comes_back_alone) {
    comes_back(
        in.rest(), [](std::string_view body) { return wire::decode(body); }, body_of);
    return;
  }
  if (choice == tells_of_actors) return keep_actors(in);
  Handshake handshake(setup_of(choice == dials ? Role::dialler : Role::acceptor));
  shake_hands(handshake, in);
}

std::string listed(std::initializer_list<wire::Message> messages) {
  Writer out;
  for (const wire::Message& message : messages) out.bytes(body_of(message));
  return out.take();
}

std::vector<std::string> seeds() {
  // Of the challenge 42 and the cookie.
  const std::string digest =
      "\x14\x3e\x00\xd9\xd3\xb3\x1d\x9d\x24\x45\x2f\x85\xac\x04\x44\x89"
      "\x53\x08\x1a\x02\xed\x02\x27\x2e\x59\x2c\x5b\x13\xcd\x42\x2e\xf7"s;
  const std::vector<wire::Actor> actors{{1, "echo"}, {300, std::nullopt}};
  // Arguments have their lengths in front as frames have.
  const std::string arguments = ractor::ArgumentWriter().number(7U).text("name").take();
  return {
      input_of({is_a_stream, 2}, arguments),
      input_of({are_arguments}, arguments),
      input_of({comes_back_alone}, body_of(wire::Call{1, "what", 2, 1000, "Echo", "metadata"})),
      input_of({comes_back_alone}, body_of(wire::Nodes{{{"a@host", {}, "host:1"}}})),
      input_of({dials}, listed({wire::ServerStatus{0}, wire::Challenge{"a@host", {}, 9, "host:1"},
                                wire::ChallengeAck{digest}})),
      input_of({accepts},
               listed({wire::Name{"a@host", {}, "host:1", 5}, wire::ChallengeReply{9, digest}})),
      input_of({tells_of_actors},
               listed({wire::Spawn{actors}, wire::Join{"group", actors, "scope"},
                       wire::Leave{"group", {{1, "echo"}}, "scope"}, wire::Terminate{{1, 300}}}))};
}

// An actor of two bytes is an entry of a list; a stream is read into a buffer.
const Target target{"ractor_message", seeds, attempt, {256, 2 * limits::link_read_bytes}};

}  // namespace
}  // namespace aspen::fuzz::ractor_message
