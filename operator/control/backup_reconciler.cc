#include "operator/control/backup_reconciler.h"

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

#include "node/base/checksum.h"
#include "node/base/limits.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"

namespace aspen::control {

namespace {

// Timers do not follow the wall clock when it is set.
constexpr std::int64_t schedule_wait_seconds_max = 600;

std::vector<MetricSpec> backup_gauges(const NamespacedName& cluster) {
  const std::vector<std::pair<std::string, std::string>> labels{{"namespace", cluster.space},
                                                                {"name", cluster.name}};
  return {
      {"aspen_operator_backup_last_success_timestamp_seconds",
       "Start time of the cluster's latest successful backup, or 0 if there is none.", labels},
      {"aspen_operator_backup_due_timestamp_seconds",
       "Time at which the cluster's outstanding scheduled backup became due, or 0 if none is due.",
       labels}};
}

std::vector<api::Backup> backups_of(const ClusterApi& api) {
  std::vector<api::Backup> backups;
  for (const Object& object : api.all_seen(resources::aspen_backups)) {
    // The schema rejects malformed ones.
    if (auto backup = api::decode_backup(*object)) backups.push_back(*std::move(backup));
  }
  return backups;
}

// These backups stay pending: `kubectl apply` of a folder may create the cluster a moment later.
void report_orphans(ClusterJobs& jobs) {
  for (api::Backup& backup : backups_of(jobs.api())) {
    const std::string why = "there is no AspenCluster " + backup.cluster + " in this namespace";
    if (backup.status.phase != api::BackupPhase::pending ||
        std::exchange(backup.status.message, why) == why)
      continue;
    jobs.check("status", patch_status(jobs.api(), resources::aspen_backups, backup.name,
                                      api::encode(backup.status)));
  }
}

template <class Step>
bool has_step(const plan::BackupPlan& plan) {
  return std::ranges::any_of(plan.steps,
                             [](const auto& step) { return std::holds_alternative<Step>(step); });
}

}  // namespace

class BackupReconciler::BackupPass {
 public:
  BackupPass(BackupReconciler& owner, ClusterJobs& jobs, const api::Cluster& cluster,
             const Json& resource)
      : owner_(owner),
        ports_(owner.ports_),
        key_{cluster.space, cluster.name},
        record_(owner.records_.of(key_)),
        jobs_(jobs),
        api_(jobs.api()),
        cluster_(cluster),
        resource_(resource),
        facts_{cluster, jobs.now(), backups_of(jobs.api()), {}} {}

  ReconcileResult run() {
    if (!observe()) return {true, {}};
    const plan::BackupPlan plan = plan_within_limit();
    for (const plan::BackupStep& step : plan.steps) {
      if (!ports_.leads() || !jobs_.check("backups", execute(step))) return {true, {}};
    }
    write_cluster_status(plan.record);
    owner_.export_metrics(key_, plan);
    return {jobs_.failed(), wait_after(plan)};
  }

 private:
  // False if a Job cannot be observed.
  bool observe() {
    const auto& wish = cluster_.spec.backup;
    facts_.changes = record_.continuous.reconcile(jobs_, cluster_, owner_.defaults_);
    if (wish && !wish->time_zone.empty() && ports_.time_zones)
      facts_.zone = ports_.time_zones(wish->time_zone);
    facts_.spread = checksum64(to_string(key_));
    std::erase_if(record_.refused, [this](const auto& each) {
      return std::ranges::count(facts_.backups, each.first, &api::Backup::uid) == 0;
    });
    return std::ranges::all_of(facts_.backups, [this](const api::Backup& backup) {
      record_result(backup);
      return add_job(backup);
    });
  }

  // A slot serves one Job. A Job whose pod cannot start takes none.
  plan::BackupPlan plan_within_limit() {
    plan::BackupPlan plan = plan::plan_backups(facts_);
    const bool starts = has_step<plan::StartJob>(plan);
    if (plan.running && !starts) {
      owner_.slots_.occupy(key_);
      record_.slot_used = true;
      return plan;
    }
    // A scheduled backup that replaces a waiting one keeps its place in the queue.
    if (record_.slot_used || !(starts || has_step<plan::MakeBackup>(plan)))
      owner_.release_slot(key_);
    record_.slot_used = starts && owner_.slots_.acquire(key_);
    facts_.may_start = record_.slot_used;
    return starts && !facts_.may_start ? plan::plan_backups(facts_) : plan;
  }

