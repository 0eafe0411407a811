#include "node/actors/remote/node.h"

#include "node/actors/links/loopback.h"
#include "node/base/assert.h"

namespace aspen::remote {

namespace {

// All nodes that run actors for others; the secret tells clusters apart.
constexpr ClusterId cluster_of_actors{0x61637473'6e6f6465};

cluster::NodeMemory memory_of(const NodeOptions& options, Entropy& entropy) {
  cluster::NodeMemory memory;
  memory.identity.cluster = cluster_of_actors;
  memory.identity.self.id =
      options.address.empty() ? NodeId(entropy.u64() | 1U) : node_id_of(options.address);
  memory.identity.self.incarnation =
      with_format(with_discovery({entropy.u64(), entropy.u64()}, options.discovery));
  memory.identity.name = options.name;
  memory.client_address = options.address;
  return memory;
}

Acquaintance card_of(const cluster::LocalIdentity& identity, const NodeOptions& options) {
  const PeerId& self = identity.self;
  return {self.id.value, options.name, options.address, self.incarnation};
}

}  // namespace

Node::Node(NodeDeps deps, NodeOptions options)
    : deps_(deps),
      options_(std::move(options)),
      memory_(memory_of(options_, deps.entropy)),
      board_(memory_.identity.self,
             Acquaintances(card_of(memory_.identity, options_), options_.peers,
                           {options_.discovery, deps.transport_encrypts, options_.pinned_peers},
                           options_.mesh_max),
             {options_.limits, options_.on_event, options_.on_undelivered}, deps.log) {
  connect_handlers();
}

void Node::connect_handlers() {
  memory_.open = {[this] { return board_.acquaintances().config(board_.now()); },
                  [this](const PeerId& peer, const std::string& name, bool brought) {
                    board_.acquaintances().admit(peer, name, brought, board_.now());
                  },
                  [this](NodeId id) {
                    // The NodeServer's table lags behind a contact's answer.
                    const Member* const member = memory_.members.find(id);
                    return member != nullptr &&
                           board_.acquaintances().may_dial(id, member->peer_address);
                  }};
  memory_.handlers[cast_actors] = [this](const PeerId& from, GroupId, Bytes payload) {
    board_.on_cast(from, payload);
  };
  memory_.unsent_handler = [this](const cluster::Cast& cast) { board_.on_unsent(cast); };
  memory_.subscribers.emplace_back(
      [this](const cluster::NodeEvent& event) { board_.on_link_event(event); });
}

Result<void> Node::start(actor::System& system, std::size_t worker) {
  ASPEN_ASSERT(system_ == nullptr);
  if (!valid_name(options_.name) || options_.name.find('@') != std::string::npos) {
    return fail(Code::invalid_argument, "node name must be 1 to 255 bytes of text without '@'");
  }
  if (!options_.address.empty() && !valid_address(options_.address)) {
    return fail(Code::invalid_argument,
                "node address must be the host:port that other nodes connect to");
  }
  for (const std::string& peer : options_.peers) {
    if (!valid_address(peer)) return fail(Code::invalid_argument, "peer address must be host:port");
  }
  HubOptions hub;
  hub.failure_timeout = options_.failure_timeout;
  hub.linger = options_.linger;
  hub.links.timing = options_.timing;
  hub.links.floor = {.advice =
                         "sends positional messages: build it with release 0.5.0 or later, and "
                         "without the option `format`",
                     .admits = has_named_format};
  hub.links.listen_address =
      options_.listen_address.empty() ? options_.address : options_.listen_address;
  const bool authenticates = deps_.authenticator.secret() || deps_.transport_authenticates;
  if (!authenticates && !options_.insecure_peers &&
      !cluster::stays_on_loopback(hub.links.listen_address, options_.peers)) {
    return fail(Code::invalid_argument,
                "a node beyond loopback needs a secret or certificates; insecure_peers admits "
                "any peer instead");
  }
  const HubDeps deps{
      board_,
      system,
      {deps_.transport, deps_.authenticator, deps_.entropy, deps_.log, deps_.telemetry, memory_}};
  const Result<HubRef> started =
      system.spawn_from<Hub>({.name = "remote",
                              .mailbox_capacity = 65'536,
                              .worker = worker,
                              .stop_deadline = SaturatedDuration(options_.linger) + grace,
                              .drain_on_stop = true},
                             [deps, hub] { return std::make_unique<Hub>(deps, hub); });
  if (!started) return tl::unexpected<Error>(started.error());
  system_ = &system;
  hub_ = *started;
  return {};
}

Result<std::vector<NodeInfo>> Node::nodes() {
  ASPEN_ASSERT(system_ != nullptr);
  return system_->ask(hub_, ListNodes{}, list_timeout);
}

Subscription Node::subscribe(std::function<void(const NodeEvent&)> callback) {
  ASPEN_ASSERT(callback != nullptr);
  auto subscriber = std::make_shared<Subscriber>(std::move(callback));
  board_.subscribe(subscriber);
  return Subscription(std::move(subscriber));
}

Result<void> Node::bring(cluster::UseStream stream) {
  ASPEN_ASSERT(system_ != nullptr);
  ASPEN_ASSERT(stream.make != nullptr);
  if (!deps_.authenticator.secret() && !options_.insecure_peers) {
    return fail(Code::invalid_argument,
                "a custom stream is authenticated only by the secret: give both nodes one");
  }
  return hub_.tell(Bring{std::move(stream)});
}

Result<void> Node::look(Result<void> done) noexcept {
  if (done) board_.look_again();
  return done;
}

}  // namespace aspen::remote
