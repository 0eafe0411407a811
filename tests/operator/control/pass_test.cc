#include "operator/control/pass.h"

#include <gtest/gtest.h>

#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

TEST(Pass, FormsAClusterWithOneStepAndOneStatusEach) {
  PassWorld world;
  world.ask_for(3);
  std::vector<std::string> init;
  for (int i = 0; i < 10 && init.empty(); ++i) {
    world.kube.forget_calls();
    static_cast<void>(world.pass());
    EXPECT_LE(steps_in(world), 1U) << "pass " << i;
    EXPECT_LE(count(world.kube.writes(), "/status"), 1U) << "pass " << i;
    world.control();
    init = world.nodes.changes;
  }
  ASSERT_EQ(init.size(), 1U);
  EXPECT_EQ(init[0],
            "init " + std::to_string(api::parse_id(world.cluster().status.cluster_id)) + " of 3");
  EXPECT_EQ(world.nodes.asked[0], world.endpoint(0));
  EXPECT_EQ(world.events_of("ClusterIdChosen").size(), 1U);
  EXPECT_EQ(world.events_of("ClusterInitialized").size(), 1U);
  EXPECT_EQ(world.events_of("CertificateIssued").size(), 3U);
}

// The cluster id, and that an Init was sent, stand in the status before anything follows from them.
TEST(Pass, TakesNoStepWhoseStatusWasNotWritten) {
  PassWorld world;
  world.ask_for(3);
  refuse(world, "/status", 500);
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(world.pass().failed);
  EXPECT_TRUE(world.nodes.changes.empty());
  EXPECT_TRUE(world.kube.get(resources::stateful_sets, world.key).is_null());
  EXPECT_EQ(world.cluster().status.cluster_id, "");
}

TEST(Pass, AtRestWritesNothingAndTellsNothing) {
  FormedWorld world(3);
  EXPECT_EQ(world.condition("Ready").status, api::Truth::yes);
  const std::size_t events = world.kube.all(resources::events).size();
  for (int i = 0; i < 5; ++i) {
    world.clock.advance(std::chrono::seconds(60));
    const auto outcome = world.pass();
    EXPECT_FALSE(outcome.failed);
    EXPECT_EQ(outcome.again, std::chrono::seconds(30));
  }
  EXPECT_TRUE(world.kube.writes().empty()) << world.kube.writes().front();
  EXPECT_EQ(world.kube.reads(), 0);
  EXPECT_EQ(world.kube.all(resources::events).size(), events);
  EXPECT_TRUE(world.log.warnings.empty());
}

// A second operator of an older lease, or this one a moment after it lost it.
TEST(Pass, WithoutTheLeaseWritesNothing) {
  PassWorld world;
  world.leads = false;
  world.ask_for(3);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.writes().empty()) << world.kube.writes().front();
  world.leads = true;
  world.form(3);
  world.leads = false;
  world.ask_for(5, {{"settings", {{"logLevel", "debug"}}}});
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.writes().empty()) << world.kube.writes().front();
  EXPECT_TRUE(world.nodes.changes.empty());
}

TEST(Pass, OnFactsOlderThanItsOwnLastWriteDoesNothing) {
  PassWorld world;
  world.ask_for(3);
  static_cast<void>(world.pass());
  world.kube.forget_calls();
  const auto outcome = world.pass_blindly();
  EXPECT_FALSE(outcome.failed);
  EXPECT_GT(outcome.again, Duration(0));
  EXPECT_TRUE(world.kube.writes().empty());
}