  [[nodiscard]] Duration wait_after(const plan::BackupPlan& plan) const {
    const bool has_job = std::ranges::any_of(facts_.backups, [this](const api::Backup& backup) {
      return !backup.finished() && facts_.jobs.contains(backup.name);
    });
    if (has_job || has_step<plan::StartJob>(plan)) return job_recheck;
    std::int64_t seconds =
        plan.next_run == 0
            ? 0
            : std::clamp<std::int64_t>(plan.next_run - facts_.now, 1, schedule_wait_seconds_max);
    if (cluster_.spec.backup && cluster_.spec.backup->changes &&
        (seconds == 0 || seconds > ContinuousBackup::report_seconds))
      seconds = ContinuousBackup::report_seconds;
    return std::chrono::seconds(seconds);
  }

  // Adds the backup's Job to the facts, if it has one. False: it cannot be observed.
  bool add_job(const api::Backup& backup) {
    const bool startable =
        (backup.to || cluster_.spec.backup) && !cluster_.spec.paused && cluster_.status.may_serve();
    const Object job = api_.seen(resources::jobs, backup.name);
    const bool exists = job != nullptr && is_controlled_by(*job, backup.uid);
    if (exists || backup.finished() || backup.result || !startable)
      record_.refused.erase(backup.uid);
    if (!exists) {
      if (!record_.refused.contains(backup.uid)) return true;
      plan::BackupJob refused = record_.refused.at(backup.uid);
      start_job(backup);
      // If the Job was created now, it stands in for this reconcile.
      if (!record_.refused.contains(backup.uid)) refused = {};
      facts_.jobs[backup.name] = std::move(refused);
      return true;
    }
    // The pods of a Job that was seen to end are not read again.
    if (backup.finished() && (condition_that_holds(*job, "Failed") != nullptr ||
                              condition_that_holds(*job, "Complete") != nullptr)) {
      facts_.jobs[backup.name] = observe_backup_job(*job, {});
      return true;
    }
    std::optional<plan::BackupJob> seen = jobs_.observe(*job);
    if (!seen) return false;
    seen->outdated =
        startable && seen->stuck(facts_.now) &&
        wish_hash(*job) != wish_hash(plan::backup_job(cluster_, backup, owner_.defaults_));
    facts_.jobs[backup.name] = *std::move(seen);
    return true;
  }

  // A Job that cannot be created counts as one whose pod cannot start.
  void start_job(const api::Backup& backup) {
    const ApiResult<Json> created =
        api_.create(resources::jobs, plan::backup_job(cluster_, backup, owner_.defaults_));
    if (created) {
      record_.refused.erase(backup.uid);
      return;
    }
    plan::BackupJob& refused = record_.refused[backup.uid];
    if (refused.waiting_since == 0) refused.waiting_since = facts_.now;
    refused.obstacle = "the Job cannot be created: " + to_string(created.error());
  }

  // A failure is only logged: the backup has finished, and the next pass tries again.
  void record_result(const api::Backup& backup) {
    if (!backup.finished() || backup.result) return;
    Patch patch;
    patch.body["metadata"] = {
        {"uid", backup.uid},
        {"annotations", {{api::result_annotation, api::encode_result(backup)}}}};
    const bool written = api_.patch(resources::aspen_backups, backup.name, patch).has_value();
    jobs_.log_error("results", written ? ""
                                       : "cannot annotate a finished AspenBackup with its result; "
                                         "a copy of it would run again");
  }

  void write_cluster_status(const api::BackupRecord& record) {
    if (record == cluster_.backups) return;
    const auto written = patch_status(api_, resources::aspen_clusters, cluster_.name,
                                      {{"backup", api::encode(record)}});
    if (!jobs_.check("status", written) || record.message.empty() ||
        record.message == cluster_.backups.message)
      return;
    ports_.events.record({EventType::warning, "BackupsFailing", "Backup", record.message,
                          ObjectReference::of(resource_)});
  }

