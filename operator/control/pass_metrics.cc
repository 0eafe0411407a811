#include "operator/control/pass_metrics.h"

#include <algorithm>
#include <vector>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "operator/plan/enforcement.h"

namespace aspen::control {

namespace {

constexpr const char* other = "other";
constexpr const char* operation_types[] = {"Bootstrap", "Hibernate", "Replace",   "Resume",
                                           "Roll",      "ScaleUp",   "ScaleDown", other};
// Stages and troubles of the planner that keep a step from being taken.
constexpr const char* gates[] = {
    "Blocked",        "CatchingUp",       "CertExpiresSoon",   "ClusterIdConflict",
    "Confirming",     "DisruptionBudget", "ImagePullBackOff",  "NoLeader",
    "NodeLost",       "PodNotStarting",   "OwnershipConflict", "Paused",
    "QuorumAtRisk",   "QuorumLost",       "ReconcileFailed",   "Soaking",
    "UpgradeBlocked", "WaitingForPod",    "WaitingForPods",    other};

constexpr std::pair<PassResult, const char*> results[] = {
    {PassResult::success, "success"},
    {PassResult::requeue, "requeue"},
    {PassResult::requeue_after, "requeue_after"},
    {PassResult::error, "error"},
};

double seconds_of(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

std::vector<MetricSpec> specs_of(const NamespacedName& cluster) {
  const auto labels = [&cluster](std::vector<std::pair<std::string, std::string>> more) {
    more.emplace_back("namespace", cluster.space);
    more.emplace_back("name", cluster.name);
    return more;
  };
  const char* members = "Members of the cluster as reported by its leader, by role.";
  return {
      {"aspen_operator_cluster_ready", "1 if the cluster matches its spec, 0 if not.", labels({})},
      {"aspen_operator_cluster_members", members, labels({{"role", "voter"}})},
      {"aspen_operator_cluster_members", members, labels({{"role", "learner"}})},
      {"aspen_operator_cluster_paused", "1 while a cluster is paused, 0 if not.", labels({})},
      {"aspen_operator_certificate_expiry_timestamp_seconds",
       "Earliest expiry time of the cluster's certificates, or 0 if it has none.", labels({})},
      {"aspen_operator_cluster_auth_enforced",
       "1 if the cluster enforces authentication, 0 if not, -1 if that is unknown.", labels({})}};
}

}  // namespace

PassMetrics::PassMetrics(Telemetry& telemetry)
    : telemetry_(telemetry),
      errors_(telemetry.counter({"aspen_operator_reconcile_errors_total", "Failed reconciles."})),
      seconds_(
          telemetry.histogram({"aspen_operator_reconcile_time_seconds", "Duration of reconciles."},
                              Buckets::pass_seconds)) {
  for (const auto& [result, name] : results) {
    passes_[result] = &telemetry.counter(
        {"aspen_operator_reconcile_total", "Reconciles, by result.", {{"result", name}}});
  }
  for (const char* type : operation_types) {
    const auto count = [&](const char* result) {
      return &telemetry.counter(
          {"aspen_operator_operations_total",
           "Completed cluster operations and failed steps, by type and result.",
           {{"type", type}, {"result", result}}});
    };
    operations_[type] = {count("success"), count("error"),
                         &telemetry.histogram({"aspen_operator_operation_duration_seconds",
                                               "Duration of cluster operations.",
                                               {{"type", type}}},
                                              Buckets::step_seconds)};
  }
  for (const char* gate : gates) {
    gates_[gate] =
        &telemetry.counter({"aspen_operator_gate_deferred_total",
                            "Reconciles that deferred a step, by the gate that they waited for.",
                            {{"gate", gate}}});
  }
}

void PassMetrics::passed(PassResult result, Duration took) {
  passes_.at(result)->add(1);
  if (result == PassResult::error) errors_.add(1);
  seconds_.observe(seconds_of(took));
}

const PassMetrics::Operation& PassMetrics::operation(std::string_view type) const {
  const auto found = operations_.find(type);
  return found != operations_.end() ? found->second : operations_.find(other)->second;
}

void PassMetrics::operation_done(std::string_view type, Duration took) {
  const Operation& found = operation(type);
  found.done->add(1);
  found.seconds->observe(seconds_of(took));
}

void PassMetrics::step_failed(std::string_view type) {
  operation(type).failed->add(1);
}

void PassMetrics::deferred(std::string_view gate) {
  const auto found = gates_.find(gate);
  (found != gates_.end() ? found->second : gates_.find(other)->second)->add(1);
}

void PassMetrics::saw(const NamespacedName& cluster, const plan::Facts& facts,
                      const api::Status& after) {
  ClusterFigures figures;
  figures.paused = facts.cluster.spec.paused;
  figures.certificate_end = facts.certificate.not_after;
  const api::Condition* const enforced = after.condition(plan::auth_condition);
  if (enforced != nullptr && enforced->status != api::Truth::unknown) {
    figures.auth_enforced = enforced->status == api::Truth::yes ? 1 : 0;
  }
  // Asleep, as was asked for: nobody is missing.
  figures.ready = after.is("Ready") || after.is("Hibernated");
  for (const api::MemberStatus& member : after.members) {
    if (facts.cluster.spec.hibernated) break;
    if (member.votes()) ++figures.voters;
    if (member.role == "Learner") ++figures.learners;
  }
  set_cluster(cluster, figures);
}

void PassMetrics::concluded(const plan::Facts& facts, const api::Status& after) {
  // What is interrupted has not ended: it goes on when there is a leader, or the pause is over.
  const bool rests = !after.leader.empty() || after.is("Hibernated");
  if (facts.cluster.spec.paused || !rests) return;
  const auto& former = facts.cluster.status.operation;
  if (!former || (after.operation && after.operation->type == former->type)) return;
  const std::int64_t seconds = std::max<std::int64_t>(facts.now - former->started_at, 0);
  operation_done(former->type, std::chrono::seconds(seconds));
}

void PassMetrics::set_cluster(const NamespacedName& cluster, const ClusterFigures& figures) {
  const std::lock_guard lock(mutex_);
  auto found = clusters_.find(cluster);
  if (found == clusters_.end()) {
    if (clusters_.size() >= limits::clusters_measured_max) return;
    const std::vector<MetricSpec> specs = specs_of(cluster);
    found = clusters_
                .emplace(cluster,
                         ClusterGauges{&telemetry_.gauge(specs[0]), &telemetry_.gauge(specs[1]),
                                       &telemetry_.gauge(specs[2]), &telemetry_.gauge(specs[3]),
                                       &telemetry_.gauge(specs[4]), &telemetry_.gauge(specs[5])})
                .first;
  }
  ASPEN_ASSERT(clusters_.size() <= limits::clusters_measured_max);
  found->second.ready->set(figures.ready ? 1 : 0);
  found->second.voters->set(figures.voters);
  found->second.learners->set(figures.learners);
  found->second.auth_enforced->set(figures.auth_enforced);
  found->second.paused->set(figures.paused ? 1 : 0);
  found->second.certificate_end->set(static_cast<double>(figures.certificate_end));
}

void PassMetrics::forget_cluster(const NamespacedName& cluster) {
  const std::lock_guard lock(mutex_);
  if (clusters_.erase(cluster) == 0) return;
  for (const MetricSpec& spec : specs_of(cluster)) telemetry_.forget(spec);
}

}  // namespace aspen::control
