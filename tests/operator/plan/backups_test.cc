// Which backup is due, what is started, and what is said of it.
#include "operator/plan/backups.h"

#include <gtest/gtest.h>

#include "node/base/timestamp.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/ownership.h"
#include "operator/plan/standby.h"
#include "operator/plan/takeover.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

using api::Backup;
using api::BackupPhase;

constexpr std::int64_t hour = 3600;

// A cluster `c` that serves, with a backup each night at three, at one o'clock after that.
class BackupsTest : public testing::Test {
 protected:
  BackupsTest() {
    cluster_.name = "c";
    cluster_.space = "blue";
    cluster_.uid = "u";
    cluster_.spec.backup = api::BackupWish{"0 3 * * *", 2, {{}, "volume", ""}};
    cluster_.status.conditions.push_back({"Available", api::Truth::yes, "x", "", 0, 0});
    for (const char* const role : {"Leader", "Voter", "Learner"}) {
      api::MemberStatus member;
      member.name = "c-" + std::to_string(cluster_.status.members.size());
      member.role = role;
      member.ready = true;
      cluster_.status.members.push_back(member);
    }
  }

  Backup& add(const std::string& name, BackupPhase phase, std::int64_t started_at = 0) {
    Backup backup;
    backup.name = name;
    backup.space = cluster_.space;
    backup.uid = "uid-" + name;
    backup.cluster = cluster_.name;
    backup.status.phase = phase;
    backup.status.started_at = started_at;
    backups_.push_back(backup);
    return backups_.back();
  }
  BackupPlan plan() { return plan_backups({cluster_, now_, backups_, jobs_, {}, zone_}); }

  template <class Step>
  std::vector<Step> steps(const BackupPlan& plan) {
    std::vector<Step> found;
    for (const BackupStep& step : plan.steps) {
      if (const auto* const one = std::get_if<Step>(&step)) found.push_back(*one);
    }
    return found;
  }

  api::Cluster cluster_;
  std::int64_t now_ = parse_time("2031-04-02T01:00:00Z").value();
  const std::int64_t due_ = now_ - 22 * hour;
  std::vector<Backup> backups_;
  std::map<std::string, BackupJob> jobs_;
  UtcOffset zone_;
};

TEST_F(BackupsTest, TheFirstOneIsMadeAtOnceAndTheOthersWhenTheyAreDue) {
  BackupPlan first = plan();
  ASSERT_EQ(steps<MakeBackup>(first).size(), 1U);
  EXPECT_EQ(steps<MakeBackup>(first).front().name, "c-203104010300");
  EXPECT_EQ(first.record.scheduled_at, due_);
  cluster_.backups = first.record;
  EXPECT_TRUE(plan().steps.empty());
  now_ = due_ + 24 * hour;
  EXPECT_EQ(steps<MakeBackup>(plan()).front().name, "c-203104020300");
}

TEST_F(BackupsTest, NothingIsBegunWhileTheClusterDoesNotServe) {
  add("now", BackupPhase::pending);
  cluster_.status.conditions.front().status = api::Truth::no;
  const BackupPlan silent = plan();
  EXPECT_TRUE(steps<MakeBackup>(silent).empty());
  EXPECT_TRUE(steps<StartJob>(silent).empty());
  EXPECT_EQ(silent.record.scheduled_at, 0) << "it is made up for later";
  EXPECT_NE(steps<TellBackup>(silent).front().backup.status.message, "");
}

TEST_F(BackupsTest, OneIsMadeAtATimeAndItsReportIsTold) {
  cluster_.backups.scheduled_at = due_;
  add("one", BackupPhase::pending);
  add("two", BackupPhase::pending);
  ASSERT_EQ(steps<StartJob>(plan()).size(), 1U);
  EXPECT_EQ(steps<StartJob>(plan()).front().backup.name, "one");
  jobs_["one"] = {BackupJob::State::running, "job", ""};
  EXPECT_TRUE(steps<StartJob>(plan()).empty());
  jobs_["one"] = {BackupJob::State::succeeded, "job",
                  R"({"file": "/backups/f.db", "revision": 7, "member": "c-2", "state_bytes": 9})"};
  const BackupPlan ended = plan();
  const Backup told = steps<TellBackup>(ended).front().backup;
  EXPECT_EQ(told.status.phase, BackupPhase::succeeded);
  EXPECT_EQ(told.status.file, "/backups/f.db");
  EXPECT_EQ(told.status.revision, 7);
  EXPECT_EQ(ended.record.file, "/backups/f.db");
  EXPECT_EQ(steps<StartJob>(ended).front().backup.name, "two");
  // Its Job goes when that is written.
  backups_.front() = told;
  ASSERT_EQ(steps<RemoveJob>(plan()).size(), 1U);
  EXPECT_EQ(steps<RemoveJob>(plan()).front().name, "one");
}

