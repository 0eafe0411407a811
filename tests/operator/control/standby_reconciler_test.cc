// spec.standby on an API server in memory, with members that do as they are told.
#include "operator/control/standby_reconciler.h"

#include <gtest/gtest.h>

#include "operator/control/backup_reconciler.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class StandbyReconcilerTest : public testing::Test {
 protected:
  void SetUp() override {
    world_.form(1);
    world_.nodes.changes.clear();
    world_.nodes.role = {ClusterRole::primary, 2, 2, 1, 50};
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
  static Json on(std::uint64_t cluster, int timeline) {
    return {{"clusterId", to_hex(cluster)}, {"timeline", timeline}};
  }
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
  EXPECT_EQ(declare({}), Calls());
  EXPECT_EQ(result_.again, Duration());
  EXPECT_FALSE(world_.cluster().standby.role);
}

TEST_F(StandbyReconcilerTest, ANewClusterStopsWritingFollowsAndMakesNoBackups) {
  world_.nodes.role.revision = 1;
  const Json backup = {
      {"backup", {{"schedule", "@daily"}, {"changes", true}, {"to", {{"claim", "b"}}}}}};
  EXPECT_EQ(declare({{"source", source_}}, backup), Calls{"demote"});
  EXPECT_EQ(world_.cluster().standby.role, ClusterRole::copying);
  EXPECT_TRUE(has("c-standby"));
  EXPECT_FALSE(has("c-changes"));
  EXPECT_TRUE(world_.kube.all(resources::aspen_backups).empty());
  world_.nodes.role = {ClusterRole::standby, 2, 1, 1, 50};
  EXPECT_EQ(declare({{"source", source_}, {"failover", on(2, 1)}}, backup), Calls{"failover"});
  EXPECT_EQ(world_.events_of("FailedOver").size(), 1U);
  EXPECT_FALSE(has("c-standby"));
  EXPECT_TRUE(has("c-changes"));
}

TEST_F(StandbyReconcilerTest, APrimaryWithDataIsDemotedOnlyByItsIdAndTimeline) {
  for (const Json& other : {on(1, 1), on(2, 2)})
    EXPECT_EQ(declare({{"source", source_}, {"demote", other}}), Calls());
  EXPECT_FALSE(has("c-standby"));
  EXPECT_EQ(declare({{"demote", on(2, 1)}}, {{"paused", true}}), Calls());
  EXPECT_EQ(declare({{"source", source_}, {"demote", on(2, 1)}}), Calls{"demote"});
  EXPECT_EQ(world_.cluster().standby.demotion_token, "token");
  EXPECT_EQ(declare({}), Calls()) << "a revert promotes nothing";
  EXPECT_EQ(world_.cluster().standby.role, ClusterRole::demoted);
  EXPECT_FALSE(has("c-standby"));
}

TEST_F(StandbyReconcilerTest, OldValuesInTheManifestChangeNoRole) {
  const std::string token = to_string(DemotionToken{ClusterId(1), 1, 50, 9});
  const Json promote = {{"source", source_}, {"promotionToken", token}};
  world_.nodes.role = {ClusterRole::standby, 2, 1, 1, 40};
  world_.nodes.answer = tl::unexpected(ChangeFailure{{}, "not reached"});
  EXPECT_EQ(declare(promote), Calls(3, "promote"));
  EXPECT_EQ(world_.cluster().standby.message, "not reached");
  world_.nodes.answer = {};
  EXPECT_EQ(declare(promote), Calls{"promote"});
  EXPECT_EQ(declare({{"source", source_}}), Calls()) << "a revert demotes nothing";
  world_.nodes.role = {ClusterRole::standby, 2, 1, 3, 90};
  EXPECT_EQ(declare({{"source", source_}, {"promotionToken", token}, {"failover", on(2, 1)}}),
            Calls());
}

}  // namespace
}  // namespace aspen::control
