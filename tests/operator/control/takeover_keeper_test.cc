// A new cluster takes over an etcd, from the wish to the word that ends it, and no other one is
// written over. On an API server in memory; the Job and its pod are played by the test.
#include "operator/control/takeover_keeper.h"

#include <gtest/gtest.h>

#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

const Json wish = {{"endpoints", {"https://etcd:2379"}}, {"secret", "etcd-client"}};

class TakeoverKeeperTest : public testing::Test {
 protected:
  // The phase afterwards.
  std::string round() {
    world_.look();
    keeper_.round(world_.source.get_token());
    static_cast<void>(world_.events.flush(world_.source.get_token()));
    return text_field(world_.kube.get(resources::aspen_clusters, {"blue", "c"}),
                      {"status", "etcd", "phase"});
  }
  void ask(Json etcd) { world_.ask_for(1, {{"bootstrap", {{"etcd", std::move(etcd)}}}}); }
  // The cluster gets its members, and a leader.
  void form() {
    world_.form(1);
    ask(wish);
  }
  [[nodiscard]] Json job() const {
    return world_.kube.get(resources::jobs, {"blue", "c-takeover"});
  }

  void set_status(const Json& status) {
    Json resource = world_.kube.get(resources::aspen_clusters, world_.key);
    resource["status"] = status;
    world_.kube.put(resources::aspen_clusters, resource);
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
  TakeoverKeeper keeper_{{world_.api, world_.caches, world_.events, world_.sleeper, world_.log,
                          [this] { return world_.leads; }},
                         world_.defaults};
};

TEST_F(TakeoverKeeperTest, IsLedFromTheWishToTheSwitch) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  EXPECT_TRUE(job().is_null()) << "there is no cluster yet";
  form();
  EXPECT_EQ(round(), "Copying");
  play_pod({{"state", {{"running", Json::object()}}}});
  play_job({{"ready", 1}});
  EXPECT_EQ(round(), "Following");
  EXPECT_EQ(word(), "");
  Json switches = wish;
  switches["switch"] = true;
  ask(switches);
  EXPECT_EQ(round(), "Switching");
  EXPECT_EQ(word(), "yes");
  play_job({{"ready", 0}});
  EXPECT_EQ(round(), "Switching") << "it copies what is left";
  const Json ended = {{"finishedAt", "2031-04-01T03:00:09Z"}, {"message", R"({"revision": 7})"}};
  play_pod({{"state", {{"terminated", ended}}}});
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  EXPECT_EQ(round(), "Switched");
  EXPECT_EQ(world_.events_of("EtcdTakenOver").size(), 1U);
  EXPECT_EQ(round(), "Switched");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << "a copy of the Job would run again";
  world_.kube.forget_calls();
  EXPECT_EQ(round(), "Switched");
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
}

TEST_F(TakeoverKeeperTest, AClusterThatHasDataIsNotWrittenOver) {
  world_.form(1);
  ask(wish);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(round(), "Stopped");
  EXPECT_TRUE(has(world_.cluster().takeover.message, "already has data"));
  EXPECT_TRUE(job().is_null());
}

TEST_F(TakeoverKeeperTest, AResourceWithoutStatusOverOldClaimsBeginsNoMigration) {
  form();
  set_status(Json::object());
  for (int i = 0; i < 4; ++i) {
    EXPECT_NE(round(), "Pending");
    static_cast<void>(world_.pass());
  }
  EXPECT_TRUE(world_.cluster().status.is("Available"));
  EXPECT_TRUE(job().is_null());
}

TEST_F(TakeoverKeeperTest, AFinishedMigrationOutlivesAnOldStatusAndItsJob) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  EXPECT_EQ(round(), "Copying");
  const Json old = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  play_job({{"conditions", {{{"type", "Complete"}, {"status", "True"}}}}});
  for (int i = 0; i < 2; ++i) EXPECT_EQ(round(), "Switched");
  world_.kube.erase(resources::jobs, {"blue", "c-takeover"});
  set_status(old);
  EXPECT_EQ(round(), "Switched");
  EXPECT_TRUE(job().is_null());
}

