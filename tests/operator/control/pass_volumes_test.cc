// The volumes of a cluster get another size or storage class.
#include <gtest/gtest.h>

#include "operator/plan/expansion.h"
#include "tests/operator/control/workload_fixture.h"

namespace aspen::control {
namespace {

// ---- expansion

TEST_F(WorkloadTest, AnExpansionIsFollowedToItsEnd) {
  begin_expansion("20Gi");
  EXPECT_EQ(world_.condition("Progressing").reason, "ExpandingVolumes");
  EXPECT_EQ(degraded(), "");
  EXPECT_EQ(world_.cluster().status.volume_size, "10Gi");
  edit_claim(1, R"({"status": {"conditions": [
      {"type": "ControllerResizeError", "status": "True", "message": "wait 6 hours"}]}})");
  passes();
  EXPECT_TRUE(has(degraded(), "data-c-1 has 10Gi of the requested 20Gi: wait 6 hours"))
      << degraded();
  edit_claim(1, R"({"status": {"conditions": null}})");
  world_.begin_anew();
  world_.clock.advance(std::chrono::seconds(plan::expansion_seconds_max));
  passes();
  EXPECT_TRUE(has(degraded(), "has not finished")) << degraded();
  for (int i = 0; i < 3; ++i) edit_claim(i, R"({"status": {"capacity": {"storage": "20Gi"}}})");
  passes();
  EXPECT_EQ(degraded(), "");
  EXPECT_EQ(world_.condition("Resizing").type, "");
  EXPECT_EQ(world_.cluster().status.volume_size, "20Gi");
  EXPECT_EQ(pods_ended() + claims_deleted(), 0U);
}

TEST_F(WorkloadTest, APodRestartsOnceForAFileSystemThatGrowsOnlyOffline) {
  begin_expansion("20Gi");
  Json object = claim(2);
  object["status"]["conditions"] = Json::array({{{"type", "FileSystemResizePending"},
                                                 {"status", "True"},
                                                 {"lastTransitionTime", timestamp()}}});
  world_.kube.put(resources::claims, object);
  Json pod = world_.kube.get(resources::pods, name_of("c-2"));
  passes();
  EXPECT_EQ(pods_ended(), 0U) << "the kubelet may do it online";
  world_.clock.advance(std::chrono::seconds(plan::online_resize_seconds_max));
  for (Json each : world_.kube.all(resources::pods)) {
    each["status"]["conditions"][0]["lastTransitionTime"] = "1970-01-01T00:00:01Z";
    world_.kube.put(resources::pods, each);
  }
  passes(1);
  EXPECT_EQ(pods_ended(), 1U);
  pod["metadata"]["uid"] = "next";
  pod["metadata"]["creationTimestamp"] = timestamp();
  world_.kube.put(resources::pods, pod);
  passes();
  EXPECT_EQ(pods_ended(), 1U);
  EXPECT_FALSE(world_.cluster().status.operation);
}

TEST_F(WorkloadTest, AVolumeWhoseDriverExpandsOnlyOfflineIsReplaced) {
  begin_expansion("20Gi");
  warn_about(claim(1), "CSI driver disks only supports offline expansion and volume is in-use");
  passes();
  EXPECT_TRUE(has(degraded(), "spec.hibernated")) << "no class provides another: " << degraded();
  use_class(true);
  passes();
  bind_probe();
  passes();
  EXPECT_TRUE(claim(1).is_null());
  EXPECT_EQ(claims_deleted(), 1U);
}

