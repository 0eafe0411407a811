// A new cluster takes over an etcd, from the wish to the word that ends it, and no other one is
// written over. On an API server in memory; the Job and its pod are played by the test.
#include "operator/control/migration_reconciler.h"

#include <gtest/gtest.h>

#include <utility>

#include "operator/control/standby_reconciler.h"
#include "operator/plan/ownership.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

const Json wish = {{"endpoints", {"https://etcd:2379"}}, {"secret", "etcd-client"}};
const Json with_source = {{"source", {{"endpoints", {"east:2379"}}}}};

class MigrationReconcilerTest : public testing::Test {
 protected:
  // The phase afterwards.
  std::string reconcile() {
    world_.look();
    result_ = reconciler_.reconcile(world_.key, world_.source.get_token());
    static_cast<void>(world_.events.flush(world_.source.get_token()));
    return text_field(world_.kube.get(resources::aspen_clusters, {"blue", "c"}),
                      {"status", "etcd", "phase"});
  }
  void ask(Json etcd) { world_.ask_for(1, {{"bootstrap", {{"etcd", std::move(etcd)}}}}); }
  // The cluster gets its members and a leader; a pending migration has fenced it.
  void form() {
    world_.form(1);
    ask(wish);
    Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
    if (!status.contains("etcd")) return;
    status["etcd"] = {{"phase", "Copying"}, {"readOnly", true}};
    set_status(status);
    world_.nodes.target = api::MigrationTarget::closed;
    upgrade();
  }
  // The members report a version that can fence every key.
  void upgrade() {
    for (auto& [endpoint, report] : world_.nodes.reports) report.version = "0.6.0";
    Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
    status["version"] = "0.6.0";
    set_status(status);
  }
  // A new cluster of such members, as Init leaves it.
  void initialize() {
    ask(wish);
    ASSERT_EQ(reconcile(), "Pending");
    world_.form(1, {{"bootstrap", {{"etcd", wish}}}});
    ASSERT_EQ(world_.nodes.initial_roles, std::vector{ClusterRole::copying});
    world_.nodes.target = api::MigrationTarget::awaiting;
    upgrade();
  }
  void run_until_init() {
    for (int i = 0; i < 10 && world_.nodes.changes.empty(); ++i) {
      static_cast<void>(world_.pass());
      world_.control();
    }
  }
  // Until its Job runs.
  void begin_fenced() {
    ASSERT_NO_FATAL_FAILURE(initialize());
    for (int i = 0; i < 2; ++i) ASSERT_EQ(reconcile(), "Pending");
    ASSERT_EQ(world_.nodes.changes, std::vector<std::string>{"claim"});
    for (int i = 0; i < 2; ++i) ASSERT_EQ(reconcile(), "Copying");
    ASSERT_TRUE(has(job().dump(), "--managed"));
    ASSERT_TRUE(world_.cluster().takeover.read_only);
  }
  [[nodiscard]] bool closed() const { return world_.nodes.target == api::MigrationTarget::closed; }
  [[nodiscard]] Json job() const {
    return world_.kube.get(resources::jobs, {"blue", "c-takeover"});
  }

