// A simulation of one cluster, of Raft cores or of whole nodes. The fault schedule and the workload
// see the cluster through this class. It also checks the rules of elections.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "node/raft/message.h"
#include "tests/sim/plan.h"

namespace aspen::sim {

// A partition. Bit `to` of row `from` blocks that direction.
using Cut = std::array<std::uint8_t, nodes_max>;

void for_each_link(const Cut& cut, const std::function<void(std::size_t, std::size_t)>& visit);

class Cluster : public Simulation {
 public:
  // `step`: how often run_until() looks at the nodes.
  Cluster(const Plan& plan, const RunOptions& options, Time step);

  [[nodiscard]] virtual const Plan& plan() const noexcept = 0;
  [[nodiscard]] std::size_t nodes() const noexcept { return nodes_; }
  // The node that leads in the highest term, if any does.
  [[nodiscard]] virtual std::optional<std::size_t> leader() const = 0;
  // Whether the node accepts connections.
  [[nodiscard]] virtual bool serves(std::size_t node) const = 0;
  // After healing: whether the node is among those that must recover.
  [[nodiscard]] virtual bool in_core(std::size_t node) const = 0;

  // Runs until `done()` holds. False if `end` or a violation comes first.
  bool run_until(Time end, const std::function<bool()>& done);
  void run_for(Time time) {
    run_until(now() + time, [] { return false; });
  }

  // Cuts are directed and may overlap. A direction is open when all its cuts are joined.
  void cut(std::size_t from, std::size_t to);
  void join(std::size_t from, std::size_t to);
  void cut(const Cut& links);
  void join(const Cut& links);
  [[nodiscard]] bool open(std::size_t from, std::size_t to) const { return cuts_[from][to] == 0; }

  // One leader in a term.
  void note_leader(std::size_t node, Term term);
  // One vote in a term. `from` and `to` are any numbers that identify the sender and the receiver.
  void note_vote(std::uint64_t from, std::uint64_t to, const raft::Message& message);
  // The newest term that was seen to have a leader.
  [[nodiscard]] Term led() const { return leaders_.empty() ? Term() : leaders_.rbegin()->first; }

 private:
  // Before each look at the nodes.
  virtual void observe() {}
  // A direction has opened or closed.
  virtual void link_changed(std::size_t /*from*/, std::size_t /*to*/) {}

  const std::size_t nodes_;
  const Time step_;
  std::array<std::array<int, nodes_max>, nodes_max> cuts_{};
  std::map<Term, std::size_t> leaders_;
  std::map<std::pair<std::uint64_t, Term>, std::uint64_t> votes_;
};

// One run of a level, for Level::simulate.
template <class World, class LevelPlan>
[[nodiscard]] Report simulate(const RunOptions& options) {
  const LevelPlan plan(options);
  if (options.trace != nullptr) std::puts(describe(plan).c_str());
  return World(plan, options).run();
}

}  // namespace aspen::sim
