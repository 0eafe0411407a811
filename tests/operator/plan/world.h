// One cluster's world for the planner: Kubernetes, the nodes, a user who changes the specification,
// faults, and an operator that looks, plans, writes the status and takes the step, with all that
// can go wrong between these. Everything follows from the seed.
//
// Owner and thread: one run.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/plan/expansion.h"
#include "operator/plan/ownership.h"
#include "operator/plan/plan.h"
#include "tests/operator/plan/kube_model.h"
#include "tests/operator/plan/raft_model.h"
#include "tests/operator/plan/trust_model.h"
#include "tests/sim/dice.h"

namespace aspen::plan::model {

// What a run did, to see that it is not all the same.
struct Counts {
  std::array<std::uint64_t, std::variant_size_v<Step>> steps{};
  std::uint64_t passes = 0;
  std::uint64_t faults = 0;
  std::uint64_t ticks = 0;
  std::uint64_t fences = 0;         // of members on silent Nodes
  std::uint64_t recoveries = 0;     // of clusters that had lost their majority
  std::uint64_t exchanges = 0;      // of volumes, for another size or class
  std::uint64_t expansions = 0;     // of volumes, for storage.size
  std::uint64_t auto_growths = 0;   // likewise, for storage.autoGrow
  std::uint64_t class_changes = 0;  // that were completed
  std::uint64_t deletions = 0;      // of the resource, while it had data
  std::uint64_t log_deletions = 0;  // of log claims, with their data
  std::set<std::string> fields;     // of the spec, that were drawn
};

struct Result {
  std::string violation;  // empty: none
  Counts counts;
};

enum class Verbosity { silent, trace };

class World {
 public:
  explicit World(std::uint64_t seed, Verbosity verbosity = Verbosity::silent);

  // Faults and changes for a while, then peace until the world is as specified.
  [[nodiscard]] Result run();

  // The operator's rule for who owns claims and CA. A test replaces it by a mutant.
  api::Json (*owners)(const api::Cluster&) = data_owners;

 private:
  // What the caches of the operator hold of Kubernetes; each kind is late by itself.
  struct Snapshot {
    api::Spec spec;
    api::Status status;
    std::optional<Workload> workload;
    std::map<int, Pod> pods;
    std::map<int, Claim> claims;
  };
  enum Kind : std::size_t { cluster, workload, pods, claims, kinds };
  enum class Weather { rough, calm };
  struct Late {
    std::int64_t due = 0;
    Step step;
  };

  // ---- the operator (world_operator.cc)
  // Whether the API server refuses this write.
  [[nodiscard]] bool refuses(Weather weather);
  void write_budget(Facts& facts, Weather weather);
  [[nodiscard]] bool write_workload(Facts& facts, Weather weather);
  void pass(Weather weather);
  [[nodiscard]] Snapshot snapshot() const;
  [[nodiscard]] const Snapshot& cached(Kind kind, Weather weather);
  [[nodiscard]] Facts gather(Weather weather);
  void gather_hosts(Facts& facts, Weather weather);
  [[nodiscard]] api::NodeReport report(int ordinal) const;
  void execute(const Step& step);
  void take(const Step& step, Weather weather);
  void wrote(Kind kind);
  struct Executor;

  // ---- the oracle (world_checks.cc): independent of the planner's own view
  void check_plan(const Facts& facts, const Plan& plan);
  void check_voters(const Facts& facts, const ChangeVoters& step);
  // Whether it takes the member of a silent Node out; and whether it may.
  [[nodiscard]] bool check_fence(const Facts& facts, const ChangeVoters& step);
  void check_pod(const Facts& facts, const Plan& plan, const DeletePod& step);
  void check_claim(const DeleteClaim& step);
  void check_log_claim(const ClaimModel& claim);
  void check_notes();
  void check_rolled();
  void check_outgrown(const Member& member);
  void check_forced(int ordinal, std::uint64_t uid);
  void check_voluntary_end(int ordinal);
  [[nodiscard]] bool converged() const;
  [[nodiscard]] bool sleeps() const;
  [[nodiscard]] std::string describe() const;

