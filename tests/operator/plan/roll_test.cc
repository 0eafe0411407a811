#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

// All pods of a healthy cluster are of an outdated template.
Sample rolling(int replicas) {
  Sample sample = Sample::healthy(replicas);
  sample.facts.workload->update_revision = "r2";
  return sample;
}

void restart(Sample& sample, int ordinal) {
  sample.facts.pods[ordinal].revision = "r2";
  sample.facts.pods[ordinal].uid += "'";
}

std::string deleted(const Sample& sample) {
  const Plan plan = sample.decide();
  const auto* step = as<DeletePod>(plan);
  return step == nullptr ? name_of(plan.step) : step->name;
}

TEST(Roll, LearnersThenFollowersFromAboveThenTheLeader) {
  Sample sample = rolling(4);
  for (const char* expected : {"c-3", "c-2", "c-1"}) {
    ASSERT_EQ(deleted(sample), expected);
    restart(sample, expected[2] - '0');
  }
  const Plan plan = sample.decide();
  EXPECT_NE(step_as<TransferLeadership>(plan).to, node_id(0));
  EXPECT_NE(step_as<TransferLeadership>(plan).to, node_id(3)) << "a learner cannot lead";
  // It handed over.
  api::NodeReport leader = sample.leader();
  leader.node_id = node_id(1);
  leader.peers = {{node_id(0), 5000, true}, {node_id(2), 5000, true}, {node_id(3), 5000, true}};
  sample.facts.reports[0] = running_report(0);
  sample.facts.reports[1] = leader;
  ASSERT_EQ(deleted(sample), "c-0");
  restart(sample, 0);
  EXPECT_EQ(deleted(sample), "Nothing");
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::yes);
}

// Goal: no release is skipped, up or down, and people read which one comes first.
TEST(Roll, ARefusalNamesTheReleaseBetween) {
  Sample sample = Sample::healthy(3);
  const auto refusal = [&sample](const char* version) {
    sample.facts.cluster.spec.version = version;
    const Plan plan = sample.decide();
    EXPECT_NE(as<Nothing>(plan), nullptr);
    const api::Condition& degraded = condition(plan, "Degraded");
    return degraded.reason == "UpgradeBlocked" ? degraded.message : std::string();
  };
  const auto run = [&sample](const char* version) {
    for (auto& [ordinal, report] : sample.facts.reports) report.version = version;
  };
  run("0.5.0");
  EXPECT_NE(refusal("0.7.0").find("c-0 runs 0.5.0"), std::string::npos);
  EXPECT_NE(refusal("0.7.0").find("to 0.6.x before 0.7.0"), std::string::npos);
  EXPECT_NE(refusal("2.0.0").find("to 1.0.x before 2.0.0"), std::string::npos);
  EXPECT_NE(refusal("0.4294967297.0").find("to 0.6.x before"), std::string::npos);
  for (const char* version : {"0.6.0", "0.6.7-rc.1", "0.5.9", "1.0.0", "0.5.0"}) {
    EXPECT_EQ(refusal(version), "") << version;
  }
  run("0.6.0");
  EXPECT_EQ(refusal("0.5.0"), "") << "a rollback";
  run("0.7.1");
  EXPECT_NE(refusal("0.5.0").find("to 0.6.x before 0.5.0"), std::string::npos);
  run("1.1.0");
  EXPECT_NE(refusal("1.3.0").find("to 1.2.x before 1.3.0"), std::string::npos);
}

TEST(Roll, AReleaseBeforeTheOldestIsRefusedAndCanBeLeft) {
  Sample sample = Sample::healthy(3);
  api::Cluster& cluster = sample.facts.cluster;
  const auto refusal = [&sample] {
    const Plan plan = sample.decide();
    const api::Condition& degraded = condition(plan, "Degraded");
    return degraded.reason == "VersionUnsupported" ? degraded.message : std::string();
  };
  for (auto& [ordinal, report] : sample.facts.reports) report.version = "0.4.0";
  cluster.status.version = cluster.spec.version = "0.4.0";
  EXPECT_TRUE(refusal().starts_with("spec.version 0.4.0 is older than 0.5.0"));
  cluster.spec.image = "own/node:1";
  EXPECT_TRUE(refusal().starts_with("spec.image runs 0.4.0"));
  sample.facts.workload->update_revision = "r2";
  EXPECT_EQ(name_of(sample.decide().step), "DeletePod");
  cluster.spec.image.clear();
  cluster.spec.version = "0.5.0";
  EXPECT_EQ(name_of(sample.decide().step), "DeletePod");
}

TEST(Roll, TransfersToTheLongestLog) {
  Sample sample = rolling(3);
  restart(sample, 1);
  restart(sample, 2);
  sample.peer(1).match_index = 4990;
  EXPECT_EQ(step_as<TransferLeadership>(sample.decide()).to, node_id(2));
}

TEST(Roll, NamesThePodAsItWasSeen) {
  Sample sample = rolling(3);
  sample.facts.pods[2].version = "9";
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<DeletePod>(plan).uid, "pod-2");
  EXPECT_EQ(step_as<DeletePod>(plan).version, "9");
}