// The specification was changed, or another operator wrote, since the facts were seen.
TEST(Pass, AStatusOfAnotherVersionIsSeenAgainAndNotOverwritten) {
  FormedWorld world(3);
  world.set_waiting(1, "CrashLoopBackOff", "");
  world.look();
  Json newer = world.kube.get(resources::aspen_clusters, world.key);
  newer["status"]["term"] = 77;
  newer["spec"]["replicas"] = 5;
  world.kube.put(resources::aspen_clusters, newer);
  const auto outcome = world.pass_blindly();
  EXPECT_FALSE(outcome.failed);
  EXPECT_GT(outcome.again, Duration(0));
  EXPECT_EQ(world.cluster().status.term, 77U);
  EXPECT_EQ(steps_in(world), 0U);
  static_cast<void>(world.pass());
  EXPECT_EQ(world.cluster().status.term, 1U);
}

// A status says which data a cluster has: that of a former one of the name must not come back.
TEST(Pass, TheStatusOfAClusterThatIsGoneIsNotWrittenToItsSuccessor) {
  FormedWorld world(3);
  world.set_waiting(1, "CrashLoopBackOff", "");
  world.look();
  world.kube.erase(resources::aspen_clusters, world.key);
  world.ask_for(1);
  static_cast<void>(world.pass_blindly());
  EXPECT_EQ(world.cluster().status.cluster_id, "");
}

TEST(Pass, PausedChangesTheStatusAlone) {
  FormedWorld world(3);
  world.ask_for(5, {{"settings", {{"logLevel", "debug"}}}});
  Json object = world.kube.get(resources::aspen_clusters, world.key);
  object["metadata"]["annotations"][api::paused_annotation] = "true";
  world.kube.put(resources::aspen_clusters, object);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Paused").status, api::Truth::yes);
  for (const std::string& write : world.kube.writes()) EXPECT_TRUE(has(write, "/status")) << write;
  EXPECT_TRUE(world.nodes.changes.empty());
  EXPECT_EQ(world.condition("Available").status, api::Truth::yes) << "nodes are asked all the same";
  EXPECT_EQ(world.cluster().status.ready_members, "3/5");
}

TEST(Pass, ScalesPodsOnceAndAsksTheLeaderToAddThem) {
  FormedWorld world(3);
  world.ask_for(5);
  static_cast<void>(world.pass());
  EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 5);
  EXPECT_EQ(world.events_of("PodsScaled").size(), 2U);
  world.control();
  static_cast<void>(world.pass());
  ASSERT_EQ(world.nodes.changes, std::vector<std::string>{"add c-3"});
  EXPECT_EQ(world.nodes.asked[0], world.endpoint(0));
  EXPECT_FALSE(world.nodes.credentials.key.empty());
}

TEST(Pass, AStepThatKeepsFailingIsToldAndTriedAgain) {
  FormedWorld world(3);
  world.ask_for(4);
  static_cast<void>(world.pass());
  world.control();
  world.nodes.answer = tl::unexpected<ChangeFailure>(
      ChangeFailure{ChangeConclusion::refused, "another change is under way"});
  EXPECT_TRUE(world.pass().failed);
  EXPECT_TRUE(world.events_of("AddLearnerFailed").empty()) << "the next try may succeed";
  world.clock.advance(std::chrono::seconds(10));
  EXPECT_TRUE(world.pass().failed);
  const auto events = world.events_of("AddLearnerFailed");
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(world.nodes.changes.size(), 2U);
  EXPECT_EQ(text_field(events[0], {"note"}), "another change is under way");
  EXPECT_EQ(text_field(events[0], {"type"}), "Warning");
  EXPECT_EQ(count(world.log.warnings, "another change is under way"), 2U);
}

// ---- figures

// Goal: one operation counts once, whatever comes between.
TEST(Pass, AnOperationCountsWhenItsEndIsWritten) {
  FormedWorld world(3);
  const std::string ended = "aspen_operator_operations_total type=ScaleUp result=success";
  world.ask_for(5);
  static_cast<void>(world.pass());
  ASSERT_TRUE(world.cluster().status.operation);
  world.ask_for(5, {{"paused", true}});
  static_cast<void>(world.pass());
  EXPECT_EQ(world.telemetry.value(ended), 0) << "it was interrupted";
  world.ask_for(5);
  static_cast<void>(world.pass());
  world.ask_for(3);
  refuse(world, "/status", 500);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(world.pass().failed);
  EXPECT_EQ(world.telemetry.value(ended), 0);
  world.kube.fault = nullptr;
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(world.telemetry.value(ended), 1);
}

