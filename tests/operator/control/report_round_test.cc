// A pass that waits for its members.
#include "operator/control/report_round.h"

#include <gtest/gtest.h>

#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

class ReportRoundTest : public testing::Test {
 protected:
  ReportRoundTest() {
    world_.nodes.delays = true;
    world_.woken.clear();
    EXPECT_TRUE(world_.pass().suspended);
  }
  // Returns how many rounds were open.
  std::size_t answer() {
    const auto open = std::exchange(world_.nodes.delayed, {});
    for (const auto& each : open) each();
    return open.size();
  }

  FormedWorld world_{3};
};

TEST_F(ReportRoundTest, ResumesOnceWhenTheReportsArrive) {
  EXPECT_TRUE(world_.woken.empty());
  EXPECT_EQ(answer(), 1U);
  EXPECT_EQ(world_.woken.size(), 1U);
  EXPECT_FALSE(world_.pass().suspended);
  EXPECT_EQ(world_.woken.size(), 1U);
}

TEST_F(ReportRoundTest, AChangeDuringTheWaitGetsAnotherPass) {
  EXPECT_TRUE(world_.pass().suspended);
  EXPECT_EQ(answer(), 1U);
  EXPECT_FALSE(world_.pass().suspended);
  EXPECT_EQ(world_.woken.size(), 2U);
}

TEST_F(ReportRoundTest, AChangeOfTheSpecDoesNotWaitInAnotherLane) {
  world_.ask_for(5);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(world_.pass().suspended);
  EXPECT_EQ(answer(), 2U);
  EXPECT_EQ(world_.woken.size(), 1U);
}

TEST_F(ReportRoundTest, OldReportsAreNotActedOn) {
  answer();
  world_.clock.advance(std::chrono::seconds(4));
  EXPECT_TRUE(world_.pass().suspended);
}

TEST_F(ReportRoundTest, APodThatWasReplacedMeanwhileIsAskedAgain) {
  answer();
  world_.kube.erase(resources::pods, {"blue", "c-1"});
  world_.control();
  EXPECT_TRUE(world_.pass().suspended);
  EXPECT_EQ(answer(), 1U);
}

TEST_F(ReportRoundTest, ReportsOfADeletedClusterWakeNothing) {
  world_.kube.erase(resources::aspen_clusters, world_.key);
  static_cast<void>(world_.pass());
  EXPECT_EQ(answer(), 1U);
  EXPECT_TRUE(world_.woken.empty());
}

TEST(AuthVersion, AChangeByHandHasTheRolesChecked) {
  FormedWorld world(1);
  world.woken.clear();
  world.nodes.reports.begin()->second.auth_version = 7;
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  ASSERT_EQ(world.woken.size(), 1U);
  EXPECT_EQ(world.woken.front().kind, WorkKind::clients);
}

}  // namespace
}  // namespace aspen::control
