#include "operator/control/observe.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "node/base/timestamp.h"

namespace aspen::control {
namespace {

Json pod_with(Json status) {
  return {{"metadata",
           {{"name", "c-1"},
            {"uid", "u"},
            {"resourceVersion", "7"},
            {"labels", {{"controller-revision-hash", "r2"}}}}},
          {"spec", {{"nodeName", "host"}}},
          {"status", std::move(status)}};
}

Json waiting_for(const std::string& reason) {
  return Json::array({{{"state", {{"waiting", {{"reason", reason}, {"message", "why"}}}}}}});
}

Json node_with(const char* ready, Json taints = Json::array()) {
  return {{"spec", {{"taints", std::move(taints)}}},
          {"status",
           {{"conditions", Json::array({{{"type", "MemoryPressure"}, {"status", "False"}},
                                        {{"type", "Ready"}, {"status", ready}}})}}}};
}

Json volume_on(Json terms) {
  return {{"spec", {{"nodeAffinity", {{"required", {{"nodeSelectorTerms", std::move(terms)}}}}}}}};
}

Json on_host(const std::string& host) {
  return {{"matchExpressions", Json::array({{{"key", "kubernetes.io/hostname"},
                                             {"operator", "In"},
                                             {"values", Json::array({host})}}})}};
}

TEST(ObserveWorkload, IsObservedOnceItsControllerHasSeenThePresentTemplate) {
  Json set = {{"metadata", {{"uid", "w"}, {"generation", 4}, {"resourceVersion", "9"}}},
              {"spec", {{"replicas", 5}}},
              {"status", {{"observedGeneration", 3}, {"updateRevision", "r1"}}}};
  plan::Workload seen = observe_workload(set);
  EXPECT_EQ(seen.uid, "w");
  EXPECT_EQ(seen.replicas, 5);
  EXPECT_EQ(seen.update_revision, "r1");
  EXPECT_FALSE(seen.observed);
  set["status"]["observedGeneration"] = 4;
  EXPECT_TRUE(observe_workload(set).observed);
  set["status"].erase("observedGeneration");
  EXPECT_FALSE(observe_workload(set).observed);
}

// No number of replicas that a server gives may be taken for another one.
TEST(ObserveWorkload, OfNonsenseIsNoNumberOfItsOwn) {
  EXPECT_EQ(observe_workload(Json::object()).replicas, 1);
  EXPECT_EQ(observe_workload({{"spec", {{"replicas", "5"}}}}).replicas, 1);
  EXPECT_EQ(observe_workload({{"spec", {{"replicas", -1}}}}).replicas, 0);
  EXPECT_EQ(observe_workload({{"spec", {{"replicas", 1LL << 32U}}}}).replicas, INT32_MAX);
}

TEST(ObservePod, IsReadyByItsConditionAndSinceThen) {
  const plan::Pod pod = observe_pod(
      pod_with({{"conditions", Json::array({{{"type", "Ready"},
                                             {"status", "True"},
                                             {"lastTransitionTime", "1970-01-01T00:01:00Z"}}})}}));
  EXPECT_EQ(pod.name, "c-1");
  EXPECT_EQ(pod.uid, "u");
  EXPECT_EQ(pod.version, "7");
  EXPECT_EQ(pod.revision, "r2");
  EXPECT_EQ(pod.host, "host");
  EXPECT_TRUE(pod.ready);
  EXPECT_EQ(pod.ready_since, 60);
  EXPECT_FALSE(pod.terminating);
  EXPECT_EQ(pod.waiting, "");
}

TEST(ObservePod, TellsWhyItsContainerDoesNotStart) {
  for (const char* reason :
       {"ImagePullBackOff", "ErrImagePull", "CrashLoopBackOff", "CreateContainerConfigError"}) {
    const plan::Pod pod = observe_pod(pod_with({{"containerStatuses", waiting_for(reason)}}));
    EXPECT_EQ(pod.waiting, reason);
    EXPECT_EQ(pod.message, "why");
    EXPECT_FALSE(pod.ready);
  }
}

TEST(ObservePod, OnItsOrdinaryWayUpWaitsForNothing) {
  for (const char* reason : {"ContainerCreating", "PodInitializing"}) {
    EXPECT_EQ(observe_pod(pod_with({{"containerStatuses", waiting_for(reason)}})).waiting, "");
  }
  EXPECT_EQ(observe_pod(pod_with(Json::object())).waiting, "");
}

TEST(ObservePod, InitContainersComeFirst) {
  const plan::Pod pod =
      observe_pod(pod_with({{"initContainerStatuses", waiting_for("ErrImagePull")},
                            {"containerStatuses", waiting_for("CrashLoopBackOff")}}));
  EXPECT_EQ(pod.waiting, "ErrImagePull");
}

TEST(ObservePod, ThatNoNodeTakesIsUnschedulable) {
  const plan::Pod pod = observe_pod(
      pod_with({{"conditions", Json::array({{{"type", "PodScheduled"},
                                             {"status", "False"},
                                             {"message", "0/3 nodes are available"}}})}}));
  EXPECT_EQ(pod.waiting, "Unschedulable");
  EXPECT_EQ(pod.message, "0/3 nodes are available");
}

TEST(ObservePod, IsTerminatingFromItsDeletionOn) {
  Json pod = pod_with(Json::object());
  pod["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  EXPECT_TRUE(observe_pod(pod).terminating);
}

TEST(ObserveClaim, IsTerminatingFromItsDeletionOn) {
  Json claim = {{"metadata", {{"name", "data-c-1"}, {"uid", "u"}}}};
  EXPECT_EQ(observe_claim(claim).name, "data-c-1");
  EXPECT_EQ(observe_claim(claim).uid, "u");
  EXPECT_FALSE(observe_claim(claim).terminating);
  claim["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  EXPECT_TRUE(observe_claim(claim).terminating);
}

// Nothing may follow from a Node that is merely silent, so only what is certain is told apart.
TEST(ObserveHost, IsSilentUnlessItSaysThatItIsReady) {
  EXPECT_EQ(observe_host(node_with("True")).state, plan::HostState::ready);
  EXPECT_EQ(observe_host(node_with("False")).state, plan::HostState::silent);
  EXPECT_EQ(observe_host(node_with("Unknown")).state, plan::HostState::silent);
  EXPECT_EQ(observe_host(Json::object()).state, plan::HostState::silent);
  EXPECT_EQ(observe_host(Json::object()).silent_since, 0) << "nobody knows";
}

TEST(ObserveHost, IsOutOfServiceByTheTaintAloneReadyOrNot) {
  const Json taint = Json::array({{{"key", "node.kubernetes.io/out-of-service"},
                                   {"value", "nodeshutdown"},
                                   {"effect", "NoExecute"}}});
  EXPECT_EQ(observe_host(node_with("Unknown", taint)).state, plan::HostState::out_of_service);
  EXPECT_EQ(observe_host(node_with("True", taint)).state, plan::HostState::out_of_service);
  const Json other = Json::array({{{"key", "node.kubernetes.io/unreachable"}}});
  EXPECT_EQ(observe_host(node_with("Unknown", other)).state, plan::HostState::silent);
}

plan::Claim claim_on(const Json& volume) {
  plan::Claim claim;
  observe_volume(volume, claim);
  return claim;
}

// Drivers have labels of their own for Nodes, and others for zones.
TEST(ObserveVolume, IsLocalWhereItsDriverTiesItToNodes) {
  EXPECT_FALSE(claim_on(Json::object()).local);
  EXPECT_FALSE(claim_on(volume_on(Json::array())).local);
  const std::vector<std::pair<const char*, bool>> keys{{"kubernetes.io/hostname", true},
                                                       {"topology.topolvm.io/node", true},
                                                       {"openebs.io/nodename", true},
                                                       {"linbit.com/hostname", true},
                                                       {"topology.ebs.csi.aws.com/zone", false},
                                                       {"topology.kubernetes.io/zone", false},
                                                       {"topology.kubernetes.io/region", false},
                                                       {"csi.hetzner.cloud/location", false},
                                                       {"cloud.example.com/nodepool", false}};
  for (const auto& [key, local] : keys) {
    Json term = on_host("a");
    term["matchExpressions"][0]["key"] = key;
    Json volume = volume_on(Json::array({term}));
    EXPECT_EQ(claim_on(volume).local, local) << key;
    EXPECT_EQ(claim_on(volume).nodes.size(), 1U);
    volume["spec"]["local"] = {{"path", "/disk"}};
    EXPECT_TRUE(claim_on(volume).local) << "a disk of a Node, whatever its label";
  }
}

// What selects a Node may be just what was not understood.
TEST(ObserveVolume, IsNotTakenForLocalWhereItsAffinityCannotBeRead) {
  for (const Json& wrong : {Json("Near"), Json(), Json(1)}) {
    Json term = on_host("a");
    term["matchExpressions"][0]["operator"] = wrong;
    Json volume = volume_on(Json::array({on_host("b"), term}));
    volume["spec"]["local"] = {{"path", "/disk"}};
    EXPECT_FALSE(claim_on(volume).local);
  }
}

TEST(ObserveClaim, KnowsTheNodeItsPodRanOnByTheOperatorsNoteOrTheSchedulers) {
  Json claim = {{"metadata",
                 {{"name", "data-c-1"},
                  {"annotations", {{"volume.kubernetes.io/selected-node", "first.internal"}}}}}};
  EXPECT_EQ(observe_claim(claim).host, "first.internal");
  claim["metadata"]["annotations"]["aspen.io/node"] = "second.internal";
  EXPECT_EQ(observe_claim(claim).host, "second.internal");
}

// ---- what Kubernetes refuses

Json event(const char* type, const char* reason, const std::string& at, const std::string& note) {
  return {{"type", type}, {"reason", reason}, {"deprecatedLastTimestamp", at}, {"note", note}};
}

TEST(NewestRefusal, IsTheLastWarningThatIsNotLongAgo) {
  const std::int64_t now = *parse_time("2026-12-01T10:00:00Z");
  EXPECT_EQ(newest_refusal({}, now), "");
  EXPECT_EQ(newest_refusal({event("Warning", "FailedCreate", "2026-12-01T09:58:00Z", "second"),
                            event("Warning", "FailedCreate", "2026-12-01T09:55:00Z", "first"),
                            event("Normal", "SuccessfulCreate", "2026-12-01T09:59:00Z", "made")},
                           now),
            "second");
  EXPECT_EQ(newest_refusal({event("Warning", "FailedCreate", "2026-12-01T09:00:00Z", "old")}, now),
            "");
  EXPECT_EQ(newest_refusal({event("Normal", "FailedBinding", "2026-12-01T09:59:00Z",
                                  "no persistent volumes available and no storage class is set")},
                           now),
            "no persistent volumes available and no storage class is set");
  Json fresh = event("Warning", "FailedCreate", "", "of a newer writer");
  fresh["eventTime"] = "2026-12-01T09:59:59.123456Z";
  EXPECT_EQ(newest_refusal({fresh}, now), "of a newer writer");
}

TEST(CreatedAt, IsTheTimeOfCreationIfThereIsOne) {
  EXPECT_EQ(created_at({{"metadata", {{"creationTimestamp", "1970-01-01T00:01:00Z"}}}}), 60);
  EXPECT_EQ(created_at(Json::object()), std::nullopt);
}

TEST(Owner, IsTheControllingReferenceAndNoOther) {
  const Json object = {
      {"metadata",
       {{"ownerReferences",
         Json::array(
             {{{"kind", "ConfigMap"}, {"name", "x"}, {"uid", "1"}},
              {{"kind", "StatefulSet"}, {"name", "s"}, {"uid", "2"}, {"controller", true}}})}}}};
  EXPECT_TRUE(is_controlled_by(object, "2"));
  EXPECT_FALSE(is_controlled_by(object, "1"));
  EXPECT_EQ(controller_of(object), "StatefulSet s");
  EXPECT_FALSE(is_controlled_by(Json::object(), "1"));
  EXPECT_EQ(controller_of(Json::object()), "nobody");
}

}  // namespace
}  // namespace aspen::control