  ApiResult<void> execute(const plan::BackupStep& step) {
    if (const auto* const make = std::get_if<plan::MakeBackup>(&step)) {
      const Json object = {{"apiVersion", api::group_version},
                           {"kind", api::backup_kind},
                           {"metadata", {{"name", make->name}, {"namespace", cluster_.space}}},
                           {"spec", {{"cluster", cluster_.name}}}};
      return made(api_.create(resources::aspen_backups, object));
    }
    if (const auto* const start = std::get_if<plan::StartJob>(&step)) {
      start_job(start->backup);
      return {};
    }
    if (const auto* const update = std::get_if<plan::TellBackup>(&step)) {
      const api::Backup& backup = update->backup;
      record_result(backup);
      ApiResult<void> written =
          patch_status(api_, resources::aspen_backups, backup.name, api::encode(backup.status));
      if (written && !backup.result && backup.finished()) record_event(backup);
      return written;
    }
    if (const auto* const job = std::get_if<plan::RemoveJob>(&step)) {
      // One that was refused has no uid.
      return job->uid.empty() ? ApiResult<void>()
                              : gone(api_.remove(resources::jobs, job->name, {job->uid}));
    }
    const auto& backup = std::get<plan::RemoveBackup>(step);
    return gone(api_.remove(resources::aspen_backups, backup.name, {backup.uid}));
  }

  void record_event(const api::Backup& backup) {
    const api::Backup::Status& status = backup.status;
    const ObjectReference cluster = ObjectReference::of(resource_);
    if (status.phase == api::BackupPhase::failed) {
      return ports_.events.record({EventType::warning, "BackupFailed", "Backup",
                                   backup.name + ": " + status.message, cluster});
    }
    const std::string note =
        backup.name + ": " + status.file + " at revision " + std::to_string(status.revision);
    ports_.events.record({EventType::normal, "BackupSucceeded", "Backup", note, cluster});
  }

  BackupReconciler& owner_;
  const ReconcilerPorts& ports_;
  const NamespacedName key_;
  Record& record_;
  ClusterJobs& jobs_;
  ClusterApi& api_;
  const api::Cluster& cluster_;
  const Json& resource_;
  plan::BackupFacts facts_;
};

ReconcileResult BackupReconciler::reconcile(const NamespacedName& key,
                                            const std::stop_token& stop) {
  std::call_once(counted_, [this] { count_running_jobs(); });
  if (!ports_.leads()) return {true, job_recheck};
  ClusterJobs::Memory& memory = records_.of(key).memory;
  // A cache that lacks the last status would start a finished backup again.
  if (!memory.own_writes.shown(ports_.clock.now())) return ReconcileResult::suspend(caches_follow);
  ClusterJobs jobs(ports_, key, memory, stop);
  const Object resource = jobs.api().seen(resources::aspen_clusters, key.name);
  if (resource == nullptr) {
    report_orphans(jobs);
  } else if (const auto cluster = api::decode_cluster(*resource); cluster && !cluster->deleting) {
    return BackupPass(*this, jobs, *cluster, *resource).run();
  }
  forget(key);
  return {jobs.failed(), {}};
}

void BackupReconciler::count_running_jobs() {
  for (const PackedObject& packed : ports_.caches.store(resources::jobs).all()) {
    const Object job = packed.unpack();
    if (!controller_of(*job).starts_with(api::backup_kind) ||
        number_field(*job, {"status", "active"}).value_or(0) == 0)
      continue;
    slots_.occupy(packed.cluster());
    ports_.wake({WorkKind::backups, packed.cluster()}, Priority::resumed);
  }
}

void BackupReconciler::release_slot(const NamespacedName& key) {
  for (const NamespacedName& next : slots_.release(key))
    ports_.wake({WorkKind::backups, next}, Priority::resumed);
}

void BackupReconciler::forget(const NamespacedName& key) {
  release_slot(key);
  if (records_.of(key).measured) {
    for (const MetricSpec& spec : backup_gauges(key)) ports_.telemetry.forget(spec);
    --measured_;
  }
  records_.forget(key);
}

void BackupReconciler::export_metrics(const NamespacedName& key, const plan::BackupPlan& plan) {
  bool& measured = records_.of(key).measured;
  if (!measured && measured_ >= limits::clusters_measured_max) return;
  if (!std::exchange(measured, true)) ++measured_;
  const std::vector<MetricSpec> specs = backup_gauges(key);
  ports_.telemetry.gauge(specs[0]).set(static_cast<double>(plan.record.succeeded_at));
  ports_.telemetry.gauge(specs[1]).set(static_cast<double>(plan.late_since));
}

}  // namespace aspen::control