TEST_F(BackupsTest, AFailureIsToldInTheWordsOfItsPodAndStays) {
  cluster_.backups.scheduled_at = due_;
  add("one", BackupPhase::running, due_);
  jobs_["one"] = {BackupJob::State::failed, "job", "aspenctl: NoSuchBucket"};
  const Backup told = steps<TellBackup>(plan()).front().backup;
  EXPECT_EQ(told.status.phase, BackupPhase::failed);
  EXPECT_EQ(told.status.message, "aspenctl: NoSuchBucket");
  backups_.front() = told;
  EXPECT_TRUE(plan().steps.empty()) << "its log is of use";
}

TEST_F(BackupsTest, WhatIsLateIsCountedFromItsTime) {
  cluster_.backups.scheduled_at = due_;
  cluster_.backups.succeeded_at = due_ + 10;
  EXPECT_EQ(plan().late_since, 0);
  now_ = due_ + 50 * hour;
  EXPECT_EQ(plan().late_since, due_ + 24 * hour);
  cluster_.spec.hibernated = true;
  EXPECT_EQ(plan().late_since, 0) << "it changes nothing";
  cluster_.spec.hibernated = false;
  cluster_.backups.succeeded_at = 0;  // never any
  add("c-203104010300", BackupPhase::failed, due_ + 10);
  EXPECT_EQ(plan().late_since, due_ + 24 * hour);
}

TEST_F(BackupsTest, WhatWasRemovedIsForgottenAndOtherPlacesAreLeftAlone) {
  cluster_.backups.scheduled_at = due_;
  for (int i = 0; i < 4; ++i) add("b" + std::to_string(i), BackupPhase::succeeded, due_ - i * hour);
  add("elsewhere", BackupPhase::succeeded, due_ - 99 * hour).to = api::BackupPlace{{}, "v", "x"};
  const auto removed = steps<RemoveBackup>(plan());
  ASSERT_EQ(removed.size(), 2U);
  EXPECT_EQ(removed.front().name, "b2");
  EXPECT_EQ(removed.back().name, "b3");
}

TEST_F(BackupsTest, AScheduleThatIsWrongIsSaid) {
  cluster_.spec.backup->schedule = "0 0 30 2 *";
  EXPECT_NE(plan().record.message.find("spec.backup.schedule"), std::string::npos);
  EXPECT_TRUE(plan().steps.empty());
}

TEST_F(BackupsTest, AnUnknownTimeZoneIsReportedAndRaisesTheAlert) {
  cluster_.spec.backup->time_zone = "Asia/Tokyo";
  cluster_.backups.succeeded_at = due_;
  EXPECT_NE(plan().record.message.find("spec.backup.timeZone"), std::string::npos);
  EXPECT_EQ(plan().late_since, due_);
  zone_ = [](std::int64_t) { return 9 * hour; };
  EXPECT_EQ(steps<MakeBackup>(plan()).at(0).name, "c-203104011800");
}

TEST_F(BackupsTest, MissedRunsAreSkipped) {
  cluster_.backups.scheduled_at = due_;
  for (const char* const name : {"c-203103300300", "c-203103310300", "c-203104010300"}) {
    add(name, BackupPhase::pending);
  }
  add("c-203103301234", BackupPhase::pending);  // the schedule did not make it
  const BackupPlan next = plan();
  ASSERT_EQ(steps<RemoveBackup>(next).size(), 2U);
  EXPECT_EQ(steps<RemoveBackup>(next).back().name, "c-203103310300");
  EXPECT_EQ(steps<StartJob>(next).at(0).backup.name, "c-203104010300");
}

