// Backups as an operator looks after them, on an API server in memory; Jobs end by the test's hand.
#include "operator/control/backup_reconciler.h"

#include <gtest/gtest.h>

#include "node/base/timestamp.h"
#include "operator/control/volume_job_reconciler.h"
#include "operator/plan/backup_job.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {
namespace {

const Json backup_volume = {{"claim", "backups"}};

class BackupReconcilerTest : public testing::Test {
 protected:
  void reconcile() {
    world_.look();
    static_cast<void>(volume_jobs_.reconcile(world_.key, world_.source.get_token()));
    result_ = reconciler_.reconcile(world_.key, world_.source.get_token());
    static_cast<void>(world_.events.flush(world_.source.get_token()));
  }
  void form() { world_.form(1); }
  void ask(const Json& spec) {
    world_.ask_for(1, spec);
    static_cast<void>(world_.pass());
  }
  [[nodiscard]] std::vector<Json> jobs() const { return world_.kube.all(resources::jobs); }
  [[nodiscard]] std::vector<Json> backups() const {
    return world_.kube.all(resources::aspen_backups);
  }
  // Its Job's controller and its pod.
  void end_job(const std::string& name, const char* condition, const std::string& last_words) {
    Json job = world_.kube.get(resources::jobs, {"blue", name});
    ASSERT_FALSE(job.is_null()) << name;
    job["status"]["conditions"] = Json::array({{{"type", condition}, {"status", "True"}}});
    world_.kube.put(resources::jobs, job);
    end_pod(name, last_words);
  }
  void end_pod(const std::string& job, const std::string& last_words) {
    const Json ended = {{"finishedAt", "2031-04-01T03:00:09Z"}, {"message", last_words}};
    put_pod(job, {{"containerStatuses", Json::array({{{"state", {{"terminated", ended}}}}})}});
  }
  void put_pod(const std::string& job, const Json& status) {
    const std::string uid =
        text_field(world_.kube.get(resources::jobs, {"blue", job}), {"metadata", "uid"});
    Json labels = plan::client_labels(world_.cluster(), "backup");
    labels["job-name"] = job;
    const Json metadata = {
        {"namespace", "blue"},
        {"name", job + "-x"},
        {"labels", labels},
        {"creationTimestamp", in(0)},
        {"ownerReferences", Json::array({{{"uid", uid}, {"controller", true}}})}};
    world_.kube.put(resources::pods, {{"metadata", metadata}, {"status", status}});
  }
  [[nodiscard]] std::string in(std::int64_t seconds) const {
    return time_text(world_.clock.wall().ns / 1'000'000'000 + seconds);
  }
  void request(const std::string& name, const Json& annotations = Json::object()) {
    world_.kube.put(
        resources::aspen_backups,
        {{"metadata", {{"namespace", "blue"}, {"name", name}, {"annotations", annotations}}},
         {"spec", {{"cluster", "c"}}}});
  }

  PassWorld world_;
  BackupReconciler reconciler_{world_.ports(), world_.defaults, 1};
  VolumeJobReconciler volume_jobs_{world_.ports(), world_.defaults};
  ReconcileResult result_;
};

TEST_F(BackupReconcilerTest, AScheduleMakesABackupFromItsTimeToItsReport) {
  form();
  ask({{"backup", {{"schedule", "@daily"}, {"to", backup_volume}}}});
  reconcile();
  ASSERT_EQ(backups().size(), 1U);
  const std::string name = text_field(backups().front(), {"metadata", "name"});
  reconcile();
  ASSERT_EQ(jobs().size(), 1U);
  reconcile();
  EXPECT_EQ(text_field(backups().front(), {"status", "phase"}), "Running");
  end_job(name, "Complete", R"({"file": "/backups/blue/c/f.db", "revision": 7})");
  reconcile();
  EXPECT_EQ(text_field(backups().front(), {"status", "phase"}), "Succeeded");
  EXPECT_EQ(number_field(backups().front(), {"status", "revision"}), 7);
  EXPECT_EQ(world_.events_of("BackupSucceeded").size(), 1U);
  EXPECT_EQ(world_.cluster().backups.file, "/backups/blue/c/f.db");
  reconcile();
  EXPECT_TRUE(jobs().empty()) << "its report is written down";
  world_.kube.forget_calls();
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
  // What the pass over the members writes leaves it alone.
  world_.set_waiting(0, "ImagePullBackOff", "no");
  static_cast<void>(world_.pass());
  EXPECT_EQ(world_.cluster().backups.revision, 7);
}

TEST_F(BackupReconcilerTest, AFailureIsToldInTheWordsOfItsPod) {
  form();
  ask({{"backup", {{"schedule", "@daily"}, {"to", backup_volume}}}});
  reconcile();
  reconcile();
  end_job(text_field(backups().front(), {"metadata", "name"}), "Failed", "aspenctl: no room\n");
  reconcile();
  EXPECT_EQ(text_field(backups().front(), {"status", "phase"}), "Failed");
  EXPECT_EQ(text_field(backups().front(), {"status", "message"}), "aspenctl: no room");
  EXPECT_EQ(world_.events_of("BackupFailed").size(), 1U);
}

TEST_F(BackupReconcilerTest, ACopyWithoutStatusGetsItsResultBackAndDoesNotRun) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  request("one");
  reconcile();
  end_job("one", "Complete", R"({"file": "f.db", "restorable_from": "2026-01-01T00:00:00Z",
                                 "restorable_until": "2026-01-02T00:00:00Z"})");
  for (int i = 0; i < 2; ++i) reconcile();
  EXPECT_EQ(time_text(world_.cluster().backups.restorable_from), "2026-01-01T00:00:00Z");
  EXPECT_EQ(time_text(world_.cluster().backups.restorable_until), "2026-01-02T00:00:00Z");
  const Json saved = backups().front();
  world_.kube.erase(resources::aspen_backups, {"blue", "one"});
  request("one", saved.at("metadata").at("annotations"));
  reconcile();
  EXPECT_TRUE(jobs().empty());
  EXPECT_EQ(backups().front().at("status"), saved.at("status"));
  request("two", saved.at("metadata").at("annotations"));
  reconcile();
  EXPECT_EQ(jobs().size(), 1U) << "a copy under another name is a new request";
}

