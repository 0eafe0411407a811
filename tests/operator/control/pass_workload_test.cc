// The StatefulSet of a cluster: what restarts pods and what does not.
#include <gtest/gtest.h>

#include "operator/control/observe.h"
#include "operator/plan/pod_design.h"
#include "tests/operator/control/workload_fixture.h"

namespace aspen::control {
namespace {

TEST_F(WorkloadTest, ANewerOperatorRestartsNoPod) {
  const Json before = workload()["spec"]["template"];
  exchange_operator();
  for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"], before);
  world_.ask_for(3, {{"version", "0.5.1"}});
  static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"]["spec"]["containers"][0]["image"], "other/node:0.5.1");
}

TEST_F(WorkloadTest, TheNextStatefulSetOfANewerOperatorHasTheSamePods) {
  const Json before = workload()["spec"]["template"];
  exchange_operator();
  ask_for_size("20Gi");
  exchange_workload();
  EXPECT_EQ(workload()["spec"]["template"], before);
  world_.begin_anew();
  static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"], before);
}

TEST_F(WorkloadTest, ANewClusterOfTheSameNameDoesNotInheritThePods) {
  exchange_operator();
  static_cast<void>(world_.pass());
  for (const ApiResource* const resource :
       {&resources::aspen_clusters, &resources::stateful_sets, &resources::pods, &resources::claims,
        &resources::config_maps, &resources::services, &resources::secrets,
        &resources::disruption_budgets}) {
    for (const Json& each : world_.kube.all(*resource)) {
      world_.kube.erase(*resource, name_of(text_field(each, {"metadata", "name"})));
    }
  }
  world_.form(3);
  EXPECT_EQ(workload()["spec"]["template"]["spec"]["containers"][0]["image"], "other/node:9.9.9");
}

// Goal: the right to edit ConfigMaps is not the right to run pods of one's choice.
TEST_F(WorkloadTest, NothingInTheConfigMapDecidesWhatPodsRun) {
  const Json before = workload()["spec"]["template"];
  plan::PodDesign other = plan::draw_pods(world_.cluster(), world_.defaults);
  other.pod["spec"]["containers"][0]["securityContext"] = {{"privileged", true}};
  const auto edit = [&] {
    Json config = world_.kube.get(resources::config_maps, name_of("c-config"));
    config["metadata"]["annotations"][plan::design_annotation] = plan::to_text(other);
    world_.kube.put(resources::config_maps, config);
  };
  edit();
  static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"], before);
  // Not even where the operator has nothing else to go by.
  edit();
  world_.kube.erase(resources::stateful_sets, world_.key);
  set_owner(Json::array());
  world_.begin_anew();
  static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"], before);
}

TEST_F(WorkloadTest, VolumesGrowAndNewOnesAreAsLargeWithoutARestart) {
  ask_for_size("20Gi");
  exchange_workload();
  for (int ordinal = 0; ordinal < 3; ++ordinal) EXPECT_EQ(size_of(ordinal), "20Gi");
  EXPECT_EQ(size_of_new(), "20Gi");
  EXPECT_EQ(workload()["spec"]["replicas"], 3);
  EXPECT_EQ(made_with_, 3) << "with fewer it would end pods before it is whole";
  EXPECT_EQ(pods_ended(), 0U);
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes);
  world_.kube.forget_calls();
  static_cast<void>(world_.pass());
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(WorkloadTest, AClaimThatWasEnlargedByHandSetsTheSizeOfNewOnes) {
  enlarge(1, "50Gi");
  exchange_workload();
  EXPECT_EQ(size_of_new(), "50Gi");
  EXPECT_EQ(size_of(0), "10Gi");
  // One that is gone takes nothing back.
  enlarge(1, "10Gi");
  static_cast<void>(world_.pass());
  EXPECT_EQ(size_of_new(), "50Gi");
  EXPECT_EQ(pods_ended(), 0U);
}

// Goal: a class that cannot enlarge volumes is told of, and stops nothing else.
TEST_F(WorkloadTest, SaysWhyAVolumeDoesNotGrow) {
  refuse(world_, "/persistentvolumeclaims/data-c-", 403, "the storageclass must support resize");
  ask_for_size("20Gi");
  exchange_workload();
  EXPECT_EQ(size_of(0), "10Gi");
  EXPECT_EQ(size_of_new(), "20Gi");
  const api::Condition told = world_.condition("Degraded");
  EXPECT_EQ(told.reason, "VolumeNotExpanded");
  EXPECT_TRUE(has(told.message, "data-c-0 stays at 10Gi")) << told.message;
  EXPECT_TRUE(has(told.message, "must support resize")) << told.message;
  EXPECT_EQ(world_.condition("Available").status, api::Truth::yes);
}

// Goal: where a class cannot enlarge volumes but gives others, one volume after the other gives
// way, once new ones are as large as is asked for.
TEST_F(WorkloadTest, ExchangesVolumesThatCannotGrow) {
  use_class(false);
  bool keeps_workload = true;
  world_.kube.fault = [&](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    const bool grows = request.method == KubeMethod::patch && has(request.path, "/data-c-") &&
                       has(request.body, "requests");
    const bool removes = request.method == KubeMethod::remove && has(request.path, "/statefulsets");
    return grows || (removes && keeps_workload)
               ? std::optional<Result<KubeReply>>(status_of(403, "Forbidden"))
               : std::nullopt;
  };
  ask_for_size("20Gi");
  for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
  EXPECT_EQ(claims_deleted(), 0U) << "a new one would be as small";
  keeps_workload = false;
  exchange_workload();
  EXPECT_EQ(claims_deleted(), 0U) << "nothing shows that a larger one can be had";
  bind_probe();
  passes();
  EXPECT_TRUE(probe().is_null());
  EXPECT_EQ(claims_deleted(), 1U);
  EXPECT_NE(world_.condition("Degraded").reason, "VolumeNotExpanded");
}

// Its rights may be of the release before.
TEST_F(WorkloadTest, GoesOnWhereItMayNotExchangeTheStatefulSet) {
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    const bool removes = request.method == KubeMethod::remove && has(request.path, "/statefulsets");
    return removes ? std::optional<Result<KubeReply>>(status_of(403, "Forbidden")) : std::nullopt;
  };
  ask_for_size("20Gi");
  for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
  EXPECT_EQ(size_of_new(), "10Gi");
  EXPECT_EQ(size_of(0), "20Gi");
  EXPECT_TRUE(has(world_.condition("Degraded").message, "New volumes have 10Gi and not 20Gi"));
}

// `kubectl delete statefulset c --cascade=orphan` is what many do to change one.
TEST_F(WorkloadTest, TakesOverPodsThatWereLeftBehind) {
  world_.kube.erase(resources::stateful_sets, world_.key);
  set_owner(Json::array());
  static_cast<void>(world_.pass());
  EXPECT_EQ(made_with_, 3);
  EXPECT_EQ(workload()["spec"]["replicas"], 3);
  EXPECT_EQ(pods_ended(), 0U);
}

// Goal: the next StatefulSet never ends a pod, however many of them the cache shows as released.
// Method: the cache stops after each number of them; the StatefulSet is seen to be gone.
TEST_F(WorkloadTest, TheNextStatefulSetHasAllPodsWhateverTheCacheShows) {
  for (int released = 0; released <= 3; ++released) {
    SCOPED_TRACE(released);
    const Json owned = world_.kube.get(resources::pods, name_of("c-0"))["metadata"];
    for (int ordinal = 0; ordinal < released; ++ordinal) set_owner_of(ordinal, Json::array());
    world_.look();
    pods_are_behind_ = true;
    set_owner(Json::array());
    world_.kube.erase(resources::stateful_sets, world_.key);
    made_with_ = nullptr;
    for (int i = 0; i < 2; ++i) static_cast<void>(world_.pass());
    EXPECT_EQ(made_with_, 3);
    EXPECT_EQ(workload()["spec"]["replicas"], 3);
    EXPECT_EQ(pods_ended(), 0U);
    pods_are_behind_ = false;
    Json owners = owned["ownerReferences"];
    owners[0]["uid"] = workload()["metadata"]["uid"];
    set_owner(owners);
    world_.control();
    for (int i = 0; i < 2; ++i) static_cast<void>(world_.pass());
  }
}

// With fewer replicas asked for, members leave one by one before their pods do.
TEST_F(WorkloadTest, TheNextStatefulSetHasAllPodsAlsoWhereFewerAreAskedFor) {
  pods_are_behind_ = true;
  world_.kube.erase(resources::stateful_sets, world_.key);
  set_owner(Json::array());
  world_.ask_for(1);
  static_cast<void>(world_.pass());
  EXPECT_EQ(made_with_, 3);
  EXPECT_EQ(workload()["spec"]["replicas"], 3);
  EXPECT_FALSE(world_.kube.get(resources::disruption_budgets, world_.key).is_null());
}

TEST_F(WorkloadTest, NoStatefulSetIsMadeWhereItsPodsCannotBeCounted) {
  world_.kube.erase(resources::stateful_sets, world_.key);
  set_owner(Json::array());
  const auto before = world_.kube.fault;
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    const bool lists = request.path == "/api/v1/namespaces/blue/pods";
    return lists ? std::optional<Result<KubeReply>>(status_of(500, "InternalError")) : std::nullopt;
  };
  EXPECT_TRUE(world_.pass().failed);
  EXPECT_TRUE(workload().is_null());
  world_.kube.fault = before;
  static_cast<void>(world_.pass());
  EXPECT_EQ(made_with_, 3);
}

