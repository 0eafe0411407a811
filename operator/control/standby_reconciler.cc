#include "operator/control/standby_reconciler.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "node/base/assert.h"
#include "operator/control/job_words.h"
#include "operator/control/member_targets.h"
#include "operator/control/migration_reconciler.h"
#include "operator/control/observe.h"
#include "operator/plan/standby.h"

namespace aspen::control {

class StandbyReconciler::StandbyPass {
 public:
  StandbyPass(StandbyReconciler& owner, ClusterJobs& jobs, const api::Cluster& cluster,
              const Json& resource)
      : owner_(owner),
        ports_(owner.ports_),
        jobs_(jobs),
        cluster_(cluster),
        reference_(ObjectReference::of(resource)) {}

  ReconcileResult run() {
    if (cluster_.spec.hibernated) reconcile_follower(false);
    const auto targets = member_targets(ports_.caches, cluster_);
    if (cluster_.spec.hibernated || !targets || !cluster_.status.may_serve())
      return {jobs_.failed(), {}};
    if (may_await_fence(*targets)) return {false, job_recheck};
    RoleResult report = read_role(*targets);
    const auto change = report ? plan::role_change(cluster_, *report) : std::nullopt;
    const ChangeResult changed =
        change && ports_.leads() ? ports_.nodes.change_role(*targets, *change) : ChangeResult();
    const RoleResult before = report;
    if (change) report = read_role(*targets);
    jobs_.log_error("role", report ? "" : report.error().message);
    if (!report) return {true, {}};
    if (change && report->role != before->role) announce(*change, *before, *report);
    const auto& spec = cluster_.spec.standby;
    const bool follows = spec && spec->source && report->role != ClusterRole::primary;
    reconcile_follower(follows);
    api::StandbyStatus status = plan::standby_status(cluster_, *report);
    if (!changed) status.message = changed.error().message;
    if (const std::string error = follows ? follower_error() : ""; !error.empty()) {
      status.message = error;
      status.lag_revisions.reset();
    }
    write_status(status);
    // Clients cannot write between a demotion and the promotion.
    if (!changed) return {jobs_.failed(), std::chrono::seconds(1)};
    const bool rests = status.role != ClusterRole::demoted && status.role != ClusterRole::copying;
    return {jobs_.failed(), rests ? std::chrono::seconds(report_seconds) : job_recheck};
  }

 private:
  // Until its fence is set, a migration's target has the role of a new standby. The status or the
  // claims tell the two apart.
  [[nodiscard]] bool may_await_fence(const NodeTargets& targets) const {
    constexpr auto awaiting = api::MigrationTarget::awaiting;
    const bool migrates = cluster_.takeover.phase == api::TakeoverPhase::pending ||
                          has_claim_without_end(ports_.caches, {cluster_.space, cluster_.name});
    return migrates && ports_.nodes.read_target(targets).value_or(awaiting) == awaiting;
  }

  [[nodiscard]] RoleResult read_role(const NodeTargets& targets) const {
    RoleResult report = ports_.nodes.read_role(targets);
    if (!report || !plan::is_demotion_due(cluster_, *report)) return report;
    const TargetResult target = ports_.nodes.read_target(targets);
    if (!target) return tl::unexpected(target.error());
    report->fenced = *target == api::MigrationTarget::closed;
    return report;
  }

  void announce(const api::RoleChange& change, const api::RoleReport& before,
                const api::RoleReport& after) {
    const std::string revision = std::to_string(before.revision);
    if (change.kind == api::RoleChange::Kind::demote) {
      ports_.events.record({EventType::normal, "Demoted", "Demote",
                            "Read-only at revision " + std::to_string(after.revision), reference_});
    } else if (after.role != ClusterRole::primary) {
      return;
    } else if (change.kind == api::RoleChange::Kind::promote) {
      ports_.events.record({EventType::normal, "Promoted", "Promote",
                            "Primary of timeline " + std::to_string(after.timeline), reference_});
    } else if (before.role == ClusterRole::demoted) {
      ports_.events.record(
          {EventType::warning, "FailedOver", "Promote",
           "If a standby was promoted after revision " + revision + ", both clusters take writes",
           reference_});
    } else {
      ports_.events.record({EventType::warning, "FailedOver", "Promote",
                            "Writes after revision " + revision + " may be lost: at least " +
                                std::to_string(before.lag_revisions) +
                                " revisions, and at most those of the last " +
                                std::to_string(before.lag_seconds + 1) + " s",
                            reference_});
    }
  }

