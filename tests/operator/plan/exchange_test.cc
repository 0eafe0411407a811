// Volumes that give way to others while their members are well.
#include <gtest/gtest.h>

#include "operator/plan/volume_change.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

// Goal: a claim that somebody deletes is a volume to be exchanged, while others have the data.
TEST(ExchangeVolumes, AVolumeThatIsToGoIsExchangedWhileAMajorityHasTheData) {
  Sample sample = Sample::healthy(3);
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
  sample.silence(2);
  EXPECT_EQ(as<DeletePod>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "VolumeDeleted");
  // Of one member there is no other copy; it may grow.
  sample = Sample::healthy(1);
  sample.facts.claims[0].terminating = true;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(condition(sample.decide(), "Degraded").reason, "VolumeDeleted");
  sample.facts.cluster.spec.replicas = 3;
  EXPECT_NE(as<SetReplicas>(sample.decide()), nullptr);
}

// ---- volumes that are too small and cannot grow

Sample outgrown(int replicas) {
  Sample sample = Sample::healthy(replicas);
  for (auto& [ordinal, claim] : sample.facts.claims) claim.outgrown = true;
  return sample;
}

std::string deleted_claim(const Sample& sample) {
  const Plan plan = sample.decide();
  const auto* const step = as<DeleteClaim>(plan);
  return step == nullptr ? "" : step->name;
}

TEST(EnlargeVolumes, GivesTheLeaderItsOwnLast) {
  Sample sample = outgrown(3);
  EXPECT_EQ(deleted_claim(sample), "data-c-1");
  sample.facts.claims[1].outgrown = false;
  EXPECT_EQ(deleted_claim(sample), "data-c-2");
  sample.facts.claims[2].outgrown = false;
  EXPECT_EQ(deleted_claim(sample), "data-c-0");
  sample.facts.claims[0].outgrown = false;
  EXPECT_EQ(condition(sample.decide(), "Ready").status, api::Truth::yes);
}

TEST(EnlargeVolumes, WaitsUntilTheOneBeforeIsDone) {
  Sample sample = outgrown(3);
  sample.facts.claims[1].terminating = true;
  EXPECT_EQ(step_as<DeletePod>(sample.decide()).name, "c-1");
  // The pod stays while another member is missing, and nobody looks for a third one.
  sample.peer(2).match_index = 10;
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  sample = outgrown(3);
  sample.facts.pods[2].ready = false;
  EXPECT_EQ(deleted_claim(sample), "");
  // Its disk is a new one, which neither its pod nor the leader show yet.
  sample = outgrown(3);
  sample.facts.claims[2].outgrown = false;
  sample.facts.reports[2].incarnation = incarnation(2, '9');
  EXPECT_EQ(deleted_claim(sample), "");
  sample = outgrown(3);
  sample.peer(2).match_index = 10;
  EXPECT_EQ(deleted_claim(sample), "data-c-2") << "whose absence costs no majority";
}

TEST(EnlargeVolumes, ASingleVoterGetsTemporaryMembers) {
  Sample sample = outgrown(1);
  EXPECT_NE(as<Nothing>(sample.decide()), nullptr);
  EXPECT_EQ(replicas_needed(sample.facts), 3);
  sample.facts.claims[0].unproven = true;
  EXPECT_EQ(replicas_needed(sample.facts), 1);
}

TEST(EnlargeVolumes, IsNotDegradedUnlessAnotherMemberFails) {
  Sample sample = outgrown(5);
  const auto degraded = [&sample] {
    sample.facts.cluster.status = sample.decide().status;
    return sample.facts.cluster.status.is("Degraded");
  };
  EXPECT_FALSE(degraded());
  sample.facts.claims[1].terminating = true;
  EXPECT_FALSE(degraded());
  sample.facts.claims[1].terminating = false;
  sample.lose_disk(1);
  EXPECT_FALSE(degraded());
  EXPECT_EQ(step_as<AddLearner>(sample.decide()).ordinal, 1);
  sample.facts.pods[2].ready = false;
  EXPECT_TRUE(degraded());
}

}  // namespace
}  // namespace aspen::plan
