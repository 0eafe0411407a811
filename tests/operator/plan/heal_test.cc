// A cluster without a leader, and members that are replaced because their disk is empty.
#include <gtest/gtest.h>

#include "tests/operator/plan/heal_sample.h"

namespace aspen::plan {
namespace {

// ---- no leader, or the members change

TEST(Settle, WithoutALeaderNoMembershipAction) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 5;
  sample.facts.workload->replicas = 5;
  sample.leader().leads = false;
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Available").status, api::Truth::no);
  EXPECT_EQ(condition(plan, "Degraded").reason, "NoLeader");
}

TEST(Settle, MakesPodsThatWereTakenAwayByHand) {
  Sample sample = Sample::healthy(5);
  sample.leader().leads = false;
  sample.facts.cluster.spec.replicas = 3;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  // Members that are still to be removed vote until then.
  sample.facts.workload->replicas = 0;
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 5);
  // The StatefulSet is gone, and nobody answers: volumes tell.
  sample.facts.workload.reset();
  sample.facts.reports.clear();
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 5);
  sample.facts.claims[4].terminating = true;
  EXPECT_EQ(as<SetReplicas>(sample.decide())->replicas, 4) << "nothing will be on its disk";
}

TEST(Settle, WaitsForAChangeUnderWay) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 5;
  sample.listed(node_id(1)).outgoing = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  // No majority has it yet: another leader may take it back.
  sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 5;
  sample.leader().config_id.index = sample.leader().commit_index + 1;
  sample.under_way("ScaleUp", "c-3", 4);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  ASSERT_TRUE(plan.status.operation.has_value());
  EXPECT_EQ(plan.status.operation->started_at, sample_now - 4);
}

// Goal: a cluster that was kept comes back though fewer replicas are asked for. Method: three kept
// disks, a resource of one: its node says that it is one of three.
TEST(Settle, MakesThePodsThatAMajorityNeeds) {
  Sample sample = Sample::healthy(3);
  sample.keep_one_pod_of_three();
  sample.leader().leads = false;
  sample.leader().peers.clear();
  EXPECT_GE(step_as<SetReplicas>(sample.decide()).replicas, 2);
}

// Goal: a replacement waits for no pod that nobody makes. Method: the one whose disk was lost is
// taken away by hand.
TEST(Heal, PodsOfMembersAreMadeAgainFirst) {
  Sample sample = replacing();
  sample.set_workload(1);
  for (const int ordinal : {1, 2}) sample.facts.pods.erase(ordinal);
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 3);
}

// Goal: nothing is said to be lost before all volumes were read. Method: one replica is asked for
// and its disk is empty; there are two volumes more.
TEST(Settle, ReadsAllVolumesWhereNobodyKnowsTheMembers) {
  Sample sample = Sample::healthy(3);
  sample.keep_one_pod_of_three();
  for (const auto condition :
       {api::NodeCondition::uninitialised, api::NodeCondition::identity_lost}) {
    sample.facts.reports[0] = empty_report(0);
    sample.facts.reports[0].condition = condition;
    EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 3);
  }
  // Their pods are there, and do not answer yet.
  sample.facts.reports[0] = empty_report(0);
  sample.set_workload(3);
  EXPECT_NE(condition(sample.decide(), "Degraded").reason, "DataLost");
  sample.facts.claims.erase(1);
  sample.facts.claims.erase(2);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "DataLost");
}

// Goal: a node whose pod ends serves on for a while, and is not counted on. Method: two claims were
// deleted, and one of the pods is on its way out.
TEST(Heal, VolumesAreExchangedOneAfterTheOther) {
  Sample sample = Sample::healthy(3);
  for (const int ordinal : {0, 1}) sample.facts.claims[ordinal].terminating = true;
  ASSERT_NE(as<DeletePod>(sample.decide()), nullptr);
  sample.facts.pods[0].terminating = true;
  EXPECT_EQ(as<DeletePod>(sample.decide()), nullptr);
}

