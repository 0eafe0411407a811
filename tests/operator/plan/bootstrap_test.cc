#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

TEST(Bootstrap, ChoosesTheClusterIdBeforeAnythingIsMade) {
  const Plan plan = Sample::asked_for(3).decide();
  EXPECT_EQ(step_as<ChooseClusterId>(plan).cluster_id, 0xf0U);
  EXPECT_EQ(plan.status.cluster_id, "00000000000000f0");
  EXPECT_EQ(condition(plan, "Initialized").status, api::Truth::no);
}

TEST(Bootstrap, MakesAllPodsOnceTheIdStands) {
  Sample sample = Sample::asked_for(4);
  sample.facts.cluster.status.cluster_id = "00000000000000c1";
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<SetReplicas>(plan).replicas, 4);
}

// Goal: Init asks each member, so it is tried only once all who vote answer; learners are not
// waited for.
TEST(Bootstrap, WaitsForEachVoterToAnswer) {
  const auto message = [](const Sample& sample) {
    const Plan plan = sample.decide();
    EXPECT_NE(as<Nothing>(plan), nullptr);
    return condition(plan, "Ready").message;
  };
  Sample sample = Sample::unformed(4);
  sample.facts.pods.erase(1);
  sample.facts.reports.erase(1);
  EXPECT_EQ(message(sample), "c-1 does not exist yet");
  sample = Sample::unformed(4);
  sample.facts.pods[2].waiting = "ImagePullBackOff";
  sample.facts.pods[2].message = "no such image";
  EXPECT_EQ(message(sample), "c-2: ImagePullBackOff: no such image");
  sample = Sample::unformed(4);
  sample.facts.reports[0] = {};
  EXPECT_EQ(message(sample), "c-0 is not responding yet");
  sample.facts.reports[0].condition = api::NodeCondition::starting;
  EXPECT_EQ(message(sample), "c-0 is starting");
  sample = Sample::unformed(4);
  sample.facts.reports.erase(3);
  EXPECT_NE(as<InitCluster>(sample.decide()), nullptr);
}

TEST(Bootstrap, InitListsAsManyAsVote) {
  for (const auto& [replicas, voters] : {std::pair{1, 1}, {2, 1}, {3, 3}, {4, 3}, {9, 7}}) {
    const Plan plan = Sample::unformed(replicas).decide();
    ASSERT_NE(as<InitCluster>(plan), nullptr) << replicas;
    EXPECT_EQ(as<InitCluster>(plan)->cluster_id, sample_cluster_id);
    ASSERT_EQ(static_cast<int>(as<InitCluster>(plan)->ordinals.size()), voters);
    for (int i = 0; i < voters; ++i) {
      EXPECT_EQ(as<InitCluster>(plan)->ordinals[static_cast<std::size_t>(i)], i);
    }
  }
}

// Goal: only the same Init goes on where it stopped, so a change of the specification waits.
TEST(Bootstrap, RepeatsABegunInitForThoseWhomItListed) {
  for (const int replicas : {1, 5}) {
    Sample sample = Sample::unformed(5);
    sample.facts.cluster.spec.replicas = replicas;
    sample.facts.reports[1] = running_report(1);
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      sample.facts.reports[1].members.push_back(member(ordinal, true));
    }
    const Plan plan = sample.decide();
    ASSERT_NE(as<InitCluster>(plan), nullptr) << replicas;
    EXPECT_EQ(as<InitCluster>(plan)->ordinals, (std::vector<int>{0, 1, 2}));
  }
}

// Goal: the same holds where nobody tells how an Init ended. Method: the status alone knows of it,
// through a pass that has to wait.
TEST(Bootstrap, RepeatsAnInitWhoseEndIsNotKnown) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.cluster.spec.replicas = 1;
  sample.facts.reports[1] = {};
  const Plan waits = sample.decide();
  EXPECT_NE(as<Nothing>(waits), nullptr);
  sample.facts.cluster.status = waits.status;
  sample.facts.reports[1] = empty_report(1);
  EXPECT_EQ(step_as<InitCluster>(sample.decide()).ordinals, (std::vector<int>{0, 1, 2}));
}

// Goal: an Init is given up only where it cannot have made a cluster: a disk of those whom it
// listed is gone for good, and all others say that they are empty.
TEST(Bootstrap, GivesUpAnInitThatCameToNothing) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.cluster.spec.replicas = 1;
  sample.facts.reports[2] = {};
  sample.set_host(2, HostState::gone);
  EXPECT_EQ(step_as<InitCluster>(sample.decide()).ordinals, std::vector<int>{0});
  for (const api::NodeReport& other : {api::NodeReport(), running_report(1)}) {
    sample.facts.reports[1] = other;
    EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  }
  sample.facts.reports[1] = empty_report(1);
  sample.facts.claims.erase(2);  // it is not seen yet
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
}

