// What people read where no node leads a majority.
#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

// Of five voters these do not answer, and have not for a while; what is known of them stands in the
// status.
Sample without(std::initializer_list<int> missing) {
  Sample sample = Sample::healthy(5);
  sample.facts.cluster.status = sample.decide().status;
  sample.leader().leads = false;
  for (const int ordinal : missing) sample.silence(ordinal);
  sample.leader().peers.clear();
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += 20;
  return sample;
}

bool tells(const Plan& plan, const std::string& part) {
  const std::string& words = condition(plan, "Degraded").message;
  EXPECT_NE(words.find(part), std::string::npos) << words;
  return words.find(part) != std::string::npos;
}

TEST(QuorumLost, SaysWhoIsMissingAndThatTheyMayComeBack) {
  Sample sample = without({1, 2, 3});
  sample.set_host(2, HostState::silent);
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "QuorumLost");
  EXPECT_TRUE(tells(plan, "3 of 5 voters are missing"));
  EXPECT_TRUE(
      tells(plan, "c-1 (it is not responding), c-2 (its Node node-2 is not responding), c-3"));
  EXPECT_TRUE(tells(plan, "regains quorum automatically, with all data, once 1 more of them"));
  EXPECT_TRUE(tells(plan, "runbooks.md#aspenquorumlost"));
  sample.facts.pods.at(1).log_missing = true;
  EXPECT_TRUE(tells(sample.decide(), "c-1 (its log is missing)"));
}

// Goal: it is known at once where disks are gone for good, and not said to come back by itself.
TEST(QuorumLost, SaysThatDisksAreGoneAndWhatMayBeLost) {
  Sample sample = without({1, 2, 3});
  sample.facts.now -= 20;
  sample.set_host(1, HostState::gone);
  sample.set_host(2, HostState::out_of_service);
  sample.facts.claims.erase(3);
  const Plan plan = sample.decide();
  EXPECT_EQ(condition(plan, "Degraded").reason, "QuorumLost");
  EXPECT_TRUE(tells(plan, "c-1 (its disk is gone with its Node node-1)"));
  EXPECT_TRUE(tells(plan, "c-3 (its PVC was deleted)"));
  EXPECT_TRUE(tells(plan, "Too few disks are left"));
  EXPECT_TRUE(tells(plan, "The latest writes may have been only on the lost disks"));
  sample.facts.reports[3] = empty_report(3);
  EXPECT_TRUE(tells(sample.decide(), "c-3 (its disk is empty)"));
}

// Goal: pods that restart together are no lost majority, and an election is none either.
TEST(QuorumLost, IsNotSaidAtOnceNorOfAnElection) {
  Sample sample = without({1, 2, 3});
  sample.facts.now -= 1;
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "NoLeader");
  sample = without({1, 2});
  const Plan plan = sample.decide();
  EXPECT_EQ(condition(plan, "Degraded").reason, "NoLeader");
  EXPECT_TRUE(tells(plan, "Missing: c-1 (it is not responding), c-2"));
}

// Goal: nobody is forgotten with the last pod. Method: none answers; the status names the voters.
TEST(QuorumLost, IsToldByWhatWasKnownLastWhereNobodyAnswers) {
  Sample sample = without({1, 2, 3, 4});
  sample.facts.reports.clear();
  EXPECT_TRUE(tells(sample.decide(), "5 of 5 voters are missing"));
}

}  // namespace
}  // namespace aspen::plan
