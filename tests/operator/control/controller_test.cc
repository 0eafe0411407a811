#include "operator/control/controller.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>

#include "tests/contract/clocks.h"
#include "tests/operator/control/pass_world.h"
#include "tests/support/eventually.h"

namespace aspen::control {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using support::eventually;

class RealSleeper final : public Sleeper {
 public:
  explicit RealSleeper(int hurry) : hurry_(hurry) {}
  SleepEnd sleep(Duration duration, const std::stop_token& stop) override {
    std::mutex mutex;
    std::condition_variable_any changed;
    std::unique_lock lock(mutex);
    changed.wait_for(lock, stop, duration / hurry_, [] { return false; });
    return stop.stop_requested() ? SleepEnd::stopped : SleepEnd::elapsed;
  }

 private:
  int hurry_;
};

// Nodes that never answer.
class SilentNodes final : public NodeControl {
 public:
  void report(const NodeTargets& targets, Duration, ReportLane, TakeReports done) override {
    if (targets.endpoints.empty()) return done({});
    ++asked;
  }
  std::atomic<int> asked = 0;
  ChangeResult init(const NodeTargets&, std::uint64_t, const std::vector<MemberAddresses>&,
                    ClusterRole) override {
    return {};
  }
  ChangeResult add_learner(const NodeTargets&, const api::LogPosition&, const MemberAddresses&,
                           std::uint64_t) override {
    return {};
  }
  ChangeResult change_voters(const NodeTargets&, const VoterChange&) override { return {}; }
  ChangeResult remove(const NodeTargets&, const api::LogPosition&, std::uint64_t) override {
    return {};
  }
  ChangeResult transfer(const NodeTargets&, std::uint64_t) override { return {}; }
  PolicyResult read_policy(const NodeTargets&, std::uint64_t) override { return {}; }
  ChangeResult change_auth(const NodeTargets&, const auth::Change&) override { return {}; }
  RoleResult read_role(const NodeTargets&) override { return {}; }
  ChangeResult change_role(const NodeTargets&, const api::RoleChange&) override { return {}; }
  TargetResult read_target(const NodeTargets&) override { return {}; }
  ChangeResult change_target(const NodeTargets&, TargetChange) override { return {}; }
};

// One operator's process at the server that it shares with others; its writes are counted.
class Operator {
 public:
  // Its waits are shorter by `hurry`.
  Operator(MemoryKube& kube, const std::string& name, int hurry = 1,
           std::vector<std::string> namespaces = {})
      : transport_(kube),
        sleeper_(hurry),
        controller_(Controller::Ports{transport_, nodes_, authority_, clock_, sleeper_, entropy_,
                                      log_, telemetry_},
                    Controller::Options{std::move(namespaces),
                                        {"system", "aspen-operator"},
                                        name,
                                        {"aspen/node", "0.5.0"}}) {}
  Controller* operator->() { return &controller_; }
  // But the lease.
  [[nodiscard]] int writes() const { return transport_.writes; }
  // Calls whose path ends like this hang until they are cancelled. Set before start().
  void block(std::vector<std::string> suffixes) { transport_.suffixes = std::move(suffixes); }
  void skip(Duration time) { clock_.ahead = clock_.ahead.load() + time; }
  [[nodiscard]] int unanswered() const { return nodes_.asked; }
  [[nodiscard]] int blocked() const { return transport_.blocked; }
  [[nodiscard]] bool leads() const {
    return telemetry_.value("aspen_operator_leader_election_master_status name=aspen-operator") ==
           1;
  }

 private:
  class Counted final : public KubeTransport {
   public:
    explicit Counted(MemoryKube& kube) : kube_(kube) {}
    Result<KubeReply> send(const KubeRequest& request, const std::stop_token& stop) override {
      const bool lease = request.path.find("/leases") != std::string::npos;
      if (request.method != KubeMethod::get && !lease) ++writes;
      for (const std::string& suffix : suffixes) {
        if (!request.path.ends_with(suffix)) continue;
        ++blocked;
        RealSleeper(1).sleep(std::chrono::hours(1), stop);
        --blocked;
      }
      return kube_.send(request, stop);
    }
    Result<KubeReply> stream(const KubeRequest& request, const std::stop_token& stop,
                             const std::function<bool(std::string_view)>& take) override {
      return kube_.stream(request, stop, take);
    }
    std::atomic<int> writes = 0;
    std::atomic<int> blocked = 0;
    std::vector<std::string> suffixes;