TEST_F(BackupReconcilerTest, AStuckPodIsReportedAndReplacedWhenTheSpecificationIsCorrected) {
  form();
  ask({{"backup", {{"to", {{"claim", "misspelt"}}}}}});
  request("one");
  reconcile();
  put_pod("one", Json::parse(R"({"phase": "Pending", "conditions": [
      {"type": "PodScheduled", "status": "False", "message": "misspelt not found"}]})"));
  world_.clock.advance(std::chrono::seconds(20));
  reconcile();
  EXPECT_TRUE(has(world_.cluster().backups.message, "misspelt not found"));
  EXPECT_EQ(world_.events_of("BackupsFailing").size(), 1U);
  ask({{"backup", {{"to", backup_volume}}}});
  for (int i = 0; i < 2; ++i) reconcile();
  EXPECT_FALSE(has(jobs().at(0).dump(), "misspelt"));
}

TEST_F(BackupReconcilerTest, AJobThatCannotBeCreatedFailsItsBackupWithTheReason) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  request("one");
  refuse(world_, "/jobs", 403, "exceeded quota");
  reconcile();
  world_.clock.advance(std::chrono::seconds(plan::job_start_seconds_max));
  reconcile();
  EXPECT_EQ(text_field(backups().front(), {"status", "phase"}), "Failed");
  EXPECT_TRUE(has(text_field(backups().front(), {"status", "message"}), "exceeded quota"));
}

