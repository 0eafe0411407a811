#include "operator/plan/status.h"

#include <gtest/gtest.h>

#include <set>

#include "operator/plan/children.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

TEST(Status, OfAHealthyCluster) {
  const Plan plan = Sample::healthy(3).decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  const api::Status& status = plan.status;
  EXPECT_EQ(status.observed_generation, 3);
  EXPECT_EQ(status.cluster_id, "00000000000000c1");
  EXPECT_EQ(status.leader, "c-0");
  EXPECT_EQ(status.term, 5U);
  EXPECT_EQ(status.ready_members, "3/3");
  EXPECT_EQ(status.replicas, 3);
  EXPECT_EQ(status.version, "0.5.0");
  EXPECT_EQ(status.operation, std::nullopt);
  ASSERT_EQ(status.members.size(), 3U);
  EXPECT_EQ(status.members[0].role, "Leader");
  EXPECT_EQ(status.members[1].role, "Voter");
  EXPECT_EQ(status.members[1].node_id, "00000000000000a1");
  EXPECT_EQ(status.members[1].incarnation, incarnation(1));
  EXPECT_TRUE(status.members[1].ready);
  EXPECT_EQ(condition(plan, "Ready").reason, "AllMembersReady");
  EXPECT_EQ(condition(plan, "Available").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Progressing").status, api::Truth::no);
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no);
  EXPECT_EQ(condition(plan, "Initialized").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Paused").status, api::Truth::no);
}

// Goal: at rest no pass writes: the same facts give the same status, whatever the time.
TEST(Status, OfTheSameFactsIsTheSameLater) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 1000;
  EXPECT_EQ(sample.decide().status, sample.facts.cluster.status);
}

TEST(Status, TransitionsMoveWithTheStatusAlone) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 10;
  sample.facts.cluster.generation = 4;
  sample.silence(1);
  const Plan plan = sample.decide();
  EXPECT_EQ(condition(plan, "Ready").transition, sample_now + 10);
  EXPECT_EQ(condition(plan, "Ready").reason, "MembersNotReady");
  EXPECT_EQ(condition(plan, "Available").transition, sample_now);
  EXPECT_EQ(condition(plan, "Available").observed_generation, 4);
  for (const api::Condition& each : plan.status.conditions) EXPECT_FALSE(each.reason.empty());
}

TEST(Status, EachConditionIsThereOnceWhateverHappens) {
  std::vector<Sample> samples{Sample::asked_for(1), Sample::unformed(3), Sample::healthy(3),
                              Sample::healthy(8)};
  samples.push_back(Sample::healthy(3));
  samples.back().leader().leads = false;
  samples.push_back(Sample::healthy(3));
  samples.back().facts.foreign = "x";
  for (const Sample& sample : samples) {
    std::set<std::string> types;
    const Plan plan = sample.decide();
    for (const api::Condition& each : plan.status.conditions) types.insert(each.type);
    EXPECT_EQ(types, (std::set<std::string>{"Ready", "Available", "Progressing", "Degraded",
                                            "Initialized", "Paused"}));
    EXPECT_EQ(plan.status.conditions.size(), types.size());
    EXPECT_GT(plan.again_seconds, 0);
  }
}

TEST(Status, AnOperationKeepsItsStartWhileItGoesOn) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 5;
  sample.set_workload(5);
  const Plan first = sample.decide();
  ASSERT_TRUE(first.status.operation.has_value());
  EXPECT_EQ(first.status.operation->type, "ScaleUp");
  EXPECT_EQ(first.status.operation->subject, "c-3");
  EXPECT_EQ(first.status.operation->started_at, sample_now);
  sample.facts.cluster.status.operation = first.status.operation;
  sample.facts.now += 7;
  EXPECT_EQ(sample.decide().status.operation->started_at, sample_now);
  EXPECT_EQ(condition(first, "Progressing").status, api::Truth::yes);
  EXPECT_EQ(condition(first, "Progressing").reason, "ScaleUp");
}

