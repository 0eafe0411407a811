#include "operator/control/access_writer.h"

#include <utility>

#include "operator/control/member_targets.h"

namespace aspen::control {

namespace {

AccessWriter::RoleErrors cluster_error(const std::string& why) {
  return {{std::string(auth::root), why}};
}

AccessWriter::RoleErrors apply_steps(const ReconcilerPorts& ports, const NodeTargets& targets,
                                     const std::vector<plan::AccessStep>& steps,
                                     const std::stop_token& stop) {
  constexpr Duration refusal_time_max = std::chrono::seconds(2);
  AccessWriter::RoleErrors errors;
  std::string outage;
  for (const plan::AccessStep& step : steps) {
    if (stop.stop_requested() || !ports.leads()) return cluster_error("the operator is stopping");
    if (const auto failed = errors.find(step.needs); failed != errors.end())
      errors.emplace(step.role, failed->second);
    if (!outage.empty()) errors.emplace(step.role, outage);
    if (!outage.empty() || (!step.withdraws && errors.contains(step.role))) continue;
    const Instant began = ports.clock.now();
    const ChangeResult changed = ports.nodes.change_auth(targets, step.change);
    if (changed) continue;
    errors.emplace(step.role, changed.error().message);
    // The next steps would time out too, and delay the withdrawals of other clusters.
    if (changed.error().conclusion == ChangeConclusion::unreachable ||
        ports.clock.now() - began > refusal_time_max) {
      outage = changed.error().message;
    }
  }
  return errors;
}

}  // namespace

AccessWriter::RoleErrors AccessWriter::write(const ReconcilerPorts& ports,
                                             const api::Cluster& cluster,
                                             const plan::ClientGrants& grants,
                                             const std::stop_token& stop) {
  const std::optional<NodeTargets> members = member_targets(ports.caches, cluster);
  if (!members) return cluster_error("the cluster has no client certificate yet");
  const NodeTargets& targets = *members;
  const ClusterRole role = cluster.standby.role.value_or(ClusterRole::primary);
  const std::string identity = cluster.uid + "/" + cluster.status.cluster_id + "/" + name_of(role);
  if (std::exchange(policy_of_, identity) != identity) policy_ = {};
  auto newer = ports.nodes.read_policy(targets, policy_.settings().version());
  if (!newer) return cluster_error(newer.error().message);
  if (*newer) policy_ = auth::Policy().with(**std::move(newer));
  std::vector<plan::AccessStep> steps = plan::plan_access(cluster, policy_, grants);
  RoleErrors errors;
  std::erase_if(steps, [&](const plan::AccessStep& step) {
    if (role != ClusterRole::primary) {
      // The operator's user has the name of its cluster, and no client depends on it.
      const bool own_user = step.role == auth::root && !step.change.user.empty();
      if (!step.withdraws && !own_user)
        errors.emplace(step.role, "the cluster is read-only, and has the users of its primary");
      return true;
    }
    const bool paused = cluster.spec.paused && !step.withdraws;
    if (!paused && step.blocked.empty()) return false;
    errors.emplace(step.role, paused ? "the cluster is paused" : step.blocked);
    return true;
  });
  errors.merge(apply_steps(ports, targets, steps, stop));
  return errors;
}

}  // namespace aspen::control
