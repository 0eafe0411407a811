// One run of Raft cores with their drivers, disks, network, clients and faults.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "tests/sim/cluster.h"
#include "tests/sim/core/level.h"
#include "tests/sim/core/model_state.h"
#include "tests/sim/core/network.h"
#include "tests/sim/core/oracle.h"
#include "tests/sim/core/plan.h"

namespace aspen::sim::core {

class Replica;
class Clients;
class Faults;
class Operator;

class World final : public Cluster {
 public:
  World(const Plan& plan, const RunOptions& options);
  ~World() override;

  // Runs to the horizon, heals, and checks that all is well again; or to the first violation.
  // `script` runs first, and may inject faults of its own.
  [[nodiscard]] Report run(const std::function<void()>& script = {});

  // ---- for the parts of the world
  [[nodiscard]] const Plan& plan() const noexcept override { return plan_; }
  [[nodiscard]] std::optional<std::size_t> leader() const override;
  [[nodiscard]] std::size_t leader_or_first() const { return leader().value_or(0); }
  [[nodiscard]] bool serves(std::size_t node) const override;
  [[nodiscard]] bool in_core(std::size_t node) const override {
    return ((outside_ >> node) & 1U) == 0;
  }
  [[nodiscard]] bool healed() const noexcept { return healed_; }
  // As after(), but the event is dropped after a violation.
  template <class Event>
  void schedule(Time delay, Event event) {
    after(delay, [this, event = std::move(event)]() mutable {
      if (goes_on()) event();
    });
  }
  // Puts a message on the network.
  void send(std::size_t from, const PeerId& to, raft::Message message);
  // After `delay`, the transport of `node` reports that `peer` is down.
  void report_down(std::size_t node, std::size_t peer, Time delay);
  // The driver of `from` was asked for a snapshot. The state goes as it is now.
  void send_snapshot(std::size_t from, const raft::SnapshotRequest& request);
  // How it ended, as the receiver says.
  void snapshot_ended(std::size_t place, raft::SnapshotResult result);
  [[nodiscard]] Oracle& oracle() noexcept { return oracle_; }
  [[nodiscard]] Clients& workload() noexcept { return *workload_; }
  [[nodiscard]] Operator& operators() noexcept { return *operator_; }
  [[nodiscard]] Replica& replica(std::size_t node) { return *replicas_[node]; }
  // Whether a node has to be like all others: a member by what is committed, and not outside.
  [[nodiscard]] bool belongs(std::size_t node) const;

 private:
  struct Flight {
    std::size_t from = 0;
    PeerId sender{};
    PeerId receiver{};
    raft::Message message;
    Bytes encoded;
    std::uint64_t epoch = 0;
  };

  struct Snapshot {
    std::size_t from = 0;
    std::uint32_t boot = 0;  // of the sender
    raft::SnapshotRequest request;
    raft::SnapshotMeta meta;
    ModelState state;
    bool here = false;  // or broken off
    bool ended = false;
    raft::SnapshotResult result = raft::SnapshotResult::failed;
  };

  void snapshot_arrives(std::size_t place);
  void start();
  void snapshot_reported(std::size_t place);
  [[nodiscard]] bool goes_on();
  void deliver(Flight flight);
  void record_cores();
  void heal();
  void leave_one_outside(Dice& dice);
  [[nodiscard]] bool leave_a_bridge(Dice& dice);
  [[nodiscard]] LogId log_of(std::size_t node) const;
  void check_recovery();
  [[nodiscard]] std::uint64_t progress() const;
  // True if the condition comes to hold until then, or a little later.
  [[nodiscard]] bool recovers(Time bound, const std::function<bool()>& condition);
  void check_equal();
  void check_transfer();
  void check_idle();
  void check_end();
  [[nodiscard]] bool has_leader() const;
  [[nodiscard]] bool all_bound() const;
  [[nodiscard]] bool at_rest() const;
  [[nodiscard]] bool all_equal() const;
  [[nodiscard]] bool idle() const;

  Plan plan_;
  std::uint64_t events_ = 0;
  std::uint64_t epoch_ = 0;  // messages of an earlier one are lost
  bool healed_ = false;
  std::uint32_t outside_ = 0;  // bits of those who stay cut off when all else heals
  std::uint64_t spread_ = 0;   // what the longest log held then
  Cut outside_cut_{};
  Oracle oracle_;
  Network network_;
  std::vector<std::unique_ptr<Replica>> replicas_;
  std::unique_ptr<Clients> workload_;
  std::unique_ptr<Faults> faults_;
  std::unique_ptr<Operator> operator_;
  std::vector<Snapshot> snapshots_;
};

// How the node at a place is named at first.
[[nodiscard]] PeerId peer_of(std::size_t node);
// The place of a node.
[[nodiscard]] inline std::size_t place_of(NodeId id) noexcept {
  return (id.value - 1) % id_stride;
}

}  // namespace aspen::sim::core