TEST(Status, TellsWhyAMemberIsNotReady) {
  Sample sample = Sample::healthy(3);
  sample.silence(1);
  sample.facts.reports[1].error = "deadline exceeded";
  EXPECT_EQ(sample.decide().status.members[1].message, "deadline exceeded");
  sample.facts.reports[1].reason = "no leader";
  EXPECT_EQ(sample.decide().status.members[1].message, "no leader");
  sample.facts.pods[1].waiting = "CrashLoopBackOff";
  EXPECT_EQ(sample.decide().status.members[1].message, "CrashLoopBackOff");
  sample.facts.pods.erase(1);
  const Plan plan = sample.decide();
  EXPECT_EQ(plan.status.members[1].message, "its pod does not exist");
  EXPECT_EQ(plan.status.ready_members, "2/3");
  EXPECT_EQ(plan.status.replicas, 2) << "pods that exist";
  EXPECT_EQ(condition(plan, "Degraded").reason, "MemberNotReady");
  EXPECT_NE(condition(plan, "Degraded").message.find("c-1"), std::string::npos);
}

TEST(Status, ASilentNodeIsDegradedAndSaysWhatHelps) {
  Sample sample = Sample::healthy(3);
  sample.silence(1);
  sample.set_host(1, HostState::silent);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "NodeLost");
  EXPECT_NE(condition(plan, "Degraded").message.find("out-of-service"), std::string::npos);
}

// Nothing else tells whoever looks at the resource alone: its member is ready and serves reads.
TEST(Status, AFullDiskIsDegradedAndSaysWhatHelps) {
  Sample sample = Sample::healthy(3);
  sample.facts.reports[1].disk_full = true;
  sample.facts.reports[1].warning = "1.0 MiB are free";
  Plan plan = sample.decide();
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::yes) << "two others take writes";
  EXPECT_EQ(condition(plan, "Degraded").reason, "DiskFull");
  EXPECT_NE(condition(plan, "Degraded").message.find("c-1"), std::string::npos);
  EXPECT_NE(condition(plan, "Degraded").message.find("compact"), std::string::npos);
  EXPECT_NE(condition(plan, "Degraded").message.find("c-1: 1.0 MiB are free"), std::string::npos);
  for (const int other : {0, 2}) {  // the leader, or a majority
    sample.facts.reports[0].disk_full = other == 0;
    sample.facts.reports[2].disk_full = other == 2;
    plan = sample.decide();
    EXPECT_EQ(condition(plan, "Ready").reason, "DiskFull");
    EXPECT_NE(condition(plan, "Ready").message.find("writes are rejected"), std::string::npos);
  }
}

// Goal: the operator and the node's own /readyz agree. Method: the kubelet has not looked yet.
TEST(Status, AMemberIsNotReadyWhoseNodeSaysWhyNot) {
  Sample sample = Sample::healthy(3);
  sample.facts.reports[1].reason = "the volume is too small for the snapshot: 512 MiB";
  const Plan plan = sample.decide();
  EXPECT_FALSE(plan.status.members[1].ready);
  EXPECT_EQ(plan.status.ready_members, "2/3");
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::no);
  EXPECT_NE(condition(plan, "Ready").message.find("c-1: the volume is too small"),
            std::string::npos);
  EXPECT_EQ(condition(plan, "Degraded").reason, "MemberNotReady");
}

// ---- what Kubernetes refuses

TEST(Status, NamesClaimAndClassOfAVolumeThatCannotBeMade) {
  Sample sample = Sample::unformed(3);
  sample.facts.reports.erase(1);
  sample.facts.pods[1].waiting = "Unschedulable";
  sample.facts.claims[1].bound = false;
  sample.facts.claims[1].storage_class = "fsat";
  sample.facts.claims[1].refused = "storageclass.storage.k8s.io \"fsat\" not found";
  const Plan plan = sample.decide();
  const std::string words =
      "c-1: the PVC data-c-1 with the storage class fsat has no volume: "
      "storageclass.storage.k8s.io \"fsat\" not found";
  EXPECT_EQ(condition(plan, "Degraded").reason, "VolumeRefused");
  EXPECT_NE(condition(plan, "Degraded").message.find(words), std::string::npos);
  EXPECT_EQ(condition(plan, "Ready").message, words);
}

