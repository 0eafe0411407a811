#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

using Voters = std::vector<std::uint64_t>;

Voters voters(std::initializer_list<int> ordinals) {
  Voters ids;
  for (const int ordinal : ordinals) ids.push_back(node_id(ordinal));
  return ids;
}

// `members` pods of which the first `voting` vote; `replicas` are asked for.
Sample scaling(int members, int voting, int replicas) {
  Sample sample = Sample::healthy(members);
  for (int ordinal = 0; ordinal < members; ++ordinal) {
    sample.listed(node_id(ordinal)).voter = ordinal < voting;
  }
  sample.facts.cluster.spec.replicas = replicas;
  return sample;
}

// Four are asked for, and the new one runs with an empty disk.
Sample with_a_fourth_pod() {
  Sample sample = scaling(3, 3, 4);
  sample.set_workload(4);
  sample.add_empty(3);
  return sample;
}

// The same cluster, led by another member; all have the same log.
void led_by(Sample& sample, int ordinal) {
  api::NodeReport leader = sample.leader();
  leader.node_id = node_id(ordinal);
  leader.peers.clear();
  for (const api::ReportedMember& each : leader.members) {
    if (each.node_id != leader.node_id) leader.peers.push_back({each.node_id, 5000, true});
  }
  sample.facts.reports[0] = running_report(0);
  sample.facts.reports[ordinal] = leader;
}

// ---- growth

TEST(Grow, MakesPodsThenLearnersThenVoters) {
  Sample sample = scaling(3, 3, 5);
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 5);
  sample.set_workload(5);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(sample.decide().status.operation->type, "ScaleUp");
  sample.add_empty(3);
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).ordinal, 3);
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).replaces, 0U);
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).expect, sample.leader().config_id);
  sample.join(3, false);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);  // one of two
  sample.add_empty(4);
  EXPECT_EQ(as<AddLearner>(sample.decide())->ordinal, 4);
  sample.join(4, false);
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<ChangeVoters>(plan).voters, voters({0, 1, 2, 3, 4}));
  EXPECT_EQ(step_as<ChangeVoters>(plan).expect, sample.leader().config_id);
}

TEST(Grow, ALaterPodDoesNotWaitForAnEarlierOne) {
  Sample sample = scaling(3, 3, 5);
  sample.set_workload(5);
  sample.add_empty(3);
  sample.facts.reports[3] = {};
  sample.add_empty(4);
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).ordinal, 4);
}

// Goal: two voters never rest: 1 to 3 is one change.
TEST(Grow, FromOneToThreeIsOneChange) {
  Sample sample = scaling(3, 1, 3);
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters, voters({0, 1, 2}));
  sample.peer(2).active = false;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(Grow, ToAnEvenNumberAddsALearner) {
  Sample sample = with_a_fourth_pod();
  EXPECT_NE(as<AddLearner>(sample.decide()), nullptr);
  sample.join(3, false);
  sample.facts.pods[3] = ready_pod(sample.facts, 3);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::yes);
  EXPECT_NE(condition(plan, "Ready").message.find("3 voting, 1 non-voting"), std::string::npos);
}

// Goal: no member on a disk that goes as soon as its pod does.
TEST(Grow, TakesNoDiskThatIsToGo) {
  Sample sample = with_a_fourth_pod();
  sample.facts.claims[3].terminating = true;
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<DeletePod>(plan).name, "c-3");
}

TEST(Grow, GivesNoVoteToALearnerThatLags) {
  for (const auto& [behind, votes] : {std::pair{lag_max, true}, {lag_max + 1, false}}) {
    Sample sample = scaling(3, 1, 3);
    sample.peer(1).match_index = sample.leader().commit_index - behind;
    EXPECT_EQ(as<ChangeVoters>(sample.decide()) != nullptr, votes) << behind;
  }
}

TEST(Grow, GivesNoVoteWhileTheVotersAreNoMajority) {
  Sample sample = scaling(5, 3, 5);
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
  sample.peer(1).match_index = 10;
  sample.peer(2).match_index = 10;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "QuorumAtRisk");
}

