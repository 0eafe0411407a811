// A program's node among others: its actors find those of other nodes and speak with them as with
// their own.
//
//   remote::Node node({transport, authenticator, entropy, log, telemetry},
//                     {.name = "one", .address = "10.0.0.1:7000", .peers = {"10.0.0.2:7000"}});
//   actor::ThreadSystem system({.pollers = {&transport}});
//   node.start(system);
//
//   node.expose("counter", counter);                                     there
//   const auto counter = node.find<ProtocolOf<Counter>>("counter");      here
//   counter->tell(Add{42});
//
// The ref is one like any other: context.ask, watch and wait_for_capacity, scatter_gather() and
// process groups work on it. Messages declare nothing, or their fields in one line (fields.h). What
// is told arrives once and in order, through lost links too, or is reported to on_undelivered; what
// is asked is answered.
//
// Owner: the program; it outlives the System that it is started in, and so do the NodeDeps.
// Threads: any, but for the constructor and start(). actors/tcp_node has all of it in one object.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/links/node_server.h"
#include "node/actors/remote/hub.h"
#include "node/actors/remote/remote_ref.h"
#include "node/actors/remote/switchboard.h"
#include "node/actors/runtime/system.h"

namespace aspen::remote {

struct NodeOptions {
  std::string name;  // for people: in events, and to find `actor@name`
  // host:port at which other nodes reach this one. No two nodes have the same. Empty: none can, and
  // this node is linked with those that it dials, or that streams lead to.
  std::string address = {};
  std::string listen_address = {};      // empty: the same
  std::vector<std::string> peers = {};  // addresses; one of a running cluster is enough
  DiscoveryMode discovery = DiscoveryMode::automatic;
  // So many nodes are linked with each other. Of more, each is linked with some ten, and for a
  // while with those that its actors speak with. All nodes have to agree on it.
  std::size_t mesh_max = 64;
  // A node that is away for so long is given up: what waited for it is answered and reported.
  Duration failure_timeout = std::chrono::seconds(10);
  SessionLimits limits = {};
  // Both are called on the thread of the transport, and must not block. Without the second there
  // are lines in the log.
  std::function<void(const NodeEvent&)> on_event = {};
  std::function<void(const UndeliveredEvent&)> on_undelivered = {};
  cluster::LinkTiming timing = {};
  // When its System stops, the node waits up to this long for other nodes to acknowledge what was
  // sent to them. What is left then is reported to on_undelivered.
  Duration linger = std::chrono::seconds(5);
  // Admits peers that prove nothing: a node without a secret may then use brought streams and,
  // without certificates too, addresses beyond loopback.
  bool insecure_peers = false;
  // Those of `peers` whose key the transport checks (dial_rule.h). quic_transport() adds its pins.
  std::vector<std::string> pinned_peers = {};
};

struct NodeDeps {
  Transport& transport;
  const Authenticator& authenticator;  // nodes of one cluster have the same secret
  Entropy& entropy;
  LogSink& log;
  Telemetry& telemetry;
  bool transport_authenticates = false;  // it admits only nodes of the cluster, as mutual TLS does
  bool transport_encrypts = false;       // every connection, so a gossiped address is no downgrade
};

// The state that node/actors/durable keeps for a node.
class Hosting {
 public:
  virtual ~Hosting() = default;
  virtual void stop() = 0;
};

class Node {
 public:
  Node(NodeDeps deps, NodeOptions options);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Once, before the actors that use it are spawned: they stop first then, and what they send is
  // still delivered. `worker` is the one whose poller serves the transport.
  // Possible errors: invalid_argument (a name, an address, or no credential beyond loopback), those
  // of System::spawn.
  Result<void> start(actor::System& system, std::size_t worker = 0);

  // A stream that the program brings, such as a pipe to a child process, becomes the link to the
  // node at its other end, which is to accept() it. `make` is called on the thread of the
  // transport, where the stream is used. Events tell what becomes of it: after `disconnected`
  // another one may be brought, and nothing is lost in between. Precondition: started. Possible
  // errors: invalid_argument (the node has no secret: certificates do not cover such a stream),
  // overloaded, not_found (the System has stopped).
  using MakeStream = std::function<Result<std::unique_ptr<Stream>>()>;
  Result<void> connect(MakeStream make) {
    return bring({std::move(make), cluster::LinkRole::dialler});
  }
  Result<void> accept(MakeStream make) {
    return bring({std::move(make), cluster::LinkRole::acceptor});
  }

  // Others find the actor by this name until it has ended. Possible errors: already_exists,
  // invalid_argument (the name), not_found (an empty ref), unsupported (it is on another node, or
  // none of its messages is serializable).
  template <class P>
  Result<void> expose(const std::string& name, const actor::Ref<P>& actor) {
    return look(board_.directory().expose(name, actor.any(), speaker_of<P>));
  }
  // From now on a process group has the same members that speak P on all nodes that share it. A
  // name with a scope, such as "eu/kv", is a group of its own. Possible errors: invalid_argument
  // (the name), already_exists (it is shared with another protocol), unsupported (as expose()).
  template <class P>
  Result<void> share(const std::string& group) {
    return look(board_.directory().share(group, speaker_of<P>));
  }

