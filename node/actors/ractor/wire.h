// What ractor_cluster 0.16 sends: every message of its schemas (auth.proto, node.proto,
// control.proto), and the frame around it: eight bytes of length, the most significant first, then
// a NetworkMessage, which holds one of three parts, which holds one message.
//
// Views refer to the frame that was decoded, or to what the sender encodes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/actors/ractor/fields.h"
#include "node/base/error.h"

namespace aspen::ractor::wire {

inline constexpr std::size_t frame_head_bytes = 8;

enum class Part : std::uint8_t { auth = 1, node = 2, control = 3 };

// ---- auth: both sides prove that they know the cookie

struct Flags {
  std::uint32_t version = 0;
  static void fields(auto& self, auto& each) { each.number(1, self.version); }
};
inline constexpr Flags own_flags{1};

// Who dials.
struct Name {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 1;
  std::string_view name;  // node@host
  Flags flags;
  std::string_view address;      // host:port
  std::uint64_t connection = 0;  // drawn by the dialler; 0: a version that has none
  static void fields(auto& self, auto& each) {
    each.text(1, self.name);
    each.message(2, self.flags);
    each.text(3, self.address);
    each.number(4, self.connection);
  }
};

// Whether the acceptor goes on.
enum class Status : std::uint32_t {
  ok = 0,
  ok_simultaneous = 1,  // and will end another one for it
  not_ok = 2,           // another one stays
  not_allowed = 3,
  alive = 4,  // another one exists: the dialler is asked whether it insists
};
struct ServerStatus {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 2;
  std::uint32_t status = 0;
  static void fields(auto& self, auto& each) { each.number(1, self.status); }
};
struct ClientStatus {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 3;
  bool status = false;
  static void fields(auto& self, auto& each) { each.number(1, self.status); }
};

struct Challenge {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 4;
  std::string_view name;
  Flags flags;
  std::uint32_t challenge = 0;
  std::string_view address;
  static void fields(auto& self, auto& each) {
    each.text(1, self.name);
    each.message(2, self.flags);
    each.number(3, self.challenge);
    each.text(4, self.address);
  }
};
struct ChallengeReply {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 5;
  std::uint32_t challenge = 0;  // for the acceptor
  std::string_view digest;      // of the acceptor's
  static void fields(auto& self, auto& each) {
    each.number(1, self.challenge);
    each.bytes(2, self.digest);
  }
};
struct ChallengeAck {
  static constexpr Part part = Part::auth;
  static constexpr unsigned number = 6;
  std::string_view digest;
  static void fields(auto& self, auto& each) { each.bytes(1, self.digest); }
};

// ---- node: from actor to actor

struct Cast {
  static constexpr Part part = Part::node;
  static constexpr unsigned number = 1;
  std::uint64_t to = 0;
  std::string_view arguments;
  std::string_view variant;
  std::optional<std::string_view> metadata;
  static void fields(auto& self, auto& each) {
    each.number(1, self.to);
    each.bytes(2, self.arguments);
    each.text(3, self.variant);
    each.bytes(6, self.metadata);
  }
};
struct Call {
  static constexpr Part part = Part::node;
  static constexpr unsigned number = 2;
  std::uint64_t to = 0;
  std::string_view arguments;
  std::uint64_t tag = 0;
  std::optional<std::uint64_t> timeout_ms;
  std::string_view variant;
  std::optional<std::string_view> metadata;
  static void fields(auto& self, auto& each) {
    each.number(1, self.to);
    each.bytes(2, self.arguments);
    each.number(3, self.tag);
    each.number(4, self.timeout_ms);
    each.text(5, self.variant);
    each.bytes(6, self.metadata);
  }
};
struct Reply {
  static constexpr Part part = Part::node;
  static constexpr unsigned number = 3;
  std::uint64_t to = 0;  // whom the call was for
  std::uint64_t tag = 0;
  std::string_view value;
  static void fields(auto& self, auto& each) {
    each.number(1, self.to);
    each.number(2, self.tag);
    each.bytes(3, self.value);
  }
};

// ---- control: which actors there are, and whether anybody is

struct Actor {
  std::uint64_t pid = 0;
  std::optional<std::string_view> name;
  static void fields(auto& self, auto& each) {
    each.number(1, self.pid);
    each.text(2, self.name);
  }
};
struct Spawn {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 1;
  std::vector<Actor> actors;
  static void fields(auto& self, auto& each) { each.list(1, self.actors); }
};
struct Terminate {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 2;
  std::vector<std::uint64_t> pids;
  static void fields(auto& self, auto& each) { each.numbers(1, self.pids); }
};

struct Ping {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 3;
  std::optional<std::string_view> timestamp;  // the sender's; who answers sends it back
  static void fields(auto& self, auto& each) { each.bytes(1, self.timestamp); }
};
struct Pong {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 4;
  std::optional<std::string_view> timestamp;
  static void fields(auto& self, auto& each) { each.bytes(1, self.timestamp); }
};

struct Join {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 5;
  std::string_view group;
  std::vector<Actor> actors;
  std::string_view scope;
  static void fields(auto& self, auto& each) {
    each.text(1, self.group);
    each.list(2, self.actors);
    each.text(3, self.scope);
  }
};
struct Leave {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 6;
  std::string_view group;
  std::vector<Actor> actors;
  std::string_view scope;
  static void fields(auto& self, auto& each) { Join::fields(self, each); }
};

// Asks for the other nodes that the receiver is linked with; a node in transitive mode dials them.
struct ListNodes {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 7;
  Name from;
  static void fields(auto& self, auto& each) { Name::fields(self.from, each); }
};
struct Nodes {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 8;
  std::vector<Name> nodes;
  static void fields(auto& self, auto& each) { each.list(1, self.nodes); }
};

// All that was there at the beginning has been told.
struct Ready {
  static constexpr Part part = Part::control;
  static constexpr unsigned number = 9;
  static void fields(auto& /*self*/, auto& /*each*/) {}
};

// ---- frames

// The first alternative: a message that a later version may know.
using Message = std::variant<std::monostate, Name, ServerStatus, ClientStatus, Challenge,
                             ChallengeReply, ChallengeAck, Cast, Call, Reply, Spawn, Terminate,
                             Ping, Pong, Join, Leave, ListNodes, Nodes, Ready>;

// What stands behind the length. Possible errors: invalid_argument; `what` says what is wrong.
[[nodiscard]] Result<Message> decode(std::string_view body);

void append_length(std::uint64_t size_bytes, std::string& out);

template <class M>
void append_frame(const M& message, std::string& out) {
  const std::size_t message_bytes = encoded_bytes(message);
  const std::size_t part_bytes = 1 + varint_bytes(message_bytes) + message_bytes;
  append_length(1 + varint_bytes(part_bytes) + part_bytes, out);
  Output output(out);
  output.block(static_cast<unsigned>(M::part), part_bytes);
  output.block(M::number, message_bytes);
  M::fields(message, output);
}

}  // namespace aspen::ractor::wire