TEST(Grow, TakesNoPodThatStops) {
  Sample sample = with_a_fourth_pod();
  sample.facts.pods[3].terminating = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

// Its member lost the disk and was removed by hand: nobody tells the node so.
TEST(Grow, TakesANodeWhoseMemberWasAnother) {
  Sample sample = with_a_fourth_pod();
  sample.facts.reports[3].condition = api::NodeCondition::identity_lost;
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).replaces, 0U);
}

// Goal: votes move to the lowest ordinals, and who leads hands over before its vote goes. Method:
// member 0 was made anew, and 3 has had its vote.
TEST(Grow, TheLeaderHandsItsVoteOverToAVoter) {
  Sample sample = scaling(4, 4, 4);
  sample.listed(node_id(0)).voter = false;
  Sample later = sample;
  led_by(sample, 3);
  sample.facts.reports[3].peers = {
      {node_id(0), 5000, true}, {node_id(1), 4998, true}, {node_id(2), 4999, true}};
  EXPECT_EQ(step_as<TransferLeadership>(sample.decide()).to, node_id(2));
  led_by(later, 2);
  EXPECT_EQ(step_as<ChangeVoters>(later.decide()).voters, voters({0, 1, 2}));
  EXPECT_EQ(step_as<ChangeVoters>(later.decide()).leavers, Leavers::learner)
      << "it is wanted still";
}

// Goal: votes are not given to a majority that lags, however well those are that lose theirs.
TEST(Grow, GivesNoVotesThatWouldBeNoCaughtUpMajority) {
  Sample sample = scaling(6, 6, 3);
  sample.listed(node_id(0)).voter = false;
  led_by(sample, 5);
  for (const std::size_t lagging : {1U, 2U}) sample.facts.reports[5].peers[lagging].match_index = 9;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "QuorumAtRisk");
}

TEST(Grow, TellsWhyAPodDoesNotAnswer) {
  Sample sample = scaling(3, 3, 5);
  sample.set_workload(5);
  sample.add_empty(3);
  sample.facts.pods[3].waiting = "Unschedulable";
  sample.facts.pods[3].message = "no Node is free";
  sample.facts.reports.erase(3);
  EXPECT_EQ(condition(sample.decide(), "Ready").message, "c-3: Unschedulable: no Node is free");
}

TEST(Grow, TellsOfAPodThatDoesNotAnswerForTenMinutes) {
  Sample sample = with_a_fourth_pod();
  sample.facts.reports.erase(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 599;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.now += 1;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "MemberNotReady");
  EXPECT_TRUE(sample.decide().status.operation);
}

// ---- a node that was removed before

Sample removed_before() {
  Sample sample = with_a_fourth_pod();
  sample.facts.reports[3] = running_report(3);
  sample.facts.reports[3].condition = api::NodeCondition::removed;
  return sample;
}

TEST(BeginAnew, EndsTheClaimThenThePod) {
  Sample sample = removed_before();
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-3");
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).version, "8");
  sample.facts.claims[3].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).uid, "pod-3");
  sample.facts.pods[3].terminating = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(BeginAnew, OnlyRestartsWhereDisksAreKept) {
  Sample sample = removed_before();
  sample.facts.cluster.spec.storage.retention = api::Retention::retain;
  EXPECT_NE(as<DeletePod>(sample.decide()), nullptr);
}

// Goal: a member that was removed while it was away does not wait for ever for a leader that does
// not know it. Method: it runs with an id that the configuration lacks, and hears nobody.
TEST(BeginAnew, IsForAMemberThatNobodyToldOfItsRemovalToo) {
  Sample sample = removed_before();
  sample.facts.reports[3].condition = api::NodeCondition::running;
  sample.facts.reports[3].leader = 0;
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
  sample.facts.cluster.spec.storage.retention = api::Retention::retain;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "RemovedMember");
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("data-c-3"), std::string::npos);
}