TEST_F(BackupsTest, ABurstOfRequestsSharesOneBackup) {
  cluster_.backups.scheduled_at = due_;
  add("first", BackupPhase::succeeded, now_ - 10).status.file = "f.db";
  for (const char* const name : {"a", "b", "c"})
    add(name, BackupPhase::pending).created_at = now_ - 11;
  add("later", BackupPhase::pending).created_at = now_ - 10;
  const BackupPlan next = plan();
  ASSERT_EQ(steps<TellBackup>(next).size(), 3U);
  for (const TellBackup& told : steps<TellBackup>(next)) EXPECT_EQ(told.backup.status.file, "f.db");
  EXPECT_EQ(steps<StartJob>(next).at(0).backup.name, "later");
  EXPECT_TRUE(steps<RemoveBackup>(next).empty()) << "one file is fewer than keep";
}

TEST_F(BackupsTest, KeepForKeepsYoungBackupsAndADeclaredRequestStays) {
  cluster_.backups.scheduled_at = due_;
  cluster_.spec.backup->keep_for_seconds = 3 * hour + 1;
  for (int i = 0; i < 6; ++i) add("b" + std::to_string(i), BackupPhase::succeeded, due_ - i * hour);
  backups_.back().declared = true;
  ASSERT_EQ(steps<RemoveBackup>(plan()).size(), 1U);
  EXPECT_EQ(steps<RemoveBackup>(plan()).front().name, "b4");
  EXPECT_EQ(steps<TellBackup>(plan()).at(0).backup.status.message,
            "retention has deleted this backup");
}

TEST_F(BackupsTest, APodThatCannotStartIsReportedAndHasADeadline) {
  cluster_.backups.scheduled_at = due_;
  add("typo", BackupPhase::running, now_ - 20).to = api::BackupPlace{{}, "misspelt", ""};
  add("next", BackupPhase::pending);
  jobs_["typo"] = {BackupJob::State::running, "job", "", now_ - 20, now_ - 20, "no claim misspelt"};
  EXPECT_EQ(steps<TellBackup>(plan()).at(0).backup.status.message,
            "its pod cannot start: no claim misspelt");
  EXPECT_EQ(steps<StartJob>(plan()).at(0).backup.name, "next");
  backups_.back().to = backups_.front().to;
  EXPECT_TRUE(steps<StartJob>(plan()).empty()) << "stuck Jobs would pile up and run in a burst";
  now_ += job_start_seconds_max;
  backups_.front() = steps<TellBackup>(plan()).at(0).backup;
  EXPECT_EQ(backups_.front().status.phase, BackupPhase::failed);
  EXPECT_EQ(steps<RemoveJob>(plan()).at(0).name, "typo");
}

TEST_F(BackupsTest, AForeignLocationFailsAtOnceAndNamesTheFields) {
  cluster_.backups.scheduled_at = due_;
  cluster_.status.cluster_id = "00000000000000c2";
  add("former", BackupPhase::succeeded, due_).status.cluster_id = "00000000000000c1";
  add("one", BackupPhase::running, now_);
  jobs_["one"] = {BackupJob::State::running, "job", "aspenctl: any words"};
  jobs_["one"].reason = Reason::foreign_location;
  const BackupPlan next = plan();
  EXPECT_EQ(steps<TellBackup>(next).at(0).backup.status.phase, BackupPhase::failed);
  EXPECT_NE(next.record.message.find("spec.bootstrap.backup.from"), std::string::npos);
  EXPECT_NE(next.record.message.find("spec.backup.to.path"), std::string::npos);
  EXPECT_EQ(next.record.succeeded_at, 0) << "this cluster has no backup";
}