  void set_status(const Json& status) {
    Json resource = world_.kube.get(resources::aspen_clusters, world_.key);
    resource["status"] = status;
    world_.kube.put(resources::aspen_clusters, resource);
  }
  // Removes a field of the status, as in "/etcd/readOnly".
  void lose_status(const char* path) {
    const Json patch = Json::array({{{"op", "remove"}, {"path", path}}});
    set_status(world_.kube.get(resources::aspen_clusters, world_.key).at("status").patch(patch));
  }
  // Neither the spec nor the status mentions it.
  void forget_migration() {
    world_.ask_for(1, Json::object());
    lose_status("/etcd");
  }
  // As the operator of 0.5.0 leaves a migration: an open cluster, and an import without the fence.
  void begin_unfenced() {
    ASSERT_NO_FATAL_FAILURE(begin_fenced());
    world_.nodes.target = api::MigrationTarget::open;
    lose_status("/etcd/readOnly");
    Json unfenced = job();
    Json pod = unfenced["spec"]["template"];
    pod["spec"]["containers"][0]["args"] = Json::array({"import"});
    unfenced["spec"]["template"] = pod;
    world_.kube.put(resources::jobs, unfenced);
    pod["metadata"].update({{"namespace", "blue"}, {"name", "p"}});
    pod["metadata"]["labels"]["job-name"] = "c-takeover";
    world_.kube.put(resources::pods, pod);
  }
  [[nodiscard]] bool has_pod() const {
    return !world_.kube.get(resources::pods, {"blue", "p"}).is_null();
  }
  void play_job(const Json& status) {
    Json present = job();
    ASSERT_FALSE(present.is_null());
    present["status"] = status;
    world_.kube.put(resources::jobs, present);
  }
  void play_pod(const Json& container) {
    put_pod("p", text_field(job(), {"metadata", "uid"}),
            {{"containerStatuses", Json::array({container})}});
  }
  void put_pod(const char* name, const std::string& owner, const Json& status) {
    const Json labels = {{"job-name", "c-takeover"}};
    const Json owners = Json::array({{{"kind", "Job"}, {"uid", owner}, {"controller", true}}});
    world_.kube.put(
        resources::pods,
        {{"metadata",
          {{"namespace", "blue"}, {"name", name}, {"labels", labels}, {"ownerReferences", owners}}},
         {"status", status}});
  }
  [[nodiscard]] std::string word() const {
    return text_field(world_.kube.get(resources::pods, {"blue", "p"}),
                      {"metadata", "annotations", plan::switch_annotation});
  }

  PassWorld world_;
  MigrationReconciler reconciler_{world_.ports(), world_.defaults};
  ReconcileResult result_;
};

TEST_F(MigrationReconcilerTest, IsLedFromTheWishToTheSwitch) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  EXPECT_TRUE(job().is_null()) << "there is no cluster yet";
  form();
  EXPECT_EQ(reconcile(), "Copying");
  play_pod({{"state", {{"running", Json::object()}}}});
  play_job({{"ready", 1}});
  EXPECT_EQ(reconcile(), "Following");
  EXPECT_EQ(word(), "");
  Json switches = wish;
  switches["switch"] = true;
  ask(switches);
  EXPECT_EQ(reconcile(), "Switching");
  EXPECT_EQ(word(), "yes");
  EXPECT_EQ(result_.again, Duration(std::chrono::milliseconds(300))) << "clients cannot write";
  play_job({{"ready", 0}});
  EXPECT_EQ(reconcile(), "Switching") << "it copies what is left";
  const Json ended = {{"finishedAt", "2031-04-01T03:00:09Z"}, {"message", R"({"revision": 7})"}};
  play_pod({{"state", {{"terminated", ended}}}});
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_EQ(world_.events_of("EtcdTakenOver").size(), 1U);
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << "a copy of the Job would run again";
  world_.kube.forget_calls();
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(MigrationReconcilerTest, TheClusterOpensAfterTheJobAndBeforeTheStatusSaysSo) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  play_job({{"ready", 1}});
  Json switches = wish;
  switches["switch"] = true;
  ask(switches);
  EXPECT_EQ(reconcile(), "Switching");
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "no leader"});
  EXPECT_EQ(reconcile(), "Switching");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "no leader"));
  EXPECT_GT(result_.again, Duration());
  EXPECT_TRUE(closed());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Switching");
  world_.nodes.answer = {};
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_FALSE(closed());
  EXPECT_FALSE(world_.cluster().takeover.read_only);
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldOpensTheCluster) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.ask_for(1, Json::object());
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldOpensAClusterThatLostItsStatus) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  forget_migration();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  lose_status("/etcd");
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldOpensAClusterThatLostItsStatusAndJob) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  forget_migration();
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

// As in a cluster that was restored from a backup of a migration's target.
TEST_F(MigrationReconcilerTest, AFenceStaysInAClusterThatDidNotMigrate) {
  world_.form(1);
  world_.nodes.target = api::MigrationTarget::closed;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "");
  EXPECT_TRUE(closed());
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldDoesNotUndoACutover) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  forget_migration();
  reconcile();
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldRightAfterInitOpensTheCluster) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  world_.form(1);
  world_.nodes.target = api::MigrationTarget::awaiting;
  upgrade();
  EXPECT_EQ(reconcile(), "Pending");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_EQ(world_.nodes.changes, (std::vector<std::string>{"claim", "open"}));
}

