#include "operator/control/cluster_jobs.h"

#include <utility>

#include "operator/control/claims.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"

namespace aspen::control {

ClusterJobs::ClusterJobs(const ReconcilerPorts& ports, const NamespacedName& cluster,
                         Memory& memory, const std::stop_token& stop)
    : ports_(ports),
      cluster_(cluster),
      errors_(memory.errors),
      api_({ports.api, ports.caches, ports.clock}, cluster, memory.own_writes, stop) {}

void ClusterJobs::log_error(const std::string& subject, const std::string& error) {
  if (errors_.is_new(subject, error))
    ports_.log.warn("backups", error, {{"cluster", to_string(cluster_)}, {"about", subject}});
}

std::vector<Json> ClusterJobs::pods_of(const char* component) const {
  std::vector<Json> pods;
  for (const Object& pod : api_.all_seen(resources::job_pods)) {
    if (text_field(*pod, {"metadata", "labels", "app.kubernetes.io/component"}) == component)
      pods.push_back(*pod);
  }
  return pods;
}

std::string ClusterJobs::latest_warning(const Json& object) {
  return newest_refusal(events_about(api_, uid_of(object)), now());
}

std::string ClusterJobs::start_obstacle(const Json& owner, const std::vector<Json>& pods) {
  if (const Json* const refused = condition_that_holds(owner, "ReplicaFailure"))
    return text_field(*refused, {"message"});
  const Json* const waiting = pods.empty() ? &owner : pending_pod(pods);
  if (waiting == nullptr || now() - creation_time(*waiting) < plan::job_stuck_seconds) return "";
  const std::string reason = pods.empty() ? "" : waiting_reason(*waiting);
  return reason.empty() ? latest_warning(*waiting) : reason;
}

std::optional<plan::BackupJob> ClusterJobs::observe(const Json& job) {
  std::vector<Json> pods = pods_of("backup");
  if (condition_that_holds(job, "Complete") != nullptr ||
      condition_that_holds(job, "Failed") != nullptr) {
    // The cache may not have the pod's report yet.
    auto listed = api_.list(resources::pods, {{}, "job-name=" + namespaced_name(job).name, {}});
    if (!check("pods", listed)) return std::nullopt;
    pods = std::move(listed->items);
  }
  // The pods of a former Job of this name may not be gone yet.
  const std::string uid = uid_of(job);
  if (uid.empty()) return std::nullopt;
  std::erase_if(pods, [&uid](const Json& pod) { return !is_controlled_by(pod, uid); });
  plan::BackupJob out = observe_backup_job(job, pods);
  if (out.stuck(now())) out.obstacle = start_obstacle(job, pods);
  return out;
}

ApiResult<void> patch_status(ClusterApi& api, const ApiResource& resource, const std::string& name,
                             Json status) {
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", std::move(status)}};
  const ApiResult<Json> written = api.patch(resource, name, patch);
  if (written || written.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected(written.error());
}

}  // namespace aspen::control