// ---- a lost disk

// Its node may say so some time after its pod was seen, and that is no event.
TEST(LostDisk, IsLookedForSoonWhereAPodIsNotReady) {
  Sample sample = Sample::healthy(3);
  EXPECT_EQ(sample.decide().again_seconds, 30);
  sample.facts.pods[1].ready = false;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(sample.decide().again_seconds, 10);
  sample.facts.pods[1].ready = true;
  sample.facts.pods[1].terminating = true;
  EXPECT_EQ(sample.decide().again_seconds, 10);
}

TEST(LostDisk, IsSeenTwiceBeforeTheMemberIsReplaced) {
  static_assert(confirm_seconds >= 30, "people are told so");
  for (const auto condition_seen :
       {api::NodeCondition::uninitialised, api::NodeCondition::identity_lost}) {
    Sample sample = Sample::healthy(3);
    sample.lose_disk(1);
    sample.facts.reports[1].condition = condition_seen;
    const Plan first = sample.decide();
    EXPECT_NE(as<Nothing>(first), nullptr);
    EXPECT_EQ(first.again_seconds, confirm_seconds);
    ASSERT_TRUE(first.status.operation.has_value());
    EXPECT_EQ(first.status.operation->type, "Replace");
    EXPECT_EQ(first.status.operation->started_at, sample_now);
    EXPECT_EQ(condition(first, "Degraded").reason, "MemberLost");
    const std::string subject = first.status.operation->subject;
    sample.under_way("Replace", subject, confirm_seconds - 1);
    EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
    EXPECT_EQ(sample.decide().again_seconds, 1);
    sample.under_way("Replace", subject, confirm_seconds);
    const Plan then = sample.decide();
    EXPECT_EQ(step_as<AddLearner>(then).ordinal, 1);
    EXPECT_EQ(step_as<AddLearner>(then).replaces, node_id(1));
    EXPECT_EQ(step_as<AddLearner>(then).expect, sample.leader().config_id);
  }
}

// Goal: the clock of the first sight is that of this disk, not of one that was lost before.
TEST(LostDisk, ThatIsAnotherOneIsSeenTwiceAgain) {
  Sample sample = Sample::healthy(3);
  sample.lose_disk(1);
  sample.under_way("Replace", "c-1 " + incarnation(1, '8'), 1000);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(LostDisk, IsNotReplacedAtTheCostOfAMajority) {
  Sample sample = Sample::healthy(3);
  sample.lose_disk(1);
  sample.under_way("Replace", "c-1 " + incarnation(1, '9'), confirm_seconds);
  sample.peer(2).match_index = 10;  // active, but far behind
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "QuorumAtRisk");
  sample.peer(1).active = true;  // the leader has not noticed yet
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "QuorumAtRisk");
}

// The first sight would be enough to name it.
TEST(LostDisk, IsNoneOfANodeThatHasNotToldItsIdentity) {
  Sample sample = Sample::healthy(3);
  sample.lose_disk(1);
  ASSERT_TRUE(sample.decide().status.operation.has_value());
  sample.facts.reports[1].incarnation.clear();
  EXPECT_FALSE(sample.decide().status.operation.has_value());
}