// Goal: the status is lost and the specification smaller than the cluster: pods may be members.
TEST(Bootstrap, NeverLowersThePods) {
  Sample sample = Sample::healthy(5);
  sample.facts.cluster.spec.replicas = 1;
  sample.facts.cluster.status = {};
  for (auto& [ordinal, report] : sample.facts.reports) report.leads = false;
  EXPECT_NE(as<ChooseClusterId>(sample.decide()), nullptr);
  sample.facts.cluster.status.cluster_id = "00000000000000c1";
  EXPECT_EQ(as<SetReplicas>(sample.decide()), nullptr);
}

TEST(Bootstrap, NeverInitsAClusterThatWasInitialised) {
  Sample sample = Sample::healthy(3);
  sample.leader().leads = false;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Ready").reason, "NoLeader");
  EXPECT_EQ(condition(sample.decide(), "Initialized").status, api::Truth::yes);
  // The status was lost, but a leader says that there is a cluster.
  sample = Sample::healthy(3);
  sample.facts.cluster.status.conditions.clear();
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Initialized").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Ready").status, api::Truth::yes);
}

TEST(Bootstrap, OfEmptyDisksThatHadDataStops) {
  Sample sample = Sample::healthy(3);
  for (int ordinal = 0; ordinal < 3; ++ordinal) {
    sample.facts.reports[ordinal] = empty_report(ordinal);
  }
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "DataLost");
  // One that does not answer may have data.
  sample.facts.reports[2] = {};
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "NoLeader");
  // So does one that is to be removed.
  sample.facts.cluster.spec.replicas = 1;
  sample.facts.reports[2] = running_report(2);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "NoLeader");
}

TEST(Bootstrap, AdoptsTheIdThatDisksCarry) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.status = {};
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<ChooseClusterId>(plan).cluster_id, sample_cluster_id);
  EXPECT_EQ(condition(plan, "Initialized").status, api::Truth::yes) << "it has data";
}

// Goal: no second cluster beside that of members that are to go. Method: the status is lost, and so
// is the disk of the only pod that is wanted.
TEST(Bootstrap, AdoptsTheIdOfOtherDisksWhereThoseWantedAreEmpty) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.status = {};
  sample.facts.cluster.spec.replicas = 1;
  const auto chosen = [&sample] {
    const Plan plan = sample.decide();
    return as<ChooseClusterId>(plan) == nullptr ? 0 : as<ChooseClusterId>(plan)->cluster_id;
  };
  sample.facts.reports[2].cluster_id = 0xdd;
  EXPECT_EQ(chosen(), sample_cluster_id) << "of the one that is wanted";
  sample.facts.reports[0] = empty_report(0);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "ClusterIdConflict");
  sample.facts.reports[2].cluster_id = sample_cluster_id;
  EXPECT_EQ(chosen(), sample_cluster_id);
}

// Goal: nobody waits for a disk whose Node is gone: it is made anew, or left if it is not wanted.
TEST(Bootstrap, AsksNoDiskWhoseNodeIsGone) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = {};
  sample.facts.reports[2] = {};
  sample.set_host(2, HostState::gone);
  ASSERT_TRUE(sample.decide().status.operation.has_value());
  EXPECT_EQ(sample.decide().status.operation->subject, "c-2 claim-2");
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_NE(as<ChooseClusterId>(sample.decide()), nullptr);
}

// Goal: pods of a cluster whose status was lost are asked although their claims are not seen yet.
TEST(Bootstrap, AsksPodsOfAStatefulSetThatIsThereBeforeItChoosesAnId) {
  Sample sample = Sample::unformed(1);
  sample.facts.cluster.status.cluster_id.clear();
  sample.facts.claims.clear();
  sample.facts.reports.clear();
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.facts.pods.clear();
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.add_empty(0);
  sample.facts.claims.clear();
  EXPECT_NE(as<ChooseClusterId>(sample.decide()), nullptr);
}

// Goal: a resource made anew over kept claims: what they carry is known only once pods answer.
TEST(Bootstrap, AsksDisksThatAreThereBeforeItChoosesAnId) {
  Sample sample = Sample::asked_for(3);
  sample.facts.claims[1] = bound_claim(sample.facts, 1);
  ASSERT_NE(as<SetReplicas>(sample.decide()), nullptr);
  sample.set_workload(3);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.add_empty(1);
  sample.facts.reports[1] = {};
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  for (const int ordinal : {0, 1, 2}) sample.add_empty(ordinal);
  EXPECT_EQ(step_as<ChooseClusterId>(sample.decide()).cluster_id, 0xf0U);
  sample.facts.reports[1] = running_report(1);
  EXPECT_EQ(step_as<ChooseClusterId>(sample.decide()).cluster_id, sample_cluster_id);
}