TEST_F(MigrationReconcilerTest, RemovingTheFieldOpensAClusterThatLostItsStatusRightAfterInit) {
  ASSERT_NO_FATAL_FAILURE(initialize());
  forget_migration();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Pending");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_EQ(world_.nodes.changes, (std::vector<std::string>{"claim", "open"}));
}

TEST_F(MigrationReconcilerTest, AClusterThatIsAppliedAgainRightAfterInitResumesItsMigration) {
  ASSERT_NO_FATAL_FAILURE(initialize());
  world_.orphan_and_apply_again();
  world_.kube.erase(resources::stateful_sets, world_.key);
  world_.kube.erase(resources::pods, {"blue", "c-0"});
  const auto reports = std::exchange(world_.nodes.reports, {});
  for (int i = 0; i < 2; ++i) static_cast<void>(world_.pass());
  ASSERT_FALSE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
  world_.control();
  world_.nodes.reports = reports;
  world_.set_ready(0);
  for (int i = 0; i < 4; ++i) static_cast<void>(world_.pass());
  ASSERT_TRUE(world_.cluster().status.is("Available"))
      << world_.kube.get(resources::aspen_clusters, world_.key).dump();
  for (int i = 0; i < 4; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(closed());
  EXPECT_FALSE(job().is_null());
}

TEST_F(MigrationReconcilerTest, InitWaitsUntilTheClaimsRecordTheMigration) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.body, plan::origin_annotation)) return std::nullopt;
    return status_of(500, "InternalError");
  };
  run_until_init();
  EXPECT_TRUE(world_.nodes.initial_roles.empty());
  world_.kube.fault = nullptr;
  run_until_init();
  EXPECT_EQ(world_.nodes.initial_roles, std::vector{ClusterRole::copying});
}

TEST_F(MigrationReconcilerTest, AClusterThatIsInitializedAsAStandbyInsteadIsNotOpened) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "no answer"});
  run_until_init();
  world_.nodes.answer = {};
  world_.nodes.changes.clear();
  world_.form(1, {{"standby", with_source}});
  world_.nodes.target = api::MigrationTarget::awaiting;
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_TRUE(world_.nodes.changes.empty());
}

TEST_F(MigrationReconcilerTest, TheStatusShowsTheClaimsResultOnlyOnceTheClusterIsOpen) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "no leader"});
  EXPECT_EQ(reconcile(), "Copying");
  world_.nodes.answer = {};
  lose_status("/etcd");
  for (const auto target : {api::MigrationTarget::unknown, api::MigrationTarget::standby}) {
    world_.nodes.target = target;
    EXPECT_EQ(reconcile(), "");
  }
  world_.nodes.target = api::MigrationTarget::closed;
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, ASourceDoesNotKeepATargetClosedRightAfterInit) {
  ASSERT_NO_FATAL_FAILURE(initialize());
  world_.ask_for(1, {{"standby", with_source}});
  EXPECT_EQ(reconcile(), "Pending");
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_EQ(world_.nodes.changes, (std::vector<std::string>{"claim", "open"}));
}