// A budget would keep a broken pod from what mends it, and has a say in all others.
TEST(Roll, EvictsWhatServesAndDeletesWhatDoesNot) {
  Sample sample = rolling(3);
  const auto how = [&sample] { return as<DeletePod>(sample.decide())->how; };
  EXPECT_EQ(how(), PodEnd::eviction);
  sample.facts.pods[2].ready = false;
  EXPECT_EQ(how(), PodEnd::deletion);
}

// Goal: a drain is no fault; one that never ends is told.
TEST(Roll, WaitsForTheBudgetAndSaysSo) {
  Sample sample = rolling(3);
  sample.facts.failing =
      FailingStep{"DeletePod", "c-2", "The budget c needs 2 and has 2", Hindrance::budget};
  sample.facts.cluster.status = sample.decide().status;
  EXPECT_EQ(deleted(sample), "c-2") << "it is asked for again";
  EXPECT_EQ(condition(sample.decide(), "Progressing").message,
            "c-2 is not restarted yet: The budget c needs 2 and has 2");
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.now += 600;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "EvictionRefused");
  sample.facts.failing->hindrance = Hindrance::failure;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "StepFailed");
}

TEST(Roll, TheNextPodWaitsUntilTheLastIsWell) {
  const auto next = [](const auto& change) {
    Sample sample = rolling(3);
    restart(sample, 2);
    change(sample, sample.facts.pods[2]);
    return deleted(sample);
  };
  EXPECT_EQ(next([](Sample&, Pod&) {}), "c-1");
  EXPECT_EQ(next([](Sample&, Pod& pod) { pod.ready = false; }), "Nothing");
  EXPECT_EQ(next([](Sample&, Pod& pod) { pod.terminating = true; }), "Nothing");
  EXPECT_EQ(next([](Sample& s, Pod&) { s.facts.pods.erase(2); }), "Nothing");
  EXPECT_EQ(next([](Sample& s, Pod&) { s.peer(2).active = false; }), "Nothing");
  EXPECT_EQ(next([](Sample& s, Pod&) { s.peer(2).match_index = 10; }), "Nothing");
  const auto soaked = [](int seconds) {
    return [seconds](Sample&, Pod& pod) { pod.ready_since = sample_now - seconds; };
  };
  EXPECT_EQ(next(soaked(soak_seconds - 1)), "Nothing");
  EXPECT_EQ(next(soaked(soak_seconds)), "c-1");
  EXPECT_EQ(next([](Sample& s, Pod&) { s.facts.pods[1].ready_since = sample_now; }), "c-1")
      << "it restarts anyway";
}

TEST(Roll, IsNotBlockedByAPodThatReceivesASnapshotForLong) {
  Sample sample = rolling(3);
  restart(sample, 2);
  sample.facts.pods[2].ready = false;
  sample.under_way("Roll", "c-2", 3600);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "UpgradeBlocked");
  sample.facts.reports[2].snapshot = SnapshotProgress{1024, 2048};
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  EXPECT_EQ(condition(sample.decide(), "Progressing").message,
            "c-2 is not ready yet; c-2 is receiving a snapshot: 50% of 2.0 KiB");
}

// Also where the others are a majority without it, and whichever it is.
TEST(Roll, TheNextPodWaitsUntilTheLastHasCaughtUp) {
  Sample sample = rolling(5);
  restart(sample, 4);
  sample.peer(4).match_index = 10;
  EXPECT_EQ(deleted(sample), "Nothing");
  sample = rolling(5);
  restart(sample, 0);
  sample.facts.pods[0].ready = false;
  EXPECT_EQ(deleted(sample), "Nothing");
}

// Goal: a pod that does not run costs nothing, and may be the reason for the new template.
TEST(Roll, PodsThatAreNotReadyComeFirst) {
  Sample sample = rolling(3);
  sample.facts.pods[0].ready = false;
  sample.facts.reports[0] = api::NodeReport();
  api::NodeReport leader = running_report(1);
  leader.leads = true;
  leader.config_id = {5, 100};
  leader.commit_index = 5000;
  for (int i = 0; i < 3; ++i) leader.members.push_back(member(i, true));
  leader.peers = {{node_id(0), 5000, false}, {node_id(2), 5000, true}};
  sample.facts.reports[1] = leader;
  EXPECT_EQ(deleted(sample), "c-0");
}

TEST(Roll, NeverAtTheCostOfAMajority) {
  Sample sample = rolling(3);
  sample.silence(1);
  // The silent one may go, but nobody else.
  EXPECT_EQ(deleted(sample), "c-1");
  restart(sample, 1);
  EXPECT_EQ(deleted(sample), "Nothing");
  sample = rolling(5);
  sample.silence(1);
  sample.peer(2).match_index = 10;
  sample.peer(3).match_index = 10;
  EXPECT_EQ(deleted(sample), "Nothing");
}

