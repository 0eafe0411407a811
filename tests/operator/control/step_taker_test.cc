// One step at a time, on facts that the test makes up.
#include "operator/control/step_taker.h"

#include <gtest/gtest.h>

#include "tests/operator/control/pass_pieces.h"

namespace aspen::control {
namespace {

class Steps : public testing::Test {
 protected:
  Steps() {
    world_.form(3);
    world_.nodes.asked.clear();
  }
  StepResult<> take(const plan::Step& step) {
    PassPieces pass(world_, record_);
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      pass.facts.reports[ordinal] = world_.nodes.reports[world_.endpoint(ordinal)];
      pass.facts.claims[ordinal].name = "data-c-" + std::to_string(ordinal);
    }
    StepTaker taker({pass.api, pass.events, world_.nodes, pass.workload, pass.certificates},
                    pass.facts);
    StepResult<> taken = taker.take(step);
    static_cast<void>(world_.events.flush(world_.source.get_token()));
    return taken;
  }
  [[nodiscard]] plan::DeletePod restart(plan::PodEnd how) const {
    const Json pod = world_.kube.get(resources::pods, {"blue", "c-1"});
    return {"c-1", text_field(pod, {"metadata", "uid"}),
            text_field(pod, {"metadata", "resourceVersion"}), "it is old", how};
  }

  PassWorld world_;
  ClusterRecord record_;
};

TEST_F(Steps, TheLeaderIsAskedFirst) {
  std::swap(world_.nodes.reports[world_.endpoint(0)], world_.nodes.reports[world_.endpoint(2)]);
  ASSERT_TRUE(take(plan::TransferLeadership{1, "c-1"}));
  EXPECT_EQ(world_.nodes.asked, std::vector<std::string>{world_.endpoint(2)});
  EXPECT_EQ(world_.events_of("LeadershipTransferred").size(), 1U);
}

TEST_F(Steps, WhatANodeRefusesIsNotToldAsDone) {
  for (const char* message : {"the term is over", ""}) {
    world_.nodes.answer =
        tl::unexpected<ChangeFailure>(ChangeFailure{ChangeConclusion::refused, message});
    const StepResult<> taken = take(plan::RemoveMember{{}, 7, "c-2"});
    ASSERT_FALSE(taken);
    EXPECT_EQ(taken.error().kind, Obstacle::Kind::failed);
    EXPECT_EQ(taken.error().why, *message == '\0' ? "no member responded" : message);
  }
  EXPECT_TRUE(world_.events_of("MemberRemoved").empty());
}

TEST_F(Steps, APodThatWasReplacedMeanwhileIsLookedAtAgain) {
  const plan::DeletePod step = restart(plan::PodEnd::deletion);
  world_.kube.erase(resources::pods, {"blue", "c-1"});
  world_.control();
  const StepResult<> taken = take(step);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().kind, Obstacle::Kind::outdated);
  EXPECT_TRUE(world_.events_of("PodRestarted").empty());
}

// The others would have to do without its data.
TEST_F(Steps, APodKeepsRunningWhenSomebodyDeletesItsClaim) {
  const plan::DeletePod step = restart(plan::PodEnd::eviction);
  Json claim = world_.kube.get(resources::claims, {"blue", "data-c-1"});
  claim["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  world_.kube.put(resources::claims, claim);
  const StepResult<> taken = take(step);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().kind, Obstacle::Kind::outdated);
  EXPECT_FALSE(world_.kube.get(resources::pods, {"blue", "c-1"}).is_null());
}

// ---- a log on a volume of its own goes with its data, and only then

class LogVolumes : public Steps {
 protected:
  LogVolumes() {
    world_.ask_for(3, {{"storage", {{"log", {{"size", "2Gi"}}}}}});
    Json log = claim("data-c-1");
    log["metadata"] = {
        {"namespace", "blue"}, {"name", "log-c-1"}, {"labels", log["metadata"]["labels"]}};
    world_.kube.put(resources::claims, log);
  }
  [[nodiscard]] Json claim(const char* name) const {
    return world_.kube.get(resources::claims, {"blue", name});
  }
  [[nodiscard]] plan::DeleteClaim removal() const {
    const Json data = claim("data-c-1");
    return {"data-c-1", text_field(data, {"metadata", "uid"}),
            text_field(data, {"metadata", "resourceVersion"}), "it is old"};
  }
  void delete_data_by_hand() {
    Json data = claim("data-c-1");
    data["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
    world_.kube.put(resources::claims, data);
  }
};

TEST_F(LogVolumes, GoWithTheClaimOfTheData) {
  ASSERT_TRUE(take(removal()));
  EXPECT_TRUE(claim("data-c-1").is_null());
  EXPECT_TRUE(claim("log-c-1").is_null());
}

TEST_F(LogVolumes, StayWhereTheDataStays) {
  plan::DeleteClaim old = removal();
  old.uid = "of-a-former-one";
  const StepResult<> taken = take(old);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().kind, Obstacle::Kind::outdated);
  EXPECT_FALSE(claim("data-c-1").is_null());
  EXPECT_FALSE(claim("log-c-1").is_null());
}

// A node refuses to begin on a new disk with an old log.
TEST_F(LogVolumes, GoWhenAPodIsEndedForANewDisk) {
  delete_data_by_hand();
  PassPieces pass(world_, record_);
  pass.facts.claims[1].terminating = true;
  StepTaker taker({pass.api, pass.events, world_.nodes, pass.workload, pass.certificates},
                  pass.facts);
  ASSERT_TRUE(taker.take(restart(plan::PodEnd::force)));
  EXPECT_TRUE(claim("log-c-1").is_null());
}

TEST_F(LogVolumes, GoWithAPodWhoseDataSomebodyHasDeleted) {
  delete_data_by_hand();
  Json pod = world_.kube.get(resources::pods, {"blue", "c-1"});
  pod["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  world_.kube.put(resources::pods, pod);
  static_cast<void>(world_.pass());
  EXPECT_TRUE(claim("log-c-1").is_null());
}

}  // namespace
}  // namespace aspen::control