TEST_F(MigrationReconcilerTest, ATargetThatLostItsStatusRightAfterInitDoesNotFollowItsSource) {
  ASSERT_NO_FATAL_FAILURE(initialize());
  world_.ask_for(1, {{"standby", with_source}, {"bootstrap", {{"etcd", wish}}}});
  lose_status("/etcd");
  world_.nodes.role = {ClusterRole::copying, 2, 2, 1, 1};
  StandbyReconciler standby{world_.ports(), world_.defaults};
  world_.look();
  static_cast<void>(standby.reconcile(world_.key, world_.source.get_token()));
  EXPECT_TRUE(world_.kube.all(resources::deployments).empty());
  EXPECT_FALSE(world_.cluster().standby.role) << "it would be demoted after the cutover";
  for (int i = 0; i < 4; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(closed());
}

TEST_F(MigrationReconcilerTest, TheClaimsFollowAChangeOfTheEndpoints) {
  const auto change_endpoint = [this](const char* endpoint) {
    ask({{"endpoints", {endpoint}}});
    static_cast<void>(world_.pass());
    const Json claim = world_.kube.get(resources::claims, {"blue", "data-c-0"});
    EXPECT_EQ(text_field(claim, {"metadata", "annotations", plan::origin_annotation}),
              plan::bootstrap_request(world_.cluster()));
  };
  ASSERT_NO_FATAL_FAILURE(initialize());
  change_endpoint("before-the-fence:2379");
  for (int i = 0; i < 4; ++i) reconcile();
  change_endpoint("during-the-copy:2379");
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  ASSERT_EQ(reconcile(), "Switched");
  change_endpoint("after-the-cutover:2379");
}

TEST_F(MigrationReconcilerTest, TheClaimsRecordTheCutoverBeforeTheClusterOpens) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  refuse(world_, "/status", 500, "not now");
  EXPECT_EQ(reconcile(), "Copying");
  ASSERT_FALSE(closed());
  world_.kube.fault = nullptr;
  lose_status("/etcd");
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  EXPECT_EQ(reconcile(), "Switched");
}

// Init leaves a standby in the same role as a migration's target.
TEST_F(MigrationReconcilerTest, ANewStandbyWithoutItsSourceIsNotOpened) {
  world_.form(1);
  world_.nodes.target = api::MigrationTarget::awaiting;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "");
  EXPECT_TRUE(world_.nodes.changes.empty());
}

TEST_F(MigrationReconcilerTest, AClusterThatWasInitializedWithoutTheFieldIsNotWrittenOver) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  world_.form(1);
  world_.nodes.target = api::MigrationTarget::open;
  upgrade();
  ask(wish);
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_TRUE(world_.nodes.changes.empty());
  EXPECT_TRUE(job().is_null());
}

TEST_F(MigrationReconcilerTest, AClusterThatWasOpenedIsNeverWrittenOverAgain) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.nodes.target = api::MigrationTarget::open;
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
  EXPECT_TRUE(job().is_null());
  EXPECT_EQ(world_.events_of("MigrationStopped").size(), 1U);
}

TEST_F(MigrationReconcilerTest, NorIsItWrittenOverIfTheStatusIsLostAndTheJobStillRuns) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  ASSERT_FALSE(is_true(job(), {"spec", "suspend"}));
  world_.nodes.target = api::MigrationTarget::open;
  lose_status("/etcd");
  for (int i = 0; i < 2; ++i) reconcile();
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, NorIfTheStatusHasLostOnlyReadOnly) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.nodes.target = api::MigrationTarget::open;
  lose_status("/etcd/readOnly");
  reconcile();
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, NorIfTheJobIsLostAsWell) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.nodes.target = api::MigrationTarget::open;
  lose_status("/etcd/readOnly");
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
  EXPECT_TRUE(job().is_null());
}

// Also after a rollback of the operator, in which 0.5.0 replaces the Job.
TEST_F(MigrationReconcilerTest, AJobWithoutTheFenceEndsBeforeTheStatusSaysStopped) {
  ASSERT_NO_FATAL_FAILURE(begin_unfenced());
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  refuse(world_, "/pods/p", 500, "not now");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  world_.kube.fault = nullptr;
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "Pod p has not terminated"));
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, APodWithoutTheFenceEndsAlsoWithoutItsJob) {
  ASSERT_NO_FATAL_FAILURE(begin_unfenced());
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_FALSE(has_pod());
  EXPECT_EQ(reconcile(), "Stopped");
}

TEST_F(MigrationReconcilerTest, AnImportWithoutTheFenceEndsWhileTheClusterIsPaused) {
  ASSERT_NO_FATAL_FAILURE(begin_unfenced());
  world_.ask_for(1, {{"paused", true}, {"bootstrap", {{"etcd", wish}}}});
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_FALSE(has_pod());
  EXPECT_EQ(reconcile(), "Stopped");
}

TEST_F(MigrationReconcilerTest, AnImportWithoutTheFenceEndsThoughTheResourceKnowsOfNone) {
  ASSERT_NO_FATAL_FAILURE(begin_unfenced());
  forget_migration();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_FALSE(has_pod());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "") << "nothing shows how it ended";
}

