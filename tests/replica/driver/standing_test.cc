#include "node/replica/driver/standing.h"

#include <gtest/gtest.h>

#include "node/replica/driver/standing_facts.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

StandingFacts follower() {
  StandingFacts facts;
  facts.initialised = true;
  facts.serving = {.log_open = true, .has_leader = true, .caught_up = true};
  facts.replica = StandingFacts::Replica{{}, Index(100), Index(100), seconds(1)};
  return facts;
}

TEST(Standing, AFollowerWithAFreshStateIsReady) {
  const Standing standing = standing_of(follower());
  EXPECT_TRUE(standing.ready);
  EXPECT_EQ(standing.phase, NodePhase::running);
  EXPECT_TRUE(errors_of(standing).empty());
}

TEST(Standing, AMemberWithoutItsDataIsNotReadyAndSaysWhatItLacks) {
  StandingFacts facts = follower();
  facts.replica->age.reset();
  EXPECT_EQ(standing_of(facts).reason, "the leader has not confirmed its commit index");
  facts.replica->committed = Index(4000);
  EXPECT_EQ(standing_of(facts).reason,
            "the state has not caught up with the cluster: 100 of 4000 entries are applied");
  facts.no_room_for_snapshot = "the volume is too small";
  const Standing standing = standing_of(facts);
  EXPECT_FALSE(standing.ready);
  EXPECT_NE(standing.reason.find("; the volume is too small"), std::string::npos);
  EXPECT_EQ(errors_of(standing), std::vector<std::string>{standing.reason});
}

TEST(Standing, AMemberThatReceivesASnapshotShowsItsProgress) {
  StandingFacts facts = follower();
  facts.replica->age.reset();
  const auto shown = [&facts](const SnapshotProgress& progress) {
    facts.snapshot = progress;
    return standing_of(facts).reason;
  };
  EXPECT_EQ(shown({0, 1000}), "receiving a snapshot: 0% of 1000 bytes");
  EXPECT_EQ(shown({999, 1000, 1}), "receiving a snapshot: 99% of 1000 bytes, about 5 s left");
  EXPECT_EQ(shown({10, 1000, 91}), "receiving a snapshot: 1% of 1000 bytes, about 2 min left");
  EXPECT_EQ(shown({1000, 1000}), "verifying a snapshot of 1000 bytes");
  facts.damage = "a bad block";
  EXPECT_TRUE(shown({0, 1000}).ends_with("a bad block; receiving a snapshot: 0% of 1000 bytes"));
}

// Such as one that was stopped for minutes, or whose disk takes no more entries.
TEST(Standing, AStateThatIsOldOrFarBehindIsNotReady) {
  StandingFacts facts = follower();
  facts.replica->age = seconds(11);
  EXPECT_EQ(standing_of(facts).reason, "the leader has not confirmed its commit index for 11 s");
  facts.replica->age = seconds(1);
  facts.replica->committed = Index(5'101);
  EXPECT_FALSE(standing_of(facts).ready);
  facts.replica->committed = Index(5'100);
  EXPECT_TRUE(standing_of(facts).ready);
}

TEST(Standing, AMemberThatRefusesReadsIsNotReady) {
  StandingFacts facts = follower();
  facts.replica->committed = Index(101);
  facts.serving.lags = true;
  const Standing standing = standing_of(facts);
  EXPECT_FALSE(standing.ready || standing.current);
  EXPECT_EQ(standing.reason,
            "the state has not caught up with the cluster: 100 of 101 entries are applied");
}

TEST(Standing, AFullDiskIsAWarningWhileTheStateIsFresh) {
  StandingFacts facts = follower();
  facts.full_disk = "the disk is full: 1 is free";
  facts.space_warning = facts.full_disk + "; the other members store the writes";
  facts.space_affects_member = true;
  const Standing standing = standing_of(facts);
  EXPECT_TRUE(standing.ready);
  EXPECT_EQ(standing.warning, facts.space_warning);
  EXPECT_EQ(errors_of(standing), std::vector<std::string>{standing.warning});
  facts.space_warning = "members with a full disk: n3; the other members store the writes";
  facts.space_affects_member = false;
  EXPECT_TRUE(errors_of(standing_of(facts)).empty());
}

TEST(Standing, WithoutALeaderEtcdsWordsComeFirst) {
  StandingFacts facts = follower();
  facts.serving.has_leader = false;
  EXPECT_EQ(errors_of(standing_of(facts)), std::vector<std::string>{"etcdserver: no leader"});
  facts.replica->no_leader = "n2 is silent";
  EXPECT_EQ(
      errors_of(standing_of(facts)),
      (std::vector<std::string>{"etcdserver: no leader", "no leader is known: n2 is silent"}));
}

TEST(Standing, WhoeverLeadsOrFollowsHasItsIdentity) {
  StandingFacts facts = follower();
  facts.doubt = "another data directory";
  EXPECT_TRUE(standing_of(facts).ready);
  facts.serving.has_leader = false;
  EXPECT_EQ(standing_of(facts).phase, NodePhase::identity_lost);
  EXPECT_EQ(standing_of(facts).reason, facts.doubt);
  facts.removed = true;
  EXPECT_EQ(standing_of(facts).phase, NodePhase::removed);
}

TEST(Standing, ANodeBeforeItsLogIsOpenSaysWhatItWaitsFor) {
  StandingFacts facts;
  EXPECT_EQ(standing_of(facts).phase, NodePhase::uninitialised);
  EXPECT_TRUE(errors_of(standing_of(facts)).empty());
  facts.initialised = true;
  EXPECT_EQ(standing_of(facts).phase, NodePhase::starting);
  facts.waits_for_room = true;
  facts.full_disk = "the disk is full";
  EXPECT_EQ(standing_of(facts).reason, "no disk space for the log: the disk is full");
}

}  // namespace
}  // namespace aspen::replica