// The garbage collector releases them one after another, and lets the StatefulSet go last.
TEST_F(WorkloadTest, NothingIsMadeWhilePodsAreBeingReleased) {
  Json ending = workload();
  ending["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  world_.kube.put(resources::stateful_sets, ending);
  for (int ordinal = 0; ordinal < 3; ++ordinal) {
    set_owner_of(ordinal, Json::array());
    static_cast<void>(world_.pass());
  }
  EXPECT_TRUE(made_with_.is_null());
  EXPECT_EQ(workload()["spec"]["replicas"], 3);
  EXPECT_EQ(pods_ended(), 0U);
}

TEST_F(WorkloadTest, AStoredRangeThatIsInvalidClosesTheLoadBalancerAndIsReported) {
  world_.ask_for(3, {{"clientService",
                      {{"type", "LoadBalancer"}, {"loadBalancerSourceRanges", {"300.0.0.0/8"}}}}});
  passes();
  EXPECT_EQ(world_.kube.get(resources::services, name_of("c-client"))["spec"]["type"], "ClusterIP");
  EXPECT_TRUE(has(degraded(), "300.0.0.0/8")) << degraded();
}

// ---- drains

TEST(EvictionPolicy, APauseRemovesTheOperatorsAndKeepsAUsers) {
  FormedWorld world(5);
  const auto policy_after_passes = [&world] {
    for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
    return text_field(world.kube.get(resources::disruption_budgets, world.key),
                      {"spec", "unhealthyPodEvictionPolicy"});
  };
  for (const int ordinal : {3, 4}) world.set_waiting(ordinal, "CrashLoopBackOff", "back-off");
  EXPECT_EQ(policy_after_passes(), "AlwaysAllow");
  world.ask_for(5, {{"paused", true}});
  EXPECT_EQ(policy_after_passes(), "");
  Json budget = world.kube.get(resources::disruption_budgets, world.key);
  budget["spec"]["unhealthyPodEvictionPolicy"] = "AlwaysAllow";
  world.kube.put(resources::disruption_budgets, budget);
  EXPECT_EQ(policy_after_passes(), "AlwaysAllow");
}

// ---- adoption

TEST_F(WorkloadTest, OrphansAreAdoptedWithTheirDataTheirCaAndTheirPods) {
  Json mapped = workload();
  mapped["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] = "mapped-by-a-restore";
  world_.kube.put(resources::stateful_sets, mapped);
  world_.control();
  const std::string id = world_.cluster().status.cluster_id;
  const Json ca = world_.kube.get(resources::secrets, name_of("c-ca"))["data"];
  world_.orphan_and_apply_again();
  exchange_operator();
  passes(5);
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes) << world_.condition("Ready").message;
  EXPECT_EQ(world_.cluster().status.cluster_id, id);
  EXPECT_EQ(world_.kube.get(resources::secrets, name_of("c-ca"))["data"], ca);
  EXPECT_EQ(workload()["spec"], mapped["spec"]);
  for (const ApiResource* resource :
       {&resources::stateful_sets, &resources::claims, &resources::services,
        &resources::config_maps, &resources::secrets, &resources::disruption_budgets}) {
    for (const Json& each : world_.kube.all(*resource)) {
      const std::string name = each["metadata"]["name"];
      const bool kept = resource == &resources::claims || name == "c-ca" || name == "c-crl";
      EXPECT_NE(is_owned_by(each, world_.cluster().uid), kept) << name;
    }
  }
  EXPECT_EQ(pods_ended() + claims_deleted() + world_.nodes.changes.size(), 0U);
}

// Goal: `--cascade=orphan` keeps the data. Method: the caches show the orphans, not the deletion.
TEST_F(WorkloadTest, AClusterThatIsGoneAdoptsNothing) {
  passes();
  world_.kube.fault = [](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.path != "/apis/aspen.io/v1beta1/aspenclusters") return std::nullopt;
    return status_of(503, "ServiceUnavailable");
  };
  world_.orphan_and_apply_again();
  world_.kube.forget_calls();
  passes();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

// Velero restores claims before the resource, and binds them when their data has arrived.
TEST_F(WorkloadTest, AClaimThatARestoreStillFillsIsNoRemainder) {
  edit_claim(2, R"({"metadata": {"creationTimestamp": "2026-01-01T00:00:00Z"},
      "spec": {"volumeName": null, "selector": {"matchLabels": {"restore": "x"}}}})");
  Json object = world_.kube.get(resources::aspen_clusters, world_.key);
  object["metadata"]["creationTimestamp"] = "2026-01-01T00:01:00Z";
  object["spec"]["storage"]["className"] = "before-the-mapping";
  world_.kube.put(resources::aspen_clusters, object);
  passes();
  EXPECT_EQ(claims_deleted(), 0U);
}

}  // namespace
}  // namespace aspen::control
