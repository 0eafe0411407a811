// Goal: the status shows whether authentication is enforced, and spec.auth ends a lockout.
#include "operator/plan/enforcement.h"

#include <gtest/gtest.h>

#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

TEST(Enforcement, AClusterIsReadyOnceItFollowsTheSpecAndSilenceIsNotOff) {
  Sample sample = Sample::healthy(3);
  sample.facts.cluster.spec.auth.emplace();
  EXPECT_EQ(condition(sample.decide(), "Ready").reason, "AuthPending");
  sample.leader().auth_enforced = false;
  EXPECT_EQ(condition(sample.decide(), "Ready").reason, "AuthPending");
  EXPECT_EQ(condition(sample.decide(), auth_condition).status, api::Truth::no);
  sample.leader().auth_enforced = true;
  for (const api::Truth shown : {api::Truth::yes, api::Truth::unknown, api::Truth::unknown}) {
    const Plan next = sample.decide();
    EXPECT_EQ(condition(next, auth_condition).status, shown);
    EXPECT_TRUE(next.status.is("Ready"));
    sample.facts.cluster.status = next.status;
    sample.leader().auth_enforced.reset();
  }
  sample.facts.cluster.spec.auth.reset();
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "AuthUnmanaged");
}

TEST(Enforcement, MembersThatDenyAccessRestartOneAtATimeWithSpecAuth) {
  Sample sample = Sample::healthy(3);
  for (auto& [ordinal, report] : sample.facts.reports) (report = {}).denied = true;
  sample.facts.workload->update_revision = "r2";
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "AccessDenied");
  EXPECT_EQ(name_of(sample.decide().step), "Nothing");
  sample.facts.cluster.spec.auth.emplace();
  EXPECT_EQ(std::get<DeletePod>(sample.decide().step).how, PodEnd::eviction);
  sample.facts.pods.erase(0);
  sample.facts.reports.erase(0);
  EXPECT_EQ(name_of(sample.decide().step), "Nothing");
  (sample.facts.pods[0] = ready_pod(sample.facts, 0)).revision = "r2";
  EXPECT_EQ(subject_of(sample.decide().step), "c-1");
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(subject_of(sample.decide().step), "c-2") << "the volume would go with the pod";
}

TEST(Enforcement, DataWithAuthenticationNeedsTls) {
  Sample sample = Sample::healthy(1);
  sample.facts.cluster.spec.tls = api::TlsMode::disabled;
  (sample.facts.reports[0] = {}).denied = true;
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("tls.mode"), std::string::npos);
}

TEST(Enforcement, ARestoredMemberDoesNotWaitForBlankPods) {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.status = {};
  sample.facts.cluster.spec.auth.emplace();
  sample.facts.workload->update_revision = "r2";
  sample.facts.pods[0].ready = true;
  (sample.facts.reports[0] = {}).denied = true;
  EXPECT_EQ(std::get<DeletePod>(sample.decide().step).how, PodEnd::deletion);
}

}  // namespace
}  // namespace aspen::plan