  // ---- faults (world_faults.cc)
  void fault();
  void change_specification();
  void hurt_host();
  void hurt_pod();
  void hurt_network();
  void meddle();
  // Of any pod, in the same second as a step of the operator: both ask the budget.
  void drain_one();
  [[nodiscard]] bool may_lose(int ordinal) const;
  [[nodiscard]] bool may_lose_host(std::size_t host) const;
  [[nodiscard]] bool intact(const Config& config, const std::vector<int>& lost) const;
  [[nodiscard]] bool all_intact(const std::vector<int>& lost) const;
  [[nodiscard]] std::vector<Config> configs() const;
  void add_fenced(std::vector<Config>& found) const;
  void pacify();
  // Until the world is as specified, and stays so.
  void arrive();
  // People do what a condition asks them to.
  void heed();

  // ---- all fields of the spec (world_spec.cc)
  void draw_field();
  // False if the spec is invalid.
  bool apply_fields(const api::Json& fields);
  void reconcile_role();
  void check_status(const Facts& facts, const api::Status& status);

  // ---- the writes that plan/claims.h and plan/expansion.h ask for (world_volumes.cc)
  void enlarge_volumes();
  [[nodiscard]] bool too_small(const ClaimModel& claim) const;
  // For the oracle: which volumes the operator may replace.
  void judge_volumes(const Facts& facts);
  void mark_claims(const Facts& facts);
  void write_volumes(Facts& facts, Weather weather);
  void grow_full_volumes(Facts& facts, Weather weather);
  // Of the claim as it was seen.
  void resize(const Facts& facts, int ordinal, const std::string& size);

  // ---- deleting the resource and applying it again (world_deletion.cc)
  // What a pass does for the claims that it sees and for the CA.
  void write_owners(const Facts& facts);
  void delete_and_apply();
  // Several times in a row, and then until the world is as specified.
  void delete_repeatedly();

  // ---- a lost majority (world_recovery.cc)
  void lose_majority();
  void choose_survivor();
  void work_on_volume();
  // Its disk is there, or will be.
  [[nodiscard]] bool is_left(const Member& member) const;
  [[nodiscard]] std::size_t voters_left() const;

  void tick(std::int64_t seconds);
  void trace(const std::string& line) const;
  void trace_plan(const Plan& plan) const;
  [[nodiscard]] std::string revision() const;
  [[nodiscard]] int any_pod();

  std::uint64_t seed_;
  Verbosity verbosity_;
  sim::Dice dice_;
  sim::Dice volume_dice_;  // its own, so that a seed's faults are the same without it
  sim::Dice write_dice_;   // likewise, for the layout and the writes that are refused
  bool enlarges_ = false;  // larger volumes and other fields are asked for now and then
  RaftModel raft_;
  KubeModel kube_;
  TrustModel trust_;
  std::int64_t now_ = 1'000'000;
  std::int64_t last_fault_ = 0;
  std::int64_t last_loss_ = 0;       // of a disk
  std::int64_t last_sleep_ = -1000;  // a plan saw that the cluster is to be hibernated
  bool partitioned_ = false;
  std::array<bool, slots> unheard_{};  // by the operator
  std::uint64_t miss_percent_ = 0;
  std::uint64_t late_percent_ = 0;
  std::uint64_t drain_percent_ = 0;
  int versions_ = 1;
  api::Json fields_ = api::Json::object();  // those that draw_field() has set
  api::Json former_fields_ = api::Json::object();
  std::string rendered_;  // a checksum of the pods that they give
  bool child_refused_ = false;
  bool budget_refused_ = false;  // in this pass, like the next
  bool policy_refused_ = false;
  std::optional<Probe> probe_;
  ProbeRecord probes_;
  std::map<int, std::string> capacities_;
  bool ca_owned_ = false;      // by the resource
  bool saw_deletion_ = false;  // the last pass saw storage.whenDeleted: Delete
  ClusterRole role_ = ClusterRole::primary;

  api::Cluster cluster_;
  std::deque<Snapshot> past_;
  std::uint64_t newest_ = 0;  // number of past_.back()
  std::array<std::uint64_t, kinds> seen_{};
  std::array<std::uint64_t, kinds> required_{};
  std::vector<Late> late_;
  int again_ = 1;
  bool acted_ = false;
  bool unaware_ = false;  // of the step that is executed
  Counts counts_;
};

[[nodiscard]] std::string name_of_member(int ordinal);

}  // namespace aspen::plan::model
