#include "operator/plan/ownership.h"

#include <gtest/gtest.h>

#include "operator/plan/plan.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

TEST(DataOwners, IsTheClusterOnlyIfDeletionIsAskedFor) {
  api::Cluster cluster = Sample::asked_for(3).facts.cluster;
  EXPECT_TRUE(data_owners(cluster).empty());
  cluster.spec.storage.when_deleted = api::Retention::remove;
  ASSERT_EQ(data_owners(cluster).size(), 1U);
  EXPECT_EQ(data_owners(cluster)[0]["uid"], "u");
  EXPECT_FALSE(data_owners(cluster)[0].contains("controller"));
  cluster.spec.deletion_protection = true;
  EXPECT_TRUE(data_owners(cluster).empty());
}

// A new resource on the volumes of a cluster that was restored. Its first claim is gone.
class KeptVolumesTest : public testing::Test {
 protected:
  KeptVolumesTest() {
    spec_.restore = api::RestoreWish{{{}, "volume", ""}, "one.db"};
    keep();
  }
  void keep() {
    facts_.claims[1] = bound_claim(facts_, 1);
    facts_.claims[1].origin = bootstrap_request(facts_.cluster);
  }
  [[nodiscard]] std::string outcome() const {
    const Plan made = plan(facts_);
    return made.status.is("Degraded") ? made.status.condition("Degraded")->reason
                                      : name_of(made.step);
  }

  Sample sample_ = Sample::asked_for(1);
  Facts& facts_ = sample_.facts;
  api::Spec& spec_ = facts_.cluster.spec;
};

TEST_F(KeptVolumesTest, TheSameRequestContinuesWithThem) {
  EXPECT_EQ(facts_.claims[1].origin,
            R"({"backup":"/backups/n/c","claim":"volume","name":"one.db"})")
      << "claims store this text";
  spec_.restore->from.encryption_secret = "another-key";
  EXPECT_EQ(outcome(), "SetReplicas");
}

TEST_F(KeptVolumesTest, AnotherRequestIsRefused) {
  const api::RestoreWish first = *spec_.restore;
  std::vector<api::RestoreWish> others(6, first);
  others[0].name = "two.db";
  others[1].revision = 59;
  others[2].until = "2031-04-01T12:30:00Z";
  others[3].cluster_id = "00000000000000a1";
  others[4].from.path = "elsewhere";
  others[5].from.claim = "another";
  facts_.claims[0] = facts_.claims[1];
  facts_.claims[0].restore = "done: {}";
  facts_.claims.erase(1);
  for (const api::RestoreWish& other : others) {
    spec_.restore = other;
    EXPECT_EQ(outcome(), "VolumesExist") << bootstrap_request(facts_.cluster);
  }
}

TEST_F(KeptVolumesTest, ThoseThatAreBeingDeletedProveNothing) {
  facts_.claims[1].terminating = true;
  EXPECT_EQ(outcome(), "VolumesExist");
  keep();
  facts_.claims[1].of_former = true;
  EXPECT_EQ(outcome(), "VolumesExist");
}

TEST_F(KeptVolumesTest, EmptyOnesGiveNoEmptyCluster) {
  sample_.set_workload(2);
  for (const int ordinal : {0, 1}) sample_.add_empty(ordinal);
  EXPECT_EQ(outcome(), "DataLost");
  spec_.restore.reset();
  spec_.etcd = api::TakeoverWish{{"https://etcd:2379"}, ""};
  keep();
  EXPECT_EQ(outcome(), "DataLost");
}

TEST_F(KeptVolumesTest, AFinishedMigrationIsRecordedAndNotRepeated) {
  spec_.restore.reset();
  spec_.etcd = api::TakeoverWish{{"https://b:2379", "https://a:2379"}, ""};
  facts_.claims[1].origin.clear();
  facts_.cluster.status.conditions.push_back({"Initialized", api::Truth::yes, "HasData", "", 1, 3});
  facts_.cluster.takeover.phase = api::TakeoverPhase::following;
  EXPECT_EQ(origin_of(facts_), "");
  facts_.cluster.takeover.read_only = true;
  EXPECT_EQ(origin_of(facts_), bootstrap_request(facts_.cluster));
  facts_.cluster.takeover = {api::TakeoverPhase::switched, 0, {}};
  facts_.claims[1].origin = origin_of(facts_);
  facts_.cluster.status = {};
  facts_.cluster.takeover = {};
  spec_.etcd->endpoints = {"https://a:2379", "https://b:2379"};
  EXPECT_EQ(outcome(), "SetReplicas");
  spec_.etcd->endpoints = {"https://c:2379"};
  EXPECT_EQ(outcome(), "VolumesExist");
}