// Goal: the status is lost, the specification smaller than the cluster, the only disk that is
// wanted new, and the members' pods are just being made anew: no other cluster begins beside
// theirs.
TEST(Bootstrap, AsksPodsThatAreNotWantedButComeBack) {
  for (const bool claims_seen : {true, false}) {
    Sample sample = Sample::unformed(3);
    sample.facts.cluster.status = {};
    sample.facts.cluster.spec.replicas = 1;
    for (const int ordinal : {1, 2}) {
      sample.facts.pods.erase(ordinal);
      sample.facts.reports.erase(ordinal);
      if (!claims_seen) sample.facts.claims.erase(ordinal);
    }
    EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << claims_seen;
    EXPECT_EQ(condition(sample.decide(), "Ready").message, "c-1 does not exist yet");
    // Nobody makes their pods: then the operator does, to ask the disks.
    sample.set_workload(1);
    const Plan plan = sample.decide();
    if (claims_seen) {
      EXPECT_EQ(step_as<SetReplicas>(plan).replicas, 3);
    } else {
      EXPECT_NE(as<ChooseClusterId>(plan), nullptr);
    }
  }
}

// Goal: a claim that is being deleted stays while its pod runs: its disk may still be a member's.
TEST(Bootstrap, AsksADiskThatIsBeingDeletedWhileItHasAPod) {
  Sample sample = Sample::unformed(1);
  sample.facts.cluster.status = {};
  sample.facts.claims[0].terminating = true;
  sample.facts.reports[0] = {};
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Ready").message, "c-0 is not responding yet");
  sample.facts.reports[0] = running_report(0);
  EXPECT_EQ(step_as<ChooseClusterId>(sample.decide()).cluster_id, sample_cluster_id);
  // Without a StatefulSet nobody will read it again.
  sample = Sample::asked_for(1);
  sample.facts.claims[0] = bound_claim(sample.facts, 0);
  sample.facts.claims[0].terminating = true;
  EXPECT_NE(as<ChooseClusterId>(sample.decide()), nullptr);
}

TEST(Bootstrap, OfDisksOfTwoClustersStops) {
  Sample sample = Sample::healthy(3);
  sample.facts.reports[2].cluster_id = 0xdd;
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "ClusterIdConflict");
  EXPECT_NE(condition(plan, "Degraded").message.find("00000000000000dd"), std::string::npos);
  // One that is to go may have it from another life of the name.
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
  // All are of one, and the status says another.
  sample.facts.cluster.status.cluster_id = "00000000000000ee";
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "ClusterIdConflict");
}

TEST(Bootstrap, BeginsAnewWhereAVolumeIsGoneWithItsNode) {
  Sample sample = Sample::unformed(3);
  sample.facts.reports[1] = {};
  sample.set_host(1, HostState::gone);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(sample.decide().status.operation->subject, "c-1 claim-1");
  sample.under_way("Replace", "c-1 claim-1", confirm_seconds);
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-1");
}

// ---- what a cluster that never formed left to the next one of its name

TEST(Remains, OfAClaimWithoutAVolumeAreMadeAnew) {
  Sample sample = Sample::asked_for(3);
  sample.facts.claims[1] = bound_claim(sample.facts, 1);
  sample.facts.claims[1].bound = false;
  sample.facts.claims[1].refused = "no such class";
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr) << "it is this cluster's";
  sample.facts.claims[1].left_over = true;
  sample.facts.claims[1].refused.clear();
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr) << "it may get its volume yet";
  sample.facts.cluster.spec.storage.class_name = "fast";
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr) << "of another class";
  sample.facts.cluster.spec.storage.class_name.clear();
  sample.facts.claims[1].refused = "no such class";
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-1");
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
}

// Goal: disks of an Init that stopped half-way become a cluster. Method: one of three was told, and
// the id that it carries was adopted; whoever was asked has its place last.
TEST(Remains, OfAnInitThatStoppedHalfWayBecomeACluster) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status.conditions.push_back(
      {"Initialized", api::Truth::yes, "HasData", "", 1, 3});
  sample.facts.reports[1] = running_report(1);
  sample.facts.reports[1].leader = 0;
  sample.facts.reports[1].members = {member(0, true), member(1, true), member(2, true)};
  EXPECT_EQ(as<InitCluster>(sample.decide()), nullptr) << "their disks are others than were listed";
  sample.facts.reports[0] = empty_report(0, '0');
  EXPECT_EQ(step_as<InitCluster>(sample.decide()).cluster_id, sample_cluster_id);
  EXPECT_EQ(step_as<InitCluster>(sample.decide()).ordinals, (std::vector<int>{0, 1, 2}));
}

// ---- pods of an outdated template that do not start