TEST_F(BackupsTest, TheBackupsOfAnAncestorStayUntilTheTakeoverNamesThisCluster) {
  cluster_.spec.backup->keep = 1;
  cluster_.status.cluster_id = "00000000000000c2";
  add("former", BackupPhase::succeeded, due_).status.cluster_id = "00000000000000c1";
  const Backup own = add("own", BackupPhase::succeeded, now_);
  const auto passes = [&](const char* flag) {
    return backup_job(cluster_, own, {"aspen/node", "9"}).dump().find(flag) != std::string::npos;
  };
  for (const char* id : {"", "00000000000000c1", "00000000000000c2"}) {
    cluster_.spec.backup->take_over = id;
    const bool declared = id == cluster_.status.cluster_id;
    EXPECT_EQ(passes("--take-over"), declared);
    EXPECT_EQ(steps<RemoveBackup>(plan()).size(), declared ? 1U : 0U);
  }
}

// Its aspenctl would delete the backups of the cluster that this one was restored from.
TEST_F(BackupsTest, NoJobRunsAnImageOfAnUnsupportedRelease) {
  add("one", BackupPhase::pending);
  cluster_.spec.image = "own/node:1";
  cluster_.status.version = "0.3.0";
  EXPECT_TRUE(steps<StartJob>(plan()).empty());
  cluster_.status.version = "0.5.0";
  EXPECT_EQ(steps<StartJob>(plan()).size(), 1U);
}

// ---- the Jobs

TEST_F(BackupsTest, ARestoreCanChooseItsCluster) {
  cluster_.spec.restore =
      api::decode_restore_wish({{"from", {{"claim", "b"}}}, {"clusterId", "00000000000000c1"}})
          .value();
  const std::string job = restore_job(cluster_, {"aspen/node", "9"}).dump();
  EXPECT_NE(job.find(R"("--cluster-id","00000000000000c1")"), std::string::npos);
}

TEST_F(BackupsTest, NewFlagsAndVariablesArePassedOnlyWhenTheirFieldsAreSet) {
  const Backup backup = add("one", BackupPhase::pending);
  const auto job_of = [&](const char* wish) {
    cluster_.spec.backup = api::decode_backup_wish(api::Json::parse(wish)).value();
    return backup_job(cluster_, backup, {"aspen/node", "9"}).dump();
  };
  const std::string plain = job_of(R"({"to": {"s3": {"bucket": "b", "secret": "s"}}})");
  const std::string full = job_of(R"({"keepFor": "1d1s", "to": {"serviceAccountName": "irsa",
      "s3": {"bucket": "b", "caSecret": "ca", "addressingStyle": "Virtual"}}})");
  for (const char* const part :
       {R"("--keep-for","86401s")", R"("serviceAccountName":"irsa")", R"("secretName":"ca")",
        R"("AWS_S3_ADDRESSING_STYLE","value":"virtual")",
        R"("AWS_CA_BUNDLE","value":"/etc/aspen/store-ca/ca.crt")"}) {
    EXPECT_NE(full.find(part), std::string::npos) << part;
    EXPECT_EQ(plain.find(part), std::string::npos) << part;
  }
  EXPECT_EQ(full.find("envFrom"), std::string::npos);
  EXPECT_NE(plain.find(R"("mountPath":"/tmp")"), std::string::npos);
}

TEST_F(BackupsTest, EveryPodGetsThePlacementLabelsAndAnnotations) {
  cluster_.spec.pod_labels = {{"team", "kv"}};
  cluster_.spec.pod_annotations = {{"mesh", "off"}};
  cluster_.spec.placement.spread = api::Json::parse(R"([{"topologyKey": "rack"}])");
  cluster_.spec.placement.affinity = api::Json::parse(R"({"nodeAffinity": {"x": 1},
      "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"labelSelector": {"matchLabels": {"app": "noisy"}}},
        {"labelSelector": {"matchLabels": {"app.kubernetes.io/component": "node"}}},
        {"labelSelector": {"matchExpressions": [
          {"key": "team", "operator": "In", "values": ["kv"]}]}}
      ]}})");
  cluster_.spec.restore = api::RestoreWish{{{}, "volume", ""}, ""};
  cluster_.spec.recovery = api::RecoveryWish{"c-1", "00000000000000c1"};
  cluster_.spec.etcd = api::TakeoverWish{{"etcd:2379"}, ""};
  const Defaults defaults{"aspen/node", "9"};
  for (const api::Json& object :
       {backup_job(cluster_, add("one", BackupPhase::pending), defaults),
        changes_deployment(cluster_, defaults), restore_job(cluster_, defaults),
        recovery_job(cluster_, defaults), takeover_job(cluster_, defaults)}) {
    api::Json pod = object.at("spec").at("template");
    EXPECT_EQ(pod["metadata"]["labels"]["team"], "kv");
    EXPECT_EQ(pod["metadata"]["annotations"]["mesh"], "off");
    EXPECT_EQ(pod["spec"]["topologySpreadConstraints"][0]["topologyKey"], "rack");
    EXPECT_EQ(pod["spec"]["affinity"]["nodeAffinity"]["x"], 1);
    EXPECT_EQ(pod["spec"]["affinity"]["podAntiAffinity"].front().dump(),
              R"([{"labelSelector":{"matchLabels":{"app":"noisy"}}}])");
  }
}