TEST_F(MigrationReconcilerTest, AnImportWithoutTheFenceEndsAlsoWithoutTheResource) {
  ASSERT_NO_FATAL_FAILURE(begin_unfenced());
  Json orphan = job();
  orphan.at("metadata").erase("ownerReferences");
  world_.kube.put(resources::jobs, orphan);
  world_.kube.erase(resources::aspen_clusters, world_.key);
  for (int i = 0; i < 2; ++i) reconcile();
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_FALSE(has_pod());
}

TEST_F(MigrationReconcilerTest, APauseLeavesAFencedMigrationAsItIs) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.ask_for(1, {{"paused", true}});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_TRUE(closed());
}

// The operator of 0.5.0 finishes a migration without lifting the fence.
TEST_F(MigrationReconcilerTest, TheFenceOfAFinishedMigrationIsLifted) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  status["etcd"] = {{"phase", "Switched"}};
  set_status(status);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Switched");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, ADemotedClusterIsOpenedOnceItIsPromoted) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.nodes.target = api::MigrationTarget::standby;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "demoted"));
  world_.ask_for(1, Json::object());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Copying");
  Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  status["etcd"]["phase"] = "Following";
  set_status(status);
  EXPECT_EQ(reconcile(), "Following");
  EXPECT_GT(result_.again, Duration()) << "a promotion changes nothing in Kubernetes";
  world_.nodes.target = api::MigrationTarget::closed;
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_FALSE(closed());
}

TEST_F(MigrationReconcilerTest, AStandbyIsNotWrittenOver) {
  world_.form(1);
  ask(wish);
  world_.nodes.target = api::MigrationTarget::standby;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "a standby"));
  world_.ask_for(1, Json::object());
  EXPECT_EQ(reconcile(), "");
  EXPECT_EQ(world_.cluster().takeover.message, "");
  ask(wish);
  world_.nodes.target = api::MigrationTarget::open;
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_TRUE(job().is_null());
}

TEST_F(MigrationReconcilerTest, ADemotedClusterThatLostItsStatusResumesOnceItIsPromoted) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  world_.nodes.target = api::MigrationTarget::standby;
  lose_status("/etcd");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "");
  EXPECT_GT(result_.again, Duration());
  world_.nodes.target = api::MigrationTarget::closed;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(closed());
}

TEST_F(MigrationReconcilerTest, AnOldVersionInTheStatusStopsNoFencedMigration) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  status["version"] = "0.5.0";
  set_status(status);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
}

TEST_F(MigrationReconcilerTest, TheFenceResumesAMigrationThatLostItsStatusAndJob) {
  ASSERT_NO_FATAL_FAILURE(begin_fenced());
  lose_status("/etcd");
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(has(job().dump(), "--managed"));
}

TEST_F(MigrationReconcilerTest, AClusterThatHasDataIsNotWrittenOver) {
  world_.form(1);
  ask(wish);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "already has data"));
  EXPECT_TRUE(job().is_null());
}

TEST_F(MigrationReconcilerTest, AResourceWithoutStatusOverOldClaimsBeginsNoMigration) {
  form();
  set_status(Json::object());
  for (int i = 0; i < 4; ++i) {
    EXPECT_NE(reconcile(), "Pending");
    static_cast<void>(world_.pass());
  }
  EXPECT_TRUE(world_.cluster().status.is("Available"));
  EXPECT_TRUE(job().is_null());
}

TEST_F(MigrationReconcilerTest, AFinishedMigrationOutlivesAnOldStatusAndItsJob) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  EXPECT_EQ(reconcile(), "Copying");
  const Json old = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.path, "/persistentvolumeclaims/")) return std::nullopt;
    return status_of(500, "InternalError");
  };
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Switched");
  EXPECT_TRUE(result_.failed) << "the claim is not marked yet";
  world_.kube.fault = nullptr;
  EXPECT_EQ(reconcile(), "Switched");
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  set_status(old);
  EXPECT_EQ(reconcile(), "Switched");
  EXPECT_TRUE(job().is_null());
}

