// Nodes of actors in one thread, for tests: each is a program with a remote::Node of its own, on a
// simulated network under virtual time. The same seed replays a run exactly.
//
//   SimNodes nodes({.seed = 7});
//   SimNode& a = nodes.add("a");
//   SimNode& b = nodes.add("b");
//   a.node().expose("counter", a.system().spawn<Counter>().value());
//   const auto counter = b.node().find<ProtocolOf<Counter>>("counter").value();
//   nodes.cut("a", "b");
//   nodes.run_for(5s);
//   nodes.heal();
//
// Time passes in run_for() and run_until(), and while find() and System::ask() wait.
//
// Owner: the test. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/remote/node.h"
#include "node/actors/runtime/sim_system.h"
#include "node/actors/sim/sim_entropy.h"
#include "node/actors/sim/sim_transport.h"
#include "node/actors/sim/toy_authenticator.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"

namespace aspen::remote {

class SimNode;

struct SimNodeOptions {
  // What the program does first, at each start: it spawns actors and exposes them.
  std::function<void(SimNode&)> program = {};
  NodeOptions node = {};             // SimNodes fills in the name, the address and the peers
  actor::SystemOptions system = {};  // but for the seed
  std::string secret = "secret";     // nodes with another one refuse each other
  // Gets each warning and error of the node as "component: message name=value ...".
  std::function<void(const std::string&)> on_log = {};
};

// It can crash and start again; refs that others have to its actors find nobody then.
class SimNode : private LogSink {
 public:
  SimNode(actor::SimWorld& world, sim::SimNetwork& network, SimNodeOptions its_options);
  SimNode(const SimNode&) = delete;
  SimNode& operator=(const SimNode&) = delete;
  ~SimNode() override { crash(); }

  // Crashes what still runs. Possible errors: those of Node::start().
  [[nodiscard]] Result<void> start();
  void crash();
  // An orderly stop; simulated time passes until it is complete. Precondition: running, not paused.
  void stop();
  [[nodiscard]] bool running() const noexcept { return system_ != nullptr; }

  // Precondition of both: running. They are others after each start.
  [[nodiscard]] Node& node();
  [[nodiscard]] actor::SimSystem& system();

  SimNodeOptions setup;  // of the next start

 private:
  void write(LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<LogField> fields) override;

  actor::SimWorld& world_;
  sim::SimNetwork& network_;
  int starts_ = 0;
  NullTelemetry telemetry_;
  std::unique_ptr<sim::ToyAuthenticator> authenticator_;
  std::unique_ptr<sim::SimEntropy> entropy_;
  std::unique_ptr<Node> node_;  // outlives the system
  std::unique_ptr<actor::SimSystem> system_;
};

struct SimNodesOptions {
  std::uint64_t seed = 1;
  sim::NetworkTuning network = {};  // how long it takes, among others
  bool print_log = false;           // also writes SimNodes::log() to stderr
};

class SimNodes {
 public:
  explicit SimNodes(const SimNodesOptions& options = {});
  SimNodes(const SimNodes&) = delete;
  SimNodes& operator=(const SimNodes&) = delete;
  ~SimNodes();

  // Starts a node, which stays where it is until the end. It finds the others by those that were
  // added first, unless the options name peers; the address of "a" is "a:7000". Preconditions: no
  // other one has the name, and Node::start() takes the options.
  SimNode& add(const std::string& name, SimNodeOptions options = {});
  // Precondition of all that take a name: it was added.
  [[nodiscard]] SimNode& operator[](const std::string& name);
  // Ends all of its actors at once, as a process dies.
  void crash(const std::string& name) { (*this)[name].crash(); }
  // With what it was added with; crashes it if it runs.
  void restart(const std::string& name);

  // Breaks the link of the two in the middle of what is under way, and nothing passes between them
  // until heal(). For a link that only breaks, heal at once.
  void cut(const std::string& a, const std::string& b);
  void heal() { network_.open_all(); }
  // Whole islands, one direction alone, slow ones, flipped bits. A host is called like its node.
  [[nodiscard]] sim::SimNetwork& network() noexcept { return network_; }

  [[nodiscard]] actor::SimWorld& world() noexcept { return world_; }
  void run_for(SaturatedDuration duration) { world_.run_for(duration); }
  // How long it took until `done`; the limit if that did not come.
  Duration run_until(const std::function<bool()>& done, SaturatedDuration limit);

  // The latest 10,000 warnings and errors of all nodes, each after the name of its node.
  [[nodiscard]] const std::deque<std::string>& log() const noexcept { return log_; }

 private:
  bool print_log_;
  std::deque<std::string> log_;
  actor::SimWorld world_;
  sim::SimNetwork network_;
  std::vector<std::string> contacts_;
  std::map<std::string, std::unique_ptr<SimNode>> nodes_;
};

}  // namespace aspen::remote