   private:
    MemoryKube& kube_;
  };

  Counted transport_;
  SilentNodes nodes_;
  TextAuthority authority_;
  SteadyClock clock_;  // the threads of a controller run by real time
  RealSleeper sleeper_;
  CountingEntropy entropy_;
  NullLog log_;
  CountingTelemetry telemetry_;
  Controller controller_;
};

class Controllers : public testing::Test {
 protected:
  Controllers() { kube_.watches_last = true; }
  void ask_for(const std::string& name, int replicas) {
    kube_.put(resources::aspen_clusters, {{"metadata", {{"namespace", "blue"}, {"name", name}}},
                                          {"spec", {{"replicas", replicas}}}});
  }
  Json set_of(const std::string& name) const {
    return kube_.get(resources::stateful_sets, {"blue", name});
  }
  bool has_pods(const std::string& name, int replicas) const {
    const Json set = set_of(name);
    return !set.is_null() && set["spec"]["replicas"] == replicas;
  }
  void set_holder(const std::string& name) {
    Json lease = kube_.get(resources::leases, {"system", "aspen-operator"});
    lease["spec"]["holderIdentity"] = name;
    kube_.put(resources::leases, lease);
  }
  void ask_for_migration(const std::string& name) {
    const Json etcd = {{"endpoints", {"etcd:2379"}}};
    kube_.put(resources::aspen_clusters, {{"metadata", {{"namespace", "blue"}, {"name", name}}},
                                          {"spec", {{"bootstrap", {{"etcd", etcd}}}}}});
  }

  MemoryKube kube_;
};

TEST_F(Controllers, FindsWhatWasThereBeforeAndWhatComesLater) {
  ask_for("early", 3);
  Operator one(kube_, "one");
  EXPECT_FALSE(one->health().ready);
  one->start();
  EXPECT_TRUE(eventually([&] { return one->health().ready; }));
  EXPECT_TRUE(eventually([&] { return has_pods("early", 3); }));
  ask_for("late", 1);
  EXPECT_TRUE(eventually([&] { return has_pods("late", 1); }));
  EXPECT_TRUE(one->health().live);
  one->stop();
}

TEST_F(Controllers, SetRightWhatSomebodyElseChanges) {
  ask_for("c", 1);
  Operator one(kube_, "one");
  one->start();
  ASSERT_TRUE(eventually([&] { return has_pods("c", 1); }));
  kube_.erase(resources::services, {"blue", "c-client"});
  EXPECT_TRUE(eventually([&] {
    return !kube_.get(resources::services, {"blue", "c-client"}).is_null();
  }));
}

// Goal: no write after the lease is lost, and no new process for the next one. Method: somebody
// puts his name there and takes it away again.
TEST_F(Controllers, WaitForALostLeaseAndGoOnWithIt) {
  ask_for("c", 1);
  Operator one(kube_, "one", 10);
  one->start();
  ASSERT_TRUE(eventually([&] { return has_pods("c", 1); }));
  set_holder("somebody");
  ASSERT_TRUE(eventually([&] { return !one.leads(); }));
  ask_for("d", 1);
  EXPECT_FALSE(eventually([&] { return has_pods("d", 1); }, seconds(1)));
  EXPECT_TRUE(one->health().live);
  set_holder("");
  EXPECT_TRUE(eventually([&] { return has_pods("d", 1); }));
}

// Somebody asked for a number of pods by hand that no cluster may have.
TEST_F(Controllers, SurviveAStatefulSetThatWasScaledToNonsense) {
  ask_for("c", 1);
  Operator one(kube_, "one");
  one->start();
  ASSERT_TRUE(eventually([&] { return has_pods("c", 1); }));
  for (const int replicas : {0, 1000}) {
    Json set = set_of("c");
    set["spec"]["replicas"] = replicas;
    kube_.put(resources::stateful_sets, set);
    ask_for("after-" + std::to_string(replicas), 1);
    EXPECT_TRUE(eventually([&] { return has_pods("after-" + std::to_string(replicas), 1); }));
  }
}

TEST_F(Controllers, OfTwoOnlyTheHolderOfTheLeaseWritesAndTheOtherTakesOver) {
  Operator one(kube_, "one");
  Operator second(kube_, "second");
  one->start();
  ASSERT_TRUE(eventually([&] {
    return text_field(kube_.get(resources::leases, {"system", "aspen-operator"}),
                      {"spec", "holderIdentity"}) == "one";
  }));
  second->start();
  EXPECT_TRUE(eventually([&] { return second->health().ready; })) << "a standby is ready, too";
  ask_for("c", 3);
  ASSERT_TRUE(eventually([&] { return has_pods("c", 3); }));
  EXPECT_GT(one.writes(), 0);
  EXPECT_EQ(second.writes(), 0);
  one->stop();
  const int written = one.writes();
  ask_for("d", 1);
  EXPECT_TRUE(eventually([&] { return has_pods("d", 1); }));
  EXPECT_GT(second.writes(), 0);
  EXPECT_EQ(one.writes(), written);
}

// Goal: who may not watch a kind looks after nothing, says so where people look, and goes on with
// the right.
TEST_F(Controllers, WithoutRightsSayWhichAreMissingAndGoOnOnceTheyAreThere) {
  std::atomic<bool> denied = true;
  kube_.fault = [&denied](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!denied || request.path.find("/secrets") == std::string::npos) return std::nullopt;
    return reply_of(403, {{"kind", "Status"},
                          {"reason", "Forbidden"},
                          {"message", "secrets is forbidden: cannot list resource"}});
  };
  const auto degraded = [this] {
    const auto cluster = api::decode_cluster(kube_.get(resources::aspen_clusters, {"blue", "c"}));
    const api::Condition* const found = cluster->status.condition("Degraded");
    return found == nullptr ? api::Condition() : *found;
  };
  ask_for("c", 1);
  Operator one(kube_, "one", 30);
  one->start();
  EXPECT_TRUE(eventually([&] { return degraded().reason == "ReconcileFailed"; }));
  EXPECT_NE(degraded().message.find("secrets"), std::string::npos);
  EXPECT_NE(degraded().message.find("cannot list resource"), std::string::npos);
  EXPECT_NE(one->health().reason.find("cannot list resource"), std::string::npos);
  EXPECT_FALSE(one->health().ready);
  EXPECT_TRUE(one->health().live);
  EXPECT_TRUE(set_of("c").is_null());
  EXPECT_TRUE(eventually([&] {
    return std::ranges::any_of(kube_.all(resources::events), [](const Json& event) {
      return text_field(event, {"reason"}) == "ReconcileFailed";
    });
  }));
  denied = false;
  EXPECT_TRUE(eventually([&] { return has_pods("c", 1); }));
  EXPECT_TRUE(eventually([&] { return degraded().reason != "ReconcileFailed"; }));
}