// Goal: the directory of a former member of the name came back in place of the present one's: its
// node moves it aside at its next start. One that says so of the present member is not lost.
TEST(LostDisk, ThatIsAFormerMembersRestartsItsNode) {
  Sample sample = Sample::healthy(3);
  sample.lose_disk(1);
  sample.facts.reports[1].condition = api::NodeCondition::removed;
  sample.under_way("Replace", "c-1 " + incarnation(1, '9'), confirm_seconds);
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).uid, "pod-1");
  sample.facts.reports[1].incarnation = incarnation(1);
  sample.under_way("Replace", "c-1 " + incarnation(1), confirm_seconds);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(LostDisk, IsNoneWhereNothingTellsSo) {
  const auto untouched = [](const auto& change) {
    Sample sample = Sample::healthy(3);
    sample.lose_disk(1);
    sample.under_way("Replace", "c-1 " + incarnation(1, '9'), confirm_seconds);
    change(sample);
    return as<AddLearner>(sample.decide()) == nullptr;
  };
  EXPECT_FALSE(untouched([](Sample&) {}));
  EXPECT_TRUE(untouched([](Sample& s) { s.facts.reports[1] = {}; }));
  EXPECT_TRUE(untouched([](Sample& s) { s.facts.reports[1].incarnation.clear(); }));
  EXPECT_TRUE(untouched([](Sample& s) { s.facts.reports[1].incarnation = incarnation(1); }));
  EXPECT_TRUE(untouched([](Sample& s) { s.facts.pods[1].terminating = true; }));
  EXPECT_TRUE(untouched([](Sample& s) { s.listed(node_id(1)).incarnation.clear(); }));
  EXPECT_TRUE(
      untouched([](Sample& s) { s.facts.reports[1].condition = api::NodeCondition::starting; }));
}

TEST(LostDisk, OfAMemberThatIsToGoIsNotReplaced) {
  Sample sample = Sample::healthy(5);
  sample.lose_disk(4);
  sample.facts.cluster.spec.replicas = 3;
  sample.under_way("Replace", "c-4 " + incarnation(4, '9'), confirm_seconds);
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters.size(), 3U);
}

// Goal: a time in the status that a wrong clock wrote holds up no replacement until it has come.
TEST(LostDisk, FirstSeenInTheFutureCountsFromNow) {
  for (const std::int64_t ahead : {3'600LL, 100LL * 365 * 86'400}) {
    Sample sample = Sample::healthy(3);
    sample.lose_disk(1);
    sample.facts.cluster.status = sample.decide().status;
    sample.facts.cluster.status.operation->started_at += ahead;
    const Plan plan = sample.decide();
    EXPECT_EQ(plan.again_seconds, confirm_seconds);
    sample.facts.cluster.status = plan.status;
    sample.facts.now += confirm_seconds;
    EXPECT_NE(as<AddLearner>(sample.decide()), nullptr) << ahead;
  }
}

// Goal: a machine so busy that a node misses every other question holds up no replacement for ever.
TEST(LostDisk, AMomentOfSilenceDoesNotBeginAnew) {
  Sample sample = Sample::healthy(3);
  sample.lose_disk(1);
  sample.facts.cluster.status = sample.decide().status;
  ASSERT_EQ(sample.facts.cluster.status.operation->step, "Confirming");
  const api::NodeReport seen = sample.facts.reports[1];
  sample.facts.now += 20;
  sample.facts.reports[1] = {};
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 11;
  sample.facts.reports[1] = seen;
  EXPECT_NE(as<AddLearner>(sample.decide()), nullptr);
  // It is silent for good: others are looked after.
  sample.facts.now += 300;
  sample.facts.reports[1] = {};
  const auto operation = sample.decide().status.operation;
  EXPECT_TRUE(!operation || operation->step != "Confirming");
}

TEST(LostDisk, OneMemberAtATime) {
  Sample sample = replacing();
  fresh_peer(sample).match_index = 0;
  sample.facts.cluster.spec.replicas = 5;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(sample.decide().status.operation->type, "Replace");
}

// ---- the new member beside the old one

