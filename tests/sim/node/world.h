// One run of rung S2: whole nodes with their clients, disks, network and faults in one thread and
// in virtual time. What happens next is decided by the event heap of actor::SimWorld and by streams
// of one seed, each with its own name, so that a run replays exactly.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/sim/sim_transport.h"
#include "tests/sim/node/coverage.h"
#include "tests/sim/node/history.h"
#include "tests/sim/node/host.h"
#include "tests/sim/node/plan.h"
#include "tests/sim/node/trace.h"
#include "tests/sim/promises.h"

namespace aspen::sim::node {

class Workload;
class Faults;
class Laggard;
class Operator;
class Transfers;
class Watchers;
class Holders;
class Tenants;

// Operations that clients began, in memory that outlives a failed assertion.
struct Begun {
  static constexpr std::size_t most = 100'000;
  std::size_t count = 0;
  std::array<std::uint64_t, most> ids{};
};

struct WorldOptions {
  Trace::Print print = Trace::Print::no;
  Begun* begun = nullptr;
};

struct Report {
  std::uint64_t seed = 0;
  std::optional<Violation> violation;
  std::uint64_t trace_hash = 0;
  Counters counters;
};

class World {
 public:
  World(const Plan& plan, const Reduction& reduction, WorldOptions options);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Runs to the horizon, heals, and checks that all is well again; or to the first violation.
  // `script` runs once there is a leader, and may inject faults of its own.
  [[nodiscard]] Report run(const std::function<void()>& script = {});
  // Runs until `done()` holds or the time is over; false in the second case, and on a violation.
  bool run_until(Time end, const std::function<bool()>& done);
  [[nodiscard]] std::string trace_tail() const { return trace_.tail(); }

  // ---- for the parts of the world
  [[nodiscard]] Time now() const noexcept;
  void after(Time delay, std::function<void()> event);
  void trace(std::size_t node, std::string text) { trace_.add(now(), node, std::move(text)); }
  // The first one is kept and ends the run.
  void violate(const char* check, std::string text);
  [[nodiscard]] bool violated() const noexcept { return violation_.has_value(); }
  [[nodiscard]] const Plan& plan() const noexcept { return plan_; }
  [[nodiscard]] const Reduction& reduction() const noexcept { return reduction_; }
  [[nodiscard]] Prng stream(std::string_view name, std::uint64_t number = 0) const {
    return root_.split(name, number);
  }
  [[nodiscard]] actor::SimWorld& sim() noexcept { return sim_; }
  [[nodiscard]] SimNetwork& network() noexcept { return network_; }
  [[nodiscard]] History& history() noexcept { return history_; }
  [[nodiscard]] Workload& workload() noexcept { return *workload_; }
  [[nodiscard]] Operator& cluster_operator() noexcept { return *operator_; }
  [[nodiscard]] Transfers& transfers() noexcept { return *transfers_; }
  [[nodiscard]] Laggard& laggard() noexcept { return *laggard_; }
  [[nodiscard]] Watchers& watchers() noexcept { return *watchers_; }
  [[nodiscard]] Tenants& tenants() noexcept { return *tenants_; }
  [[nodiscard]] Coverage& coverage() noexcept { return counters_.coverage; }
  [[nodiscard]] Counters& counters() noexcept { return counters_; }
  [[nodiscard]] Host& host(std::size_t number) { return *hosts_[number]; }
  // A member's state is damaged, or the alarm for it is not disarmed yet.
  [[nodiscard]] bool damaged() const;
  [[nodiscard]] std::size_t nodes() const noexcept { return hosts_.size(); }
  // Who speaks as this node.
  [[nodiscard]] std::optional<std::size_t> machine_of(NodeId node) const;
  // Whether the configuration at this place of the log is a joint one, as far as it was seen.
  [[nodiscard]] bool is_joint_at(Index index) const;
  // Who leads in the highest term, as last observed; nothing if nobody does.
  [[nodiscard]] std::optional<std::size_t> leader() const;
  // The newest term that was seen to have a leader.
  [[nodiscard]] Term led() const noexcept { return led_; }
  [[nodiscard]] bool initialised() const noexcept { return initialised_; }
  void note_operation(std::uint64_t id);
  // A node goes by this configuration.
  void note_config(std::size_t node, const LogId& id, const Config& config);
  // After everything healed: one of those among whom all is well.
  [[nodiscard]] bool in_core(std::size_t number) const;

  // Directed cuts between machines; they overlap, and a pair is open when none is left.
  void cut(std::size_t from, std::size_t to);
  void join(std::size_t from, std::size_t to);

  // A node says to another one that it votes; once in a term.
  void note_vote(NodeId from, NodeId to, const raft::Message& message);

 private:
  void initialise();
  void on_initialised(const Result<pipeline::Reply<pipeline::InitResult>>& reply);
  void observe_all();
  void count_leader();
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
  void finish(Report& report);

  Plan plan_;
  Reduction reduction_;
  Begun* begun_;
  Prng root_;
  actor::SimWorld sim_;
  SimNetwork network_;
  Trace trace_;
  History history_;
  Counters counters_;
  std::optional<Violation> violation_;
  bool initialised_ = false;
  std::size_t outside_ = nobody;
  Term led_;
  std::vector<std::vector<int>> cuts_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::unique_ptr<Workload> workload_;
  std::unique_ptr<Watchers> watchers_;
  std::unique_ptr<Holders> holders_;
  std::unique_ptr<Tenants> tenants_;
  std::unique_ptr<Faults> faults_;
  std::unique_ptr<Operator> operator_;
  std::unique_ptr<Transfers> transfers_;
  std::unique_ptr<Laggard> laggard_;
  std::map<LogId, Config> configs_;  // that were seen in force
  std::map<std::pair<NodeId, Term>, std::uint64_t> votes_;
  std::map<Term, std::size_t> leaders_;
};

}  // namespace aspen::sim::node