// Kubernetes says it in an event of the pod alone, and the claim stays as long as the Node does.
TEST(Status, NamesTheLabelThatANodeLacksToMountItsVolume) {
  Sample sample = Sample::healthy(3);
  sample.silence(1);
  sample.set_host(1, HostState::ready);
  const auto said = [&sample] { return condition(sample.decide(), "Degraded").message; };
  EXPECT_EQ(said().find("label"), std::string::npos) << said();
  sample.facts.hosts["node-1"].labels["kubernetes.io/hostname"] = "another";
  EXPECT_EQ(said(),
            "c-1: the volume of the PVC data-c-1 cannot be mounted on the Node node-1, which does "
            "not meet its node affinity: set the Node's label kubernetes.io/hostname to the value "
            "that the volume requires");
  // A volume that was mounted before stays so.
  sample.facts.reports[1] = running_report(1);
  sample.facts.reports[1].reason = "no leader is known";
  EXPECT_EQ(said(), "c-1: no leader is known");
}

TEST(Status, HasTheWordsOfAQuotaThatRefusesPods) {
  for (Sample sample : {Sample::unformed(3), Sample::healthy(3)}) {
    sample.facts.pods.erase(1);
    sample.facts.reports.erase(1);
    sample.facts.workload->refused = "pods \"c-1\" is forbidden: exceeded quota: small";
    const Plan plan = sample.decide();
    EXPECT_EQ(condition(plan, "Degraded").reason, "PodRefused");
    for (const char* type : {"Degraded", "Ready"}) {
      EXPECT_NE(condition(plan, type).message.find("exceeded quota: small"), std::string::npos);
    }
  }
}

// Goal: nobody is warned of members that start because the operator asked them to. Method: an
// operation has nothing left to do, and a pod is not ready yet; it stays so.
TEST(Status, AnOperationEndsWhenItsMembersAreReadyOrAfterAMinute) {
  Sample sample = Sample::healthy(3);
  sample.facts.pods[2].ready = false;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "MemberNotReady") << "of itself";
  sample.facts.cluster.status.operation = api::Operation{"Bootstrap", "Forming", "", sample_now};
  const Plan waiting = sample.decide();
  ASSERT_TRUE(waiting.status.operation);
  EXPECT_EQ(waiting.status.operation->type, "Bootstrap");
  EXPECT_EQ(waiting.status.operation->step, "WaitingForReady");
  EXPECT_EQ(condition(waiting, "Degraded").status, api::Truth::no);
  EXPECT_EQ(condition(waiting, "Ready").status, api::Truth::no);
  sample.facts.cluster.status = waiting.status;
  sample.facts.now += 59;
  EXPECT_TRUE(sample.decide().status.operation);
  sample.facts.now += 1;
  EXPECT_FALSE(sample.decide().status.operation);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "MemberNotReady");
}

TEST(Status, APodThatStopsIsNotReady) {
  Sample sample = Sample::healthy(3);
  sample.facts.pods[1].terminating = true;
  EXPECT_EQ(sample.decide().status.ready_members, "2/3");
}

// Whoever waits for Ready would go on with a cluster that the operator does not look after.
TEST(Status, AClusterInTroubleIsNotReadyThoughItsMembersAre) {
  Sample sample = Sample::healthy(3);
  sample.facts.foreign = "Service c-peer is not ours";
  EXPECT_EQ(sample.decide().status.ready_members, "3/3");
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::no);
}

TEST(Status, OfAPausedClusterThatHasNotFormedIsNotDegraded) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.spec.paused = true;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
}

TEST(Status, OfTwoMembersOfANameShowsTheVoter) {
  Sample sample = Sample::healthy(3);
  api::ReportedMember fresh = member(1, false);
  fresh.node_id = 0xb1;
  for (const int at : {0, 3}) {
    Sample replaced = sample;
    auto& members = replaced.leader().members;
    members.insert(members.begin() + at, fresh);
    EXPECT_EQ(replaced.decide().status.members[1].node_id, "00000000000000a1");
  }
}

TEST(Status, HasNoVersionWhileMembersDiffer) {
  Sample sample = Sample::healthy(3);
  sample.facts.reports[2].version = "0.5.1";
  EXPECT_EQ(sample.decide().status.version, "");
  EXPECT_EQ(sample.decide().status.members[2].version, "0.5.1");
}

