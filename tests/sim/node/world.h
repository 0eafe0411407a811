// One run of whole nodes with their clients, disks, network and faults.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/actors/sim/sim_transport.h"
#include "tests/sim/cluster.h"
#include "tests/sim/node/history.h"
#include "tests/sim/node/host.h"
#include "tests/sim/node/level.h"
#include "tests/sim/node/plan.h"

namespace aspen::sim::node {

class Clients;
class Faults;
class Laggard;
class Operator;
class Transfers;
class Watchers;
class Holders;
class Tenants;

class World final : public Cluster {
 public:
  World(const Plan& plan, const RunOptions& options);
  ~World() override;

  // Runs to the horizon, heals, and checks that all is well again; or to the first violation.
  // `script` runs once there is a leader, and may inject faults of its own.
  [[nodiscard]] Report run(const std::function<void()>& script = {});

  // ---- for the parts of the world
  [[nodiscard]] const Plan& plan() const noexcept override { return plan_; }
  // As last observed.
  [[nodiscard]] std::optional<std::size_t> leader() const override;
  [[nodiscard]] bool serves(std::size_t node) const override { return hosts_[node]->serves(); }
  [[nodiscard]] bool in_core(std::size_t number) const override;
  [[nodiscard]] SimNetwork& network() noexcept { return network_; }
  [[nodiscard]] History& history() noexcept { return history_; }
  [[nodiscard]] Clients& workload() noexcept { return *workload_; }
  [[nodiscard]] Operator& cluster_operator() noexcept { return *operator_; }
  [[nodiscard]] Transfers& transfers() noexcept { return *transfers_; }
  [[nodiscard]] Laggard& laggard() noexcept { return *laggard_; }
  [[nodiscard]] Watchers& watchers() noexcept { return *watchers_; }
  [[nodiscard]] Tenants& tenants() noexcept { return *tenants_; }
  [[nodiscard]] Host& host(std::size_t number) { return *hosts_[number]; }
  // A member's state is damaged, or the alarm for it is not disarmed yet.
  [[nodiscard]] bool damaged() const;
  // Who speaks as this node.
  [[nodiscard]] std::optional<std::size_t> machine_of(NodeId node) const;
  // Whether the configuration at this place of the log is a joint one, as far as it was seen.
  [[nodiscard]] bool is_joint_at(Index index) const;
  [[nodiscard]] bool initialised() const noexcept { return initialised_; }
  // A node goes by this configuration.
  void note_config(std::size_t node, const LogId& id, const Config& config);

 private:
  void initialise();
  void on_initialised(const Result<pipeline::Reply<pipeline::InitResult>>& reply);
  void observe() override;
  void link_changed(std::size_t from, std::size_t to) override;
  void heal();
  void leave_one_outside();
  void check_recovery();
  void check_equal();
  void check_watchers();
  void check_hashes();
  [[nodiscard]] std::optional<std::vector<kv::HashKvResponse>> ask_hashes();
  void check_configs();
  // Into the trace, for whoever looks for the reason of a failure.
  void describe_nodes();
  [[nodiscard]] bool all_equal() const;

  Plan plan_;
  SimNetwork network_;
  History history_;
  bool initialised_ = false;
  std::size_t outside_ = nobody;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::unique_ptr<Clients> workload_;
  std::unique_ptr<Watchers> watchers_;
  std::unique_ptr<Holders> holders_;
  std::unique_ptr<Tenants> tenants_;
  std::unique_ptr<Faults> faults_;
  std::unique_ptr<Operator> operator_;
  std::unique_ptr<Transfers> transfers_;
  std::unique_ptr<Laggard> laggard_;
  std::map<LogId, Config> configs_;  // that were seen in force
};

}  // namespace aspen::sim::node