TEST(Unblock, MakesAPodThatDoesNotStartOfTheMendedTemplate) {
  for (const bool formed : {false, true}) {
    Sample sample = formed ? Sample::healthy(3) : Sample::unformed(3);
    sample.facts.workload->update_revision = "r2";
    sample.facts.pods[1].ready = false;
    sample.facts.pods[1].waiting = "ImagePullBackOff";
    sample.facts.reports[1] = {};
    if (formed) sample.leader().leads = false;  // it needs none
    const Plan plan = sample.decide();
    ASSERT_NE(as<DeletePod>(plan), nullptr) << formed;
    EXPECT_EQ(as<DeletePod>(plan)->uid, "pod-1");
  }
}

TEST(Unblock, LeavesAPodThatMayRun) {
  const auto untouched = [](const auto& change) {
    Sample sample = Sample::healthy(3);
    sample.leader().leads = false;
    sample.facts.workload->update_revision = "r2";
    Pod& pod = sample.facts.pods[1];
    pod.ready = false;
    pod.waiting = "CrashLoopBackOff";
    sample.facts.reports[1] = {};
    change(sample, pod);
    return as<DeletePod>(sample.decide()) == nullptr;
  };
  EXPECT_FALSE(untouched([](Sample&, Pod&) {}));
  EXPECT_TRUE(untouched([](Sample&, Pod& pod) { pod.ready = true; }));
  EXPECT_TRUE(untouched([](Sample&, Pod& pod) { pod.terminating = true; }));
  EXPECT_TRUE(untouched([](Sample&, Pod& pod) { pod.waiting.clear(); }));
  EXPECT_TRUE(untouched([](Sample&, Pod& pod) { pod.revision = "r2"; }));
  EXPECT_TRUE(untouched([](Sample& s, Pod&) { s.facts.reports[1] = running_report(1); }));
  EXPECT_TRUE(untouched([](Sample& s, Pod&) { s.facts.workload->observed = false; }));
}

// ---- when nothing may be done

TEST(Forbid, NothingIsDoneWhateverIsWrong) {
  const auto decide = [](const auto& change) {
    Sample sample = Sample::healthy(3);
    sample.facts.cluster.spec.replicas = 5;
    change(sample.facts);
    return sample.decide();
  };
  EXPECT_NE(as<SetReplicas>(decide([](Facts&) {})), nullptr);
  EXPECT_NE(as<Nothing>(decide([](Facts& facts) { facts.cluster.deleting = true; })), nullptr);
  const Plan paused = decide([](Facts& facts) { facts.cluster.spec.paused = true; });
  EXPECT_NE(as<Nothing>(paused), nullptr);
  EXPECT_EQ(condition(paused, "Paused").status, api::Truth::yes);
  const Plan foreign = decide([](Facts& facts) { facts.foreign = "Service c-peer is not ours"; });
  EXPECT_NE(as<Nothing>(foreign), nullptr);
  EXPECT_EQ(condition(foreign, "Degraded").reason, "OwnershipConflict");
  EXPECT_EQ(condition(foreign, "Degraded").message, "Service c-peer is not ours");
  const Plan trouble = decide([](Facts& facts) { facts.trouble = "forbidden"; });
  EXPECT_NE(as<Nothing>(trouble), nullptr);
  EXPECT_EQ(condition(trouble, "Degraded").reason, "ReconcileFailed");
}

// Goal: an Init that was sent can end. Method: it listed three, one is asked for by now, and the
// StatefulSet was made anew or scaled by hand.
TEST(Bootstrap, MakesThePodsOfThoseWhomAnInitListed) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = sample.decide().status;
  sample.keep_one_pod_of_three();
  EXPECT_EQ(step_as<SetReplicas>(sample.decide()).replicas, 3);
}

// Goal: what a removed member left is no cluster. Method: the resource is made anew over the
// volumes of one that had shrunk, whose own volume is gone.
TEST(Bootstrap, DisksOfRemovedMembersHaveNoClusterId) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = {};
  sample.facts.cluster.spec.replicas = 1;
  for (const int ordinal : {1, 2}) {
    sample.facts.reports[ordinal] = running_report(ordinal);
    sample.facts.reports[ordinal].condition = api::NodeCondition::removed;
  }
  EXPECT_EQ(step_as<ChooseClusterId>(sample.decide()).cluster_id, sample.facts.fresh_cluster_id);
}

// Goal: no cluster begins on a volume that goes with the next restart.
TEST(Bootstrap, AVolumeWhoseClaimWasDeletedIsExchangedBeforeInit) {
  Sample sample = Sample::unformed(3);
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
  // Once an Init was sent one of them may have its place already.
  sample.facts.claims[1].terminating = false;
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.claims[1].terminating = true;
  EXPECT_NE(as<InitCluster>(sample.decide()), nullptr);
}

}  // namespace
}  // namespace aspen::plan