// What serves is evicted, and its budget has a say; what does not is deleted only as it was seen.
TEST(Pass, APodThatCameUpSinceItWasSeenIsNotDeleted) {
  FormedWorld world(1);
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["status"]["updateRevision"] = "r2";
  world.kube.put(resources::stateful_sets, set);
  Json pod = world.kube.get(resources::pods, {"blue", "c-0"});
  pod["status"]["conditions"][0]["status"] = "False";
  world.kube.put(resources::pods, pod);
  world.look();
  world.set_ready(0);
  const auto outcome = world.pass_blindly();
  EXPECT_FALSE(outcome.failed);
  EXPECT_TRUE(world.events_of("PodRestarted").empty());
  EXPECT_FALSE(world.kube.get(resources::pods, {"blue", "c-0"}).is_null());
}

// Votes go before the pods do, and a drain may come between.
TEST(Pass, TheBudgetStaysUntilThePodsAreGoneWhoseVotesItProtects) {
  FormedWorld world(3);
  world.ask_for(1);
  static_cast<void>(world.pass());
  EXPECT_FALSE(world.kube.get(resources::disruption_budgets, world.key).is_null());
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["spec"]["replicas"] = 1;
  world.kube.put(resources::stateful_sets, set);
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::disruption_budgets, world.key).is_null());
}

TEST(Pass, AnImageThatCannotBePulledIsToldByMemberAndCondition) {
  PassWorld world;
  world.ask_for(3);
  for (int i = 0; i < 4; ++i) {
    static_cast<void>(world.pass());
    world.control();
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      if (world.kube.get(resources::pods, {"blue", "c-0"}).is_null()) break;
      world.set_waiting(ordinal, "ImagePullBackOff", "Back-off pulling image \"nowhere:1\"");
    }
  }
  static_cast<void>(world.pass());
  const api::Cluster cluster = world.cluster();
  ASSERT_EQ(cluster.status.members.size(), 3U);
  EXPECT_TRUE(has(cluster.status.members[0].message, "ImagePullBackOff"));
  EXPECT_TRUE(has(cluster.status.members[0].message, "nowhere:1"));
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::yes);
  EXPECT_EQ(world.condition("Degraded").reason, "ImagePullBackOff");
  EXPECT_TRUE(has(world.condition("Progressing").message, "nowhere:1"));
  EXPECT_TRUE(world.nodes.changes.empty());
  EXPECT_EQ(world.events_of("ImagePullBackOff").size(), 1U);
}

// A rolling change to an image that does not exist stops at the first pod.
TEST(Pass, ABadImageOfARunningClusterDoesNotTakeASecondPod) {
  FormedWorld world(3);
  world.set_waiting(2, "ImagePullBackOff", "Back-off pulling image \"nowhere:1\"");
  Json pod = world.kube.get(resources::pods, {"blue", "c-2"});
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["status"]["updateRevision"] = "r2";
  world.kube.put(resources::stateful_sets, set);
  pod["metadata"]["labels"]["controller-revision-hash"] = "r2";
  world.kube.put(resources::pods, pod);
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(steps_in(world), 0U);
  EXPECT_EQ(world.condition("Degraded").reason, "UpgradeBlocked");
  EXPECT_TRUE(has(world.condition("Degraded").message, "nowhere:1"));
}

// The pods of a healthy cluster are of an older template than the present one.
void outdate(PassWorld& world) {
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["status"]["updateRevision"] = "r2";
  world.kube.put(resources::stateful_sets, set);
}

