#include "operator/control/continuous_backup.h"

#include <algorithm>

#include "node/base/timestamp.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/standby.h"

namespace aspen::control {
namespace {

// The Deployment is available also while its pod retries a store, and between two crashes.
plan::ChangeLog observe_follower(ClusterJobs& jobs, const api::Cluster& cluster,
                                 const Json& deployment) {
  const std::vector<Json> pods = jobs.pods_of("changes");
  const auto running =
      std::ranges::find_if(pods, [](const Json& pod) { return observe_pod(pod).ready; });
  plan::ChangeLog log;
  if (running != pods.end()) {
    const auto tail = jobs.api().log_tail(namespaced_name(*running).name, plan::client_container);
    jobs.log_error(
        "log of " + plan::changes_name(cluster),
        tail ? ""
             : "cannot read the continuous backup's log, so restorableUntil does not advance: " +
                   to_string(tail.error()));
    log = read_change_log(tail.value_or(""), jobs.now());
  } else if (std::string obstacle = jobs.start_obstacle(deployment, pods); !obstacle.empty()) {
    log.error = std::move(obstacle);
  } else {
    const JobMessage message = newest_message(pods);
    log.error = message.text;
    log.reason = message.reason;
  }
  if (log.error.empty()) return log;
  const std::int64_t saved = cluster.backups.restorable_until;
  return {saved != 0 ? saved : creation_time(deployment), 0, log.error, log.reason};
}

}  // namespace

plan::ChangeLog ContinuousBackup::reconcile(ClusterJobs& jobs, const api::Cluster& cluster,
                                            const plan::Defaults& defaults) {
  const std::string name = plan::changes_name(cluster);
  const Object present = jobs.api().seen(resources::deployments, name);
  const auto& backup = cluster.spec.backup;
  // A hibernated or uninitialized cluster has no changes to follow, and a standby none of its own.
  const bool standby = plan::may_be_standby(cluster);
  if (standby && !cluster.standby.role) return {};
  const bool wanted = backup && backup->changes && !cluster.spec.hibernated && !standby;
  if (cluster.spec.paused || !cluster.status.is("Initialized") || (!wanted && !present)) return {};
  const std::string uid = present ? uid_of(*present) : "";
  if (!wanted) {
    jobs.check("Deployment " + name, gone(jobs.api().remove(resources::deployments, name, {uid})));
    return {};
  }
  const Json object = plan::changes_deployment(cluster, defaults);
  if (!present || wish_hash(*present) != wish_hash(object)) {
    const ApiResult<Json> applied = jobs.api().apply(resources::deployments, object);
    if (jobs.check("Deployment " + name, applied)) return {};
    const std::int64_t formed = cluster.status.condition("Initialized")->transition;
    return {std::max(formed, cluster.backups.restorable_until), 0, to_string(applied.error())};
  }
  if (uid != deployment_uid_ || jobs.now() - observed_at_ >= report_seconds) {
    deployment_uid_ = uid;
    observed_at_ = jobs.now();
    log_ = observe_follower(jobs, cluster, *present);
  }
  plan::ChangeLog log = log_;
  const Json* const available = condition_of(*present, "Available");
  if (available == nullptr || text_field(*available, {"status"}) == "True") return log;
  constexpr std::int64_t restart_seconds = 120;
  const std::int64_t since = parse_time(text_field(*available, {"lastTransitionTime"})).value_or(0);
  if (log.lost_since == 0 && jobs.now() - since > restart_seconds) log.lost_since = since;
  return log;
}

}  // namespace aspen::control
