#include "operator/control/backup_keeper.h"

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

constexpr Duration pause = std::chrono::seconds(10);
constexpr Duration pause_busy = std::chrono::seconds(1);
constexpr std::int64_t nanoseconds_in_second = 1'000'000'000;
constexpr std::int64_t changes_look_seconds = 30;

std::string hash_of(const Json& object) {
  return text_field(object, {"metadata", "annotations", plan::wish_annotation});
}

std::vector<MetricSpec> specs_of(const NamespacedName& cluster) {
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

BackupKeeper::BackupKeeper(Ports ports, std::vector<std::string> namespaces,
                           plan::Defaults defaults)
    : ports_(std::move(ports)),
      namespaces_(namespaces.empty() ? std::vector<std::string>{""} : std::move(namespaces)),
      defaults_(std::move(defaults)) {}

void BackupKeeper::run(const std::stop_token& stop) {
  Duration wait = pause;
  do {
    wait = round(stop) ? pause_busy : pause;
  } while (ports_.sleeper.sleep(wait, stop) == SleepEnd::elapsed);
}

void BackupKeeper::complain(const std::string& about, const std::string& why) {
  std::string& last = complaints_[about];
  if (last == why) return;
  last = why;
  if (!why.empty()) ports_.log.warn("backups", why, {{"about", about}});
}

bool BackupKeeper::collect(const ApiResource& resource, const Selection& selection,
                           std::vector<Json>& out, const std::stop_token& stop) {
  for (const std::string& space : namespaces_) {
    Selection scoped = selection;
    scoped.space = space;
    ApiResult<ObjectList> list = ports_.api.list(resource, scoped, stop);
    const std::string about = std::string(resource.plural) + (space.empty() ? "" : " in " + space);
    complain(about, list ? "" : "cannot reconcile backups: " + to_string(list.error()));
    if (!list) return false;
    std::ranges::move(list->items, std::back_inserter(out));
  }
  return true;
}

std::optional<BackupKeeper::Found> BackupKeeper::look(const std::stop_token& stop) {
  std::vector<Json> backups;
  std::vector<Json> jobs;
  if (!collect(resources::aspen_backups, {}, backups, stop)) return std::nullopt;
  if (!collect(resources::jobs, {{}, plan::job_selector, {}}, jobs, stop)) return std::nullopt;
  Found found;
  // An older chart gives no right to them: backups are looked after all the same.
  std::vector<Json> followers;
  static_cast<void>(
      collect(resources::deployments, {{}, plan::changes_selector, {}}, followers, stop));
  for (Json& each : followers) {
    NamespacedName name{text_field(each, {"metadata", "namespace"}),
                        text_field(each, {"metadata", "name"})};
    found.followers.emplace(std::move(name), std::move(each));
  }
  for (const Json& object : backups) {
    const auto backup = api::decode_backup(object);
    if (!backup) continue;  // the schema lets none through
    found.backups[{backup->space, backup->cluster}].push_back(*backup);
  }
  for (Json& job : jobs) {
    NamespacedName name{text_field(job, {"metadata", "namespace"}),
                        text_field(job, {"metadata", "name"})};
    found.jobs.emplace(std::move(name), std::move(job));
  }
  return found;
}

bool BackupKeeper::round(const std::stop_token& stop) {
  busy_ = false;
  const std::vector<Object> clusters = ports_.caches.store(resources::aspen_clusters).all();
  std::optional<Found> found = look(stop);
  if (!found || !ports_.leads()) return false;
  // Entries that are still in use are renewed well before this.
  const std::int64_t expired = now() - 2 * plan::job_start_seconds_max;
  std::erase_if(refused_, [&](const auto& each) { return each.second.waiting_since < expired; });
  std::erase_if(changes_, [&](const auto& each) { return each.second.at < expired; });
  const std::set<NamespacedName> before = std::exchange(measured_, {});
  for (const Object& resource : clusters) {
    if (stop.stop_requested()) return false;
    look_after(resource, *found, stop);
    found->backups.erase({text_field(*resource, {"metadata", "namespace"}),
                          text_field(*resource, {"metadata", "name"})});
  }
  for (const NamespacedName& cluster : before) {
    if (measured_.contains(cluster)) continue;
    for (const MetricSpec& spec : specs_of(cluster)) ports_.telemetry.forget(spec);
  }
  tell_orphans(*found, stop);
  return busy_;
}

// They wait: who applies a folder of resources may bring the cluster a moment later.
void BackupKeeper::tell_orphans(const Found& found, const std::stop_token& stop) {
  for (const auto& [cluster, backups] : found.backups) {
    const std::string why = "there is no AspenCluster " + cluster.name + " in this namespace";
    for (const api::Backup& backup : backups) {
      api::Backup::Status status = backup.status;
      if (status.phase != api::BackupPhase::pending || status.message == why) continue;
      status.message = why;
      static_cast<void>(
          tell(resources::aspen_backups, {backup.space, backup.name}, api::encode(status), stop));
    }
  }
}

std::int64_t BackupKeeper::now() const {
  return ports_.clock.wall().ns / nanoseconds_in_second;
}

std::string BackupKeeper::refusal_of(const Json& object, const std::stop_token& stop) {
  const Selection own{text_field(object, {"metadata", "namespace"}),
                      {},
                      "regarding.uid=" + text_field(object, {"metadata", "uid"})};
  const ApiResult<ObjectList> events = ports_.api.list(resources::events, own, stop);
  return events ? newest_refusal(events->items, now()) : std::string();
}

std::optional<plan::BackupJob> BackupKeeper::observe_job(const Json& job,
                                                         const std::stop_token& stop) {
  const NamespacedName name{text_field(job, {"metadata", "namespace"}),
                            text_field(job, {"metadata", "name"})};
  auto pods = ports_.api.list(resources::pods, {name.space, "job-name=" + name.name, {}}, stop);
  complain("pods in " + name.space, pods ? "" : to_string(pods.error()));
  const std::string uid = text_field(job, {"metadata", "uid"});
  if (!pods || uid.empty()) return std::nullopt;
  // The pods of a former Job of this name may not be gone yet.
  std::erase_if(pods->items, [&uid](const Json& pod) { return !is_controlled_by(pod, uid); });
  plan::BackupJob out = observe_backup_job(job, pods->items);
  if (!out.stuck(now())) {
    busy_ = busy_ || out.state == plan::BackupJob::State::running;
  } else if (out.obstacle.empty()) {
    const Json* const pod = pending_pod(pods->items);
    out.obstacle = refusal_of(pod == nullptr ? job : *pod, stop);
  }
  return out;
}

bool BackupKeeper::add_job(const api::Backup& backup, const Found& found, plan::BackupFacts& facts,
                           const std::stop_token& stop) {
  const api::Cluster& cluster = facts.cluster;
  const bool startable =
      (backup.to || cluster.spec.backup) && !cluster.spec.paused && cluster.status.is("Available");
  const auto job = found.jobs.find({backup.space, backup.name});
  const bool exists = job != found.jobs.end() && is_controlled_by(job->second, backup.uid);
  if (exists || backup.finished() || backup.result || !startable) refused_.erase(backup.uid);
  if (!exists) {
    if (!refused_.contains(backup.uid)) return true;
    plan::BackupJob refused = refused_.at(backup.uid);
    start_job(cluster, backup, stop);
    // If the Job was created now, it stands in for this round.
    if (!refused_.contains(backup.uid)) refused = {};
    facts.jobs[backup.name] = std::move(refused);
    return true;
  }
  // The pods of a Job that was seen to fail are not read again in each round.
  if (backup.finished() && condition_that_holds(job->second, "Failed") != nullptr) {
    facts.jobs[backup.name] = observe_backup_job(job->second, {});
    return true;
  }
  std::optional<plan::BackupJob> seen = observe_job(job->second, stop);
  if (!seen) return false;
  seen->outdated = startable && seen->stuck(facts.now) &&
                   hash_of(job->second) != hash_of(plan::backup_job(cluster, backup, defaults_));
  facts.jobs[backup.name] = *std::move(seen);
  return true;
}

// A Job that cannot be created counts as one whose pod cannot start.
void BackupKeeper::start_job(const api::Cluster& cluster, const api::Backup& backup,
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
void BackupKeeper::record_result(const api::Backup& backup, const std::stop_token& stop) {
  if (!backup.finished() || backup.result) return;
  Patch patch;
  patch.body["metadata"] = {
      {"uid", backup.uid}, {"annotations", {{api::result_annotation, api::encode_result(backup)}}}};
  const ApiResult<Json> written =
      ports_.api.patch(resources::aspen_backups, {backup.space, backup.name}, patch, stop);
  complain(
      "results in " + backup.space,
      written
          ? ""
          : "cannot annotate a finished AspenBackup with its result; a copy of it would run again");
}

void BackupKeeper::publish(const api::Cluster& cluster, const Object& resource,
                           const api::BackupRecord& record, const std::stop_token& stop) {
  if (record == cluster.backups) return;
  const auto told = tell(resources::aspen_clusters, {cluster.space, cluster.name},
                         {{"backup", api::encode(record)}}, stop);
  if (!told || record.message.empty() || record.message == cluster.backups.message) return;
  ports_.events.record({EventType::warning, "BackupsFailing", "Backup", record.message,
                        ObjectReference::of(*resource)});
}

void BackupKeeper::look_after(const Object& resource, const Found& found,
                              const std::stop_token& stop) {
  const auto cluster = api::decode_cluster(*resource);
  if (!cluster || cluster->deleting) return;  // the pass over it says what is wrong
  const NamespacedName name{cluster->space, cluster->name};
  restore(*cluster, found, stop);
  recover(*cluster, found, stop);
  plan::BackupFacts facts{*cluster, now(), {}, {}};
  facts.changes = keep_changes(*cluster, found, stop);
  if (cluster->spec.backup && !cluster->spec.backup->time_zone.empty() && ports_.time_zones) {
    facts.zone = ports_.time_zones(cluster->spec.backup->time_zone);
  }
  if (const auto own = found.backups.find(name); own != found.backups.end()) {
    facts.backups = own->second;
  }
  for (const api::Backup& backup : facts.backups) {
    record_result(backup, stop);
    if (!add_job(backup, found, facts, stop)) return;
  }
  const plan::BackupPlan plan = plan::plan_backups(facts);
  for (const plan::BackupStep& step : plan.steps) {
    if (!ports_.leads()) return;
    const ApiResult<void> taken = take(step, *cluster, resource, stop);
    complain(to_string(name), taken ? "" : to_string(taken.error()));
    if (!taken) return;
    busy_ = true;
  }
  publish(*cluster, resource, plan.record, stop);
  measure(name, plan.record, plan.late_since);
}

plan::ChangeLog BackupKeeper::keep_changes(const api::Cluster& cluster, const Found& found,
                                           const std::stop_token& stop) {
  const NamespacedName name{cluster.space, plan::changes_name(cluster)};
  const auto present = found.followers.find(name);
  const bool exists = present != found.followers.end();
  const auto& wish = cluster.spec.backup;
  // A cluster that sleeps changes nothing, and one that has no data yet has nothing to follow.
  const bool wanted = wish && wish->changes && !cluster.spec.hibernated;
  if (cluster.spec.paused || !cluster.status.is("Initialized") || (!wanted && !exists)) return {};
  const std::string about = "Deployment " + to_string(name);
  if (!wanted) {
    const std::string uid = text_field(present->second, {"metadata", "uid"});
    const auto removed = gone(ports_.api.remove(resources::deployments, name, {uid}, stop));
    complain(about, removed ? "" : to_string(removed.error()));
    return {};
  }
  const Json object = plan::changes_deployment(cluster, defaults_);
  if (!exists || hash_of(present->second) != hash_of(object)) {
    const ApiResult<Json> applied = ports_.api.apply(resources::deployments, object, stop);
    complain(about, applied ? "" : to_string(applied.error()));
    if (applied) return {};
    const std::int64_t formed = cluster.status.condition("Initialized")->transition;
    return {std::max(formed, cluster.backups.restorable_until), 0, to_string(applied.error())};
  }
  SeenChanges& seen = changes_[text_field(present->second, {"metadata", "uid"})];
  if (now() - seen.at >= changes_look_seconds) {
    seen = {now(), observe_changes(cluster, present->second, stop)};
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
plan::ChangeLog BackupKeeper::observe_changes(const api::Cluster& cluster, const Json& deployment,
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
    const NamespacedName name{cluster.space, text_field(*running, {"metadata", "name"})};
    const auto tail = ports_.api.log_tail(name, plan::client_container, stop);
    complain(
        "log of " + cluster.space + "/" + plan::changes_name(cluster),
        tail ? ""
             : "cannot read the continuous backup's log, so restorableUntil does not advance: " +
                   to_string(tail.error()));
    log = read_change_log(tail.value_or(""), now());
  } else if (const Json* const pending = pending_pod(pods)) {
    if (now() - creation_time(*pending) >= plan::job_stuck_seconds) {
      log.error = waiting_reason(*pending);
      if (log.error.empty()) log.error = refusal_of(*pending, stop);
    }
  } else if (const Json* const refused = condition_that_holds(deployment, "ReplicaFailure")) {
    log.error = text_field(*refused, {"message"});
  } else {
    log.error = newest_message(pods);
  }
  if (log.error.empty()) return log;
  const std::int64_t saved = cluster.backups.restorable_until;
  return {saved != 0 ? saved : creation_time(deployment), 0, log.error};
}

ApiResult<void> BackupKeeper::tell(const ApiResource& resource, const NamespacedName& name,
                                   Json status, const std::stop_token& stop) {
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", std::move(status)}};
  const ApiResult<Json> told = ports_.api.patch(resource, name, patch, stop);
  if (told || told.error().kind == ApiErrorKind::not_found) return {};
  return tl::unexpected(told.error());
}

ApiResult<void> BackupKeeper::take(const plan::BackupStep& step, const api::Cluster& cluster,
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
  if (const auto* const told = std::get_if<plan::TellBackup>(&step)) {
    const api::Backup& backup = told->backup;
    record_result(backup, stop);
    ApiResult<void> written = tell(resources::aspen_backups, {backup.space, backup.name},
                                   api::encode(backup.status), stop);
    if (written && !backup.result) announce(backup, resource);
    return written;
  }
  if (const auto* const job = std::get_if<plan::RemoveJob>(&step)) {
    return gone(ports_.api.remove(resources::jobs, {cluster.space, job->name}, {job->uid}, stop));
  }
  const auto& backup = std::get<plan::RemoveBackup>(step);
  return gone(ports_.api.remove(resources::aspen_backups, {cluster.space, backup.name},
                                {backup.uid}, stop));
}

void BackupKeeper::announce(const api::Backup& backup, const Object& resource) {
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

// The claim carries what became of it: the pass over the cluster goes on, or says what is wrong.
void BackupKeeper::restore(const api::Cluster& cluster, const Found& found,
                           const std::stop_token& stop) {
  const bool begun = !cluster.status.cluster_id.empty() || cluster.status.is("Initialized");
  const NamespacedName job{cluster.space, plan::restore_job_name(cluster)};
  if (begun) return let_go(job, found, stop);
  if (!cluster.spec.restore || cluster.spec.paused) return;
  const std::string about = "restore of " + cluster.space + "/" + cluster.name;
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
    return complain(about, done ? "" : to_string(done.error()));
  }
  const std::string state =
      text_field(*claim, {"metadata", "annotations", plan::restore_annotation});
  if (state.starts_with(plan::restore_done)) return let_go(job, found, stop);
  if (state.empty()) return;
  if (!found.jobs.contains(job) && may_have_data(cluster, name.name, stop)) return;
  work_on({about, name, plan::restore_annotation, state, plan::restore_job(cluster, defaults_),
           cluster.uid},
          found, stop);
}

bool BackupKeeper::may_have_data(const api::Cluster& cluster, const std::string& own,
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

void BackupKeeper::recover(const api::Cluster& cluster, const Found& found,
                           const std::stop_token& stop) {
  const auto& operation = cluster.status.operation;
  const bool wanted = operation && operation->step == plan::recovery_job_stage;
  if (!wanted) return let_go({cluster.space, plan::recovery_job_name(cluster)}, found, stop);
  if (!cluster.spec.recovery || cluster.spec.paused) return;
  const std::string about = "recovery of " + cluster.space + "/" + cluster.name;
  const NamespacedName name{cluster.space, plan::recovery_claim_name(cluster)};
  const ApiResult<Json> claim = ports_.api.get(resources::claims, name, stop);
  if (!claim) return complain(about, to_string(claim.error()));
  const std::string state =
      text_field(*claim, {"metadata", "annotations", plan::recovery_annotation});
  if (plan::is_recovered(cluster, state)) return;
  work_on({about, name, plan::recovery_annotation, state, plan::recovery_job(cluster, defaults_),
           cluster.uid},
          found, stop);
}

// What became of it stands on the claim, which its pod keeps from ending.
void BackupKeeper::let_go(const NamespacedName& name, const Found& found,
                          const std::stop_token& stop) {
  const auto job = found.jobs.find(name);
  if (job == found.jobs.end()) return;
  const ApiResult<void> removed = gone(ports_.api.remove(
      resources::jobs, name, {text_field(job->second, {"metadata", "uid"})}, stop));
  complain("Job " + to_string(name), removed ? "" : to_string(removed.error()));
}

void BackupKeeper::mark_claim(const VolumeWork& work, const std::string& state,
                              const std::stop_token& stop) {
  if (state == work.state) return;
  Patch patch;
  patch.body["metadata"]["annotations"][work.annotation] = state;
  const ApiResult<Json> written = ports_.api.patch(resources::claims, work.claim, patch, stop);
  complain(work.about, written ? "" : to_string(written.error()));
}

void BackupKeeper::work_on(const VolumeWork& work, const Found& found,
                           const std::stop_token& stop) {
  busy_ = busy_ || !work.state.starts_with("failed");
  const auto job = found.jobs.find({work.claim.space, text_field(work.job, {"metadata", "name"})});
  if (job == found.jobs.end()) {
    const ApiResult<void> done = made(ports_.api.create(resources::jobs, work.job, stop));
    if (!done) mark_claim(work, "failed: it cannot be created: " + to_string(done.error()), stop);
    return;
  }
  const std::optional<plan::BackupJob> seen = observe_job(job->second, stop);
  if (!seen) return;
  // A Job of a former cluster of this name did not work on this volume.
  const bool own = is_controlled_by(job->second, work.owner);
  const bool outdated = !own || hash_of(job->second) != hash_of(work.job);
  const bool runs = seen->state == plan::BackupJob::State::running;
  const bool succeeded = own && seen->state == plan::BackupJob::State::succeeded;
  // The first failed attempt is reported while the Job still retries.
  const std::string why = plan::in_field_names(seen->trouble(now()), "spec.bootstrap.backup.from");
  const std::string after =
      succeeded ? plan::restore_done + (": " + seen->report) : "failed: " + why;
  // What a Job has written stays on the volume, even if the specification has changed since.
  const bool news = succeeded || (!outdated && !(runs && why.empty()));
  if (news && after != work.state) return mark_claim(work, after, stop);
  if (runs && !outdated) return;
  // Seen and said: the next one may have another wish, or find what was missing.
  const ApiResult<void> removed =
      gone(ports_.api.remove(resources::jobs, job->first, {seen->uid}, stop));
  complain(work.about, removed ? "" : to_string(removed.error()));
}

void BackupKeeper::measure(const NamespacedName& cluster, const api::BackupRecord& record,
                           std::int64_t late_since) {
  if (measured_.size() >= limits::clusters_measured_max) return;
  const std::vector<MetricSpec> specs = specs_of(cluster);
  ports_.telemetry.gauge(specs[0]).set(static_cast<double>(record.succeeded_at));
  ports_.telemetry.gauge(specs[1]).set(static_cast<double>(late_since));
  measured_.insert(cluster);
}

}  // namespace aspen::control
