// A cluster whose majority is gone for good goes on from what one member has left, if somebody asks
// for it, and never otherwise.
#include <gtest/gtest.h>

#include "node/base/ids.h"
#include "operator/plan/backup_job.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

constexpr const char* lost_id = "00000000000000c1";

// Of five voters the disks of c-1, c-2 and c-3 are gone with their Nodes. c-4 has the longest log
// that is left.
struct RecoveryRule : testing::Test {
  Sample sample = Sample::healthy(5);
  Facts& facts = sample.facts;

  RecoveryRule() {
    facts.cluster.status = sample.decide().status;
    sample.leader().leads = false;
    for (const int ordinal : {1, 2, 3}) {
      sample.silence(ordinal);
      sample.set_host(ordinal, HostState::gone);
    }
    sample.leader().peers.clear();
    sample.leader().last = {5, 4999};
    facts.reports[4].last = {5, 5000};
    facts.reports[4].leader = 0;
    facts.cluster.status = sample.decide().status;
    facts.now += 20;
  }

  void ask(const std::string& survivor, const std::string& id = lost_id) {
    facts.cluster.spec.recovery = api::RecoveryWish{survivor, id};
  }
  Plan decide() {
    const Plan plan = sample.decide();
    facts.cluster.status = plan.status;
    return plan;
  }
  bool is_refused(const std::string& why) {
    const Plan plan = sample.decide();
    const std::string& words = condition(plan, "Degraded").message;
    EXPECT_NE(words.find("spec.recovery is blocked: " + why), std::string::npos) << words;
    EXPECT_FALSE(plan.status.operation.has_value());
    return as<Nothing>(plan) != nullptr;
  }
  [[nodiscard]] std::string claim_after_job() const {
    return "done: {\"cluster_id\":\"" + to_hex(recovered_id(facts.cluster)) + "\"}";
  }
};

TEST_F(RecoveryRule, NothingHappensUntilItIsAskedForOfThisCluster) {
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  ask("c-4", "00000000000000c2");
  const Plan plan = sample.decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(condition(plan, "Degraded").reason, "QuorumLost");
}

TEST_F(RecoveryRule, ItIsRefusedWhileAMajorityMayComeBack) {
  sample.set_host(2, HostState::silent);
  ask("c-4");
  EXPECT_TRUE(is_refused("the missing voters may come back"));
}

TEST_F(RecoveryRule, ItIsRefusedWhereAnotherMemberHasOrMayHaveNewerData) {
  ask("c-0");
  EXPECT_TRUE(is_refused("c-4 has a newer log than c-0"));
  facts.reports[4] = {};
  EXPECT_TRUE(is_refused("c-4 may have a newer log"));
  ask("c-4");
  EXPECT_TRUE(is_refused("c-4 is not responding or does not have the cluster's data"));
  ask("c-9x");
  EXPECT_TRUE(is_refused("there is no member c-9x"));
}

// Goal: step by step, each from the facts and the status that the one before has left.
TEST_F(RecoveryRule, PodsEndThenAJobWorksThenTheClusterHasItsNewId) {
  ask("c-4");
  Plan plan = decide();
  EXPECT_NE(as<Nothing>(plan), nullptr) << "it is seen twice first";
  ASSERT_TRUE(plan.status.operation.has_value());
  EXPECT_EQ(plan.status.operation->type, "Recover");
  facts.now += confirm_seconds;
  plan = decide();
  EXPECT_EQ(step_as<SetReplicas>(plan).replicas, 0);

  // Those on Nodes that are gone never end.
  facts.workload->replicas = 0;
  facts.reports.clear();
  facts.pods.erase(0);
  plan = decide();
  EXPECT_EQ(plan.status.operation->step, "WaitingForPods");
  facts.pods.erase(4);
  plan = decide();
  EXPECT_NE(as<Nothing>(plan), nullptr);
  EXPECT_EQ(plan.status.operation->step, recovery_job_stage);

  facts.claims[4].recovery = "failed: the disk is full";
  EXPECT_NE(condition(decide(), "Degraded").message.find("the disk is full"), std::string::npos);
  facts.claims[4].recovery = claim_after_job();
  plan = decide();
  EXPECT_EQ(step_as<ChooseClusterId>(plan).survivor, "c-4");
  EXPECT_EQ(plan.status.cluster_id, to_hex(recovered_id(facts.cluster)));
  EXPECT_TRUE(plan.status.is("Initialized"));

  plan = decide();
  ASSERT_NE(as<SetReplicas>(plan), nullptr) << "and its pods come back";
  EXPECT_EQ(as<SetReplicas>(plan)->replicas, 5);
  EXPECT_EQ(plan.status.operation->type, "Recover");
  EXPECT_EQ(condition(plan, "Degraded").reason, "Recovering");
  facts.now += 600;
  EXPECT_EQ(condition(decide(), "Degraded").reason, "QuorumLost");
}

// Goal: the other volumes stay until the new cluster serves, and then do not stand in its way.
TEST_F(RecoveryRule, VolumesOfTheLostClusterGiveWayOnceThereIsALeader) {
  ask("c-4");
  const std::uint64_t id = recovered_id(facts.cluster);
  facts.cluster.status.cluster_id = to_hex(id);
  facts.reports[4] = running_report(4);
  facts.reports[4].cluster_id = id;
  EXPECT_EQ(as<DeleteClaim>(sample.decide()), nullptr);
  api::NodeReport& leader = facts.reports[4];
  leader.leads = true;
  leader.leader = leader.node_id;
  leader.members = {member(4, true)};
  leader.config_id = {6, 5001};
  leader.commit_index = 5002;
  const Plan plan = sample.decide();
  ASSERT_NE(as<DeleteClaim>(plan), nullptr) << condition(plan, "Ready").message;
  EXPECT_EQ(as<DeleteClaim>(plan)->name, "data-c-0");
  facts.claims[0].terminating = true;
  ASSERT_NE(as<DeletePod>(sample.decide()), nullptr);
  facts.claims[0].terminating = false;
  facts.cluster.spec.storage.retention = api::Retention::retain;
  EXPECT_NE(condition(sample.decide(), "Degraded").message.find("delete the PVC data-c-0"),
            std::string::npos);
}

TEST_F(RecoveryRule, TheJobIsAboutTheSurvivorsVolumeAndTheSameAtEachAttempt) {
  ask("c-4");
  const api::Json job = recovery_job(facts.cluster, {"aspen/node", "0.1.0"});
  EXPECT_EQ(job, recovery_job(facts.cluster, {"aspen/node", "0.1.0"}));
  EXPECT_EQ(job["metadata"]["name"], "c-recover");
  const api::Json& pod = job["spec"]["template"]["spec"];
  EXPECT_EQ(pod["volumes"][0]["persistentVolumeClaim"]["claimName"], "data-c-4");
  const api::Json& arguments = pod["containers"][0]["args"];
  EXPECT_EQ(arguments[0], "recover");
  EXPECT_NE(std::ranges::find(arguments, api::Json(lost_id)), arguments.end());
}

}  // namespace
}  // namespace aspen::plan
