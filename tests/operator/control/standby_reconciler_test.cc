// spec.standby on an API server in memory, with members that do as they are told.
#include "operator/control/standby_reconciler.h"

#include <gtest/gtest.h>

#include "operator/control/backup_reconciler.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class StandbyReconcilerTest : public testing::Test {
 protected:
  void form(const Json& spec = Json::object()) {
    world_.form(1, spec);
    world_.nodes.changes.clear();
    become(ClusterRole::primary, 1, 50);
  }
  // This is cluster 2, and its source is cluster 1. A timeline's id is its number.
  void become(ClusterRole role, std::int64_t timeline, std::int64_t revision) {
    world_.nodes.role = {role, 2, is_standby(role) ? 1U : 2U, timeline, revision};
    world_.nodes.role.timeline_id = static_cast<std::uint64_t>(timeline);
  }
  // Returns the changes of role that it caused.
  std::vector<std::string> declare(const Json& standby, Json spec = Json::object()) {
    if (!standby.is_null()) spec["standby"] = standby;
    world_.ask_for(1, spec);
    for (int i = 0; i < 3; ++i) {
      world_.look();
      result_ = reconciler_.reconcile(world_.key, world_.source.get_token());
      world_.look();
      static_cast<void>(backups_.reconcile(world_.key, world_.source.get_token()));
    }
    static_cast<void>(world_.events.flush(world_.source.get_token()));
    return std::exchange(world_.nodes.changes, {});
  }
  static Json on(std::uint64_t timeline_id) { return {{"timelineId", to_hex(timeline_id)}}; }
  [[nodiscard]] bool has(const std::string& deployment) const {
    return !world_.kube.get(resources::deployments, {"blue", deployment}).is_null();
  }

  using Calls = std::vector<std::string>;
  const Json source_ = {{"endpoints", {"east:2379"}}};
  PassWorld world_;
  StandbyReconciler reconciler_{world_.ports(), world_.defaults};
  BackupReconciler backups_{world_.ports(), world_.defaults, 1};
  ReconcileResult result_;
};

TEST_F(StandbyReconcilerTest, AClusterWithoutTheFieldIsNotPolled) {
  form();
  EXPECT_EQ(declare({}), Calls());
  EXPECT_EQ(result_.again, Duration());
  EXPECT_FALSE(world_.cluster().standby.role);
}

TEST_F(StandbyReconcilerTest, RemovingTheFieldFromAPrimaryRemovesItsStatus) {
  form();
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  ASSERT_EQ(world_.cluster().standby.role, ClusterRole::primary);
  EXPECT_EQ(declare({}), Calls());
  EXPECT_FALSE(
      world_.kube.get(resources::aspen_clusters, world_.key)["status"].contains("standby"));
  EXPECT_EQ(result_.again, Duration());
}

TEST_F(StandbyReconcilerTest, ADemotionWaitsUntilAMigrationHasOpenedTheCluster) {
  const auto migrate = [this](const Json& record) {
    Json resource = world_.kube.get(resources::aspen_clusters, world_.key);
    resource["status"]["etcd"] = record;
    world_.kube.put(resources::aspen_clusters, resource);
  };
  form();
  migrate({{"phase", "Following"}, {"readOnly", true}});
  EXPECT_EQ(declare({{"demote", on(1)}}), Calls());
  EXPECT_TRUE(world_.cluster().standby.message.contains("migration"));
  migrate(Json::object());
  const Json migrates = {{"bootstrap", {{"etcd", {{"endpoints", {"etcd:2379"}}}}}}};
  EXPECT_EQ(declare({{"demote", on(1)}}, migrates), Calls()) << "the status was lost";
  world_.nodes.target = api::MigrationTarget::closed;
  EXPECT_EQ(declare({{"demote", on(1)}}), Calls()) << "only the members know";
  EXPECT_TRUE(world_.cluster().standby.message.contains("migration"));
  world_.nodes.target = api::MigrationTarget::open;
  migrate({{"phase", "Copying"}});
  EXPECT_EQ(declare({{"demote", on(1)}}), Calls()) << "its end is not recorded";
  migrate({{"phase", "Switched"}});
  EXPECT_EQ(declare({{"demote", on(1)}}), Calls{"demote"});
}

TEST_F(StandbyReconcilerTest, ANewClusterStopsWritingFollowsAndMakesNoBackups) {
  const Json backup = {
      {"backup", {{"schedule", "@daily"}, {"changes", true}, {"to", {{"claim", "b"}}}}}};
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  form({{"standby", {{"source", source_}}}});  // its members are of 0.4.0, and ignore the role
  EXPECT_EQ(world_.nodes.initial_roles, std::vector{ClusterRole::copying});
  EXPECT_EQ(declare({{"source", source_}}, backup), Calls{"demote"});
  EXPECT_EQ(world_.cluster().standby.role, ClusterRole::copying);
  EXPECT_TRUE(has("c-standby"));
  EXPECT_FALSE(has("c-changes"));
  EXPECT_TRUE(world_.kube.all(resources::aspen_backups).empty());
  const Json failover = {{"source", source_}, {"failover", on(1)}};
  EXPECT_EQ(declare(failover, backup), Calls()) << "it has no data";
  become(ClusterRole::standby, 1, 50);
  EXPECT_EQ(declare(failover, backup), Calls()) << "the primary is back";
  EXPECT_EQ(declare({{"source", source_}}, backup), Calls());
  EXPECT_EQ(declare(failover, backup), Calls{"failover"});
  EXPECT_EQ(world_.events_of("FailedOver").size(), 1U);
  EXPECT_FALSE(has("c-standby"));
  EXPECT_TRUE(has("c-changes"));
}