TEST_F(Controllers, ReportUnknownAfterALongWatchOutage) {
  kube_.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.path != "/api/v1/pods") return std::nullopt;
    return status_of(500, "InternalError");
  };
  ask_for("c", 1);
  Operator one(kube_, "one", 30);
  one->start();
  EXPECT_TRUE(eventually([&] {
    one.skip(milliseconds(100));
    const auto cluster = api::decode_cluster(kube_.get(resources::aspen_clusters, {"blue", "c"}));
    const api::Condition* const found = cluster->status.condition("Available");
    return found != nullptr && found->status == api::Truth::unknown &&
           has(found->message, "cannot watch: pods");
  }));
}

// Goal: a namespace that is gone with its rights, or never had them, holds up no other. Method: the
// operator begins when one of its two may not be listed.
TEST_F(Controllers, LookAfterTheNamespacesThatTheyMaySee) {
  kube_.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.path.find("/namespaces/red/") == std::string::npos) return std::nullopt;
    return status_of(403, "Forbidden");
  };
  ask_for("c", 3);
  Operator one(kube_, "one", 100, {"blue", "red"});
  one->start();
  EXPECT_TRUE(eventually([this] { return has_pods("c", 3); }));
  EXPECT_TRUE(eventually([&one] { return one->health().ready; })) << one->health().reason;
  one->stop();
}