TEST_F(WorkloadTest, ASizeThatWasNotReachedIsTakenBack) {
  begin_expansion("100Ti");
  enlarge(2, "200Ti");
  ask_for_size("100Gi");
  exchange_workload();
  EXPECT_EQ(size_of(0), "100Gi");
  EXPECT_EQ(size_of(2), "200Ti") << "a person asked for it";
  EXPECT_EQ(size_of_new(), "100Gi");
  enlarge(2, "10Gi");
  ask_for_size("10Gi");
  exchange_workload();
  EXPECT_EQ(size_of(0), "10241Mi") << "Kubernetes refuses the capacity itself";
  EXPECT_EQ(size_of_new(), "10Gi");
  EXPECT_EQ(world_.condition("Resizing").type, "");
  EXPECT_EQ(pods_ended() + claims_deleted(), 0U);
  world_.kube.forget_calls();
  passes();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(WorkloadTest, NoClaimIsDeletedForASizeThatCannotBeHad) {
  use_class(false);
  refuse(world_, "/data-c-", 403);
  begin_expansion("100Ti");
  EXPECT_EQ(probe()["metadata"]["annotations"]["volume.kubernetes.io/selected-node"], "node-1");
  warn_about(probe(), "too large");
  passes();
  EXPECT_TRUE(has(degraded(), "no volume of 100Ti: too large")) << degraded();
  ask_for_size("10Gi");
  exchange_workload();
  EXPECT_TRUE(probe().is_null());
  EXPECT_EQ(degraded(), "");
  EXPECT_EQ(pods_ended() + claims_deleted(), 0U);
}

TEST_F(WorkloadTest, AnOversizedClaimIsRecreatedOnlyIfNoDataCanBeBehindIt) {
  Json pod = world_.kube.get(resources::pods, name_of("c-2"));
  pod["status"]["conditions"] = Json::array({{{"type", "PodScheduled"}, {"status", "False"}}});
  world_.kube.put(resources::pods, pod);
  edit_claim(2, R"({"spec": {"volumeName": null, "dataSource": {"name": "snapshot"}}})");
  enlarge(2, "100Ti");
  passes();
  EXPECT_EQ(claims_deleted(), 0U);
  edit_claim(2, R"({"spec": {"dataSource": null}})");
  passes();
  EXPECT_TRUE(claim(2).is_null());
}

TEST_F(WorkloadTest, ClaimsTakeLabelsAndAnnotationsWithoutARestart) {
  const Json before = workload()["spec"];
  world_.ask_for(
      3, Json::parse(R"({"storage": {"labels": {"team": "kv"}, "annotations": {"a": "b"}}})"));
  passes();
  edit_claim(1, R"({"metadata": {"labels": {"team": null}}})");
  passes();
  EXPECT_EQ(claim(1)["metadata"]["labels"]["team"], "kv");
  EXPECT_EQ(claim(2)["metadata"]["annotations"]["a"], "b");
  EXPECT_EQ(workload()["spec"], before);
  world_.kube.forget_calls();
  passes();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

// ---- storage classes

TEST_F(WorkloadTest, AnotherClassReplacesAVolumeOnlyAfterAProbeOfThatClass) {
  use_class(true);
  enlarge(2, "50Gi");
  world_.ask_for(3, {{"storage", {{"className", "fast"}}}});
  passes(1);
  exchange_workload();
  EXPECT_EQ(workload()["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "fast");
  EXPECT_TRUE(has(degraded(), "fast does not exist")) << degraded();
  EXPECT_EQ(world_.condition("Resizing").reason, "Blocked");
  EXPECT_EQ(world_.condition("Resizing").message, degraded());
  world_.kube.put(resources::storage_classes, {{"metadata", {{"name", "fast"}}}});
  passes();
  EXPECT_EQ(probe()["spec"]["storageClassName"], "fast");
  EXPECT_EQ(probe()["spec"]["resources"]["requests"]["storage"], "50Gi");
  EXPECT_EQ(claims_deleted(), 0U);
  bind_probe();
  passes(1);
  EXPECT_EQ(claims_deleted(), 1U);
  world_.kube.erase(resources::pods, name_of("c-1"));
  warn_about(workload(), "pvc data-c-1 is being deleted");
  passes();
  EXPECT_EQ(degraded(), "");
}

class ProbeTest : public WorkloadTest {
 protected:
  ProbeTest() {
    use_class(true);
    world_.kube.put(resources::storage_classes, {{"metadata", {{"name", "fast"}}}});
    world_.ask_for(3, {{"storage", {{"className", "fast"}}}});
    passes(1);
    exchange_workload();
  }
  void edit_probe(const Json& metadata) {
    Json object = probe();
    object["metadata"]["creationTimestamp"] = timestamp();
    object["metadata"].merge_patch(metadata);
    world_.kube.put(resources::claims, object);
  }
  // Whether there is a new probe after that time.
  bool is_recreated_after(int wait) {
    const Json uid = probe()["metadata"]["uid"];
    world_.clock.advance(std::chrono::seconds(wait));
    passes();
    return !probe().is_null() && probe()["metadata"]["uid"] != uid;
  }
  const std::string node_ = "volume.kubernetes.io/selected-node";
};

TEST_F(ProbeTest, IsRecreatedWithABackoffAfterItsProvisionerGaveUp) {
  warn_about(probe(), "the pool is full");
  for (const int backoff : {30, 60, 120, 240, 480, 480}) {
    edit_probe({{"annotations", {{node_, nullptr}}}});
    EXPECT_FALSE(is_recreated_after(backoff - 1)) << backoff;
    EXPECT_TRUE(is_recreated_after(1)) << backoff;
    EXPECT_EQ(probe()["metadata"]["annotations"][node_], "node-1");
    EXPECT_TRUE(has(degraded(), "the pool is full")) << degraded();
  }
  EXPECT_EQ(claims_deleted(), 0U);
  bind_probe();
  passes(1);
  EXPECT_EQ(claims_deleted(), 1U);
  EXPECT_FALSE(has(degraded(), "the pool is full"));
}

TEST_F(ProbeTest, FollowsItsMemberToAnotherNode) {
  edit_probe({{"annotations", {{node_, "node-9"}}}});
  EXPECT_TRUE(is_recreated_after(30));
  EXPECT_EQ(probe()["metadata"]["annotations"][node_], "node-1");
  EXPECT_EQ(degraded(), "");
}

TEST_F(ProbeTest, ThatNeverEndsIsReported) {
  edit_probe({{"deletionTimestamp", timestamp()}});
  EXPECT_FALSE(is_recreated_after(plan::expansion_seconds_max));
  EXPECT_TRUE(has(degraded(), "still terminating")) << degraded();
}

TEST_F(ProbeTest, ReplacesNoVolumeWhileTheBudgetIsRefused) {
  world_.kube.erase(resources::disruption_budgets, world_.key);
  refuse(world_, "/poddisruptionbudgets", 403, "denied by policy");
  bind_probe();
  passes();
  world_.clock.advance(std::chrono::seconds(11));
  passes();
  EXPECT_EQ(claims_deleted(), 0U);
  EXPECT_TRUE(has(degraded(), "denied by policy")) << degraded();
  world_.kube.fault = nullptr;
  passes(1);
  EXPECT_EQ(claims_deleted(), 1U);
}

TEST_F(WorkloadTest, AdoptedVolumesKeepTheirClass) {
  use_class(true);
  world_.ask_for(3, {{"storage", {{"className", "fast"}}}});
  world_.orphan_and_apply_again();
  passes(6);
  EXPECT_TRUE(probe().is_null());
  EXPECT_EQ(degraded(), "");
  EXPECT_TRUE(has(world_.condition("Progressing").message, "keeps its storage class"));
}

}  // namespace
}  // namespace aspen::control
