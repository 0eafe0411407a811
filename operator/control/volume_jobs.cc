// BackupReconciler's part for Jobs on a member's volume: a restore, and recovery from quorum loss.
#include <algorithm>

#include "operator/control/backup_reconciler.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"

namespace aspen::control {

// An annotation of the claim records the outcome, which ClusterReconciler waits for or reports.
void BackupReconciler::restore(const api::Cluster& cluster, const Listing& listing,
                               const std::stop_token& stop) {
  const bool begun = !cluster.status.cluster_id.empty() || cluster.status.is("Initialized");
  const NamespacedName job{cluster.space, plan::restore_job_name(cluster)};
  if (begun) return delete_job(job, listing, stop);
  if (!cluster.spec.restore || cluster.spec.paused) return;
  const std::string subject = "restore of " + cluster.space + "/" + cluster.name;
  const Json wanted = plan::restored_claim(cluster, defaults_);
  const NamespacedName name{cluster.space, text_field(wanted, {"metadata", "name"})};
  const ApiResult<Json> claim = ports_.api.get(resources::claims, name, stop);
  if (!claim) {
    const bool missing = claim.error().kind == ApiErrorKind::not_found;
    // Safety: the status may be lost, and the first member's claim in the middle of a replacement.
    if (missing && may_have_data(cluster, name.name, stop)) return;
    busy_ = busy_ || missing;
    const ApiResult<void> done = missing ? made(ports_.api.create(resources::claims, wanted, stop))
                                         : ApiResult<void>(tl::unexpected(claim.error()));
    return log_error(subject, done ? "" : to_string(done.error()));
  }
  const std::string state =
      text_field(*claim, {"metadata", "annotations", plan::restore_annotation});
  if (state.starts_with(plan::restore_done)) return delete_job(job, listing, stop);
  if (state.empty()) return;
  if (!listing.jobs.contains(job) && may_have_data(cluster, name.name, stop)) return;
  run_volume_job({subject, name, plan::restore_annotation, state,
                  plan::restore_job(cluster, defaults_), cluster.uid},
                 listing, stop);
}

bool BackupReconciler::may_have_data(const api::Cluster& cluster, const std::string& own,
                                     const std::stop_token& stop) {
  const Selection members{cluster.space, std::string(cluster_label) + "=" + cluster.name, {}};
  const auto claims = ports_.api.list(resources::claims, members, stop);
  const auto workloads = ports_.api.list(resources::stateful_sets, members, stop);
  if (!claims || !workloads || !workloads->items.empty()) return true;
  return std::ranges::any_of(claims->items, [&own](const Json& claim) {
    const std::string name = text_field(claim, {"metadata", "name"});
    return name.starts_with("data-") && name != own;
  });
}

void BackupReconciler::recover(const api::Cluster& cluster, const Listing& listing,
                               const std::stop_token& stop) {
  const auto& operation = cluster.status.operation;
  const bool wanted = operation && operation->step == plan::recovery_job_stage;
  if (!wanted) return delete_job({cluster.space, plan::recovery_job_name(cluster)}, listing, stop);
  if (!cluster.spec.recovery || cluster.spec.paused) return;
  const std::string subject = "recovery of " + cluster.space + "/" + cluster.name;
  const NamespacedName name{cluster.space, plan::recovery_claim_name(cluster)};
  const ApiResult<Json> claim = ports_.api.get(resources::claims, name, stop);
  if (!claim) return log_error(subject, to_string(claim.error()));
  const std::string state =
      text_field(*claim, {"metadata", "annotations", plan::recovery_annotation});
  if (plan::is_recovered(cluster, state)) return;
  run_volume_job({subject, name, plan::recovery_annotation, state,
                  plan::recovery_job(cluster, defaults_), cluster.uid},
                 listing, stop);
}

// The claim has recorded the outcome, and the Job's pod would block the deletion of the claim.
void BackupReconciler::delete_job(const NamespacedName& name, const Listing& listing,
                                  const std::stop_token& stop) {
  const auto job = listing.jobs.find(name);
  if (job == listing.jobs.end()) return;
  const ApiResult<void> removed = gone(ports_.api.remove(
      resources::jobs, name, {text_field(job->second, {"metadata", "uid"})}, stop));
  log_error("Job " + to_string(name), removed ? "" : to_string(removed.error()));
}

void BackupReconciler::mark_claim(const VolumeJob& work, const std::string& state,
                                  const std::stop_token& stop) {
  if (state == work.state) return;
  Patch patch;
  patch.body["metadata"]["annotations"][work.annotation] = state;
  const ApiResult<Json> written = ports_.api.patch(resources::claims, work.claim, patch, stop);
  log_error(work.subject, written ? "" : to_string(written.error()));
}

void BackupReconciler::run_volume_job(const VolumeJob& work, const Listing& listing,
                                      const std::stop_token& stop) {
  busy_ = busy_ || !work.state.starts_with("failed");
  const auto job = listing.jobs.find(namespaced_name(work.job));
  if (job == listing.jobs.end()) {
    const ApiResult<void> done = made(ports_.api.create(resources::jobs, work.job, stop));
    if (!done) mark_claim(work, "failed: it cannot be created: " + to_string(done.error()), stop);
    return;
  }
  const std::optional<plan::BackupJob> seen = observe_job(job->second, stop);
  if (!seen) return;
  // A Job of a former cluster of this name did not work on this volume.
  const bool own = is_controlled_by(job->second, work.owner);
  const bool outdated = !own || wish_hash(job->second) != wish_hash(work.job);
  const bool runs = seen->state == plan::BackupJob::State::running;
  const bool succeeded = own && seen->state == plan::BackupJob::State::succeeded;
  // The first failed attempt is reported while the Job still retries.
  const std::string why =
      plan::in_field_names(seen->trouble(now()), seen->reason, "spec.bootstrap.backup.from");
  const std::string after =
      succeeded ? plan::restore_done + (": " + seen->report) : "failed: " + why;
  // What a Job has written stays on the volume, even if the specification has changed since.
  const bool reportable = succeeded || (!outdated && !(runs && why.empty()));
  if (reportable && after != work.state) return mark_claim(work, after, stop);
  if (runs && !outdated) return;
  // The failure is recorded. The next Job may have a corrected spec, or find what was missing.
  const ApiResult<void> removed =
      gone(ports_.api.remove(resources::jobs, job->first, {seen->uid}, stop));
  log_error(work.subject, removed ? "" : to_string(removed.error()));
}

}  // namespace aspen::control