TEST_F(BackupReconcilerTest, ASidecarDoesNotKeepABackupFromFinishing) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  request("one");
  reconcile();
  put_pod("one", Json::parse(R"({"phase": "Running", "containerStatuses": [{"name": "a-proxy"},
      {"name": "aspenctl", "state": {"terminated": {"exitCode": 0}}}]})"));
  reconcile();
  EXPECT_EQ(text_field(backups().front(), {"status", "phase"}), "Succeeded");
}

TEST_F(BackupReconcilerTest, TheWindowFollowsContinuousBackupAndItsErrorsAreReported) {
  form();
  ask({{"backup", {{"to", backup_volume}, {"changes", true}}}});
  reconcile();
  Json pod = world_.kube.get(resources::deployments, {"blue", "c-changes"})["spec"]["template"];
  pod["metadata"].update({{"namespace", "blue"}, {"name", "follower"}});
  pod["status"]["conditions"] = Json::array({{{"type", "Ready"}, {"status", "True"}}});
  world_.kube.put(resources::pods, pod);
  const std::string saved = in(-5);
  std::string log = in(-5) + R"( {"revision":7,"until":")" + saved + "\"}\n";
  world_.kube.fault = [&log](const KubeRequest& call) -> std::optional<Result<KubeReply>> {
    if (!call.path.ends_with("/follower/log")) return std::nullopt;
    return KubeReply{200, log};
  };
  reconcile();
  EXPECT_EQ(time_text(world_.cluster().backups.restorable_until), saved);
  log += in(30) + R"( {"reason":"retrying","error":"AccessDenied"})" + "\n";
  world_.clock.advance(std::chrono::seconds(31));
  reconcile();
  EXPECT_TRUE(has(world_.cluster().backups.message, saved + ": AccessDenied"));
  world_.clock.advance(std::chrono::seconds(120));
  reconcile();
  EXPECT_EQ(world_.cluster().backups.message, "");
}

TEST_F(BackupReconcilerTest, TheFirstFailedAttemptOfARestoreIsReportedInFieldNames) {
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  for (int i = 0; i < 2; ++i) reconcile();
  end_pod("c-restore", "A restore is possible up to --revision 7 or --until noon");
  for (int i = 0; i < 2; ++i) reconcile();
  static_cast<void>(world_.pass());
  EXPECT_TRUE(has(world_.condition("Degraded").message,
                  "spec.bootstrap.backup.revision 7 or spec.bootstrap.backup.until noon"));
  EXPECT_EQ(jobs().size(), 1U) << "it goes on trying";
}

TEST_F(BackupReconcilerTest, ALostStatusStartsNoRestoreBesideMembersThatHaveData) {
  world_.form(3);
  world_.kube.erase(resources::claims, {"blue", "data-c-0"});
  world_.ask_for(3, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  Json resource = world_.kube.get(resources::aspen_clusters, world_.key);
  resource.erase("status");
  world_.kube.put(resources::aspen_clusters, resource);
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_TRUE(world_.kube.get(resources::claims, {"blue", "data-c-0"}).is_null());
  EXPECT_TRUE(jobs().empty());
}

TEST_F(BackupReconcilerTest, TheRestoreJobOfAFormerClusterProvesNothing) {
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  for (int i = 0; i < 2; ++i) reconcile();
  end_job("c-restore", "Complete", "{}");
  Json job = jobs().at(0);
  job.at("metadata").erase("ownerReferences");
  world_.kube.put(resources::jobs, job);
  reconcile();
  EXPECT_TRUE(jobs().empty());
  EXPECT_FALSE(has(world_.kube.get(resources::claims, {"blue", "data-c-0"}).dump(), "done"));
}

TEST_F(BackupReconcilerTest, AFinishedRestoreCountsOnlyForItsOwnRequest) {
  const auto restore = [this](const char* name) {
    world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}, {"name", name}}}}}});
    for (int i = 0; i < 2; ++i) reconcile();
    static_cast<void>(world_.pass());
  };
  restore("one.db");
  end_job("c-restore", "Complete", "{}");
  restore("two.db");
  EXPECT_EQ(world_.condition("Degraded").reason, "VolumesExist");
  EXPECT_TRUE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
  restore("one.db");
  EXPECT_FALSE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
}