TEST(Status, APodThatIsNoMemberIsPending) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 4;
  sample.set_workload(4);
  sample.add_empty(3);
  sample.facts.pods[3].ready = true;
  const Plan plan = sample.decide();
  EXPECT_EQ(plan.status.members[3].role, "Pending");
  EXPECT_FALSE(plan.status.members[3].ready);
}

// Goal: what keeps failing is read in the conditions. Method: the step that is decided has been
// failing, and another one has.
TEST(Status, AStepThatKeepsFailingIsShownAsLongAsItIsDecided) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 5;
  const Plan plan = sample.decide();
  ASSERT_NE(as<SetReplicas>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no);
  sample.facts.failing = FailingStep{name_of(plan.step), subject_of(plan.step), "forbidden"};
  const Plan failing = sample.decide();
  EXPECT_NE(as<SetReplicas>(failing), nullptr);
  for (const char* type : {"Ready", "Progressing", "Degraded"}) {
    EXPECT_EQ(condition(failing, type).reason, "StepFailed");
    EXPECT_EQ(condition(failing, type).message, "SetReplicas 5 failed: forbidden");
  }
  EXPECT_EQ(failing.status.operation, plan.status.operation);
  sample.facts.failing->subject = "4";
  EXPECT_EQ(sample.decide().status, plan.status);
}

TEST(Status, AStepThatKeepsFailingHidesNoWorseTrouble) {
  Sample sample = Sample::healthy(3);
  sample.leader().leads = false;
  sample.facts.workload->replicas = 0;
  sample.facts.failing = FailingStep{"SetReplicas", "3", "forbidden"};
  ASSERT_NE(as<SetReplicas>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "NoLeader");
}

// Goal: a status without a leader says nothing of members that nobody knows.
TEST(Status, WithoutALeaderMembersThatWereNeverKnownHaveNoRoles) {
  Sample sample = Sample::healthy(3);
  sample.leader().leads = false;
  const Plan plan = sample.decide();
  EXPECT_EQ(plan.status.leader, "");
  EXPECT_EQ(plan.status.term, 0U);
  EXPECT_EQ(plan.status.members[0].role, "Pending");
  EXPECT_EQ(plan.status.members[0].node_id, "");
}

// Goal: who the members are is not forgotten with the leader, and none of them is called ready.
TEST(Status, WithoutALeaderMembersAreWhatTheyWereButNotReady) {
  Sample sample = Sample::healthy(4);
  sample.facts.cluster.status = sample.decide().status;
  const api::Status before = sample.facts.cluster.status;
  sample.leader().leads = false;
  sample.facts.reports[2].reason = "no leader is known";
  for (int pass = 0; pass < 2; ++pass) {
    const Plan plan = sample.decide();
    for (std::size_t i = 0; i < 4; ++i) {
      EXPECT_EQ(plan.status.members[i].node_id, before.members[i].node_id);
      EXPECT_EQ(plan.status.members[i].incarnation, before.members[i].incarnation);
      EXPECT_FALSE(plan.status.members[i].ready);
    }
    EXPECT_EQ(plan.status.members[0].role, "Voter") << "it leads nobody";
    EXPECT_EQ(plan.status.members[1].role, "Voter");
    EXPECT_EQ(plan.status.members[3].role, "Learner");
    EXPECT_NE(plan.status.members[1].message.find("last known state"), std::string::npos);
    EXPECT_EQ(plan.status.members[2].message, "no leader is known");
    EXPECT_EQ(plan.status.leader, "");
    EXPECT_EQ(plan.status.ready_members, "0/4");
    sample.facts.cluster.status = plan.status;
  }
  sample.leader().leads = true;
  EXPECT_EQ(sample.decide().status.members[0].role, "Leader");
}

// Goal: what keeps pods from starting is degraded from the first, whatever is under way.
TEST(Status, APodThatCannotStartIsDegradedInOneWord) {
  Sample sample = Sample::unformed(3);
  sample.facts.pods[1].message = "no such image";
  for (const char* word : {"ImagePullBackOff", "ErrImagePull", "InvalidImageName"}) {
    sample.facts.pods[1].waiting = word;
    const Plan plan = sample.decide();
    EXPECT_EQ(condition(plan, "Degraded").reason, "ImagePullBackOff");
    EXPECT_NE(condition(plan, "Degraded").message.find("no such image"), std::string::npos);
    EXPECT_NE(condition(plan, "Progressing").message.find("no such image"), std::string::npos);
    EXPECT_NE(plan.status.members[1].message.find(word), std::string::npos);
  }
  sample.facts.pods[1].waiting = "CreateContainerConfigError";
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "PodNotStarting");
  sample.facts.pods[1].waiting = "Unschedulable";
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no)
      << "ordinary while volumes are made";
}