TEST_F(BackupsTest, AJobAsksLearnersFirstAndTheLeaderLast) {
  const api::Json job = backup_job(cluster_, add("one", BackupPhase::pending), {"aspen/node", "9"});
  const api::Json& container = job.at("spec").at("template").at("spec").at("containers").at(0);
  const std::string arguments = container.at("args").dump();
  EXPECT_LT(arguments.find("c-2."), arguments.find("c-1."));
  EXPECT_LT(arguments.find("c-1."), arguments.find("c-0."));
  EXPECT_NE(arguments.find(R"("/backups/blue/c")"), std::string::npos) << arguments;
  EXPECT_NE(arguments.find(R"("--keep","2")"), std::string::npos) << arguments;
  EXPECT_EQ(container.at("image"), "aspen/node:9");
  EXPECT_FALSE(job.at("metadata").at("labels").contains("aspen.io/cluster"));
}

TEST_F(BackupsTest, WhatGoesElsewhereIsKept) {
  Backup& backup = add("one", BackupPhase::pending);
  backup.to = api::BackupPlace{api::BackupPlace::Bucket{"b", "http://s", "r", "who"}, "", "p"};
  const api::Json job = backup_job(cluster_, backup, {"aspen/node", "9"});
  const std::string text = job.dump();
  EXPECT_NE(text.find("s3://b/p"), std::string::npos);
  EXPECT_EQ(text.find("--keep"), std::string::npos);
  EXPECT_NE(text.find(R"("secretRef":{"name":"who"})"), std::string::npos) << text;
}

TEST_F(BackupsTest, ARecoveredClusterAsksForTheTakeoverAndKeepsItsWindow) {
  cluster_.status.cluster_id = "00000000000000b2";
  cluster_.spec.recovery = api::RecoveryWish{"c-0", "00000000000000b1"};
  const std::string advice = "set spec.backup.takeOver to 00000000000000b2";
  EXPECT_TRUE(plan().record.message.ends_with(advice));
  cluster_.spec.recovery.reset();
  for (const int age : {2, 1}) {
    Backup::Status& status = add(std::to_string(age), BackupPhase::succeeded, now_ - age).status;
    status.cluster_id = age == 2 ? "00000000000000b1" : "00000000000000b2";
    status.file = "/backups/blue/c/aspen.db";
    status.restorable_from = now_ - age * hour;
  }
  EXPECT_TRUE(plan().record.message.ends_with(advice));
  EXPECT_EQ(plan().record.restorable_from, now_ - 2 * hour);
  cluster_.spec.backup->to.path = "elsewhere";
  EXPECT_EQ(plan().record.message, "");
  cluster_.spec.backup->to.path.clear();
  cluster_.spec.backup->take_over = cluster_.status.cluster_id;
  EXPECT_EQ(plan().record.message, "");
  EXPECT_EQ(plan().record.restorable_from, now_ - hour);
}

// ---- a cluster that begins with a backup

class RestoreTest : public testing::Test {
 protected:
  RestoreTest() {
    facts_.cluster.space = "blue";
    facts_.cluster.spec.restore = api::RestoreWish{{{}, "volume", ""}, ""};
  }
  void set_claim(const std::string& restore) {
    Claim claim;
    claim.name = "data-c-0";
    claim.restore = restore;
    facts_.claims[0] = claim;
  }
  Facts facts_ = Sample::asked_for(3).facts;
};

