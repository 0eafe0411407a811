// Decisions before the plan, in the cases that the random worlds do not have: pods without a
// StatefulSet, pod designs, lowered sizes, and data that outlives its claim.
#include "operator/plan/workload.h"

#include <gtest/gtest.h>

#include <optional>

#include "operator/plan/claims.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

TEST(BeforeThePlan, TheNextStatefulSetKeepsEveryReleasedPod) {
  Facts facts = Sample::healthy(3).facts;
  facts.workload->replicas = api::replicas_max + 1;
  EXPECT_EQ(present_replicas(facts), api::replicas_max);
  facts.workload.reset();
  facts.pods.erase(1);
  EXPECT_EQ(present_replicas(facts), 3);
  facts.pods.clear();
  EXPECT_EQ(present_replicas(facts), 0);
}

TEST(BeforeThePlan, OnlyTheFirstPodAwaitsTheNetworkPolicy) {
  Sample sample = Sample::asked_for(3);
  EXPECT_FALSE(awaits_network_policy(sample.facts));
  sample.facts.cluster.spec.network_policy.emplace();
  EXPECT_TRUE(awaits_network_policy(sample.facts));
  sample.set_workload(0);
  EXPECT_TRUE(awaits_network_policy(sample.facts));
  sample.set_workload(1);
  EXPECT_FALSE(awaits_network_policy(sample.facts));
}

TEST(BeforeThePlan, ARollEndsWhenEveryPodHasTheObservedTemplate) {
  Facts facts = Sample::healthy(3).facts;
  EXPECT_TRUE(has_rolled(facts));
  facts.workload->observed = false;
  EXPECT_FALSE(has_rolled(facts));
  facts.workload->observed = true;
  facts.pods.at(2).revision = "r0";
  EXPECT_FALSE(has_rolled(facts));
  facts.pods.erase(2);
  EXPECT_FALSE(has_rolled(facts));
  facts.pods[3] = ready_pod(facts, 3);
  EXPECT_FALSE(has_rolled(facts));
}

TEST(BeforeThePlan, ALoweredSizeDropsTheDesignOnlyOfAnUnformedCluster) {
  Facts facts = Sample::unformed(3).facts;
  facts.cluster.spec.storage.size = "2Gi";
  facts.workload->asked_size = "2Gi";
  EXPECT_FALSE(drops_design(facts));
  facts.cluster.spec.storage.size = "1Gi";
  EXPECT_TRUE(drops_design(facts));
  facts.cluster.status = Sample::healthy(3).facts.cluster.status;
  EXPECT_FALSE(drops_design(facts));
}

TEST(BeforeThePlan, ARefusedDesignFallsBackToAnotherThatWasAccepted) {
  PodDesign next;
  next.config = "new";
  PodDesign accepted;
  accepted.config = "old";
  EXPECT_TRUE(falls_back(next, accepted));
  EXPECT_FALSE(falls_back(next, next));
  EXPECT_FALSE(falls_back(next, std::nullopt));
  Facts facts = Sample::healthy(3).facts;
  EXPECT_TRUE(reconfigures(facts, next, "old"));
  EXPECT_FALSE(reconfigures(facts, next, "new"));
  facts.workload.reset();
  EXPECT_FALSE(reconfigures(facts, next, "old"));
}

TEST(BeforeThePlan, ALogEndsOnlyWithBothClaimAndPodOfARunningCluster) {
  Facts facts = Sample::healthy(3).facts;
  facts.pods.at(0).terminating = true;
  EXPECT_FALSE(data_ends(facts, 0));
  facts.claims.at(1).terminating = true;
  EXPECT_FALSE(data_ends(facts, 1));
  facts.pods.erase(1);
  EXPECT_FALSE(data_ends(facts, 1));
  facts.claims.at(0).terminating = true;
  EXPECT_TRUE(data_ends(facts, 0));
  facts.cluster.spec.paused = true;
  EXPECT_FALSE(data_ends(facts, 0));
  facts.cluster.spec.paused = false;
  facts.cluster.spec.hibernated = true;
  EXPECT_FALSE(data_ends(facts, 0));
}

}  // namespace
}  // namespace aspen::plan
