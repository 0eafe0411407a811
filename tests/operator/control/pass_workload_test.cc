// The StatefulSet and the volumes of a cluster: what restarts pods and what does not.
#include <gtest/gtest.h>

#include "operator/control/observe.h"
#include "operator/plan/expansion.h"
#include "operator/plan/pod_design.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class WorkloadTest : public testing::Test {
 protected:
  WorkloadTest() {
    world_.form(3);
    for (int ordinal = 0; ordinal < 3; ++ordinal) enlarge(ordinal, "10Gi");
    // What a StatefulSet is made with, before anything is applied over it.
    world_.kube.fault = [this](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
      if (request.method == KubeMethod::post && has(request.path, "/statefulsets")) {
        made_with_ = parse_json(request.body)->at("spec").at("replicas");
      }
      // The operator's cache of them follows those of all namespaces.
      const bool follows = request.path == "/api/v1/pods";
      if (follows && pods_are_behind_) return status_of(503, "ServiceUnavailable");
      return std::nullopt;
    };
  }

  static NamespacedName name_of(const std::string& name) { return {"blue", name}; }
  static std::string claim_name(int ordinal) { return "data-c-" + std::to_string(ordinal); }

  void enlarge(int ordinal, const std::string& size) {
    Json claim = world_.kube.get(resources::claims, name_of(claim_name(ordinal)));
    claim["spec"]["resources"]["requests"]["storage"] = size;
    world_.kube.put(resources::claims, claim);
  }
  [[nodiscard]] std::string size_of(int ordinal) const {
    return text_field(world_.kube.get(resources::claims, name_of(claim_name(ordinal))),
                      {"spec", "resources", "requests", "storage"});
  }
  void ask_for_size(const std::string& size) { world_.ask_for(3, {{"storage", {{"size", size}}}}); }
  [[nodiscard]] Json workload() const {
    return world_.kube.get(resources::stateful_sets, world_.key);
  }
  [[nodiscard]] std::string size_of_new() const {
    return text_field(workload()["spec"]["volumeClaimTemplates"][0],
                      {"spec", "resources", "requests", "storage"});
  }
  // As the garbage collector leaves pods, and the next StatefulSet's controller takes them over.
  void set_owner(const Json& owners) {
    for (int ordinal = 0; ordinal < 3; ++ordinal) set_owner_of(ordinal, owners);
  }
  void set_owner_of(int ordinal, const Json& owners) {
    Json pod = world_.kube.get(resources::pods, name_of("c-" + std::to_string(ordinal)));
    pod["metadata"]["ownerReferences"] = owners;
    world_.kube.put(resources::pods, pod);
  }
  void exchange_workload() {
    static_cast<void>(world_.pass());
    ASSERT_TRUE(workload().is_null());
    set_owner(Json::array());
    static_cast<void>(world_.pass());
    ASSERT_FALSE(workload().is_null());
    set_owner(Json::array({{{"kind", "StatefulSet"},
                            {"name", "c"},
                            {"uid", workload()["metadata"]["uid"]},
                            {"controller", true}}}));
    world_.control();
    for (int i = 0; i < 2; ++i) static_cast<void>(world_.pass());
  }
  void passes(int number = 2) {
    for (int i = 0; i < number; ++i) static_cast<void>(world_.pass());
  }
  [[nodiscard]] Json claim(int ordinal) const {
    return world_.kube.get(resources::claims, name_of(claim_name(ordinal)));
  }
  void edit_claim(int ordinal, const char* patch) {
    Json object = claim(ordinal);
    object.merge_patch(Json::parse(patch));
    world_.kube.put(resources::claims, object);
  }
  // Volumes of 10Gi that the storage has not expanded yet.
  void begin_expansion(const std::string& size) {
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      edit_claim(ordinal, R"({"status": {"capacity": {"storage": "10Gi"}}})");
    }
    passes();
    ask_for_size(size);
    exchange_workload();
  }
  void use_class(bool expands) {
    world_.kube.put(resources::storage_classes, {{"metadata", {{"name", "plain"}}},
                                                 {"provisioner", "example.com/disks"},
                                                 {"allowVolumeExpansion", expands}});
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      edit_claim(ordinal, R"({"spec": {"storageClassName": "plain"}})");
    }
  }
  void warn_about(const Json& object, const std::string& note) {
    world_.kube.put(resources::events, {{"metadata", {{"namespace", "blue"}, {"name", "warning"}}},
                                        {"regarding", {{"uid", object["metadata"]["uid"]}}},
                                        {"type", "Warning"},
                                        {"eventTime", timestamp()},
                                        {"note", note}});
  }
  [[nodiscard]] std::string timestamp() const {
    return api::to_timestamp(world_.clock.wall().ns / 1'000'000'000);
  }
  [[nodiscard]] Json probe() const {
    return world_.kube.get(resources::claims, name_of("probe-c"));
  }
  void bind_probe() {
    Json object = probe();
    ASSERT_FALSE(object.is_null());
    object["spec"]["volumeName"] = "large";
    world_.kube.put(resources::claims, object);
  }
  [[nodiscard]] std::size_t claims_deleted() const {
    return count(world_.kube.writes(),
                 "DELETE /api/v1/namespaces/blue/persistentvolumeclaims/data");
  }
  [[nodiscard]] std::string degraded() const { return world_.condition("Degraded").message; }
  void exchange_operator() {
    world_.defaults = {"other/node", "9.9.9", 86'400, {"secret"}, "", std::nullopt};
    world_.begin_anew();
  }
  [[nodiscard]] std::size_t pods_ended() const {
    return count(world_.kube.writes(), "DELETE /api/v1/namespaces/blue/pods") +
           count(world_.kube.writes(), "/eviction");
  }

  PassWorld world_;
  Json made_with_;
  bool pods_are_behind_ = false;  // their cache stays as it is
};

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

TEST_F(WorkloadTest, AStoredRangeThatIsInvalidClosesTheLoadBalancerAndIsReported) {
  world_.ask_for(3, {{"clientService",
                      {{"type", "LoadBalancer"}, {"loadBalancerSourceRanges", {"300.0.0.0/8"}}}}});
  passes();
  EXPECT_EQ(world_.kube.get(resources::services, name_of("c-client"))["spec"]["type"], "ClusterIP");
  EXPECT_TRUE(has(degraded(), "300.0.0.0/8")) << degraded();
}

TEST_F(WorkloadTest, ReplacesNoVolumeWhileTheBudgetIsRefused) {
  use_class(true);
  world_.kube.put(resources::storage_classes, {{"metadata", {{"name", "fast"}}}});
  world_.ask_for(3, {{"storage", {{"className", "fast"}}}});
  passes(1);
  exchange_workload();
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
