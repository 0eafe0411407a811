#include "operator/control/backup_reconciler.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "operator/control/fields.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"

namespace aspen::control {

namespace {

constexpr Duration backup_poll = std::chrono::seconds(10);
constexpr Duration backup_poll_busy = std::chrono::seconds(1);
constexpr std::int64_t nanoseconds_in_second = 1'000'000'000;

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

}  // namespace

void BackupReconciler::log_error(const std::string& subject, const std::string& error) {
  if (errors_.is_new(subject, error)) ports_.log.warn("backups", error, {{"about", subject}});
}

std::optional<BackupReconciler::Objects> BackupReconciler::list(const ApiResource& resource,
                                                                const Selection& selection,
                                                                const std::stop_token& stop) {
  ApiResult<ObjectList> listed = ports_.api.list(resource, selection, stop);
  const std::string where = selection.space.empty() ? "" : " in " + selection.space;
  log_error(std::string(resource.plural) + where,
            listed ? "" : "cannot reconcile backups: " + to_string(listed.error()));
  if (!listed) return std::nullopt;
  Objects objects;
  for (Json& object : listed->items) objects[namespaced_name(object)].swap(object);
  return objects;
}

std::optional<BackupReconciler::Listing> BackupReconciler::list_all(const std::string& space,
                                                                    const std::stop_token& stop) {
  const auto backups = list(resources::aspen_backups, {space}, stop);
  auto jobs = backups ? list(resources::jobs, {space, plan::job_selector}, stop) : std::nullopt;
  if (!jobs) return std::nullopt;
  // An older chart does not allow listing Deployments. Backups must work without them.
  auto followers = list(resources::deployments, {space, plan::changes_selector}, stop);
  Listing listing{{}, *std::move(jobs), std::move(followers).value_or(Objects())};
  for (const auto& [name, object] : *backups) {
    const auto backup = api::decode_backup(object);  // the schema rejects malformed ones
    if (backup) listing.backups[{backup->space, backup->cluster}].push_back(*backup);
  }
  return listing;
}

ReconcileResult BackupReconciler::reconcile(const std::string& space, const std::stop_token& stop) {
  busy_ = false;
  const std::vector<Object> clusters = ports_.caches.store(resources::aspen_clusters).all();
  std::optional<Listing> listing = list_all(space, stop);
  if (!listing) return {true, backup_poll_busy};
  // Entries that are still in use are renewed well before this.
  const std::int64_t expired = now() - 2 * plan::job_start_seconds_max;
  std::erase_if(refused_, [&](const auto& each) { return each.second.waiting_since < expired; });
  std::erase_if(followers_, [&](const auto& each) { return each.second.at < expired; });
  std::set<NamespacedName> stale;
  for (const NamespacedName& cluster : exported_) {
    if (space.empty() || cluster.space == space) stale.insert(cluster);
  }
  for (const Object& resource : clusters) {
    const NamespacedName cluster = namespaced_name(*resource);
    if (!space.empty() && cluster.space != space) continue;
    if (stop.stop_requested() || !ports_.leads()) return {false, backup_poll};
    if (reconcile_cluster(resource, *listing, stop)) stale.erase(cluster);
    listing->backups.erase(cluster);
  }
  for (const NamespacedName& cluster : stale) {
    for (const MetricSpec& spec : backup_gauges(cluster)) ports_.telemetry.forget(spec);
    exported_.erase(cluster);
  }
  if (ports_.leads()) report_orphans(*listing, stop);
  return {false, busy_ ? backup_poll_busy : backup_poll};
}

// These backups stay pending: `kubectl apply` of a folder may create the cluster a moment later.
void BackupReconciler::report_orphans(const Listing& listing, const std::stop_token& stop) {
  for (const auto& [cluster, backups] : listing.backups) {
    const std::string why = "there is no AspenCluster " + cluster.name + " in this namespace";
    for (const api::Backup& backup : backups) {
      api::Backup::Status status = backup.status;
      if (status.phase != api::BackupPhase::pending || status.message == why) continue;
      status.message = why;
      static_cast<void>(patch_status(resources::aspen_backups, {backup.space, backup.name},
                                     api::encode(status), stop));
    }
  }
}

std::int64_t BackupReconciler::now() const {
  return ports_.clock.wall().ns / nanoseconds_in_second;
}

std::string BackupReconciler::latest_warning(const Json& object, const std::stop_token& stop) {
  const Selection own{namespaced_name(object).space,
                      {},
                      "regarding.uid=" + text_field(object, {"metadata", "uid"})};
  const ApiResult<ObjectList> events = ports_.api.list(resources::events, own, stop);
  return events ? newest_refusal(events->items, now()) : std::string();
}

std::optional<plan::BackupJob> BackupReconciler::observe_job(const Json& job,
                                                             const std::stop_token& stop) {
  const NamespacedName name = namespaced_name(job);
  auto pods = ports_.api.list(resources::pods, {name.space, "job-name=" + name.name, {}}, stop);
  log_error("pods in " + name.space, pods ? "" : to_string(pods.error()));
  const std::string uid = text_field(job, {"metadata", "uid"});
  if (!pods || uid.empty()) return std::nullopt;
  // The pods of a former Job of this name may not be gone yet.
  std::erase_if(pods->items, [&uid](const Json& pod) { return !is_controlled_by(pod, uid); });
  plan::BackupJob out = observe_backup_job(job, pods->items);
  if (!out.stuck(now())) {
    busy_ = busy_ || out.state == plan::BackupJob::State::running;
  } else if (out.obstacle.empty()) {
    const Json* const pod = pending_pod(pods->items);
    out.obstacle = latest_warning(pod == nullptr ? job : *pod, stop);
  }
  return out;
}

bool BackupReconciler::add_job(const api::Backup& backup, const Listing& listing,
                               plan::BackupFacts& facts, const std::stop_token& stop) {
  const api::Cluster& cluster = facts.cluster;
  const bool startable =
      (backup.to || cluster.spec.backup) && !cluster.spec.paused && cluster.status.is("Available");
  const auto job = listing.jobs.find({backup.space, backup.name});
  const bool exists = job != listing.jobs.end() && is_controlled_by(job->second, backup.uid);
  if (exists || backup.finished() || backup.result || !startable) refused_.erase(backup.uid);
  if (!exists) {
    if (!refused_.contains(backup.uid)) return true;
    plan::BackupJob refused = refused_.at(backup.uid);
    start_job(cluster, backup, stop);
    // If the Job was created now, it stands in for this reconcile.
    if (!refused_.contains(backup.uid)) refused = {};
    facts.jobs[backup.name] = std::move(refused);
    return true;
  }
  // The pods of a Job that was seen to fail are not read again at each poll.
  if (backup.finished() && condition_that_holds(job->second, "Failed") != nullptr) {
    facts.jobs[backup.name] = observe_backup_job(job->second, {});
    return true;
  }
  std::optional<plan::BackupJob> seen = observe_job(job->second, stop);
  if (!seen) return false;
  seen->outdated =
      startable && seen->stuck(facts.now) &&
      wish_hash(job->second) != wish_hash(plan::backup_job(cluster, backup, defaults_));
  facts.jobs[backup.name] = *std::move(seen);
  return true;
}

// A Job that cannot be created counts as one whose pod cannot start.
void BackupReconciler::start_job(const api::Cluster& cluster, const api::Backup& backup,
                                 const std::stop_token& stop) {
  const ApiResult<Json> created =
      ports_.api.create(resources::jobs, plan::backup_job(cluster, backup, defaults_), stop);
  if (created) {
    refused_.erase(backup.uid);
    return;
  }
  plan::BackupJob& refused = refused_[backup.uid];
  if (refused.waiting_since == 0) refused.waiting_since = now();
  refused.obstacle = "the Job cannot be created: " + to_string(created.error());
}

// A failure is only logged: the chart of an older release does not allow this patch.
void BackupReconciler::record_result(const api::Backup& backup, const std::stop_token& stop) {
  if (!backup.finished() || backup.result) return;
  Patch patch;
  patch.body["metadata"] = {
      {"uid", backup.uid}, {"annotations", {{api::result_annotation, api::encode_result(backup)}}}};
  const ApiResult<Json> written =
      ports_.api.patch(resources::aspen_backups, {backup.space, backup.name}, patch, stop);
  log_error(
      "results in " + backup.space,
      written
          ? ""
          : "cannot annotate a finished AspenBackup with its result; a copy of it would run again");
}

void BackupReconciler::write_cluster_status(const api::Cluster& cluster, const Object& resource,
                                            const api::BackupRecord& record,
                                            const std::stop_token& stop) {
  if (record == cluster.backups) return;
  const auto written = patch_status(resources::aspen_clusters, {cluster.space, cluster.name},
                                    {{"backup", api::encode(record)}}, stop);
  if (!written || record.message.empty() || record.message == cluster.backups.message) return;
  ports_.events.record({EventType::warning, "BackupsFailing", "Backup", record.message,
                        ObjectReference::of(*resource)});
}

bool BackupReconciler::reconcile_cluster(const Object& resource, const Listing& listing,
                                         const std::stop_token& stop) {
  const auto cluster = api::decode_cluster(*resource);
  if (!cluster || cluster->deleting) return false;  // ClusterReconciler reports it
  const NamespacedName name{cluster->space, cluster->name};
  restore(*cluster, listing, stop);
  recover(*cluster, listing, stop);
  plan::BackupFacts facts{*cluster, now(), {}, {}};
  facts.changes = reconcile_follower(*cluster, listing, stop);
  if (cluster->spec.backup && !cluster->spec.backup->time_zone.empty() && ports_.time_zones) {
    facts.zone = ports_.time_zones(cluster->spec.backup->time_zone);
  }
  if (const auto own = listing.backups.find(name); own != listing.backups.end()) {
    facts.backups = own->second;
  }
  for (const api::Backup& backup : facts.backups) {
    record_result(backup, stop);
    if (!add_job(backup, listing, facts, stop)) return false;
  }
  const plan::BackupPlan plan = plan::plan_backups(facts);
  for (const plan::BackupStep& step : plan.steps) {
    if (!ports_.leads()) return false;
    const ApiResult<void> taken = execute(step, *cluster, resource, stop);
    log_error(to_string(name), taken ? "" : to_string(taken.error()));
    if (!taken) return false;
    busy_ = true;
  }
  write_cluster_status(*cluster, resource, plan.record, stop);
  export_metrics(name, plan.record, plan.late_since);
  return true;
}

ApiResult<void> BackupReconciler::patch_status(const ApiResource& resource,
                                               const NamespacedName& name, Json status,
                                               const std::stop_token& stop) {
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", std::move(status)}};
  const ApiResult<Json> written = ports_.api.patch(resource, name, patch, stop);
  if (written || written.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected(written.error());
}

ApiResult<void> BackupReconciler::execute(const plan::BackupStep& step, const api::Cluster& cluster,
                                          const Object& resource, const std::stop_token& stop) {
  if (const auto* const make = std::get_if<plan::MakeBackup>(&step)) {
    const Json object = {{"apiVersion", api::group_version},
                         {"kind", api::backup_kind},
                         {"metadata", {{"name", make->name}, {"namespace", cluster.space}}},
                         {"spec", {{"cluster", cluster.name}}}};
    return made(ports_.api.create(resources::aspen_backups, object, stop));
  }
  if (const auto* const start = std::get_if<plan::StartJob>(&step)) {
    start_job(cluster, start->backup, stop);
    return {};
  }
  if (const auto* const update = std::get_if<plan::TellBackup>(&step)) {
    const api::Backup& backup = update->backup;
    record_result(backup, stop);
    ApiResult<void> written = patch_status(resources::aspen_backups, {backup.space, backup.name},
                                           api::encode(backup.status), stop);
    if (written && !backup.result) record_event(backup, resource);
    return written;
  }
  if (const auto* const job = std::get_if<plan::RemoveJob>(&step)) {
    return gone(ports_.api.remove(resources::jobs, {cluster.space, job->name}, {job->uid}, stop));
  }
  const auto& backup = std::get<plan::RemoveBackup>(step);
  return gone(ports_.api.remove(resources::aspen_backups, {cluster.space, backup.name},
                                {backup.uid}, stop));
}

void BackupReconciler::record_event(const api::Backup& backup, const Object& resource) {
  const api::Backup::Status& status = backup.status;
  Event event;
  event.action = "Backup";
  event.regarding = ObjectReference::of(*resource);
  if (status.phase == api::BackupPhase::succeeded) {
    event.reason = "BackupSucceeded";
    event.note =
        backup.name + ": " + status.file + " at revision " + std::to_string(status.revision);
  } else if (status.phase == api::BackupPhase::failed) {
    event.type = EventType::warning;
    event.reason = "BackupFailed";
    event.note = backup.name + ": " + status.message;
  } else {
    return;
  }
  ports_.events.record(std::move(event));
}

void BackupReconciler::export_metrics(const NamespacedName& cluster,
                                      const api::BackupRecord& record, std::int64_t late_since) {
  if (!exported_.contains(cluster) && exported_.size() >= limits::clusters_measured_max) return;
  const std::vector<MetricSpec> specs = backup_gauges(cluster);
  ports_.telemetry.gauge(specs[0]).set(static_cast<double>(record.succeeded_at));
  ports_.telemetry.gauge(specs[1]).set(static_cast<double>(late_since));
  exported_.insert(cluster);
}

}  // namespace aspen::control
