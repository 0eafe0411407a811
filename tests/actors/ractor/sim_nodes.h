// Nodes of a ractor cluster on a simulated network under virtual time, each with an actor that does
// what the Rust peer's does.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/ractor/arguments.h"
#include "node/actors/ractor/node.h"
#include "node/actors/ractor/remote_actor.h"
#include "node/actors/runtime/sim_system.h"
#include "node/actors/sim/sim_entropy.h"
#include "node/actors/sim/sim_transport.h"

namespace aspen::ractor {

// Answers "Echo" with its argument and "Total" with the sum of all "Count"; keeps who asks "Wait".
struct Echo : actor::Actor<Echo, Cast, Call> {
  std::uint64_t total = 0;
  std::vector<actor::Responder<std::string>> waiting;

  void on(Cast cast) {
    ArgumentReader arguments(cast.arguments);
    if (cast.variant == "Count") total += arguments.number<std::uint64_t>();
  }
  void on(Call call, actor::Responder<std::string> responder, actor::Context<Echo>& context) {
    if (call.variant == "Echo") responder.reply(std::string(ArgumentReader(call.arguments).text()));
    if (call.variant == "Total") responder.reply(number_bytes(total));
    if (call.variant == "Wait") waiting.push_back(std::move(responder));
    if (call.variant == "Stop") context.stop();
  }
};

class SimPeer {
 public:
  SimPeer(actor::SimWorld& world, sim::SimNetwork& network, std::string name)
      : system({.seed = 1}, world),
        options{.name = name,
                .host = name,
                .cookie = "a cookie of 16 b",
                .listen_address = name + ":1",
                .on_event = [this](const Event& event) { events.push_back(event); }},
        name_(std::move(name)),
        network_(network),
        entropy_(world.split_prng(name_)) {}
  SimPeer(const SimPeer&) = delete;
  SimPeer& operator=(const SimPeer&) = delete;
  ~SimPeer() { system.crash(); }

  void start(std::size_t echo_capacity = 1024) {
    echo = *system.spawn<Echo>(
        {.name = "echo", .restart = actor::Restart::temporary, .mailbox_capacity = echo_capacity});
    options.exposed = {{"echo-" + name_, echo, {{"echo"}}}};
    const NodeDeps deps{carrier ? *carrier : network_.host(name_), entropy_, log_};
    node = *system.spawn_from<Node>({.name = "ractor"},
                                    [deps, this] { return std::make_unique<Node>(deps, options); });
  }

  [[nodiscard]] std::vector<Found> find(const Find& wanted) { return *system.ask(node, wanted); }
  [[nodiscard]] std::size_t count(Event::Kind kind) const {
    return static_cast<std::size_t>(std::ranges::count(events, kind, &Event::kind));
  }

  actor::SimSystem system;
  std::unique_ptr<Transport> carrier;  // instead of the plain network
  NodeOptions options;
  std::vector<Event> events;
  actor::RefTo<Echo> echo;
  NodeRef node;

 private:
  std::string name_;
  sim::SimNetwork& network_;
  sim::SimEntropy entropy_;
  NullLog log_;
};

struct SimPair {
  explicit SimPair(std::uint64_t seed = 1)
      : world(seed),
        network(
            [this](Duration delay, std::function<void()> run) {
              world.schedule(world.now() + delay, std::move(run));
            },
            world.split_prng("network")) {}

  // False if it does not come within the time.
  [[nodiscard]] bool eventually(const std::function<bool()>& condition,
                                Duration longest = std::chrono::seconds(30)) {
    const Instant end = world.now() + longest;
    while (!condition() && world.now() < end) world.run_for(std::chrono::milliseconds(1));
    return condition();
  }
  // b dials a.
  void link() {
    b.options.peers = {"a:1"};
    a.start();
    b.start();
    ASSERT_TRUE(eventually(
        [this] { return a.count(Event::Kind::ready) > 0 && b.count(Event::Kind::ready) > 0; }));
  }

  actor::SimWorld world;
  sim::SimNetwork network;
  SimPeer a{world, network, "a"};
  SimPeer b{world, network, "b"};
};

}  // namespace aspen::ractor
