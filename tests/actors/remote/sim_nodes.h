// The simulated nodes of the product, each with a record of what it was told. They start when the
// test wants it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/remote/sim_nodes.h"

namespace aspen::remote {

using namespace std::chrono_literals;

// One program, which can end and start again.
class SimProgram : public SimNode {
 public:
  SimProgram(actor::SimWorld& world, sim::SimNetwork& network, const std::string& name)
      : SimNode(world, network, {}) {
    options.name = name;
    options.address = name + ":7000";
    options.on_event = [this](const NodeEvent& event) { events.push_back(event); };
    options.on_undelivered = [this](const UndeliveredEvent& note) { undelivered.push_back(note); };
  }

  ~SimProgram() { crash(); }

  void start() { ASSERT_TRUE(try_start()); }
  [[nodiscard]] Result<void> try_start() {
    crash();
    undelivered.clear();
    return SimNode::start();
  }
  [[nodiscard]] std::size_t count(NodeEvent::Kind kind, const std::string& node = {}) const {
    return static_cast<std::size_t>(
        std::count_if(events.begin(), events.end(), [&](const NodeEvent& event) {
          return event.kind == kind && (node.empty() || event.node == node);
        }));
  }

  NodeOptions& options = setup.node;
  std::vector<NodeEvent> events;
  std::vector<UndeliveredEvent> undelivered;
};

// Those called "a", "b" and so on; each has the first one as its peer.
class SimPrograms {
 public:
  explicit SimPrograms(std::uint64_t seed, int programs = 2, sim::NetworkTuning tuning = {})
      : nodes_({.seed = seed, .network = tuning}) {
    for (int i = 0; i < programs; ++i) {
      const std::string name(1, static_cast<char>('a' + i));
      programs_[name] = std::make_unique<SimProgram>(world, network, name);
      if (i > 0) programs_[name]->options.peers = {"a:7000"};
    }
  }
  ~SimPrograms() {
    for (auto& [name, program] : programs_) program->crash();
  }

  void start() {
    for (auto& [name, program] : programs_) program->start();
  }
  [[nodiscard]] SimProgram& operator[](const std::string& name) { return *programs_.at(name); }
  [[nodiscard]] std::map<std::string, std::unique_ptr<SimProgram>>& all() { return programs_; }
  Duration run_until(const std::function<bool()>& done, Duration limit) {
    return nodes_.run_until(done, limit);
  }

 private:
  SimNodes nodes_;

 public:
  actor::SimWorld& world = nodes_.world();
  sim::SimNetwork& network = nodes_.network();

 private:
  std::map<std::string, std::unique_ptr<SimProgram>> programs_;
};

}  // namespace aspen::remote