// It may have been added a moment ago, or belong to another cluster.
TEST(BeginAnew, IsNotForWhoHearsALeaderOrIsOfAnotherCluster) {
  Sample sample = removed_before();
  sample.facts.reports[3].condition = api::NodeCondition::running;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample.facts.reports[3].leader = 0;
  sample.facts.reports[3].cluster_id = sample_cluster_id + 1;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(BeginAnew, IsNotForAMember) {
  Sample sample = removed_before();
  sample.join(3, false);
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  EXPECT_EQ(as<DeletePod>(sample.decide()), nullptr);
}

// ---- shrinkage

TEST(Shrink, TakesVotesThenPodsThenClaims) {
  Sample sample = scaling(5, 5, 3);
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<ChangeVoters>(plan).voters, voters({0, 1, 2}));
  EXPECT_EQ(step_as<ChangeVoters>(plan).leavers, Leavers::removed);
  EXPECT_EQ(step_as<ChangeVoters>(plan).expect, sample.leader().config_id);
  EXPECT_EQ(plan.status.operation->type, "ScaleDown");
  sample.leader().members.resize(3);
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 3);
  sample.set_workload(3);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);  // pods use the claims
  sample.facts.pods.erase(3);
  sample.facts.pods.erase(4);
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-3");
  sample.facts.claims[3].terminating = true;
  EXPECT_EQ(as<DeleteClaim>(sample.decide())->uid, "claim-4");
  sample.facts.claims.erase(3);
  sample.facts.claims.erase(4);
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::yes);
}

TEST(Shrink, ToAnEvenNumberKeepsALearner) {
  Sample sample = scaling(3, 3, 2);
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters, voters({0}));
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).leavers, Leavers::learner);
  sample.listed(node_id(1)).voter = false;
  sample.listed(node_id(2)).voter = false;
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).name, "c-2");
  EXPECT_EQ(step_as<RemoveMember>(sample.decide()).expect, sample.leader().config_id);
}

TEST(Shrink, TheLeaderHandsOverBeforeItGoes) {
  Sample sample = scaling(3, 3, 1);
  led_by(sample, 2);
  sample.facts.reports[2].peers[0].match_index = 4999;  // who stays, not who has the longest log
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<TransferLeadership>(plan).to, node_id(0));
}

// Goal: a change that leaves no voter of before does not wait for one: an election follows it.
TEST(Shrink, TheLeaderGoesWhereNobodyCanTakeOver) {
  Sample sample = scaling(2, 2, 1);
  sample.listed(node_id(0)).voter = false;
  led_by(sample, 1);
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters, voters({0}));
}

TEST(Shrink, NeverToMembersThatAreNoCaughtUpMajority) {
  Sample sample = scaling(5, 5, 3);
  sample.peer(1).active = false;
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);  // two of three are well
  sample.peer(2).match_index = sample.leader().commit_index - lag_max - 1;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "QuorumAtRisk");
  // Those who stay are well, but the voters of before have to agree.
  sample = scaling(5, 5, 3);
  for (const int lagging : {2, 3, 4}) sample.peer(lagging).match_index = 10;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

// A claim that is deleted before would only be made anew with its pod.
TEST(Shrink, EndsNoClaimBeforeItsPodIsGivenUp) {
  Sample sample = scaling(5, 3, 3);
  sample.leader().members.resize(3);
  sample.facts.pods.erase(4);
  EXPECT_NE(as<SetReplicas>(sample.decide()), nullptr);
}

TEST(Shrink, KeepsTheClaimOfAMember) {
  Sample sample = scaling(4, 3, 3);
  sample.facts.pods.erase(3);
  EXPECT_NE(as<RemoveMember>(sample.decide()), nullptr);
  sample.leader().config_id.index = sample.leader().commit_index + 1;
  sample.leader().members.resize(3);
  sample.set_workload(3);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << "its removal is not committed";
  sample.leader().commit_index += 1;
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(Shrink, KeepsClaimsThatAreToBeRetained) {
  Sample sample = scaling(4, 3, 3);
  sample.facts.cluster.spec.storage.retention = api::Retention::retain;
  sample.leader().members.resize(3);
  sample.set_workload(3);
  sample.facts.pods.erase(3);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::yes);
}