TEST(Replace, GivesTheVoteOnceTheNewDiskHasCaughtUp) {
  Sample sample = replacing();
  fresh_peer(sample).match_index = sample.leader().commit_index - lag_max - 1;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  fresh_peer(sample).match_index = sample.leader().commit_index - lag_max;
  const Plan plan = sample.decide();
  const auto* change = as<ChangeVoters>(plan);
  ASSERT_NE(change, nullptr);
  EXPECT_EQ(change->voters, (std::vector<std::uint64_t>{node_id(0), node_id(2), fresh_id}));
  EXPECT_EQ(change->leavers, Leavers::removed);
  EXPECT_EQ(change->expect, sample.leader().config_id);
  fresh_peer(sample).active = false;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(Replace, ShowsTheProgressOfTheSnapshot) {
  Sample sample = replacing();
  sample.facts.reports[1].node_id = fresh_id;
  fresh_peer(sample).match_index = 0;
  const auto message = [&sample] { return condition(sample.decide(), "Progressing").message; };
  const std::string catching_up = "c-1 is catching up on its new disk";
  EXPECT_EQ(message(), catching_up);
  fresh_peer(sample).match_index = sample.leader().commit_index - 1;
  fresh_peer(sample).needs_snapshot = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << "it gets no vote, however short its lag";
  EXPECT_EQ(message(), catching_up + "; c-1 is waiting for a snapshot from the leader");
  sample.facts.reports[1].snapshot = SnapshotProgress{5ULL << 30U, 20ULL << 30U, 240};
  EXPECT_EQ(message(),
            catching_up + "; c-1 is receiving a snapshot: 25% of 20.0 GiB, about 4 min left");
}

TEST(Replace, GivesNoVoteWhileTheOthersAreNoMajority) {
  Sample sample = replacing();
  sample.peer(2).match_index = 10;
  EXPECT_TRUE(is_blocked(sample));
}

// Goal: two disks are never replaced at once, also where the second loss was seen twice.
TEST(Replace, OfOneMemberEndsBeforeThatOfAnotherBegins) {
  Sample sample = replacing(5);
  fresh_peer(sample).match_index = 0;
  sample.lose_disk(2);
  sample.under_way("Replace", "c-2 " + incarnation(2, '9'), confirm_seconds);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.facts.reports[2] = {};
  sample.set_host(2, HostState::gone);
  sample.under_way("Replace", "c-2 claim-2", confirm_seconds);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

// Goal: a vote goes by a change of the voters alone, also where somebody gave both of a name one.
TEST(Replace, RemovesNoVoter) {
  Sample sample = replacing();
  sample.listed(fresh_id).voter = true;
  sample.facts.reports[1] = empty_report(1, '8');
  EXPECT_EQ(as<RemoveMember>(sample.decide()), nullptr);
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(as<RemoveMember>(sample.decide()), nullptr);
}

TEST(Replace, RemovesALearnerWhoseDiskWasLost) {
  Sample sample = replacing();
  sample.listed(node_id(1)).voter = false;
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).node_id, node_id(1));
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).expect, sample.leader().config_id);
}

TEST(Replace, BeginsAgainWhereTheNewDiskIsLostToo) {
  Sample sample = replacing();
  sample.facts.reports[1] = empty_report(1, '8');
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).node_id, fresh_id);
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).expect, sample.leader().config_id);
  // Silence is no loss.
  sample.facts.reports[1] = {};
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(Replace, BeginsAgainWhereTheNodeOfTheNewDiskIsGone) {
  Sample sample = replacing();
  sample.facts.reports[1] = {};
  sample.set_host(1, HostState::gone);
  sample.under_way("Replace", "c-1 claim-1", confirm_seconds);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << "the leader hears from it";
  fresh_peer(sample).active = false;
  sample.facts.cluster.status.operation.reset();
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.under_way("Replace", "c-1 claim-1", confirm_seconds);
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(Replace, OfAMemberThatIsToGoIsGivenUp) {
  Sample sample = replacing();
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).node_id, fresh_id);
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).expect, sample.leader().config_id);
}

TEST(Replace, TakesNoVoterWithoutAnIdentityForTheNewOne) {
  Sample sample = replacing();
  sample.leader().members.back().incarnation.clear();
  sample.facts.reports[1] = {};
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

}  // namespace
}  // namespace aspen::plan
