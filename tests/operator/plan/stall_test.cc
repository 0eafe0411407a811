#include "operator/plan/stall.h"

#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

// The condition Degraded if nothing changes for that long.
api::Condition degraded_after(Sample sample, std::int64_t seconds) {
  sample.facts.cluster.status = sample.decide().status;
  sample.facts.now += seconds;
  return condition(sample.decide(), "Degraded");
}

void expect_stall(const Sample& sample, const std::string& cause) {
  EXPECT_EQ(degraded_after(sample, noticed_seconds - 1).reason, "AsExpected") << cause;
  const api::Condition later = degraded_after(sample, noticed_seconds);
  EXPECT_EQ(later.reason, "Stalled") << cause;
  EXPECT_NE(later.message.find(cause), std::string::npos) << later.message;
}

TEST(Stall, OfANewClusterWhosePodNeverAnswers) {
  Sample sample = Sample::unformed(3);
  sample.facts.reports.erase(1);
  expect_stall(sample, "c-1 is not responding");
}

TEST(Stall, OfATemplateThatIsNeverObserved) {
  Sample sample = Sample::healthy(3);
  sample.facts.workload->observed = false;
  expect_stall(sample, "StatefulSet controller");
  sample.facts.reports.at(1).snapshot.emplace();
  EXPECT_EQ(degraded_after(sample, day).reason, "AsExpected") << "a transfer takes its time";
}

TEST(Stall, OfAuthenticationThatIsNeverEnabled) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.auth.emplace();
  expect_stall(sample, "spec.auth.enabled");
}

TEST(Stall, OfAMemberThatNeverLoadsTheNewCA) {
  Sample sample = Sample::healthy(1);
  Authority& authority = sample.facts.authority.emplace();
  authority.stage = AuthorityStage::announced;
  authority.since = sample.facts.now;
  authority.uid = "ca";
  authority.certificate = authority.authorities = 2;
  sample.leader().client_port = sample.leader().peer_port = {2, 1, 60};
  expect_stall(sample, "c-0 has not loaded");
}

}  // namespace
}  // namespace aspen::plan
