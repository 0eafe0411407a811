// What is left of a cluster whose resource is deleted, and what the next resource makes of it.
#include "operator/control/data_keeper.h"

#include <gtest/gtest.h>

#include "operator/control/observe.h"
#include "operator/plan/ownership.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class DataKeeperTest : public testing::Test {
 protected:
  DataKeeperTest() {
    Json log = world_.kube.get(resources::claims, {"blue", "data-c-0"});
    log["metadata"]["name"] = "log-c-0";
    log["metadata"].erase("uid");
    world_.kube.put(resources::claims, log);
  }
  void passes() {
    for (int i = 0; i < 3; ++i) static_cast<void>(world_.pass());
  }
  // Two claims, the CA and its revocation list.
  [[nodiscard]] std::vector<Json> data() const {
    std::vector<Json> objects = world_.kube.all(resources::claims);
    for (const char* name : {"c-ca", "c-crl"})
      objects.push_back(world_.kube.get(resources::secrets, {"blue", name}));
    return objects;
  }
  [[nodiscard]] std::ptrdiff_t owned() const {
    return std::ranges::count_if(data(),
                                 [this](const Json& each) { return is_owned_by(each, uid_); });
  }
  [[nodiscard]] std::ptrdiff_t labelled() const {
    return std::ranges::count_if(data(), [](const Json& each) {
      return text_field(each, {"metadata", "labels", plan::protected_label}) == "true";
    });
  }
  // As the operator of 0.5.0 left them, beside an owner of somebody else's.
  void own_as_released() {
    for (Json each : data()) {
      const bool ca = each["kind"] == "Secret";
      each["metadata"]["ownerReferences"] = {
          {{"kind", "AspenCluster"}, {"name", "c"}, {"uid", uid_}, {"controller", ca}},
          {{"kind", "Other"}, {"name", "o"}, {"uid", "other"}}};
      world_.kube.put(ca ? resources::secrets : resources::claims, each);
    }
  }

  FormedWorld world_{1};
  const std::string uid_ = world_.cluster().uid;
  const Json deletes_ = {{"storage", {{"whenDeleted", "Delete"}}}};
};

TEST_F(DataKeeperTest, ALogClaimWithoutItsDataClaimStartsNoEmptyCluster) {
  world_.kube.erase(resources::aspen_clusters, world_.key);
  world_.kube.erase(resources::stateful_sets, world_.key);
  world_.kube.erase(resources::pods, {"blue", "c-0"});
  world_.kube.erase(resources::claims, {"blue", "data-c-0"});
  for (const ApiResource* kind :
       {&resources::secrets, &resources::services, &resources::config_maps}) {
    for (const Json& each : world_.kube.all(*kind)) world_.kube.erase(*kind, namespaced_name(each));
  }
  world_.ask_for(1, {{"storage", {{"log", {{"size", "1Gi"}}}}}});
  passes();
  EXPECT_EQ(world_.condition("Degraded").reason, "DataLost");
  EXPECT_TRUE(has(world_.condition("Degraded").message, "log-c-0"));
  EXPECT_EQ(world_.cluster().status.cluster_id, "");
  world_.kube.erase(resources::claims, {"blue", "log-c-0"});
  passes();
  EXPECT_NE(world_.cluster().status.cluster_id, "");
}

TEST_F(DataKeeperTest, DataGoesWithTheClusterOnlyOnRequest) {
  passes();
  EXPECT_EQ(owned(), 0);
  world_.ask_for(1, deletes_);
  passes();
  EXPECT_EQ(owned(), 4);
  EXPECT_EQ(world_.condition("Ready").status, api::Truth::yes);
  world_.kube.forget_calls();
  passes();
  EXPECT_TRUE(world_.kube.writes().empty());
  world_.ask_for(1);
  passes();
  EXPECT_EQ(owned(), 0);
}

TEST_F(DataKeeperTest, TheDataOfAnExistingClusterIsReleasedInAnyState) {
  const Json specs = Json::parse(R"([{"storage": {"retention": "Delete"}}, {"paused": true},
      {"replaceAfter": "invalid"}, {"storage": {"whenDeleted": "delete"}}, {"hibernated": true}])");
  for (const Json& spec : specs) {
    own_as_released();
    world_.ask_for(1, spec);
    passes();
    EXPECT_EQ(owned(), 0) << spec;
    for (const Json& each : data()) EXPECT_TRUE(is_owned_by(each, "other")) << spec;
    EXPECT_EQ(count(world_.kube.writes(), "/pods"), 0U) << spec;
  }
}