  // An actor that is exposed by this name on any node, or on that one of `name@node`; waits until
  // there is one, as System::ask() does. Possible errors: not_found (there was none in that time),
  // failed_precondition (it speaks another protocol), unauthenticated (all peers refuse this node's
  // secret or certificate), unsupported (no message of P is serializable).
  template <class P>
  [[nodiscard]] Result<actor::Ref<P>> find(std::string name,
                                           SaturatedDuration timeout = std::chrono::seconds(5)) {
    ASPEN_ASSERT(system_ != nullptr);
    return typed<P>(
        system_->ask(hub_, Search{std::move(name), &speaker_of<P>, timeout}, timeout + grace));
  }
  // The same for an actor: `continuation(A& self, Result<Ref<P>>&&, Context<A>&)` runs once.
  // Possible errors: as Context::ask().
  template <class P, class A, class F>
  Result<void> find(const actor::Context<A>& context, std::string name, SaturatedDuration timeout,
                    F continuation) {
    return context.ask(hub_, Search{std::move(name), &speaker_of<P>, timeout}, timeout + grace,
                       [then = std::move(continuation)](A& self, Result<actor::AnyRef>&& found,
                                                        actor::Context<A>& own) mutable {
                         then(self, typed<P>(std::move(found)), own);
                       });
  }

  // Durable actors. node/actors/durable/durable.h describes these calls and their errors.
  template <class E, class... Args>
  Result<void> host(const std::string& name, Args... args) {
    return E::host_on(*this, name, std::move(args)...);
  }
  template <class E>
  Result<void> proxy(const std::string& name) {
    return E::proxy_on(*this, name);
  }
  template <class E>
  [[nodiscard]] auto entity(std::string key = {}) {
    return E::entity_on(*this, std::move(key));
  }
  // Hands this node's entities to the other hosts. Blocks like System::ask().
  void stop_hosting() {
    if (hosting_ != nullptr) hosting_->stop();
  }
  // For node/actors/durable. `system` is null before start().
  struct Internals {
    actor::System* system;
    const NodeDeps& deps;
    std::unique_ptr<Hosting>& hosting;
  };
  [[nodiscard]] Internals internals() noexcept { return {system_, deps_, hosting_}; }

  // This node, then all others that it knows, sorted by name. Waits as System::ask() does, and has
  // its errors. Precondition: started.
  [[nodiscard]] Result<std::vector<NodeInfo>> nodes();
  // The same for an actor: `continuation(A& self, Result<std::vector<NodeInfo>>&&, Context<A>&)`
  // runs once. Possible errors: as Context::ask().
  template <class A, class F>
  Result<void> nodes(const actor::Context<A>& context, F continuation) {
    return context.ask(hub_, ListNodes{}, list_timeout, std::move(continuation));
  }

  // At any time. `callback` gets `ready` for each node that is connected already, then every event.
  // It is called on the thread of the transport, and must not block.
  Subscription subscribe(std::function<void(const NodeEvent&)> callback);
  // The same as messages to a local actor, until it has ended; they do not count against its
  // mailbox_capacity. Subscribing again, as after a restart, replaces the former subscription.
  // Possible errors: invalid_argument (the ref is empty or remote).
  template <class P>
  requires actor::AcceptedBy<NodeEvent, P> Result<void> subscribe(const actor::Ref<P>& subscriber) {
    const actor::Address to = subscriber.address();
    if (to.endpoint == nullptr) {
      return fail(Code::invalid_argument, "only a local actor can subscribe to node events");
    }
    const auto tell = [to](const NodeEvent& event) {
      to.endpoint->push(actor::make_notice<P>(to, NodeEvent(event)));
    };
    board_.subscribe(std::make_shared<Subscriber>(tell, to));
    return {};
  }

 private:
  static constexpr Duration list_timeout = std::chrono::seconds(5);
  // The hub's own answer comes first.
  static constexpr Duration grace = std::chrono::seconds(1);

  template <class P>
  [[nodiscard]] static Result<actor::Ref<P>> typed(Result<actor::AnyRef>&& found) {
    if (!found) return tl::unexpected<Error>(found.error());
    return actor::Ref<P>(*found);
  }
  Result<void> bring(cluster::UseStream stream);
  Result<void> look(Result<void> done) noexcept;
  void connect_handlers();

  NodeDeps deps_;
  NodeOptions options_;
  cluster::NodeMemory memory_;
  Switchboard board_;
  actor::System* system_ = nullptr;
  HubRef hub_;
  std::unique_ptr<Hosting> hosting_;
};

}  // namespace aspen::remote