// Goal: with a drain in the same second it is the API server that decides who goes first.
TEST(Pass, APodThatServesIsEvictedAndWaitsForItsBudget) {
  FormedWorld world(3);
  outdate(world);
  const Json cause = {{"reason", "DisruptionBudget"}, {"message", "c needs 2 and has 2"}};
  world.kube.fault = [&cause](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (!has(request.path, "/eviction")) return std::nullopt;
    return reply_of(429, {{"kind", "Status"}, {"details", {{"causes", Json::array({cause})}}}});
  };
  const auto outcome = world.pass();
  EXPECT_FALSE(outcome.failed) << "it is waited for, not tried with all haste";
  EXPECT_GE(outcome.again, std::chrono::seconds(1));
  world.clock.advance(std::chrono::seconds(10));
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::no);
  EXPECT_TRUE(has(world.condition("Progressing").message, "c needs 2 and has 2"));
  EXPECT_EQ(world.events_of("EvictionRefused").size(), 1U);
  EXPECT_TRUE(world.events_of("DeletePodFailed").empty());
  EXPECT_FALSE(world.kube.get(resources::pods, {"blue", "c-2"}).is_null());
  world.kube.fault = nullptr;
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::pods, {"blue", "c-2"}).is_null());
  EXPECT_EQ(count(world.kube.writes(), "DELETE"), 0U);
  EXPECT_EQ(world.events_of("PodRestarted").size(), 1U);
}

// Goal: what mends a broken pod gets through whatever a budget says. Method: every eviction would
// be refused.
TEST(Pass, APodThatDoesNotServeIsDeleted) {
  FormedWorld world(3);
  world.set_waiting(2, "CrashLoopBackOff", "");
  outdate(world);
  refuse(world, "/eviction", 429);
  static_cast<void>(world.pass());
  EXPECT_TRUE(world.kube.get(resources::pods, {"blue", "c-2"}).is_null());
}

// Goal: what the cache shows of the StatefulSet is older than the template that this pass applied.
TEST(Pass, ANewTemplateIsLookedAtBeforeTheClusterIsReadyAgain) {
  FormedWorld world(3);
  ASSERT_EQ(world.condition("Ready").status, api::Truth::yes);
  world.ask_for(3, {{"settings", {{"logLevel", "debug"}}}});
  static_cast<void>(world.pass());
  EXPECT_EQ(world.cluster().status.observed_generation, world.cluster().generation);
  EXPECT_EQ(world.condition("Ready").status, api::Truth::no);
  // It is seen now, and its controller has not seen it.
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Ready").status, api::Truth::no);
  world.control();
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Ready").status, api::Truth::yes);
}

// ---- what follows from the specification alone

TEST(Pass, AClaimThatWasMadeAnewSinceIsNotMadeByItsOwner) {
  FormedWorld world(1);
  world.ask_for(1, {{"storage", {{"whenDeleted", "Delete"}}}});
  world.look();
  world.kube.erase(resources::claims, {"blue", "data-c-0"});
  const auto outcome = world.pass_blindly();
  EXPECT_FALSE(outcome.failed);
  EXPECT_TRUE(world.kube.get(resources::claims, {"blue", "data-c-0"}).is_null());
}

// An apply of a former holder of the lease, or one that was on its way for long.
TEST(Pass, AStatefulSetThatChangedSinceItWasSeenIsNotScaled) {
  FormedWorld world(3);
  world.ask_for(5);
  world.look();
  Json set = world.kube.get(resources::stateful_sets, world.key);
  set["spec"]["replicas"] = 7;
  world.kube.put(resources::stateful_sets, set);
  static_cast<void>(world.pass_blindly());
  EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 7);
  EXPECT_EQ(world.events_of("PodsScaled").size(), 1U) << "only that of the beginning";
}