TEST_F(DataKeeperTest, ProtectionLabelsTheDataAndOverridesItsDeletion) {
  Json spec = deletes_;
  spec["deletionProtection"] = true;
  world_.ask_for(1, spec);
  passes();
  EXPECT_EQ(labelled(), 4);
  EXPECT_EQ(owned(), 0);
  world_.ask_for(1, deletes_);
  passes();
  EXPECT_EQ(labelled(), 0);
  EXPECT_EQ(owned(), 4);
}

TEST_F(DataKeeperTest, TheCAThatGoesWithAFormerClusterIsNotUsed) {
  world_.ask_for(1, deletes_);
  passes();
  world_.kube.erase(resources::aspen_clusters, world_.key);
  for (const char* const name : {"c-peer-tls", "c-client-tls"})
    world_.kube.erase(resources::secrets, {"blue", name});
  world_.ask_for(1);
  passes();
  EXPECT_EQ(owned(), 4);
  EXPECT_TRUE(world_.kube.get(resources::secrets, {"blue", "c-peer-tls"}).is_null());
}

TEST_F(DataKeeperTest, TheOriginOfARestoreByTheReleasedOperatorIsRecorded) {
  Json claim = world_.kube.get(resources::claims, {"blue", "data-c-0"});
  claim["metadata"]["annotations"]["aspen.io/restore"] = "done: {}";
  world_.kube.put(resources::claims, claim);
  world_.ask_for(2, {{"bootstrap", {{"backup", {{"from", {{"claim", "b"}}}}}}}});
  const std::string request = plan::bootstrap_request(world_.cluster());
  passes();
  // A later request has not been carried out, and a new member has the data of the first.
  world_.ask_for(2, {{"bootstrap", {{"backup", {{"from", {{"claim", "other"}}}}}}}});
  world_.control();
  passes();
  for (const char* const name : {"data-c-0", "data-c-1"})
    EXPECT_EQ(observe_claim(world_.kube.get(resources::claims, {"blue", name})).origin, request);
}

TEST_F(DataKeeperTest, AResourceWithAnotherLayoutNeitherMountsNorOwnsTheData) {
  const auto layout = [this] {
    return observe_claim(world_.kube.get(resources::claims, {"blue", "data-c-0"})).layout;
  };
  EXPECT_EQ(layout(), "single-volume");
  world_.orphan_and_apply_again();
  world_.kube.erase(resources::stateful_sets, world_.key);
  Json spec = deletes_;
  spec["storage"]["log"] = {{"size", "1Gi"}};
  world_.ask_for(1, spec);
  passes();
  EXPECT_EQ(world_.condition("Degraded").reason, "VolumesExist");
  EXPECT_TRUE(has(world_.condition("Degraded").message, "apply it without storage.log"));
  EXPECT_TRUE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
  EXPECT_EQ(layout(), "single-volume");
  for (const Json& each : data()) EXPECT_FALSE(is_owned_by(each, world_.cluster().uid));
}

TEST_F(DataKeeperTest, TheStatusNamesATerminatingNamespace) {
  world_.ask_for(1, {{"deletionProtection", true}});
  passes();
  for (const ApiResource* kind :
       {&resources::stateful_sets, &resources::pods, &resources::services}) {
    for (const Json& each : world_.kube.all(*kind)) world_.kube.erase(*kind, namespaced_name(each));
  }
  refuse(world_, "/services", 403,
         "unable to create new content in namespace blue because it is being terminated");
  passes();
  world_.clock.advance(std::chrono::seconds(30));
  passes();
  EXPECT_EQ(world_.condition("Degraded").reason, "NamespaceTerminating");
  EXPECT_TRUE(has(world_.condition("Degraded").message, "persistentVolumeReclaimPolicy: Retain"));
}

TEST_F(DataKeeperTest, ProtectionLabelsThePeerServiceEvenOfAPausedCluster) {
  const auto label = [this] {
    const Json service = world_.kube.get(resources::services, {"blue", "c-peer"});
    EXPECT_TRUE(is_controlled_by(service, uid_));
    return text_field(service, {"metadata", "labels", plan::protected_label});
  };
  for (const bool paused : {false, true}) {
    world_.ask_for(1, {{"deletionProtection", true}, {"paused", paused}});
    passes();
    EXPECT_EQ(label(), "true") << paused;
    world_.ask_for(1, {{"paused", paused}});
    passes();
    EXPECT_EQ(label(), "") << paused;
  }
}

}  // namespace
}  // namespace aspen::control
