// BackupReconciler's part for continuous backup: its Deployment, and what its pod reports.
#include <algorithm>

#include "operator/control/backup_reconciler.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"

namespace aspen::control {

plan::ChangeLog BackupReconciler::reconcile_follower(const api::Cluster& cluster,
                                                     const Listing& listing,
                                                     const std::stop_token& stop) {
  const NamespacedName name{cluster.space, plan::changes_name(cluster)};
  const auto present = listing.followers.find(name);
  const bool exists = present != listing.followers.end();
  const auto& backup = cluster.spec.backup;
  // A hibernated or uninitialized cluster has no changes to follow.
  const bool wanted = backup && backup->changes && !cluster.spec.hibernated;
  if (cluster.spec.paused || !cluster.status.is("Initialized") || (!wanted && !exists)) return {};
  const std::string subject = "Deployment " + to_string(name);
  if (!wanted) {
    const std::string uid = text_field(present->second, {"metadata", "uid"});
    const auto removed = gone(ports_.api.remove(resources::deployments, name, {uid}, stop));
    log_error(subject, removed ? "" : to_string(removed.error()));
    return {};
  }
  const Json object = plan::changes_deployment(cluster, defaults_);
  if (!exists || wish_hash(present->second) != wish_hash(object)) {
    const ApiResult<Json> applied = ports_.api.apply(resources::deployments, object, stop);
    log_error(subject, applied ? "" : to_string(applied.error()));
    if (applied) return {};
    const std::int64_t formed = cluster.status.condition("Initialized")->transition;
    return {std::max(formed, cluster.backups.restorable_until), 0, to_string(applied.error())};
  }
  constexpr std::int64_t follower_poll_seconds = 30;
  FollowerState& seen = followers_[text_field(present->second, {"metadata", "uid"})];
  if (now() - seen.at >= follower_poll_seconds) {
    seen = {now(), observe_follower(cluster, present->second, stop)};
  }
  plan::ChangeLog log = seen.log;
  const Json* const available = condition_in(present->second, "Available");
  if (available == nullptr || text_field(*available, {"status"}) == "True") return log;
  constexpr std::int64_t restart_seconds = 120;
  const std::int64_t since =
      api::from_timestamp(text_field(*available, {"lastTransitionTime"})).value_or(0);
  if (log.lost_since == 0 && now() - since > restart_seconds) log.lost_since = since;
  return log;
}

// The Deployment is available also while its pod retries a store, and between two crashes.
plan::ChangeLog BackupReconciler::observe_follower(const api::Cluster& cluster,
                                                   const Json& deployment,
                                                   const std::stop_token& stop) {
  const std::string selector =
      std::string(plan::changes_selector) + ",app.kubernetes.io/instance=" + cluster.name;
  const std::vector<Json> pods =
      ports_.api.list(resources::pods, {cluster.space, selector, {}}, stop)
          .value_or(ObjectList())
          .items;
  const auto running =
      std::ranges::find_if(pods, [](const Json& pod) { return observe_pod(pod).ready; });
  plan::ChangeLog log;
  if (running != pods.end()) {
    const auto tail = ports_.api.log_tail(namespaced_name(*running), plan::client_container, stop);
    log_error(
        "log of " + cluster.space + "/" + plan::changes_name(cluster),
        tail ? ""
             : "cannot read the continuous backup's log, so restorableUntil does not advance: " +
                   to_string(tail.error()));
    log = read_change_log(tail.value_or(""), now());
  } else if (const Json* const pending = pending_pod(pods)) {
    if (now() - creation_time(*pending) >= plan::job_stuck_seconds) {
      log.error = waiting_reason(*pending);
      if (log.error.empty()) log.error = latest_warning(*pending, stop);
    }
  } else if (const Json* const refused = condition_that_holds(deployment, "ReplicaFailure")) {
    log.error = text_field(*refused, {"message"});
  } else {
    const JobMessage message = newest_message(pods);
    log.error = message.text;
    log.reason = message.reason;
  }
  if (log.error.empty()) return log;
  const std::int64_t saved = cluster.backups.restorable_until;
  return {saved != 0 ? saved : creation_time(deployment), 0, log.error, log.reason};
}

}  // namespace aspen::control
