#include "operator/control/volume_job_reconciler.h"

#include <algorithm>

#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"
#include "operator/plan/ownership.h"

namespace aspen::control {
namespace {

struct VolumeJob {
  const char* subject;  // for the log
  std::string claim;
  const char* annotation;  // of the claim; it records the outcome
  std::string state;       // the annotation's current value
  Json job;
};

class VolumeJobPass {
 public:
  VolumeJobPass(ClusterJobs& jobs, const api::Cluster& cluster, const plan::Defaults& defaults)
      : jobs_(jobs), api_(jobs.api()), cluster_(cluster), defaults_(defaults) {}

  // Returns whether a Job is wanted.
  bool run() {
    restore();
    recover();
    return busy_;
  }

 private:
  void restore() {
    const bool begun = !cluster_.status.cluster_id.empty() || cluster_.status.is("Initialized");
    const std::string job = plan::restore_job_name(cluster_);
    if (begun) return delete_job(job);
    if (!cluster_.spec.restore || cluster_.spec.paused) return;
    const Json wanted = plan::restored_claim(cluster_, defaults_);
    const std::string name = text_field(wanted, {"metadata", "name"});
    const ApiResult<Json> claim = api_.get(resources::claims, name);
    if (!claim && claim.error().kind == ApiErrorKind::not_found) {
      // Safety: the status may be lost, and the first member's claim in the middle of a
      // replacement.
      if (!may_have_data(name))
        jobs_.check("restore", made(api_.create(resources::claims, wanted)));
      return;
    }
    if (!jobs_.check("restore", claim)) return;
    const std::string state = annotation_of(*claim, plan::restore_annotation);
    if (state.starts_with(plan::restore_done)) return delete_job(job);
    const bool leaves =
        observe_claim(*claim).terminating || is_owned_by_another(*claim, cluster_.uid);
    if (leaves) return delete_job(job);
    if (state.empty() || (api_.seen(resources::jobs, job) == nullptr && may_have_data(name)))
      return;
    run_job(
        {"restore", name, plan::restore_annotation, state, plan::restore_job(cluster_, defaults_)});
  }

  // Whether the cluster has a StatefulSet or a claim other than `own`, or that is unknown.
  bool may_have_data(const std::string& own) {
    const Selection members{{}, std::string(cluster_label) + "=" + cluster_.name, {}};
    const auto claims = api_.list(resources::claims, members);
    const auto workloads = api_.list(resources::stateful_sets, members);
    if (!jobs_.check("claims", claims) || !jobs_.check("StatefulSets", workloads) ||
        !workloads->items.empty())
      return true;
    return std::ranges::any_of(claims->items, [&own](const Json& claim) {
      const std::string name = text_field(claim, {"metadata", "name"});
      return name.starts_with("data-") && name != own;
    });
  }

  void recover() {
    const auto& operation = cluster_.status.operation;
    const bool wanted = operation && operation->step == plan::recovery_job_stage;
    if (!wanted) return delete_job(plan::recovery_job_name(cluster_));
    if (!cluster_.spec.recovery || cluster_.spec.paused) return;
    const std::string name = plan::recovery_claim_name(cluster_);
    const ApiResult<Json> claim = api_.get(resources::claims, name);
    if (!jobs_.check("recovery", claim)) return;
    const std::string state = annotation_of(*claim, plan::recovery_annotation);
    if (plan::is_recovered(cluster_, state)) return;
    run_job({"recovery", name, plan::recovery_annotation, state,
             plan::recovery_job(cluster_, defaults_)});
  }

  // Its pod would block the deletion of the claim. The Job of an AspenBackup may have the same
  // name.
  void delete_job(const std::string& name) {
    const Object job = api_.seen(resources::jobs, name);
    if (job == nullptr || controller_of(*job).starts_with(api::backup_kind)) return;
    jobs_.check("Job " + name, gone(api_.remove(resources::jobs, name, {uid_of(*job)})));
  }

  void mark_claim(const VolumeJob& work, const std::string& state, const std::string& origin = {}) {
    if (state == work.state) return;
    Patch patch;
    if (!origin.empty()) patch.body["metadata"]["annotations"][plan::origin_annotation] = origin;
    patch.body["metadata"]["annotations"][work.annotation] = state;
    jobs_.check(work.subject, api_.patch(resources::claims, work.claim, patch));
  }

  void run_job(const VolumeJob& work) {
    busy_ = true;
    const std::string name = namespaced_name(work.job).name;
    const Object job = api_.seen(resources::jobs, name);
    if (job == nullptr) {
      const ApiResult<void> done = made(api_.create(resources::jobs, work.job));
      if (!done) mark_claim(work, "failed: it cannot be created: " + to_string(done.error()));
      return;
    }
    const std::optional<plan::BackupJob> seen = jobs_.observe(*job);
    if (!seen) return;
    // A Job of a former cluster of this name did not work on this volume.
    const bool own = is_controlled_by(*job, cluster_.uid);
    const bool outdated = !own || wish_hash(*job) != wish_hash(work.job);
    const bool runs = seen->state == plan::BackupJob::State::running;
    const bool succeeded = own && seen->state == plan::BackupJob::State::succeeded;
    // The first failed attempt is reported while the Job still retries.
    const std::string why = plan::in_field_names(seen->trouble(jobs_.now()), seen->reason,
                                                 "spec.bootstrap.backup.from");
    const std::string after =
        succeeded ? plan::restore_done + (": " + seen->report) : "failed: " + why;
    // What a Job has written stays on the volume, even if the specification has changed since.
    const bool reportable = succeeded || (!outdated && !(runs && why.empty()));
    const std::string origin = succeeded ? annotation_of(*job, plan::origin_annotation) : "";
    if (reportable && after != work.state) return mark_claim(work, after, origin);
    // The failure is recorded. The next Job may have a corrected spec, or find what was missing.
    if (!runs || outdated)
      jobs_.check(work.subject, gone(api_.remove(resources::jobs, name, {seen->uid})));
  }

  ClusterJobs& jobs_;
  ClusterApi& api_;
  const api::Cluster& cluster_;
  const plan::Defaults& defaults_;
  bool busy_ = false;
};

}  // namespace

ReconcileResult VolumeJobReconciler::reconcile(const NamespacedName& key,
                                               const std::stop_token& stop) {
  if (!records_.of(key).own_writes.shown(ports_.clock.now()))
    return ReconcileResult::suspend(caches_follow);
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(key);
  if (resource == nullptr) {
    records_.forget(key);
    return {};
  }
  const auto cluster = api::decode_cluster(*resource);
  if (!cluster || cluster->deleting) return {};  // ClusterReconciler reports it
  if (!ports_.leads()) return {true, job_recheck};
  ClusterJobs jobs(ports_, key, records_.of(key), stop);
  const bool busy = VolumeJobPass(jobs, *cluster, defaults_).run();
  return {jobs.failed(), busy ? job_recheck : Duration()};
}

}  // namespace aspen::control