TEST(Status, OnlyPodsThatAreToStartAreMissed) {
  Sample sample = Sample::unformed(3);
  sample.facts.pods[2].waiting = "ImagePullBackOff";
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::yes);
  sample.facts.pods[2].terminating = true;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.pods[2].terminating = false;
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
}

TEST(Status, ACertificateThatWasNotRenewedIsDegradedBeforeItEnds) {
  Sample sample = Sample::healthy(3);
  sample.facts.certificate = {"c-peer-tls", sample_now + 20 * day, sample_now - 70 * day};
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.certificate.not_after = sample_now + 13 * day;
  const Plan plan = sample.decide();
  EXPECT_EQ(condition(plan, "Degraded").reason, "CertExpiresSoon");
  EXPECT_NE(condition(plan, "Degraded").message.find("c-peer-tls expires at"), std::string::npos);
  sample.facts.trouble = "Secret c-peer-tls: forbidden";
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "CertExpiresSoon");
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("forbidden"), std::string::npos);
  sample.facts.certificate.not_after = sample_now - day;
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("expired at"), std::string::npos);
  sample.facts.foreign = "Service c-peer is not ours";
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "OwnershipConflict") << "it comes first";
}

// An issuer may give a CA a month: its last third is no cause for alarm.
TEST(Status, ACertificateThatLivesShorterMayEndSooner) {
  Sample sample = Sample::healthy(3);
  sample.facts.certificate = {"c-ca", sample_now + 8 * day, sample_now - 22 * day};
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.certificate = {"c-ca", sample_now + 4 * day, sample_now - 26 * day};
  sample.facts.issuance = Issuance{"no such issuer", false, true};
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "CertExpiresSoon");
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("no such issuer"),
            std::string::npos);
}

TEST(MissingVoters, AreDegradedUntilTheyVoteAgainButAScaleUpIsNot) {
  Sample sample = Sample::healthy(1);
  const auto degraded = [&sample] {
    const Plan plan = sample.decide();
    sample.facts.cluster.status = plan.status;
    return condition(plan, "Degraded").reason;
  };
  EXPECT_EQ(degraded(), "AsExpected");
  sample.facts.cluster.spec.replicas = 3;
  EXPECT_EQ(degraded(), "AsExpected");
  // Somebody removed a voter.
  sample = Sample::healthy(3);
  EXPECT_EQ(degraded(), "AsExpected");
  const api::NodeReport whole = sample.leader();
  sample.leader().members.pop_back();
  sample.facts.reports[2] = empty_report(2);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(degraded(), "VotersMissing");
  sample.leader() = whole;
  sample.facts.reports[2] = running_report(2);
  EXPECT_EQ(degraded(), "AsExpected");
}

TEST(MissingVoters, AreDegradedDuringAnotherOperation) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.replicas = 4;
  sample.silence(1);
  const Plan plan = sample.decide();
  EXPECT_EQ(plan.status.operation->type, "ScaleUp");
  EXPECT_EQ(condition(plan, "Degraded").message, "Voters are down: c-1");
}

TEST(Drains, EvictUnreadyMembersUnlessTheQuorumNeedsThem) {
  Sample sample = Sample::healthy(5);
  const auto evicts_with_unready = [&sample](int ordinal) {
    sample.facts.pods[ordinal].ready = false;
    sample.facts.cluster.status = sample.decide().status;
    return may_evict_unready(sample.facts);
  };
  EXPECT_FALSE(evicts_with_unready(4)) << "the default policy allows one";
  EXPECT_TRUE(evicts_with_unready(3));
  sample.facts.claims[3].terminating = true;
  EXPECT_FALSE(evicts_with_unready(3));
  sample.facts.claims[3].terminating = false;
  EXPECT_FALSE(evicts_with_unready(2)) << "one of them still acknowledges writes";
}

}  // namespace
}  // namespace aspen::plan
