// A cluster that is to take over an etcd is made when that is written down, and never of volumes
// that hold somebody's data.
#include "operator/plan/takeover.h"

#include <gtest/gtest.h>

#include "operator/plan/plan.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

class TakeoverTest : public testing::Test {
 protected:
  TakeoverTest() {
    facts_.cluster.space = "blue";
    facts_.cluster.spec.etcd = api::TakeoverWish{{"https://etcd:2379"}, "etcd-client"};
  }
  Facts facts_ = Sample::asked_for(3).facts;
};

TEST_F(TakeoverTest, NothingIsMadeBeforeItIsWrittenDown) {
  EXPECT_EQ(name_of(plan::plan(facts_).step), "Nothing");
  facts_.cluster.takeover = plan_takeover(facts_.cluster, {}).record;
  EXPECT_EQ(facts_.cluster.takeover.phase, api::TakeoverPhase::pending);
  EXPECT_EQ(name_of(plan::plan(facts_).step), "ChooseClusterId");
}

TEST_F(TakeoverTest, VolumesOfAFormerClusterAreNotWrittenOver) {
  facts_.cluster.takeover.phase = api::TakeoverPhase::pending;
  facts_.cluster.spec.storage.log.emplace();
  for (const int ordinal : {0, 1}) {
    facts_.claims[ordinal].name = "data-c-" + std::to_string(ordinal);
  }
  const Plan plan = plan::plan(facts_);
  EXPECT_EQ(name_of(plan.step), "Nothing");
  const api::Condition& degraded = *plan.status.condition("Degraded");
  EXPECT_EQ(degraded.reason, "VolumesExist");
  EXPECT_NE(degraded.message.find("data-c-0, data-c-1, log-c-0, log-c-1"), std::string::npos)
      << degraded.message;
}

TEST_F(TakeoverTest, APendingMigrationDoesNotAdoptDisksThatHaveData) {
  facts_.cluster.takeover.phase = api::TakeoverPhase::pending;
  facts_.claims[0].name = "data-c-0";
  facts_.workload.emplace();
  EXPECT_EQ(name_of(plan::plan(facts_).step), "Nothing");
  EXPECT_EQ(plan_takeover(facts_.cluster, {}, {true}).record.phase, api::TakeoverPhase::none);
}

TEST_F(TakeoverTest, MembersThatCannotRefuseWritesAreNotCreated) {
  facts_.cluster.takeover.phase = api::TakeoverPhase::pending;
  facts_.cluster.spec.version = "0.5.0";
  const Plan plan = plan::plan(facts_);
  EXPECT_EQ(name_of(plan.step), "Nothing");
  EXPECT_EQ(plan.status.condition("Degraded")->reason, "MigrationRefused");
}

TEST_F(TakeoverTest, NoneBeginsInAnOpenClusterWhateverIsKnownOfItsVersion) {
  api::Cluster& cluster = facts_.cluster;
  cluster.takeover.phase = api::TakeoverPhase::pending;
  cluster.status.cluster_id = "00000000000000c1";
  for (const char* const type : {"Initialized", "Available"})
    cluster.status.conditions.push_back({type, api::Truth::yes, "x", "", 0, 0});
  for (const char* const version : {"", "0.5.0", "0.6.0"}) {
    cluster.status.version = version;
    const TakeoverPlan plan = plan_takeover(cluster, {}, {true}, api::MigrationTarget::open);
    EXPECT_EQ(plan.step, TakeoverStep::nothing) << version;
    EXPECT_EQ(plan.record.phase, api::TakeoverPhase::stopped) << version;
  }
}

// Empty members of 0.5.0, of which the spec names only the image.
Sample on_released_image() {
  Sample sample = Sample::unformed(3);
  sample.facts.cluster.spec.image = "other/node:old";
  sample.facts.cluster.spec.etcd = api::TakeoverWish{{"https://etcd:2379"}, ""};
  sample.facts.cluster.takeover.phase = api::TakeoverPhase::pending;
  for (auto& [ordinal, report] : sample.facts.reports) report.version = "0.5.0";
  return sample;
}

TEST(ReleasedImage, GetsNoInitUntilEveryPodHasANewerOne) {
  Sample sample = on_released_image();
  const Plan refused = sample.decide();
  EXPECT_NE(as<Nothing>(refused), nullptr);
  EXPECT_EQ(condition(refused, "Degraded").reason, "MigrationRefused");
  sample.facts.workload->update_revision = "r2";
  for (auto& [ordinal, pod] : sample.facts.pods) {
    EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, pod.name);
    pod.terminating = true;
    EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
    pod.terminating = false;
    pod.revision = "r2";
    sample.facts.reports[ordinal].version = "0.6.0";
  }
  EXPECT_NE(as<InitCluster>(sample.decide()), nullptr);
  EXPECT_TRUE(begins_read_only(sample.facts));
}

TEST(ReleasedImage, IsInitializedIfThatHasBegunOrTheMigrationIsGivenUp) {
  Sample begun = on_released_image();
  Sample given_up = begun;
  begun.facts.reports[1].cluster_id = sample_cluster_id;
  given_up.facts.cluster.takeover.phase = api::TakeoverPhase::stopped;
  EXPECT_NE(as<InitCluster>(begun.decide()), nullptr);
  EXPECT_NE(as<InitCluster>(given_up.decide()), nullptr);
}

// A pod that waits for its word for ever, or ends without it, would lose writes.
TEST_F(TakeoverTest, ThePodFindsItsWordWhereItLooks) {
  const std::string job = takeover_job(facts_.cluster, {"aspen/node", "1.0.0"}).dump();
  for (const char* const part :
       {"\"--until-file\",\"/etc/aspen/word/switch\"", "\"mountPath\":\"/etc/aspen/word\"",
        "\"path\":\"switch\"", "metadata.annotations['aspen.io/switch']",
        "\"--while-equal\",\"/dev/shm/equal\"", "\"--copied-file\",\"/dev/shm/copied\"",
        "\"test\",\"-e\",\"/dev/shm/equal\""}) {
    EXPECT_NE(job.find(part), std::string::npos) << part << " in " << job;
  }
}

TEST_F(TakeoverTest, TheLoginComesFromItsSecret) {
  const auto job = [this] { return takeover_job(facts_.cluster, {"aspen/node", "1.0.0"}).dump(); };
  EXPECT_EQ(job().find("ASPEN_FROM_"), std::string::npos);
  facts_.cluster.spec.etcd->login_secret = "login";
  for (
      const char* const part :
      {R"("ASPEN_FROM_USER","valueFrom":{"secretKeyRef":{"key":"username","name":"login"}})",
       R"("ASPEN_FROM_PASSWORD","valueFrom":{"secretKeyRef":{"key":"password","name":"login"}})"}) {
    EXPECT_NE(job().find(part), std::string::npos) << part << " in " << job();
  }
}

}  // namespace
}  // namespace aspen::plan