TEST_F(Controllers, BlockedClustersDelayNoBackupClientOrMigration) {
  std::vector<std::string> blocked;
  for (int i = 0; i < 10; ++i) {
    ask_for("c" + std::to_string(i), 1);
    blocked.push_back("/c" + std::to_string(i) + "/status");
  }
  Operator one(kube_, "one");
  one.block(blocked);
  one->start();
  ASSERT_TRUE(
      eventually([&] { return one.blocked() == int{WorkQueue::workers_of(WorkKind::cluster)}; }));
  ask_for_migration("m");
  const Json request = {{"metadata", {{"namespace", "blue"}, {"name", "x"}}},
                        {"spec", {{"cluster", "missing"}}}};
  kube_.put(resources::aspen_backups, request);
  kube_.put(resources::aspen_clients, request);
  for (const ApiResource* resource : {&resources::aspen_backups, &resources::aspen_clients}) {
    EXPECT_TRUE(eventually([&] {
      return has(text_field(kube_.get(*resource, {"blue", "x"}), {"status", "message"}), "missing");
    })) << resource->kind;
  }
  EXPECT_TRUE(eventually([&] {
    const Json cluster = kube_.get(resources::aspen_clusters, {"blue", "m"});
    return text_field(cluster, {"status", "etcd", "phase"}) == "Pending";
  }));
  EXPECT_EQ(one.blocked(), int{WorkQueue::workers_of(WorkKind::cluster)});
}

TEST_F(Controllers, SilentMembersHoldNoWorker) {
  for (int i = 0; i < 20; ++i) {
    const std::string name = "c" + std::to_string(i);
    ask_for(name, 1);
    kube_.put(
        resources::pods,
        {{"metadata",
          {{"namespace", "blue"}, {"name", name + "-0"}, {"labels", {{cluster_label, name}}}}},
         {"spec", {{"nodeName", "lost"}}}});
  }
  Operator one(kube_, "one");
  one->start();
  ASSERT_TRUE(eventually([&] { return one.unanswered() >= 20; }));
  ask_for("late", 1);
  EXPECT_TRUE(eventually([&] { return has_pods("late", 1); }));
}

TEST_F(Controllers, BlockedBackupsDelayNoClusterAndAreCancelledWithTheLeaseAndAtShutdown) {
  const Json request = {{"metadata", {{"namespace", "blue"}, {"name", "x"}}},
                        {"spec", {{"cluster", "missing"}}}};
  kube_.put(resources::aspen_backups, request);
  kube_.put(resources::aspen_clients, request);
  Operator one(kube_, "one", 10);
  one.block({"/x/status"});
  one->start();
  ASSERT_TRUE(eventually([&] { return one.blocked() == 2; }));
  ask_for("c", 1);
  EXPECT_TRUE(eventually([&] { return has_pods("c", 1); }));
  EXPECT_EQ(one.blocked(), 2);
  set_holder("somebody");
  EXPECT_TRUE(eventually([&] { return one.blocked() == 0; }));
  set_holder("");
  EXPECT_TRUE(eventually([&] { return one.blocked() == 2; })) << "both resume";
  one->stop();
  EXPECT_EQ(one.blocked(), 0);
}

// An operator may be newer than its CRDs or its permissions.
TEST_F(Controllers, ReconcileClustersWithoutTheOptionalCaches) {
  kube_.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (has(request.path, "aspenbackups") || has(request.path, "aspenclients"))
      return status_of(404, "NotFound");
    if (has(request.path, "jobs") || has(request.path, "networkpolicies"))
      return status_of(403, "Forbidden");
    return std::nullopt;
  };
  ask_for("c", 1);
  Operator one(kube_, "one");
  one->start();
  EXPECT_TRUE(eventually([&] { return has_pods("c", 1) && one->health().ready; }));
}

TEST_F(Controllers, ReportNoMissingClusterBeforeTheCacheIsFilled) {
  std::atomic<int> refused = 0;
  kube_.fault = [&refused](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!request.path.ends_with("/aspenclusters")) return std::nullopt;
    ++refused;
    return status_of(503);
  };
  ask_for("c", 1);
  kube_.put(resources::aspen_clients,
            {{"metadata", {{"namespace", "blue"}, {"name", "x"}}}, {"spec", {{"cluster", "c"}}}});
  Operator one(kube_, "one");
  one->start();
  ASSERT_TRUE(eventually([&] { return one.leads() && refused > 0; }));
  EXPECT_FALSE(eventually([&] { return one.writes() > 0; }, milliseconds(500)));
}

TEST_F(Controllers, StopWhileACallHangs) {
  for (int i = 0; i < 5; ++i) ask_for("c" + std::to_string(i), 3);
  Operator one(kube_, "one");
  one.block({"/pods"});
  one->start();
  ASSERT_TRUE(eventually([&] { return one.blocked() > 0; }));
  one->stop();
  EXPECT_EQ(one.blocked(), 0);
}

}  // namespace
}  // namespace aspen::control