  void reconcile_follower(bool wanted) {
    const std::string name = plan::follower_name(cluster_);
    const Object present = jobs_.api().seen(resources::deployments, name);
    if (cluster_.spec.paused || !ports_.leads()) return;
    if (wanted) {
      const Json object = plan::follower_deployment(cluster_, owner_.defaults_);
      if (present && wish_hash(*present) == wish_hash(object)) return;
      const ApiResult<Json> applied = jobs_.api().apply(resources::deployments, object);
      if (!jobs_.check("Deployment " + name, applied)) apply_error_ = to_string(applied.error());
    } else if (present) {
      const std::string uid = uid_of(*present);
      jobs_.check("Deployment " + name,
                  gone(jobs_.api().remove(resources::deployments, name, {uid})));
    }
  }

  [[nodiscard]] std::string follower_error() {
    if (!apply_error_.empty()) return "the follower cannot be deployed: " + apply_error_;
    const std::vector<Json> pods = jobs_.pods_of("standby");
    if (std::ranges::any_of(pods, [](const Json& pod) { return observe_pod(pod).ready; }))
      return "";
    const Object deployment =
        jobs_.api().seen(resources::deployments, plan::follower_name(cluster_));
    const std::string obstacle = deployment ? jobs_.start_obstacle(*deployment, pods) : "";
    return obstacle.empty() ? plan::follower_error(newest_message(pods).text)
                            : "the follower cannot start: " + obstacle;
  }

  // Each write causes a reconcile, so the lag alone is written only now and then.
  void write_status(const api::StandbyStatus& status) {
    std::int64_t& written_at = owner_.records_.of({cluster_.space, cluster_.name}).written_at;
    api::StandbyStatus settled = api::decode_standby_status(api::encode(status));
    if (jobs_.now() - written_at < report_seconds) {
      settled.lag_revisions = cluster_.standby.lag_revisions;
      settled.lag_seconds = cluster_.standby.lag_seconds;
    }
    if (settled == cluster_.standby || !ports_.leads()) return;
    ASPEN_ASSERT(status.role || cluster_.standby.role);
    written_at = jobs_.now();
    jobs_.check("status", patch_status(jobs_.api(), resources::aspen_clusters, cluster_.name,
                                       {{"standby", api::encode(status)}}));
  }

  StandbyReconciler& owner_;
  const ReconcilerPorts& ports_;
  ClusterJobs& jobs_;
  const api::Cluster& cluster_;
  const ObjectReference reference_;
  std::string apply_error_;
};

ReconcileResult StandbyReconciler::reconcile(const NamespacedName& key,
                                             const std::stop_token& stop) {
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(key);
  const bool concerned =
      resource != nullptr && (field(*resource, {"spec", "standby"}) != nullptr ||
                              field(*resource, {"status", "standby"}) != nullptr);
  const auto cluster =
      concerned ? api::decode_cluster(*resource) : tl::unexpected(api::Complaint());
  if (!cluster || cluster->deleting) {  // ClusterReconciler reports an invalid one
    records_.forget(key);
    return {};
  }
  if (!ports_.leads()) return {true, job_recheck};
  ClusterJobs::Memory& memory = records_.of(key).memory;
  if (!memory.own_writes.shown(ports_.clock.now())) return ReconcileResult::suspend(caches_follow);
  ClusterJobs jobs(ports_, key, memory, stop);
  return StandbyPass(*this, jobs, *cluster, *resource).run();
}

}  // namespace aspen::control
