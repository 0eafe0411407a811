// Members of Nodes that are there and do not answer.
#include <gtest/gtest.h>

#include "node/base/timestamp.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

constexpr std::int64_t patience = 600;

// Node 1 has been silent for as long as it may be, which was seen before.
Sample silent_node(int replicas = 3) {
  Sample sample = Sample::healthy(replicas);
  sample.facts.cluster.spec.replace_after = patience;
  sample.silence(1);
  sample.set_host(1, HostState::silent);
  sample.facts.hosts.at("node-1").silent_since = sample_now - patience;
  sample.facts.pods[1].terminating = true;  // by Kubernetes, for ever
  sample.under_way("Replace", "c-1@node-1", confirm_seconds);
  return sample;
}

// Its member was taken out of the configuration.
Sample fenced(int replicas = 3) {
  Sample sample = silent_node(replicas);
  std::erase_if(sample.leader().members,
                [](const auto& each) { return each.node_id == node_id(1); });
  std::erase_if(sample.leader().peers, [](const auto& each) { return each.node_id == node_id(1); });
  return sample;
}

std::string words(const Sample& sample) {
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "NodeLost");
  return condition(plan, "Degraded").message;
}

bool says(const Sample& sample, const std::string& part) {
  const std::string all = words(sample);
  EXPECT_NE(all.find(part), std::string::npos) << all;
  return all.find(part) != std::string::npos;
}

TEST(SilentNode, IsLeftToPeopleUnlessTheSpecificationSaysAfterHowLong) {
  Sample sample = silent_node();
  sample.facts.cluster.spec.replace_after = 0;
  EXPECT_TRUE(says(sample, "spec.replaceAfter"));
  sample.facts.cluster.spec.replace_after = patience + 1;
  EXPECT_TRUE(says(sample, "replaced at " + time_text(sample_now + 1)));
  // Nobody knows since when.
  sample = silent_node();
  sample.facts.hosts.at("node-1").silent_since = 0;
  EXPECT_EQ(as<ChangeVoters>(sample.decide()), nullptr);
}

// Goal: the others agree that it is no member before anything of it is touched. Method: the rest of
// three and of five voters; the same for one that only learns.
TEST(SilentNode, ItsMemberIsRemovedFirst) {
  for (const int replicas : {3, 5}) {
    const Sample sample = silent_node(replicas);
    const Plan plan = sample.decide();
    const auto* const change = as<ChangeVoters>(plan);
    ASSERT_NE(change, nullptr);
    EXPECT_EQ(change->voters.size(), static_cast<std::size_t>(replicas - 1));
    EXPECT_EQ(std::ranges::count(change->voters, node_id(1)), 0);
    EXPECT_EQ(change->leavers, Leavers::removed);
    EXPECT_EQ(change->expect, (api::LogPosition{5, 100}));
    EXPECT_EQ(plan.status.operation->type, "Replace");
  }
  Sample learner = silent_node(5);
  learner.listed(node_id(1)).voter = false;
  EXPECT_EQ(step_as<RemoveMember>(learner.decide()).node_id, node_id(1));
}

TEST(SilentNode, IsSeenTwice) {
  Sample sample = silent_node();
  sample.facts.cluster.status.operation.reset();
  const Plan first = sample.decide();
  EXPECT_NE(as<Nothing>(first), nullptr);
  ASSERT_TRUE(first.status.operation.has_value());
  EXPECT_EQ(first.status.operation->subject, "c-1@node-1");
  sample.facts.cluster.status = first.status;
  sample.facts.now += confirm_seconds;
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
}

TEST(SilentNode, KeepsAMemberThatTheOthersHearFrom) {
  Sample sample = silent_node();
  sample.peer(1).active = true;
  EXPECT_TRUE(says(sample, "the other members can still reach it"));
}

TEST(SilentNode, KeepsItsMemberWithoutACaughtUpMajorityOfTheRest) {
  Sample sample = silent_node();
  sample.peer(2).match_index = 10;
  EXPECT_TRUE(says(sample, "too few of the other voters are caught up"));
  EXPECT_NE(as<Nothing>(silent_node(2).decide()), nullptr);  // one votes, and leads
}