// Goal: a step that arrives late changes only what was seen when it was decided.
TEST(Scale, ChangesTheStatefulSetThatWasSeenAlone) {
  Sample sample = scaling(3, 5, 5);
  sample.set_workload(3);
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).uid, "w");
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).version, "7");
  sample.facts.workload.reset();
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).uid, "");
}

// Goal: members that somebody added by hand belong to that person.
TEST(Scale, LeavesMembersOfOtherNamesAlone) {
  Sample sample = scaling(3, 3, 3);
  for (const bool voter : {true, false}) {
    api::ReportedMember foreign = member(7, voter);
    foreign.node_id = voter ? 0xd1 : 0xd2;
    foreign.name = voter ? "guest" : "c-07";
    sample.leader().members.push_back(foreign);
    sample.leader().peers.push_back({foreign.node_id, 5000, true});
  }
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters, (Voters{node_id(0), 0xd1}));
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).leavers, Leavers::removed);
}

// Goal: no votes are taken from good disks in favour of one that goes. Method: the same claim,
// among three, and one replica is asked for.
TEST(Shrink, LeavesTheDataOnNoDiskThatIsToGo) {
  Sample sample = Sample::healthy(3);
  sample.facts.claims[0].terminating = true;
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(as<ChangeVoters>(sample.decide()), nullptr);
}

// Goal: those who are to vote do not wait for one that only learns. Method: 1 to 4 on three Nodes.
TEST(Grow, VotesDoNotWaitForAPodThatGetsNone) {
  Sample sample = Sample::healthy(3);
  for (const int ordinal : {1, 2}) sample.listed(node_id(ordinal)).voter = false;
  sample.facts.cluster.spec.replicas = 4;
  sample.set_workload(4);
  sample.add_empty(3);
  sample.facts.reports.erase(3);
  sample.facts.pods[3].waiting = "Unschedulable";
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
}

// Goal: a member whose claim was deleted is not left alone with the data. Method: of five one is to
// stay, and it is that one.
TEST(Shrink, KeepsVotesOfThoseWhoKeepTheirVolumes) {
  Sample sample = Sample::healthy(5);
  sample.facts.claims[0].terminating = true;
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(step_as<ChangeVoters>(sample.decide()).voters.size(), 3U);
  // Those three exchange the volume before two of them go.
  sample = Sample::healthy(3);
  sample.facts.claims[0].terminating = true;
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-0");
}

// Goal: pods of nobody do not use up the disruption budget. Method: somebody asked for nine by
// hand.
TEST(Shrink, PodsOfNobodyEndBeforeVotesDo) {
  Sample sample = Sample::healthy(5);
  sample.facts.cluster.spec.replicas = 3;
  sample.set_workload(9);
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 5);
}

// Goal: a node that somebody named like a pod makes none. Method: it votes, and has no claim.
TEST(Scale, AMemberThatWasNeverAPodMakesNone) {
  Sample sample = Sample::healthy(3);
  sample.join(20, true);
  sample.facts.reports.erase(20);
  EXPECT_EQ(as<SetReplicas>(sample.decide()), nullptr);
}

// Goal: those who keep the data have it. Method: of five one stays, whose claim was deleted; the
// next one is down.
TEST(Shrink, KeepsVotesOfThoseWhoHaveTheData) {
  Sample sample = Sample::healthy(5);
  sample.facts.claims[0].terminating = true;
  sample.facts.cluster.spec.replicas = 1;
  sample.silence(1);
  const Plan plan = sample.decide();
  ASSERT_NE(as<ChangeVoters>(plan), nullptr);
  EXPECT_EQ(std::ranges::count(as<ChangeVoters>(plan)->voters, node_id(1)), 0);
}

}  // namespace
}  // namespace aspen::plan