TEST_F(RestoreTest, NothingIsMadeBeforeTheDataIsThere) {
  EXPECT_EQ(name_of(plan::plan(facts_).step), "Nothing");
  set_claim("wanted");
  EXPECT_EQ(plan::plan(facts_).status.operation->step, "Restoring");
  set_claim("failed: no such bucket");
  const Plan failed = plan::plan(facts_);
  EXPECT_EQ(name_of(failed.step), "Nothing");
  EXPECT_EQ(failed.status.condition("Degraded")->reason, "RestoreFailed");
  set_claim("done: {}");
  facts_.claims[0].origin = bootstrap_request(facts_.cluster);
  // The disk is asked for its cluster.
  EXPECT_EQ(name_of(plan::plan(facts_).step), "SetReplicas");
}

TEST_F(RestoreTest, VolumesOfAFormerClusterAreNotPassedOver) {
  set_claim("");
  const Plan plan = plan::plan(facts_);
  EXPECT_EQ(name_of(plan.step), "Nothing");
  EXPECT_EQ(plan.status.condition("Degraded")->reason, "VolumesExist");
}

TEST_F(RestoreTest, AClusterThatHasDataIsNotTouched) {
  facts_.cluster.status.cluster_id = "00000000000000c1";
  EXPECT_EQ(name_of(plan::plan(facts_).step), "SetReplicas");
}

TEST_F(BackupsTest, ClustersWithOneScheduleStartSpreadOverFiveMinutes) {
  cluster_.backups.scheduled_at = due_;
  const std::int64_t next = due_ + 24 * hour;
  for (const std::uint64_t spread : {0U, 299U, 420U}) {
    const std::int64_t start = next + static_cast<std::int64_t>(spread % 300);
    BackupFacts facts{cluster_, start - 1, {}, {}};
    facts.spread = spread;
    EXPECT_TRUE(plan_backups(facts).steps.empty());
    EXPECT_EQ(plan_backups(facts).next_run, start);
    facts.now = start;
    EXPECT_EQ(steps<MakeBackup>(plan_backups(facts)).at(0).name, "c-203104020300");
  }
}

TEST_F(BackupsTest, APromotionInTheLocationSupersedesOnlyThatTimelinesPrimary) {
  cluster_.backups.scheduled_at = due_;
  cluster_.standby = {ClusterRole::primary, 1, "a1"};
  add("one", BackupPhase::running, now_);
  jobs_["one"] = {BackupJob::State::running, "job", "cluster 2 was promoted after revision 7"};
  jobs_["one"].reason = Reason::foreign_location;
  cluster_.backups = plan().record;
  EXPECT_TRUE(is_superseded(cluster_));
  cluster_.standby.role = ClusterRole::demoted;
  EXPECT_FALSE(is_superseded(cluster_));
  cluster_.standby = {ClusterRole::primary, 3, "a3"};
  EXPECT_FALSE(is_superseded(cluster_));
}

TEST_F(BackupsTest, HelperPodsTakeResourcesAndEnvironmentFromTheSpec) {
  const auto container = [this] {
    return changes_deployment(cluster_, {"node", "1"})["spec"]["template"]["spec"]["containers"][0];
  };
  EXPECT_FALSE(container()["resources"]["limits"].contains("cpu"));
  cluster_.spec.resources["limits"]["cpu"] = 8;
  EXPECT_EQ(container()["resources"]["limits"]["cpu"], "1000m");
  cluster_.spec.resources["limits"]["cpu"] = "0.25";
  EXPECT_EQ(container()["resources"]["limits"]["cpu"], "250m");
  api::HelperPods& helpers = cluster_.spec.helper_pods;
  helpers.resources["limits"]["memory"] = "2Gi";
  cluster_.spec.backup->to.encryption_secret = "key";
  helpers.env = api::Json::parse(R"([{"name": "HTTPS_PROXY"}, {"name": "ASPEN_BACKUP_KEY_FILE"}])");
  EXPECT_EQ(container()["resources"], helpers.resources);
  EXPECT_EQ(container()["env"].back(), helpers.env[0]);
}

}  // namespace
}  // namespace aspen::plan
