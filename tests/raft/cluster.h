// A small cluster for scripted tests: cores, disks that are durable at once, and a network that the
// test moves by hand. It checks on every commit that all replicas apply the same entries, and after
// every step the invariants of each core. Random faults and slow disks are in tests/sim/core.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/base/prng.h"
#include "node/raft/core.h"

namespace aspen::raft {

inline PeerId peer_id(std::uint64_t n) {
  return PeerId{NodeId(n), Incarnation{7, n}};
}
Config voters(std::uint64_t count);
Entry config_entry(LogId id, const Config& config);
Entry command(std::uint64_t term, std::uint64_t index, const std::string& text = "x");
Tuning small_tuning();

// The durable image of one node, and a core above it.
struct Node {
  PeerId self;
  std::optional<Core> core;  // empty: down
  HardState hard_state;
  std::vector<Entry> log;
  Index applied;
  std::vector<Completion> completions;
  std::vector<ReadGrant> grants;
  Tuning tuning;

  [[nodiscard]] bool leads() const { return core && core->soft().role == RoleState::leader; }
  [[nodiscard]] Metrics metrics() const { return core->metrics(); }
  [[nodiscard]] const Completion* completion(std::uint64_t request) const;
  [[nodiscard]] std::optional<Index> grant(std::uint64_t request) const;
};

struct Packet {
  PeerId from;
  PeerId to;
  Message message;
};

class Cluster {
 public:
  // Every node boots with the configuration as its only entry.
  Cluster(std::uint64_t nodes, std::uint64_t seed, Tuning tuning = small_tuning());

  [[nodiscard]] Node& node(std::uint64_t n) { return nodes_.at(n - 1); }
  [[nodiscard]] std::uint64_t size() const { return nodes_.size(); }
  // 0: none, or more than one in the highest term (which is a failure).
  [[nodiscard]] std::uint64_t leader() const;

  // One turn: all inputs, one flush. Its writes are durable at once.
  void turn(std::uint64_t n, std::vector<Input> inputs);
  void tick(std::uint64_t n) { turn(n, {Tick{}}); }
  void tick_all();
  void deliver(std::size_t packet);
  void drop(std::size_t packet) { network.erase(network.begin() + static_cast<long>(packet)); }
  // Delivers, oldest first, until nothing is under way.
  void settle();
  // Ticks and settles until there is a leader that everybody who is up follows.
  [[nodiscard]] std::uint64_t elect(std::uint64_t ticks_max = 2000);
  // Makes node n the leader by its own campaign.
  void make_leader(std::uint64_t n);
  std::uint64_t propose(std::uint64_t n, const std::string& text = "x");
  std::uint64_t read(std::uint64_t n);

  void crash(std::uint64_t n) { node(n).core.reset(); }
  void restart(std::uint64_t n);

  std::vector<Packet> network;
  // A packet for which it returns false is dropped when sent.
  std::function<bool(const Packet&)> passes = [](const Packet&) { return true; };
  Prng dice;
  // What was committed anywhere, by index.
  std::map<std::uint64_t, Entry> committed;
  std::map<std::uint64_t, NodeId> leader_of_term;
  std::size_t rollbacks = 0;  // reported by any leader

 private:
  void boot(Node& node);
  void write(Node& node, const LogIo& io);
  void apply(Node& node, const CommitRange& range);
  void release(Node& node, Send send, std::vector<Input>& results);
  void check(const Node& node);

  std::vector<Node> nodes_;
  std::uint64_t last_request_ = 0;
};

}  // namespace aspen::raft