// Goal: a voter that the quorum needs is not ended because its pod is not ready. Method: it is
// caught up all the same, as behind a kubelet that is cut off, and another one is down.
TEST(Roll, EndsNoVoterThatTheQuorumNeedsThoughItIsNotReady) {
  Sample sample = rolling(3);
  sample.facts.pods[1].ready = false;
  EXPECT_EQ(deleted(sample), "c-1");
  sample.silence(2);
  EXPECT_NE(deleted(sample), "c-1");
}

TEST(Roll, DoesNotCountOnATerminatingVoter) {
  Sample sample = rolling(3);
  sample.facts.pods[1].ready = false;
  sample.facts.pods[2].ready = false;
  sample.facts.pods[2].terminating = true;
  EXPECT_EQ(deleted(sample), "Nothing");
}

TEST(Roll, OfAPodThatDoesNotStartIsBlocked) {
  Sample sample = rolling(3);
  restart(sample, 2);
  sample.silence(2);
  sample.facts.pods[2].waiting = "ImagePullBackOff";
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "UpgradeBlocked");
}

TEST(Roll, OfAPodThatRunsAndIsNotReadyForTenMinutesIsBlocked) {
  Sample sample = rolling(3);
  restart(sample, 2);
  sample.facts.pods[2].ready = false;
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 599;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
  sample.facts.now += 1;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "UpgradeBlocked");
  EXPECT_EQ(deleted(sample), "Nothing");
}

TEST(Roll, OfAVoterThatIsAloneIsARestart) {
  EXPECT_EQ(deleted(rolling(1)), "c-0");
  Sample sample = rolling(2);
  EXPECT_EQ(deleted(sample), "c-1");
  restart(sample, 1);
  EXPECT_EQ(deleted(sample), "c-0");
}

TEST(Roll, OfATemplateThatIsNotObservedYetWaits) {
  Sample sample = rolling(3);
  sample.facts.workload->observed = false;
  EXPECT_EQ(deleted(sample), "Nothing");
  sample = rolling(3);
  sample.facts.workload->update_revision.clear();
  EXPECT_EQ(deleted(sample), "Nothing");
}

// Whoever waits for Ready of the present generation would wait for nothing otherwise.
TEST(Roll, AClusterIsNotReadyBeforeItsTemplateIsObserved) {
  Sample sample = Sample::healthy(3);
  ASSERT_EQ(condition(sample.decide(), "Ready").status, api::Truth::yes);
  sample.facts.workload->observed = false;
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::no);
  ASSERT_TRUE(sample.decide().status.operation.has_value());
  EXPECT_EQ(sample.decide().status.operation->type, "Roll");
  // What changed the StatefulSet may be another operation.
  sample.facts.cluster.status.operation = api::Operation{"ScaleDown", "Removing", "c-3", 7};
  EXPECT_EQ(sample.decide().status.operation->type, "ScaleDown");
}

TEST(Roll, ComesAfterHealingAndScaling) {
  Sample sample = rolling(3);
  sample.facts.cluster.spec.replicas = 5;
  EXPECT_EQ(deleted(sample), "SetReplicas");
  sample.facts.cluster.spec.replicas = 1;
  EXPECT_EQ(deleted(sample), "ChangeVoters");
  sample = rolling(3);
  sample.lose_disk(1);
  EXPECT_EQ(sample.decide().status.operation->type, "Replace");
}

TEST(Roll, APodThatStopsIsNotDeletedAgain) {
  Sample sample = rolling(3);
  sample.facts.pods[2].terminating = true;
  EXPECT_EQ(deleted(sample), "Nothing");
  sample.facts.pods[2].ready = false;
  EXPECT_EQ(deleted(sample), "Nothing");
}

// Goal: a restart costs no data. Method: somebody deleted the claim of the only voter, which stays
// as long as its pod; then the template changes.
TEST(Roll, EndsNoPodThatWouldTakeTheOnlyCopyAlong) {
  Sample sample = Sample::healthy(1);
  sample.facts.claims[0].terminating = true;
  sample.facts.workload->update_revision = "r2";
  EXPECT_EQ(as<DeletePod>(sample.decide()), nullptr);
}

// Goal: what mends a learner that does not keep up reaches it. Method: it lags on an outdated
// template, such as of too little memory.
TEST(Roll, MendsALearnerThatIsWaitedFor) {
  Sample sample = Sample::healthy(5);
  for (const int ordinal : {3, 4}) sample.listed(node_id(ordinal)).voter = false;
  sample.peer(3).match_index = 10;
  sample.facts.workload->update_revision = "r2";
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-3");
}

// Goal: of two pods that are not ready the one goes that nobody needs. Method: 1 is caught up
// behind a kubelet that is cut off, 2 is down on an outdated template.
TEST(Roll, MendsThePodThatIsDownBeforeTheOneThatIsNeeded) {
  Sample sample = Sample::healthy(3);
  sample.facts.workload->update_revision = "r2";
  sample.facts.pods[1].ready = false;
  sample.silence(2);
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-2");
}

}  // namespace
}  // namespace aspen::plan