TEST_F(StandbyReconcilerTest, AnExistingPrimaryIsDemotedOnlyByItsTimelineId) {
  form();
  become(ClusterRole::primary, 1, 1);
  EXPECT_EQ(declare({{"source", source_}, {"demote", on(2)}}), Calls());
  EXPECT_EQ(world_.cluster().standby.timeline_id, to_hex(1));
  EXPECT_FALSE(has("c-standby"));
  EXPECT_EQ(declare({{"demote", on(1)}}, {{"paused", true}}), Calls());
  EXPECT_EQ(declare({{"source", source_}, {"demote", on(1)}}), Calls{"demote"});
  EXPECT_EQ(world_.cluster().standby.demotion_token, "token");
  EXPECT_EQ(declare({}), Calls()) << "a revert promotes nothing";
  EXPECT_EQ(world_.cluster().standby.role, ClusterRole::demoted);
  EXPECT_FALSE(has("c-standby"));
}

TEST_F(StandbyReconcilerTest, OldValuesInTheManifestChangeNoRole) {
  form();
  const auto promote = [this](std::uint64_t cluster) {
    const std::string token = to_string(DemotionToken{ClusterId(1), 1, 50, 9});
    return Json{{"source", source_},
                {"promote", {{"clusterId", to_hex(cluster)}, {"token", token}}}};
  };
  become(ClusterRole::standby, 1, 40);
  EXPECT_EQ(declare(promote(3)), Calls()) << "it was created again";
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "not reached"});
  EXPECT_EQ(declare(promote(2)), Calls(3, "promote"));
  EXPECT_EQ(world_.cluster().standby.message, "not reached");
  world_.nodes.answer = {};
  EXPECT_EQ(declare(promote(2)), Calls{"promote"});
  EXPECT_EQ(declare({{"source", source_}}), Calls()) << "a revert demotes nothing";
  become(ClusterRole::standby, 3, 90);
  Json old = promote(2);
  old["failover"] = on(1);
  EXPECT_EQ(declare(old), Calls());
}

TEST_F(StandbyReconcilerTest, AdoptedDataKeepsItsRole) {
  form();
  world_.orphan_and_apply_again();
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  for (int i = 0; i < 6; ++i) static_cast<void>(world_.pass());
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  EXPECT_EQ(world_.cluster().standby.role, ClusterRole::primary);
}

TEST_F(StandbyReconcilerTest, AnInterruptedInitResumesInItsOwnRole) {
  world_.ask_for(3);
  for (int i = 0; i < 10 && world_.nodes.changes.empty(); ++i) {
    static_cast<void>(world_.pass());
    world_.control();
  }
  world_.nodes.reports[world_.endpoint(1)].cluster_id =
      api::parse_id(world_.cluster().status.cluster_id);
  world_.ask_for(3, {{"standby", {{"source", source_}}}});
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "a member has a cluster"});
  static_cast<void>(world_.pass());
  using enum ClusterRole;
  EXPECT_EQ(world_.nodes.initial_roles, (std::vector{primary, copying, primary}));
  EXPECT_FALSE(world_.cluster().standby.role);
}

TEST_F(StandbyReconcilerTest, SaysWhyTheFollowersPodIsRefused) {
  form();
  become(ClusterRole::standby, 1, 50);
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  Json follower = world_.kube.get(resources::deployments, {"blue", "c-standby"});
  follower["status"]["conditions"][0] = {
      {"type", "ReplicaFailure"}, {"status", "True"}, {"message", "exceeded quota"}};
  world_.kube.put(resources::deployments, follower);
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  EXPECT_EQ(world_.cluster().standby.message, "the follower cannot start: exceeded quota");
  EXPECT_FALSE(world_.cluster().standby.lag_revisions);
  static_cast<void>(world_.pass());
  EXPECT_EQ(world_.condition("Degraded").reason, "StandbyStalled");
}

TEST_F(StandbyReconcilerTest, ABaseCopyHasNoLagInSeconds) {
  form();
  become(ClusterRole::copying, 1, 1);
  world_.nodes.role.lag_seconds = 1'800'000'000;
  EXPECT_EQ(declare({{"source", source_}}), Calls());
  const Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  EXPECT_FALSE(status.at("standby").contains("lagSeconds"));
}

TEST_F(StandbyReconcilerTest, AStandbyThatHearsNothingOmitsItsLagAndIsDegraded) {
  form();
  become(ClusterRole::standby, 1, 50);
  for (const std::int64_t lag : {0, 1000, 0}) {
    world_.nodes.role.lag_seconds = lag;
    EXPECT_EQ(declare({{"source", source_}}), Calls());
    static_cast<void>(world_.pass());
    EXPECT_EQ(world_.cluster().standby.lag_revisions.has_value(), lag == 0);
    EXPECT_EQ(world_.condition("Degraded").reason, lag == 0 ? "AsExpected" : "StandbyStalled");
  }
}

}  // namespace
}  // namespace aspen::control