TEST_F(MigrationReconcilerTest, WithoutAStatusItsOwnImportGoesOnAndAnOrphanedOneEnds) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  lose_status("/etcd");
  EXPECT_EQ(reconcile(), "Copying");
  world_.nodes.target = api::MigrationTarget::open;
  Json orphan = job();
  orphan.at("metadata").erase("ownerReferences");
  world_.kube.put(resources::jobs, orphan);
  lose_status("/etcd");
  reconcile();
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"}));
  EXPECT_EQ(reconcile(), "Stopped");
}

TEST_F(MigrationReconcilerTest, WhatGoesWrongIsSaid) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  EXPECT_EQ(reconcile(), "Copying");
  const Json ended = {{"finishedAt", "2031-04-01T03:00:09Z"}, {"message", "no such host\n"}};
  play_pod({{"state", {{"waiting", Json::object()}}}, {"lastState", {{"terminated", ended}}}});
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_EQ(world_.cluster().takeover.message, "no such host");
}

// What was written here since must not be deleted, should somebody wish for it again.
TEST_F(MigrationReconcilerTest, EndsForGoodWithItsWish) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  EXPECT_EQ(reconcile(), "Copying");
  play_pod({{"state", {{"running", Json::object()}}}});
  world_.ask_for(1, Json::object());
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_EQ(reconcile(), "Stopped");
  ask(wish);
  EXPECT_EQ(reconcile(), "Stopped");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// One that was ended once could not be ended again.
TEST_F(MigrationReconcilerTest, WhoWishesForItAgainGetsAnotherJob) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  EXPECT_EQ(reconcile(), "Copying");
  world_.ask_for(1, Json::object());
  EXPECT_EQ(reconcile(), "Copying");
  const std::string former = text_field(job(), {"metadata", "uid"});
  ask(wish);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_NE(text_field(job(), {"metadata", "uid"}), former);
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
  world_.ask_for(1, Json::object());
  reconcile();
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// Kubernetes removes what is left of a deleted cluster when it comes to it.
TEST_F(MigrationReconcilerTest, PodsOfAFormerClusterOfTheNameSayNothing) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  put_pod("old", "of-another-job", {{"phase", "Succeeded"}});
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// It might delete what is written here once all is over.
TEST_F(MigrationReconcilerTest, NeverDoTwoImportsRun) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  put_pod("old", "of-another-job", {{"phase", "Running"}});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_TRUE(has(world_.cluster().takeover.message, "Pod old has not terminated"));
  world_.kube.erase(resources::pods, {"blue", "old"});
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_EQ(job()["spec"]["podReplacementPolicy"], "Failed");
}

TEST_F(MigrationReconcilerTest, AnotherSourceMakesAnotherJob) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  EXPECT_EQ(reconcile(), "Copying");
  const Json former = job();
  ask({{"endpoints", {"other:2379"}}});
  reconcile();
  reconcile();
  ASSERT_FALSE(job().is_null());
  EXPECT_NE(job().dump().find("other:2379"), std::string::npos);
  EXPECT_NE(former, job());
}

TEST_F(MigrationReconcilerTest, SetsNoTimerBeforeTheCutover) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  EXPECT_EQ(result_.again, Duration());
  EXPECT_FALSE(result_.failed);
}

TEST_F(MigrationReconcilerTest, WritesNothingWithoutTheLeaseAndRetriesAFailedWrite) {
  ask(wish);
  world_.leads = false;
  EXPECT_EQ(reconcile(), "");
  EXPECT_GT(result_.again, Duration(0));
  world_.leads = true;
  refuse(world_, "/status", 403, "not allowed");
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_TRUE(result_.failed);
  EXPECT_EQ(count(world_.log.warnings, "not allowed"), 1U);
}

TEST_F(MigrationReconcilerTest, SaysWhyItsJobOrPodDoesNotStart) {
  ask(wish);
  EXPECT_EQ(reconcile(), "Pending");
  form();
  refuse(world_, "/jobs", 403, "exceeded quota");
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "exceeded quota"));
  world_.kube.fault = nullptr;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(reconcile(), "Copying");
  put_pod("p", text_field(job(), {"metadata", "uid"}), Json::parse(R"({"phase": "Pending",
      "conditions": [{"type": "PodScheduled", "status": "False", "message": "no Node"}]})"));
  EXPECT_EQ(reconcile(), "Copying");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "no Node"));
}

}  // namespace
}  // namespace aspen::control
