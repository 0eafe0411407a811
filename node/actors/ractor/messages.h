// What programs say to ractor actors and hear from them, and what a Node takes and gives.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "node/actors/ractor/election.h"
#include "node/actors/runtime/protocol.h"
#include "node/actors/runtime/ref.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::ractor {

// ---- between actors

// A variant of the receiver's message enum, and its fields (arguments.h). A Call has a reply port
// and is answered with the bytes of its type; an error is silence for the other side, as the
// protocol has no word for one.
struct Cast {
  std::string variant;
  std::string arguments;
};
struct Call {
  using Reply = std::string;
  std::string variant;
  std::string arguments;
};
// What an actor speaks that ractor's actors can talk to.
using ActorProtocol = actor::Protocol<Cast, Call>;
using ActorRef = actor::Ref<ActorProtocol>;

// ---- what a Node shows to its peers

struct Group {
  std::string name;
  std::string scope = "__default_scope__";
};
// An actor of this process, until it has ended for good. It is in the groups all the while.
struct Exposed {
  std::string name;  // no other one has it
  ActorRef actor;
  std::vector<Group> groups = {};
};

// Possible errors: invalid_argument (a text that is empty or not UTF-8), already_exists (the name),
// unsupported (the actor is on another node), overloaded.
struct Expose {
  using Reply = void;
  Exposed exposed;
};

// ---- actors of peers

// It reaches that actor or nobody: not the one that has its pid after a new start.
struct ActorId {
  SessionNumber session = 0;
  std::uint64_t pid = 0;
  friend bool operator==(const ActorId&, const ActorId&) noexcept = default;
};
struct Found {
  ActorId id;
  std::string name;  // may be empty
  std::string node;  // name@host
};
// Those with a name, those in a group, or both. What is empty does not matter.
struct Find {
  using Reply = std::vector<Found>;
  std::string name = {};
  Group group = {};
};

// Lost if the peer is gone or takes nothing; counted. remote_actor.h makes a Ref that sends these.
struct SendCast {
  ActorId to;
  Cast cast;
};
// Possible errors: not_found (no such actor, nothing was sent), invalid_argument (the variant is
// not UTF-8, or too much), overloaded; connection_lost (the actor or its node has ended) and
// timed_out: the outcome is unknown.
struct SendCall {
  using Reply = std::string;
  ActorId to;
  Call call;
  Duration timeout = std::chrono::seconds(10);
};

// ---- events

struct Event {
  enum class Kind : std::uint8_t {
    ready,           // the peer has told of its actors and groups
    groups_changed,  // a member came or went
    lost,            // calls under way have failed; ids of its actors find nobody any more
    refused,         // by either side, before it was ready
  };
  Kind kind = Kind::ready;
  std::string peer;  // name@host; empty if it has not said it
  std::string address;
  Error error;
};

// ---- the Node's own

struct Readable {
  static constexpr actor::Priority priority = actor::Priority::high;
};
struct Tick {
  static constexpr actor::Priority priority = actor::Priority::urgent;
};
struct Ended {
  std::uint64_t pid = 0;
  ActorRef actor;  // what a former instance watched is no news
};

using NodeProtocol = actor::Protocol<Expose, Find, SendCast, SendCall, Readable, Tick, Ended>;
using NodeRef = actor::Ref<NodeProtocol>;

}  // namespace aspen::ractor