TEST_F(BackupReconcilerTest, ABackupWithoutItsClusterWaitsAndSaysSo) {
  world_.kube.put(resources::aspen_backups, {{"metadata", {{"namespace", "blue"}, {"name", "one"}}},
                                             {"spec", {{"cluster", "c"}, {"to", backup_volume}}}});
  reconcile();
  EXPECT_NE(text_field(backups().front(), {"status", "message"}).find("no AspenCluster c"),
            std::string::npos);
  form();
  reconcile();
  EXPECT_EQ(jobs().size(), 1U);
}

TEST_F(BackupReconcilerTest, AClusterBeginsWithABackup) {
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  static_cast<void>(world_.pass());
  EXPECT_TRUE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
  reconcile();
  const NamespacedName claim{"blue", "data-c-0"};
  ASSERT_FALSE(world_.kube.get(resources::claims, claim).is_null());
  reconcile();
  ASSERT_EQ(jobs().size(), 1U);
  // What is wrong is said, and tried anew.
  end_job("c-restore", "Failed", "aspenctl: there is no backup");
  reconcile();
  static_cast<void>(world_.pass());
  EXPECT_TRUE(has(world_.condition("Degraded").message, "there is no backup"));
  reconcile();
  EXPECT_TRUE(jobs().empty());
  reconcile();
  end_job("c-restore", "Complete", "{}");
  reconcile();
  static_cast<void>(world_.pass());
  EXPECT_FALSE(world_.kube.get(resources::stateful_sets, world_.key).is_null());
  EXPECT_EQ(world_.condition("Degraded").status, api::Truth::no);
  reconcile();
  EXPECT_TRUE(jobs().empty()) << "its pod would keep the claim from ever ending";
}

TEST_F(BackupReconcilerTest, ChangesAreKeptByOnePodForAsLongAsThatIsWanted) {
  form();
  const Json wish = {{"to", backup_volume}, {"changes", true}};
  ask({{"backup", wish}});
  reconcile();
  const NamespacedName name{"blue", "c-changes"};
  Json deployment = world_.kube.get(resources::deployments, name);
  ASSERT_FALSE(deployment.is_null());
  EXPECT_EQ(text_field(deployment, {"spec", "strategy", "type"}), "Recreate");
  EXPECT_TRUE(has(deployment.dump(), R"("backup","follow","/backups/blue/c")"));
  world_.kube.forget_calls();
  for (int i = 0; i < 3; ++i) reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
  deployment["status"]["conditions"] =
      Json::array({{{"type", "Available"},
                    {"status", "False"},
                    {"lastTransitionTime", "2020-01-01T00:00:00Z"}}});
  world_.kube.put(resources::deployments, deployment);
  reconcile();
  EXPECT_TRUE(has(world_.cluster().backups.message, "Deployment c-changes"));
  ask({{"backup", wish}, {"hibernated", true}});
  reconcile();
  EXPECT_TRUE(world_.kube.get(resources::deployments, name).is_null());
  EXPECT_EQ(world_.cluster().backups.message, "");
}

TEST_F(BackupReconcilerTest, AnotherWishEndsTheJobOfTheFormerOne) {
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  for (int i = 0; i < 3; ++i) reconcile();
  const Json first = jobs().at(0);
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", {{"claim", "others"}}}}}}}});
  reconcile();
  reconcile();
  ASSERT_EQ(jobs().size(), 1U);
  EXPECT_NE(jobs().front(), first);
  EXPECT_NE(jobs().front().dump().find("others"), std::string::npos);
}

TEST_F(BackupReconcilerTest, ListsNothingAndSetsATimerOnlyForWhatNoEventAnnounces) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  reconcile();
  EXPECT_EQ(result_.again, Duration());
  request("one");
  for (int i = 0; i < 2; ++i) reconcile();
  world_.look();
  world_.kube.forget_calls();
  EXPECT_EQ(reconciler_.reconcile(world_.key, {}).again, job_recheck);
  EXPECT_EQ(world_.kube.lists(), 0);
}

