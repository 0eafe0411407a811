// A cluster that is asked to sleep, and woken.
#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

Sample to_hibernate(int replicas = 3) {
  Sample sample = Sample::healthy(replicas);
  sample.facts.cluster.spec.hibernated = true;
  return sample;
}

// Pods from this ordinal on have ended, as the StatefulSet says.
void end_pods(Sample& sample, int from) {
  sample.set_workload(from);
  std::erase_if(sample.facts.pods, [from](const auto& pod) { return pod.first >= from; });
  std::erase_if(sample.facts.reports, [from](const auto& report) { return report.first >= from; });
  if (from == 1) sample.leader().leads = false;
}

// Asleep, as its status said so before.
Sample asleep() {
  Sample sample = to_hibernate();
  sample.facts.cluster.status = sample.decide().status;
  end_pods(sample, 0);
  sample.facts.cluster.status = sample.decide().status;
  return sample;
}

const SetReplicas* scales(const Plan& plan) {
  return as<SetReplicas>(plan);
}

// Goal: the leader is the last to end. Method: the first pod ends last, and another one leads.
TEST(Hibernate, EndsTheLeadersPodLast) {
  Sample sample = to_hibernate();
  ASSERT_NE(scales(sample.decide()), nullptr);
  EXPECT_EQ(scales(sample.decide())->replicas, 1);
  std::swap(sample.listed(node_id(0)).name, sample.listed(node_id(2)).name);
  const Plan first = sample.decide();
  EXPECT_EQ(step_as<TransferLeadership>(first).name, "c-0");
  EXPECT_EQ(condition(first, "Available").status, api::Truth::yes);
  // It does not come to that: then in any order.
  sample.under_way("Hibernate", "", 30);
  EXPECT_NE(scales(sample.decide()), nullptr);
  sample = to_hibernate();
  end_pods(sample, 1);
  sample.facts.pods[2] = ready_pod(sample.facts, 2);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr) << "c-2 still ends";
  sample.facts.pods.erase(2);
  ASSERT_NE(scales(sample.decide()), nullptr);
  EXPECT_EQ(scales(sample.decide())->replicas, 0);
  EXPECT_EQ(condition(sample.decide(), "Hibernated").status, api::Truth::no);
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::no);
}

TEST(Hibernate, WaitsForAChangeOfTheMembers) {
  Sample sample = to_hibernate();
  sample.leader().config_id.index = sample.leader().commit_index + 1;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample.under_way("Hibernate", "", 30);
  EXPECT_NE(scales(sample.decide()), nullptr);
}

// Goal: no pod takes the only copy along. Method: a claim was deleted, which its pod still holds.
TEST(Hibernate, ExchangesAVolumeThatIsToGoFirst) {
  Sample sample = to_hibernate();
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
  sample = to_hibernate(1);
  sample.facts.claims[0].terminating = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "VolumeDeleted");
}

TEST(Hibernate, AsleepNothingIsDoneAndNothingIsWrong) {
  Sample sample = asleep();
  sample.facts.now += 30 * day;
  sample.set_host(1, HostState::silent);
  sample.facts.certificate = {"c-peer-tls", sample.facts.now + day};
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(plan.status, sample.facts.cluster.status) << "it rests";
  EXPECT_EQ(condition(plan, "Hibernated").status, api::Truth::yes);
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no);
  EXPECT_EQ(plan.status.condition("Ready"), nullptr) << "kstatus would wait for it";
  for (const char* type : {"Available", "Progressing"}) {
    EXPECT_EQ(condition(plan, type).status, api::Truth::no);
    EXPECT_EQ(condition(plan, type).reason, "Hibernated");
  }
  EXPECT_EQ(condition(plan, "Initialized").status, api::Truth::yes);
  EXPECT_EQ(plan.status.members[1].node_id, "00000000000000a1") << "it is remembered";
  EXPECT_EQ(plan.status.ready_members, "0/3");
}

TEST(Hibernate, BeforeAClusterWasFormedNothingIsMade) {
  Sample sample = Sample::asked_for(3);
  sample.facts.cluster.spec.hibernated = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Hibernated").status, api::Truth::yes);
}

// Goal: the same cluster comes back, and for as long as that takes nobody is told of a fault.
TEST(Resume, MakesThePodsAgainAndGivesThemTime) {
  Sample sample = asleep();
  sample.facts.cluster.spec.hibernated = false;
  Plan plan = sample.decide();
  ASSERT_NE(scales(plan), nullptr);
  EXPECT_EQ(scales(plan)->replicas, 3);
  EXPECT_EQ(plan.status.operation->type, "Resume");
  EXPECT_EQ(condition(plan, "Hibernated").status, api::Truth::no);
  sample.facts.cluster.status = plan.status;
  sample.set_workload(3);
  sample.facts.now += 299;
  plan = sample.decide();
  EXPECT_EQ(condition(plan, "Degraded").status, api::Truth::no);
  EXPECT_EQ(condition(plan, "Available").reason, "Resume");
  sample.facts.now += 1;
  EXPECT_EQ(condition(sample.decide(), "Degraded").status, api::Truth::yes);
}

TEST(Resume, OfAClusterThatNeverSleptSaysNothingOfIt) {
  EXPECT_EQ(Sample::healthy(3).decide().status.condition("Hibernated"), nullptr);
}

}  // namespace
}  // namespace aspen::plan
