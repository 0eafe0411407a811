// The StatefulSet and the volumes of a cluster: what restarts pods and what does not.
#include <gtest/gtest.h>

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
  world_.ask_for(3, {{"version", "0.2.0"}});
  static_cast<void>(world_.pass());
  EXPECT_EQ(workload()["spec"]["template"]["spec"]["containers"][0]["image"], "other/node:0.2.0");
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
  const api::Condition degraded = world_.condition("Degraded");
  EXPECT_EQ(degraded.reason, "VolumeNotExpanded");
  EXPECT_TRUE(has(degraded.message, "data-c-0 stays at 10Gi")) << degraded.message;
  EXPECT_TRUE(has(degraded.message, "must support resize")) << degraded.message;
  EXPECT_EQ(world_.condition("Available").status, api::Truth::yes);
}

// Goal: where a class cannot enlarge volumes but gives others, one volume after the other gives
// way, once new ones are as large as is asked for.
TEST_F(WorkloadTest, ExchangesVolumesThatCannotGrow) {
  Json storage{{"apiVersion", "storage.k8s.io/v1"},
               {"kind", "StorageClass"},
               {"metadata", {{"name", "plain"}}},
               {"provisioner", "example.com/disks"}};
  world_.kube.put(resources::storage_classes, storage);
  for (int ordinal = 0; ordinal < 3; ++ordinal) {
    Json claim = world_.kube.get(resources::claims, name_of(claim_name(ordinal)));
    claim["spec"]["storageClassName"] = "plain";
    world_.kube.put(resources::claims, claim);
  }
  bool keeps_workload = true;
  world_.kube.fault = [&](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    const bool grows = request.method == KubeMethod::patch && has(request.path, "/data-c-") &&
                       has(request.body, "requests");
    const bool removes = request.method == KubeMethod::remove && has(request.path, "/statefulsets");
    return grows || (removes && keeps_workload)
               ? std::optional<Result<KubeReply>>(status_of(403, "Forbidden"))
               : std::nullopt;
  };
  const auto deleted = [this] {
    return count(world_.kube.writes(), "DELETE /api/v1/namespaces/blue/persistentvolumeclaims");
  };
  ask_for_size("20Gi");
  for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
  EXPECT_EQ(deleted(), 0U) << "a new one would be as small";
  keeps_workload = false;
  exchange_workload();
  EXPECT_EQ(deleted(), 1U);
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

}  // namespace
}  // namespace aspen::control