TEST_F(BackupReconcilerTest, ACacheThatLagsStartsNoSecondJob) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  request("one");
  reconcile();
  world_.kube.forget_calls();
  EXPECT_TRUE(reconciler_.reconcile(world_.key, {}).suspended);
  EXPECT_TRUE(world_.kube.writes().empty());
}

// Three clusters, c, d and e, share one slot.
class BackupSlotTest : public BackupReconcilerTest {
 protected:
  BackupSlotTest() {
    form();
    ask({{"backup", {{"to", backup_volume}}}});
  }
  void add_cluster(const std::string& name, const char* schedule = nullptr) {
    Json other = world_.kube.get(resources::aspen_clusters, world_.key);
    other["metadata"] = {{"namespace", "blue"}, {"name", name}};
    if (schedule != nullptr) other["spec"]["backup"]["schedule"] = schedule;
    world_.kube.put(resources::aspen_clusters, other);
    if (schedule != nullptr) return;
    world_.kube.put(resources::aspen_backups,
                    {{"metadata", {{"namespace", "blue"}, {"name", "of-" + name}}},
                     {"spec", {{"cluster", name}}}});
  }
  void settle(const std::string& cluster) {
    for (int i = 0; i < 3; ++i) {
      world_.look();
      static_cast<void>(reconciler_.reconcile({"blue", cluster}, {}));
    }
  }
};

TEST_F(BackupSlotTest, AWaitingClusterGoesBeforeTheHoldersNextBackup) {
  add_cluster("d");
  request("a");
  settle("c");
  settle("d");
  EXPECT_EQ(jobs().size(), 1U);
  EXPECT_TRUE(has(text_field(backups().back(), {"status", "message"}), "other clusters"));
  request("b");
  end_job("a", "Failed", "no store");
  settle("c");
  ASSERT_EQ(world_.woken.size(), 1U);
  EXPECT_EQ(world_.woken.at(0).name.name, "d");
  settle("d");
  EXPECT_FALSE(world_.kube.get(resources::jobs, {"blue", "of-d"}).is_null());
  EXPECT_TRUE(world_.kube.get(resources::jobs, {"blue", "b"}).is_null());
}

TEST_F(BackupSlotTest, AScheduleKeepsItsPlaceInTheQueue) {
  request("a");
  settle("c");
  add_cluster("d", "* * * * *");
  settle("d");
  add_cluster("e");
  settle("e");
  world_.clock.advance(std::chrono::minutes(2));
  settle("d");
  end_job("a", "Complete", "{}");
  settle("c");
  ASSERT_EQ(world_.woken.size(), 1U);
  EXPECT_EQ(world_.woken.at(0).name.name, "d");
}

TEST_F(BackupReconcilerTest, TwoBackupsOfAClusterRunOneAfterTheOther) {
  form();
  ask({{"backup", {{"to", backup_volume}}}});
  request("a");
  request("b");
  for (int i = 0; i < 3; ++i) reconcile();
  ASSERT_EQ(jobs().size(), 1U);
  end_job("a", "Complete", "{}");
  for (int i = 0; i < 3; ++i) reconcile();
  ASSERT_EQ(jobs().size(), 1U);
  EXPECT_EQ(namespaced_name(jobs().front()).name, "b");
}

TEST_F(BackupReconcilerTest, WritesNothingWithoutTheLease) {
  world_.ask_for(1, {{"bootstrap", {{"backup", {{"from", backup_volume}}}}}});
  request("one");
  world_.leads = false;
  reconcile();
  EXPECT_TRUE(world_.kube.writes().empty()) << world_.kube.writes().front();
  EXPECT_GT(result_.again, Duration(0));
}

}  // namespace
}  // namespace aspen::control
