// Volumes that are deleted because they are of no use to their member.
#include <gtest/gtest.h>

#include "tests/operator/plan/heal_sample.h"

namespace aspen::plan {
namespace {

// ---- a disk of one that is no member

// Goal: a member comes back although its pod has the disk of another that was added by an entry
// that was lost, or removed while it was away. Method: it runs with an id that nobody has.
Sample stranger() {
  Sample sample = Sample::healthy(3);
  sample.silence(1);
  sample.facts.reports[1] = running_report(1);
  sample.facts.reports[1].node_id = 0x77;
  sample.facts.reports[1].incarnation = incarnation(1, '7');
  sample.facts.reports[1].leader = 0;
  sample.under_way("Replace", "c-1 " + incarnation(1, '7'), confirm_seconds);
  return sample;
}

void expect_end_of_claim_then_pod(Sample sample) {
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-1");
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).uid, "pod-1");
  sample.facts.pods[1].terminating = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

TEST(Stranger, BeginsAnewInThePlaceOfTheMember) {
  Sample sample = stranger();
  sample.facts.cluster.status.operation.reset();
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << "not at the first look";
  expect_end_of_claim_then_pod(stranger());
}

// Otherwise the new member would be waited for without end.
TEST(Stranger, BeginsAnewAlsoWhereTheMemberIsBeingReplaced) {
  Sample sample = replacing();
  sample.facts.reports[1] = stranger().facts.reports[1];
  sample.under_way("Replace", "c-1 " + incarnation(1, '7'), confirm_seconds);
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(Stranger, IsForPeopleWhereDisksAreKept) {
  Sample sample = stranger();
  sample.facts.cluster.spec.storage.retention = api::Retention::retain;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "RemovedMember");
}

TEST(Stranger, IsNobodyWhomALeaderMayStillKnow) {
  Sample sample = stranger();
  sample.facts.reports[1].leader = node_id(0);
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = stranger();
  sample.facts.reports[1].node_id = node_id(1);
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = stranger();
  sample.facts.reports[1].incarnation = incarnation(1);
  sample.under_way("Replace", "c-1 " + incarnation(1), confirm_seconds);
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = stranger();
  sample.facts.reports[1].condition = api::NodeCondition::starting;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = stranger();
  sample.facts.reports[1].cluster_id = sample_cluster_id + 1;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

// ---- a volume whose Node is gone

Sample lost_node() {
  Sample sample = Sample::healthy(3);
  sample.silence(1);
  sample.facts.reports.erase(1);
  sample.set_host(1, HostState::gone);
  sample.under_way("Replace", "c-1 claim-1", confirm_seconds);
  return sample;
}

TEST(LostNode, EndsTheClaimThenThePod) {
  Sample sample = lost_node();
  sample.facts.cluster.status.operation.reset();
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(sample.decide().status.operation->subject, "c-1 claim-1");
  expect_end_of_claim_then_pod(lost_node());
  sample = lost_node();
  sample.facts.pods.erase(1);  // it went with its Node
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

// Goal: no disk is made anew for a member that is removed as it is.
TEST(LostNode, OfAMemberThatIsToGoIsNotReplacedNorIsAStrangersDisk) {
  for (Sample sample : {lost_node(), stranger()}) {
    sample.facts.cluster.spec.replicas = 1;
    EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
  }
}

TEST(LostNode, IsWhatIsDeletedOrOutOfService) {
  Sample sample = lost_node();
  sample.set_host(1, HostState::out_of_service);
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "MemberLost");
  sample.set_host(1, HostState::silent);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "NodeLost");
  sample.set_host(1, HostState::ready);
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample.set_host(1, HostState::gone);
  sample.facts.all_hosts = false;  // nobody looked, or was let look
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(LostNode, CostsNoVolumeThatIsInUse) {
  Sample sample = lost_node();
  sample.facts.pods[1].ready = true;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = lost_node();
  sample.peer(1).active = true;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = lost_node();
  sample.facts.claims[1].local = false;  // usable elsewhere
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

// Goal: labels that a driver sets late, or somebody changed, cost no disk. Method: the Node is
// there by the name that is known, or by its label where no name is.
TEST(LostNode, IsNotOneThatIsThereByNameOrByLabel) {
  Sample sample = lost_node();
  sample.facts.hosts["node-1"] = {HostState::silent, {}};
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  sample = lost_node();
  sample.facts.claims[1].host.clear();
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
  sample.facts.hosts["other"] = {HostState::silent, {{"kubernetes.io/hostname", "label-node-1"}}};
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(LostNode, IsCalledByItsName) {
  Sample sample = lost_node();
  sample.facts.claims[1].host = "ip-10-0-1-1.internal";
  const std::string said = condition(sample.decide(), "Degraded").message;
  EXPECT_NE(said.find("The Node ip-10-0-1-1.internal with the volume of c-1 is gone"),
            std::string::npos)
      << said;
}

TEST(LostNode, IsNotReplacedAtTheCostOfAMajority) {
  Sample sample = lost_node();
  sample.peer(2).match_index = 10;
  EXPECT_TRUE(is_blocked(sample));
}

// ---- a lost log

// Member 1 has kept exiting without its log for so many seconds.
Sample without_log(int seconds, Sample sample = Sample::healthy(3)) {
  sample.silence(1);
  sample.facts.pods[1].waiting = "CrashLoopBackOff";
  sample.facts.pods[1].log_missing = true;
  sample.under_way("Replace", "c-1 log claim-1", seconds);
  return sample;
}

TEST(LostLog, IsConfirmedAndThenClaimAndPodAreDeleted) {
  const Plan early = without_log(confirm_seconds - 1).decide();
  EXPECT_NE(as<Nothing>(early), nullptr);
  EXPECT_EQ(condition(early, "Degraded").reason, "MemberLost");
  Sample sample = without_log(confirm_seconds);
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).name, "data-c-1");
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
}

TEST(LostLog, ARestartOfTheContainerDoesNotRestartTheConfirmation) {
  Sample sample = without_log(confirm_seconds - 1);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.pods[1].log_missing = false;
  sample.facts.now += 1;
  const Plan between = sample.decide();
  EXPECT_NE(as<Nothing>(between), nullptr);
  sample.facts.cluster.status = between.status;
  sample.facts.pods[1].log_missing = true;
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(LostLog, NothingIsDeletedUnlessAQuorumOfTheOthersKeepsTheData) {
  Sample lagging = without_log(600);
  lagging.peer(2).match_index = 1;
  EXPECT_TRUE(is_blocked(lagging));
  Sample leaving = without_log(600);
  leaving.facts.claims[2].terminating = true;
  EXPECT_TRUE(is_blocked(leaving));
  Sample alone = without_log(600);
  alone.silence(2);
  EXPECT_NE(as<Nothing>(alone.decide()), nullptr);
}

TEST(LostLog, NothingIsDeletedOfAMemberThatRunsOrFailsOtherwise) {
  Sample answers = without_log(600);
  answers.facts.reports[1] = running_report(1);
  Sample heard = without_log(600);
  heard.peer(1).active = true;
  Sample other = without_log(600);
  other.facts.pods[1].log_missing = false;
  for (const Sample* sample : {&answers, &heard, &other})
    EXPECT_NE(as<Nothing>(sample->decide()), nullptr);
}

TEST(LostLog, WithRetainTheUserDeletesTheClaim) {
  Sample sample = without_log(600);
  sample.facts.cluster.spec.storage.retention = api::Retention::retain;
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_NE(condition(plan, "Degraded").message.find("delete the PVC data-c-1"), std::string::npos);
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
}

TEST(LostLog, OfAReplacementThatHasNotCaughtUp) {
  Sample sample = without_log(600, replacing());
  fresh_peer(sample).active = false;
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).name, "data-c-1");
}

}  // namespace
}  // namespace aspen::plan