// Goal: a cut of the network costs no member. Method: another Node fell silent at that time; or has
// a member, whenever it did; or they are half of all; or not all were read.
TEST(SilentNode, KeepsItsMemberWhereItMayBeTheNetwork) {
  Sample sample = silent_node(5);
  for (int i = 10; i < 20; ++i) sample.facts.hosts["node-" + std::to_string(i)] = {};
  sample.facts.hosts["node-10"] = {HostState::silent, {}, sample_now - patience - 299};
  EXPECT_TRUE(says(sample, "the Node node-10 is also unreachable"));
  sample.facts.hosts["node-10"].silent_since -= 1;
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr) << "it is silent for another reason";
  sample.facts.hosts["node-4"] = {HostState::silent, {}, sample_now - day};
  EXPECT_TRUE(says(sample, "the Node node-4 is also unreachable"));
  sample.facts.hosts["node-4"] = {};
  for (int i = 10; i < 20; ++i) {
    sample.facts.hosts["node-" + std::to_string(i)] = {HostState::silent, {}, sample_now - day};
  }
  EXPECT_TRUE(says(sample, "half of all Nodes are unreachable"));
  sample = silent_node();
  sample.facts.all_hosts = false;
  EXPECT_TRUE(says(sample, "the operator cannot list all Nodes"));
}

// Goal: no majority of the rest relies on a volume that goes with its pod.
TEST(SilentNode, KeepsItsMemberWhileAnotherVolumeIsExchanged) {
  Sample sample = silent_node();
  sample.facts.claims[2].terminating = true;
  EXPECT_EQ(as<ChangeVoters>(sample.decide()), nullptr);
  sample.facts.claims[2].terminating = false;
  EXPECT_NE(as<ChangeVoters>(sample.decide()), nullptr);
}

TEST(SilentNode, WaitsForAnotherMemberThatIsToJoin) {
  Sample sample = silent_node(5);
  std::erase_if(sample.leader().members,
                [](const auto& each) { return each.node_id == node_id(3); });
  EXPECT_EQ(as<ChangeVoters>(sample.decide()), nullptr);
}

// Goal: Kubernetes lets go of a pod that can never end, and of what its volume is known by, once
// and not before its member is out of the configuration.
TEST(SilentNode, ThenClaimAndPodGoWithoutItsAnswer) {
  Sample sample = fenced();
  EXPECT_EQ(step_as<DeleteClaim>(sample.decide()).uid, "claim-1");
  sample.facts.claims[1].terminating = true;
  const Plan plan = sample.decide();
  EXPECT_EQ(step_as<DeletePod>(plan).uid, "pod-1");
  EXPECT_EQ(step_as<DeletePod>(plan).how, PodEnd::force);
  EXPECT_EQ(condition(plan, "Degraded").reason, "NodeLost");
  // A volume that other Nodes can use is no better: its data is that of a removed member.
  sample = fenced();
  sample.facts.claims[1].local = false;
  EXPECT_NE(as<DeleteClaim>(sample.decide()), nullptr);
}

TEST(SilentNode, ThatIsBackLetsItsPodEndInGoodOrder) {
  Sample sample = fenced();
  sample.facts.hosts.at("node-1") = {};
  sample.facts.pods[1].terminating = false;
  sample.facts.reports[1] = running_report(1);
  sample.facts.reports[1].condition = api::NodeCondition::removed;
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).how, PodEnd::deletion);
}

// Goal: it is one replacement until the member votes again, and the cluster is degraded until then.
TEST(SilentNode, IsReplacedOnceTheNewMemberVotes) {
  Sample sample = fenced();
  sample.facts.claims[1] = bound_claim(sample.facts, 1);
  sample.facts.claims[1].host = sample.facts.pods[1].host = "node-7";
  sample.facts.pods[1].terminating = false;
  sample.facts.reports[1] = empty_report(1);
  Plan plan = sample.decide();
  ASSERT_NE(as<AddLearner>(plan), nullptr);
  EXPECT_EQ(plan.status.operation->subject, "c-1@node-1");
  EXPECT_EQ(condition(plan, "Degraded").reason, "MemberLost");
  sample.join(1, false);
  sample.facts.pods[1].ready = true;
  plan = sample.decide();
  EXPECT_EQ(step_as<ChangeVoters>(plan).voters.size(), 3U);
  EXPECT_EQ(plan.status.operation->type, "Replace");
  sample.listed(node_id(1)).voter = true;
  EXPECT_FALSE(sample.decide().status.operation.has_value());
}

}  // namespace
}  // namespace aspen::plan