TEST_F(TakeoverKeeperTest, WithoutAStatusItsOwnImportGoesOnAndAnOrphanedOneEnds) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(round(), "Copying");
  Json status = world_.kube.get(resources::aspen_clusters, world_.key).at("status");
  status.erase("etcd");
  set_status(status);
  EXPECT_EQ(round(), "Copying");
  Json orphan = job();
  orphan.at("metadata").erase("ownerReferences");
  world_.kube.put(resources::jobs, orphan);
  set_status(status);
  round();
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"}));
  EXPECT_EQ(round(), "Stopped");
}

TEST_F(TakeoverKeeperTest, WhatGoesWrongIsSaid) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  EXPECT_EQ(round(), "Copying");
  const Json ended = {{"finishedAt", "2031-04-01T03:00:09Z"}, {"message", "no such host\n"}};
  play_pod({{"state", {{"waiting", Json::object()}}}, {"lastState", {{"terminated", ended}}}});
  EXPECT_EQ(round(), "Copying");
  EXPECT_EQ(world_.cluster().takeover.message, "no such host");
}

// What was written here since must not be deleted, should somebody wish for it again.
TEST_F(TakeoverKeeperTest, EndsForGoodWithItsWish) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  EXPECT_EQ(round(), "Copying");
  play_pod({{"state", {{"running", Json::object()}}}});
  world_.ask_for(1, Json::object());
  EXPECT_EQ(round(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_EQ(round(), "Copying") << "who is told that it has stopped writes here";
  world_.kube.erase(resources::pods, {"blue", "p"});
  EXPECT_EQ(round(), "Stopped");
  ask(wish);
  EXPECT_EQ(round(), "Stopped");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// One that was ended once could not be ended again.
TEST_F(TakeoverKeeperTest, WhoWishesForItAgainGetsAnotherJob) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  EXPECT_EQ(round(), "Copying");
  world_.ask_for(1, Json::object());
  EXPECT_EQ(round(), "Copying");
  const std::string former = text_field(job(), {"metadata", "uid"});
  ask(wish);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(round(), "Copying");
  EXPECT_NE(text_field(job(), {"metadata", "uid"}), former);
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
  world_.ask_for(1, Json::object());
  round();
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// Kubernetes removes what is left of a deleted cluster when it comes to it.
TEST_F(TakeoverKeeperTest, PodsOfAFormerClusterOfTheNameSayNothing) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  put_pod("old", "of-another-job", {{"phase", "Succeeded"}});
  EXPECT_EQ(round(), "Copying");
  EXPECT_EQ(round(), "Copying");
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
}

// It might delete what is written here once all is over.
TEST_F(TakeoverKeeperTest, NeverDoTwoImportsRun) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  put_pod("old", "of-another-job", {{"phase", "Running"}});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(round(), "Copying");
  EXPECT_TRUE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_TRUE(has(world_.cluster().takeover.message, "Pod old has not terminated"));
  world_.kube.erase(resources::pods, {"blue", "old"});
  EXPECT_EQ(round(), "Copying");
  EXPECT_FALSE(is_true(job(), {"spec", "suspend"})) << job().dump();
  EXPECT_EQ(job()["spec"]["podReplacementPolicy"], "Failed");
}

TEST_F(TakeoverKeeperTest, AnotherSourceMakesAnotherJob) {
  ask(wish);
  EXPECT_EQ(round(), "Pending");
  form();
  EXPECT_EQ(round(), "Copying");
  const Json former = job();
  ask({{"endpoints", {"other:2379"}}});
  round();
  round();
  ASSERT_FALSE(job().is_null());
  EXPECT_NE(job().dump().find("other:2379"), std::string::npos);
  EXPECT_NE(former, job());
}

}  // namespace
}  // namespace aspen::control