TEST(Pass, AStatefulSetThatIsThereByNowIsNotMadeAgain) {
  PassWorld world;
  world.ask_for(3);
  static_cast<void>(world.pass());
  world.look();
  const Json reference = {
      {"kind", "AspenCluster"}, {"name", "c"}, {"uid", world.cluster().uid}, {"controller", true}};
  world.kube.put(resources::stateful_sets, {{"metadata",
                                             {{"namespace", "blue"},
                                              {"name", "c"},
                                              {"labels", {{cluster_label, "c"}}},
                                              {"ownerReferences", Json::array({reference})}}},
                                            {"spec", {{"replicas", 5}}}});
  for (int i = 0; i < 3; ++i) static_cast<void>(world.pass_blindly());
  EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 5);
}

// Somebody asked for it by hand.
TEST(Pass, ReplicasThatNoClusterMayHaveAreSetRight) {
  for (const int replicas : {0, 1000}) {
    FormedWorld world(3);
    Json set = world.kube.get(resources::stateful_sets, world.key);
    set["spec"]["replicas"] = replicas;
    world.kube.put(resources::stateful_sets, set);
    world.ask_for(3, {{"settings", {{"logLevel", "debug"}}}});
    for (int i = 0; i < 4; ++i) static_cast<void>(world.pass());
    EXPECT_EQ(world.kube.get(resources::stateful_sets, world.key)["spec"]["replicas"], 3);
  }
}

TEST(Pass, ACertificateThatCannotBeRenewedIsToldBeforeItEnds) {
  FormedWorld world(1);
  const auto end = world.telemetry.value(
      "aspen_operator_certificate_expiry_timestamp_seconds namespace=blue name=c");
  EXPECT_EQ(static_cast<std::int64_t>(end) / 86'400,
            (world.clock.wall().ns / 1'000'000'000 + 90 * 86'400) / 86'400);
  refuse(world, "/secrets", 403, "cannot patch resource \"secrets\"");
  world.clock.advance(std::chrono::hours(24 * 65));
  EXPECT_TRUE(world.pass().failed);
  world.clock.advance(std::chrono::seconds(10));
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").reason, "ReconcileFailed");
  world.clock.advance(std::chrono::hours(24 * 12));
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").reason, "CertExpiresSoon");
  EXPECT_TRUE(has(world.condition("Degraded").message, "c-peer-tls") ||
              has(world.condition("Degraded").message, "c-client-tls"));
  EXPECT_TRUE(has(world.condition("Degraded").message, "cannot patch resource"));
  EXPECT_EQ(world.events_of("CertExpiresSoon").size(), 1U);
  world.kube.fault = nullptr;
  static_cast<void>(world.pass());
  EXPECT_EQ(world.condition("Degraded").status, api::Truth::no);
}

TEST(Pass, PausedShowsInItsMetric) {
  FormedWorld world(1);
  const std::string series = "aspen_operator_cluster_paused namespace=blue name=c";
  EXPECT_EQ(world.telemetry.value(series), 0);
  world.ask_for(1, {{"paused", true}});
  static_cast<void>(world.pass());
  EXPECT_EQ(world.telemetry.value(series), 1);
}

// Goal: no step that relies on a volume is taken on what a cache shows of it. Method: claims are
// deleted and stay with their pods, which the operator has not seen.
TEST(Pass, VolumesAreLookedAtPastTheCachesBeforeDataRestsOnThem) {
  for (const bool shrinks : {true, false}) {
    FormedWorld world(3);
    if (shrinks) world.ask_for(1);
    if (!shrinks) outdate(world);
    world.look();
    for (const char* name : {"data-c-0", "data-c-2"}) {
      Json claim = world.kube.get(resources::claims, {"blue", name});
      claim["metadata"]["deletionTimestamp"] = "2026-12-01T00:00:00Z";
      world.kube.put(resources::claims, claim);
    }
    const auto outcome = world.pass_blindly();
    EXPECT_TRUE(outcome.outdated) << shrinks;
    EXPECT_TRUE(world.nodes.changes.empty()) << shrinks;
    EXPECT_FALSE(world.kube.get(resources::pods, {"blue", "c-2"}).is_null()) << shrinks;
  }
}

}  // namespace
}  // namespace aspen::control
