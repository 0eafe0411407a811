#include "operator/control/cluster_reconciler.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/control/data_keeper.h"
#include "operator/control/observe.h"
#include "operator/control/pass.h"

namespace aspen::control {

namespace {
constexpr Duration never_mind = std::chrono::seconds(30);
}  // namespace

ClusterReconciler::ClusterReconciler(ReconcilerPorts ports, plan::Defaults defaults)
    : ports_(std::move(ports)), defaults_(std::move(defaults)), metrics_(ports_.telemetry) {
  ASPEN_ASSERT(!defaults_.version.empty() && !defaults_.image_repository.empty());
}

ReconcileResult ClusterReconciler::reconcile(const NamespacedName& key,
                                             const std::stop_token& stop) {
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(key);
  if (resource == nullptr) {
    records_.forget(key);
    metrics_.forget_cluster(key);
    return {};
  }
  ClusterRecord& record = records_.of(key);
  if (!record.own_writes.shown(ports_.clock.now())) return ReconcileResult::suspend(caches_follow);
  auto cluster = api::decode_cluster(*resource);
  if (!cluster) {
    // The schema lets nothing of this kind through; it may be older than the schema.
    ports_.log.warn("reconciler", "invalid AspenCluster",
                    {{"cluster", to_string(key)}, {"why", cluster.error()}});
    ports_.events.record({EventType::warning, "SpecInvalid", "Reconcile", cluster.error(),
                          ObjectReference::of(*resource)});
    ClusterApi api({ports_.api, ports_.caches, ports_.clock}, key, record.own_writes, stop);
    const bool kept = ports_.leads() && keep_data_of_invalid(api, *resource).has_value();
    explain(key, cluster.error(), stop);
    return {!kept, never_mind};
  }
  if (cluster->deleting) {  // its objects follow it by their owner references
    metrics_.forget_cluster(key);
    return {};
  }
  const ReportRound::Ports reports = report_ports(*cluster, record);
  if (record.reports.awaits(reports, record.at_rest)) return ReconcileResult::suspend();
  const ReconcileResult result =
      Pass({ports_, defaults_, metrics_, record, reports}, std::move(*cluster), resource, stop)
          .run();
  if (!result.suspended && !result.failed && record.reports.missed_change())
    ports_.wake({WorkKind::cluster, key}, Priority::routine);
  return result;
}

ReportRound::Ports ClusterReconciler::report_ports(const api::Cluster& cluster,
                                                   const ClusterRecord& record) const {
  const NamespacedName key{cluster.space, cluster.name};
  const auto is_ready = [](const Object& pod) { return observe_pod(*pod).ready; };
  ReportLane lane = ReportLane::healthy;
  if (cluster.generation != cluster.status.observed_generation) {
    lane = ReportLane::changed;
  } else if (cluster.status.operation) {
    lane = ReportLane::operating;
  } else if (!std::ranges::all_of(ports_.caches.store(resources::pods).of_cluster(key), is_ready)) {
    lane = ReportLane::degraded;
  } else if (record.reports.had_silence()) {
    lane = ReportLane::suspect;
  }
  return {ports_.nodes, ports_.clock, lane, [this, key] {
            ports_.wake({WorkKind::cluster, key}, Priority::resumed);
          }};
}

void ClusterReconciler::explain(const NamespacedName& key, const std::string& why,
                                const std::stop_token& stop) {
  ASPEN_ASSERT(!why.empty());
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(key);
  if (resource == nullptr) return metrics_.forget_cluster(key);
  ClusterRecord& record = records_.of(key);
  if (!record.own_writes.shown(ports_.clock.now())) return;
  auto cluster = api::decode_cluster(*resource);
  if (!cluster) {  // the status of an invalid spec must not stay Ready
    Json without_spec = *resource;
    without_spec["spec"] = Json::object();
    cluster = api::decode_cluster(without_spec);
  }
  if (!cluster || cluster->deleting) return metrics_.forget_cluster(key);
  const ReportRound::Ports reports = report_ports(*cluster, record);
  Pass({ports_, defaults_, metrics_, record, reports}, std::move(*cluster), resource, stop)
      .explain(why);
}

}  // namespace aspen::control
