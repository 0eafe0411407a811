#include "operator/control/claims.h"

#include <gtest/gtest.h>

#include "operator/control/cluster_observer.h"
#include "operator/control/observe.h"
#include "tests/operator/control/pass_pieces.h"

namespace aspen::control {
namespace {

class Claims : public testing::Test {
 protected:
  Claims() {
    world_.form(3);
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      Json claim = world_.kube.get(resources::claims, name_of(ordinal));
      claim["spec"]["resources"]["requests"]["storage"] = "10Gi";
      world_.kube.put(resources::claims, claim);
    }
    world_.ask_for(3, {{"storage", {{"size", "20Gi"}}}});
  }
  static NamespacedName name_of(int ordinal) {
    return {"blue", "data-c-" + std::to_string(ordinal)};
  }
  [[nodiscard]] std::string size_of(int ordinal) const {
    return observe_claim(world_.kube.get(resources::claims, name_of(ordinal))).request;
  }
  StepResult<> grow(PassPieces& pass) {
    ClusterObserver(pass.api, pass.facts)
        .observe_objects(world_.kube.get(resources::aspen_clusters, world_.key));
    return grow_claims(pass.api, pass.events, pass.facts);
  }

  PassWorld world_;
  ClusterRecord record_;
};

TEST_F(Claims, OneThatChangedKeepsNoOtherFromGrowing) {
  refuse(world_, "data-c-0", 409);
  PassPieces pass(world_, record_);
  const StepResult<> grown = grow(pass);
  ASSERT_FALSE(grown);
  EXPECT_EQ(grown.error().kind, Obstacle::Kind::outdated);
  EXPECT_EQ(size_of(0), "10Gi");
  EXPECT_EQ(size_of(1), "20Gi");
  EXPECT_EQ(size_of(2), "20Gi");
}

TEST_F(Claims, AVolumeThatCannotGrowIsAFactAndNoObstacle) {
  refuse(world_, "data-c-1", 403, "only dynamically provisioned pvc can be resized");
  PassPieces pass(world_, record_);
  EXPECT_TRUE(grow(pass));
  EXPECT_TRUE(has(pass.facts.volumes, "PersistentVolumeClaim data-c-1 stays at 10Gi"));
  EXPECT_EQ(plan::new_volume_size(pass.facts), "20Gi");
}

// ---- volumes that grow by themselves

class FullVolumes : public testing::Test {
 protected:
  FullVolumes() {
    world_.form(1, {{"storage", {{"size", "1Gi"}, {"autoGrow", {{"limit", "2Gi"}}}}}});
    // New volumes are large enough already, so the StatefulSet stays.
    Json set = world_.kube.get(resources::stateful_sets, world_.key);
    set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] = "2Gi";
    world_.kube.put(resources::stateful_sets, set);
    world_.control();
    give("1Gi");
    static_cast<void>(world_.pass());
    set_free(100);
  }
  void give(const std::string& size) {
    Json claim = world_.kube.get(resources::claims, name_);
    claim["spec"]["resources"]["requests"]["storage"] = size;
    claim["status"]["capacity"]["storage"] = size;
    world_.kube.put(resources::claims, claim);
  }
  void set_free(std::uint64_t mebibytes, std::uint64_t of = 1000) {
    api::NodeReport& report = world_.nodes.reports[world_.endpoint(0)];
    report.disk_size_bytes = of << 20U;
    report.disk_free_bytes = mebibytes << 20U;
  }
  std::string size_after_pass() {
    static_cast<void>(world_.pass());
    return observe_claim(world_.kube.get(resources::claims, name_)).request;
  }

  PassWorld world_;
  const NamespacedName name_{"blue", "data-c-0"};
};

TEST_F(FullVolumes, GrowByHalfUpToTheirLimitAndThenSaySo) {
  EXPECT_EQ(size_after_pass(), "1536Mi");
  EXPECT_EQ(size_after_pass(), "1536Mi") << "it has not grown yet";
  give("1536Mi");
  static_cast<void>(world_.pass());
  EXPECT_EQ(size_after_pass(), "2Gi");
  give("2Gi");
  static_cast<void>(world_.pass());
  EXPECT_EQ(size_after_pass(), "2Gi");
  EXPECT_TRUE(has(world_.condition("Degraded").message, "storage.autoGrow.limit"));
}

TEST_F(FullVolumes, DoNotGrowAgainOnAReportFromBeforeTheExpansion) {
  EXPECT_EQ(size_after_pass(), "1536Mi");
  give("1536Mi");
  EXPECT_EQ(size_after_pass(), "1536Mi");
  set_free(600, 1500);
  EXPECT_EQ(size_after_pass(), "1536Mi");
}

TEST_F(FullVolumes, GrowOnAPromptSecondReportAfterAnOperatorRestart) {
  world_.begin_anew();
  EXPECT_EQ(world_.pass().again, std::chrono::seconds(1));
  EXPECT_EQ(observe_claim(world_.kube.get(resources::claims, name_)).request, "1Gi");
  EXPECT_EQ(size_after_pass(), "1536Mi");
}

TEST_F(FullVolumes, StayWhileThereIsRoomOrTheDiskIsNotTheirs) {
  set_free(260);
  EXPECT_EQ(size_after_pass(), "1Gi");
  set_free(100, 50'000);
  EXPECT_EQ(size_after_pass(), "1Gi");
  set_free(100);
  world_.ask_for(1, {{"storage", {{"size", "1Gi"}}}});
  EXPECT_EQ(size_after_pass(), "1Gi") << "nobody asked for it";
}

}  // namespace
}  // namespace aspen::control
