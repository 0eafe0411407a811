// The actor that drives a node's Switchboard: it collects what sessions have to send, looks after
// time, and meets other nodes. Its children are the NodeServer and those who watch the actors that
// other nodes know.
//
// Owner: a Node spawns it, on the worker whose poller serves the transport; permanent. When it
// restarts, links are lost as in a short partition, and searches end with their askers' deadlines.
// When the System stops, it drains until the other nodes have acknowledged what was sent.
// Bounds: searches_max, and those of the Switchboard.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "node/actors/links/node_server.h"
#include "node/actors/remote/switchboard.h"
#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/inspection.h"

namespace aspen::remote {

inline constexpr std::size_t searches_max = 65'536;

// A session has something to send.
struct Collect {
  static constexpr actor::Priority priority = actor::Priority::high;
  Session* session = nullptr;
};
// An actor's mailbox has room for what waits in the session.
struct RoomFor {
  Session* session = nullptr;
  std::uint64_t actor = 0;
};
// Something has changed in the directory, or in a group.
struct Look {};
// An actor that others know has ended.
struct ActorEnded {
  std::uint64_t actor = 0;
  std::size_t witness = 0;
};
// Answers when there is an actor of this name on some node. Possible errors: not_found (there was
// none until the timeout), failed_precondition (it speaks another protocol), unauthenticated (all
// peers refuse this node), unsupported (no message is serializable), overloaded.
struct Search {
  using Reply = actor::AnyRef;
  std::string name;
  const Speaker* speaks = nullptr;
  Duration timeout{};
};
struct ListNodes {
  using Reply = std::vector<NodeInfo>;
};
// For the NodeServer.
struct Bring {
  cluster::UseStream stream;
};
struct HubTick {
  static constexpr actor::Priority priority = actor::Priority::urgent;
};
using HubProtocol =
    actor::Protocol<Collect, RoomFor, Look, ActorEnded, Search, ListNodes, Bring, HubTick>;
using HubRef = actor::Ref<HubProtocol>;

// Any thread. The hub gets it even if its mailbox is full.
template <class M>
void tell_hub(const actor::Address& hub, M&& message) noexcept {
  if (hub.endpoint == nullptr) return;
  hub.endpoint->push(actor::make_notice<HubProtocol>(hub, std::forward<M>(message)));
}

// An actor watches a bounded number of others, so there are as many of these as it takes.
struct Watch {
  std::uint64_t actor = 0;
  actor::AnyRef who;
  std::size_t witness = 0;
};
class Witness final : public actor::Actor<Witness, Watch, ActorEnded> {
 public:
  explicit Witness(HubRef hub) noexcept : hub_(hub.address()) {}
  void on(Watch&& watch, actor::Context<Witness>& context) noexcept;
  void on(ActorEnded&& ended) noexcept { tell_hub(hub_, ended); }

 private:
  actor::Address hub_;
};

struct HubOptions {
  cluster::NodeServerOptions links;
  Duration failure_timeout = std::chrono::seconds(10);
  Duration linger{};
};

// All outlive the actor.
struct HubDeps {
  Switchboard& switchboard;
  actor::System& system;
  cluster::NodeServerDeps links;
};

class Hub final : public actor::Actor<Hub, HubProtocol> {
 public:
  using Ctx = actor::Context<Hub>;
  Hub(HubDeps deps, HubOptions options);

  void pre_start(Ctx& context) noexcept;
  void post_stop(Ctx& context) noexcept;
  void batch_end(Ctx& context) noexcept;
  [[nodiscard]] bool unfinished() const noexcept { return !board_.flush(options_.linger); }
  void describe(actor::Description& of) const;

  void on(Collect&& collect, Ctx& context) noexcept;
  void on(RoomFor&& room, Ctx& context) noexcept;
  void on(Look&&, Ctx& context) noexcept;
  void on(ActorEnded&& ended, Ctx& context) noexcept;
  void on(Search&& search, actor::Responder<actor::AnyRef>&& responder, Ctx& context) noexcept;
  [[nodiscard]] std::vector<NodeInfo> on(ListNodes&&, Ctx& context) noexcept;
  void on(Bring&& bring, Ctx& context) noexcept;
  void on(HubTick&&, Ctx& context) noexcept;

 private:
  struct Waiting {
    Search search;
    Instant deadline;
    actor::Responder<actor::AnyRef> responder;
  };
  struct Watcher {
    actor::RefTo<Witness> ref;
    std::size_t watched = 0;
  };
  using Contact = Acquaintances::Contact;

  void watch_new_actors(Ctx& context);
  void search_again(Instant now);
  // False if the answer has to wait.
  [[nodiscard]] bool try_to_answer(Waiting& waiting);
  void meet_contacts(Ctx& context);
  void get_acquainted(Contact& contact, const wire::ProbeReply& who, Ctx& context);
  void postpone(Contact& contact, const Error& why, Ctx& context);

  HubDeps deps_;
  HubOptions options_;
  Switchboard& board_;
  cluster::NodeRef server_;
  actor::TimerHandle tick_;
  std::vector<Waiting> searches_;
  std::vector<Watcher> witnesses_;
};

}  // namespace aspen::remote