TEST(KeptCa, ServesOnlyTheDataThatLimitsItsCertificates) {
  Facts facts;
  facts.cluster.name = "c";
  facts.cluster.space = "blue";
  facts.cluster.spec.restore = api::RestoreWish();
  EXPECT_EQ(ca_conflict(facts), "");
  facts.ca_limited = true;
  EXPECT_TRUE(ca_conflict(facts).ends_with("delete the Secret"));
  facts.claims[0].restore = restore_done;
  EXPECT_NE(ca_conflict(facts), "") << "a restored volume has other users";
  facts.pods[0].name = "c-0";
  EXPECT_NE(ca_conflict(facts).find("this AspenCluster and its pods"), std::string::npos);
  facts.claims[0].layout = layout_of(facts.cluster.spec);
  EXPECT_EQ(ca_conflict(facts), "");
  facts.claims[0].terminating = true;
  EXPECT_NE(ca_conflict(facts), "");
  facts.cluster.status.cluster_id = "0000000000000001";
  EXPECT_EQ(ca_conflict(facts), "") << "the cluster has marked the CA itself";
}

TEST_F(KeptVolumesTest, TheFirstElectionIsNoFaultUnlessItLasts) {
  sample_.set_workload(2);
  sample_.add_empty(0);
  facts_.reports[0] = running_report(0);
  for (int i = 0; i < 3; ++i) {
    facts_.cluster.status = plan(facts_).status;
    EXPECT_FALSE(facts_.cluster.status.is("Degraded"));
    EXPECT_NE(facts_.cluster.status.condition("Available")->reason, "NoLeader");
  }
  EXPECT_EQ(facts_.cluster.status.operation.value().step, "Starting");
  facts_.now += 60;
  EXPECT_EQ(plan(facts_).status.condition("Available")->reason, "NoLeader");
}

TEST_F(KeptVolumesTest, AnotherLayoutStartsNoPod) {
  spec_.restore.reset();
  facts_.claims[1].layout = layout_of(spec_);
  EXPECT_EQ(facts_.claims[1].layout, "single-volume") << "claims store this text";
  EXPECT_EQ(outcome(), "SetReplicas");
  spec_.storage.log = api::LogVolume{"1Gi", ""};
  EXPECT_EQ(outcome(), "VolumesExist");
  EXPECT_EQ(name_of(plan(facts_).step), "Nothing");
  facts_.claims[1].layout = layout_of(spec_);
  EXPECT_EQ(facts_.claims[1].layout, "separate-log");
  EXPECT_EQ(outcome(), "SetReplicas");
  spec_.storage.log.reset();
  EXPECT_EQ(outcome(), "VolumesExist");
  facts_.claims[1].terminating = true;
  EXPECT_EQ(outcome(), "ChooseClusterId");
}

TEST_F(KeptVolumesTest, WithoutARecordTheLogClaimShowsTheLayout) {
  spec_.restore.reset();
  Claim& claim = facts_.claims[1];
  claim.has_log_claim = true;
  EXPECT_EQ(outcome(), "VolumesExist");
  spec_.storage.log = api::LogVolume{"1Gi", ""};
  EXPECT_EQ(outcome(), "SetReplicas");
  claim.has_log_claim = false;
  EXPECT_EQ(outcome(), "VolumesExist");
  claim.host.clear();
  EXPECT_EQ(outcome(), "SetReplicas") << "no pod has used it";
}

TEST_F(KeptVolumesTest, OneThatHeldAClusterIsNotInitializedUntilItIsReplaced) {
  spec_.restore.reset();
  facts_.claims.clear();
  sample_.set_workload(1);
  sample_.add_empty(0);
  facts_.claims[0].layout = layout_of(spec_);
  EXPECT_EQ(outcome(), "DataLost");
  facts_.claims[0].terminating = true;
  facts_.cluster.status = plan(facts_).status;
  EXPECT_EQ(outcome(), "DeletePod");
  sample_.add_empty(0);
  EXPECT_EQ(outcome(), "InitCluster");
}

}  // namespace
}  // namespace aspen::plan
