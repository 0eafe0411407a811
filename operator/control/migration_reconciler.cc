#include "operator/control/migration_reconciler.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/control/cluster_api.h"
#include "operator/control/cluster_jobs.h"
#include "operator/control/job_words.h"
#include "operator/control/member_targets.h"
#include "operator/control/observe.h"
#include "operator/plan/ownership.h"

namespace aspen::control {

using api::TakeoverPhase;
using plan::TakeoverStep;

namespace {

constexpr Duration migration_retry = std::chrono::seconds(1);
constexpr Duration cutover_poll = std::chrono::milliseconds(300);

// `objects`: the cluster's claims.
plan::TakeoverClaims observe_migration_claims(const std::vector<Json>& objects) {
  plan::TakeoverClaims out;
  for (const Json& claim : objects) {
    if (!text_field(claim, {"metadata", "name"}).starts_with("data-")) continue;
    out.exist = true;
    const std::string mark = annotation_of(claim, plan::takeover_annotation);
    api::TakeoverRecord record = api::decode_takeover_record(parse_json(mark).value_or(Json()));
    if (plan::is_final(record.phase)) out.ended = std::move(record);
    if (plan::is_etcd_origin(annotation_of(claim, plan::origin_annotation))) out.from_etcd = true;
  }
  return out;
}

bool has_ended(const Json& pod) {
  const std::string phase = text_field(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

std::string pod_description(const Json& pod) {
  const std::string node = text_field(pod, {"spec", "nodeName"});
  return "Pod " + text_field(pod, {"metadata", "name"}) + (node.empty() ? "" : " on " + node);
}

std::string lingering(const std::vector<Json>& pods, const std::string& job) {
  for (const Json& pod : pods) {
    if (!has_ended(pod) && (is_deleting(pod) || !is_controlled_by(pod, job)))
      return pod_description(pod);
  }
  return {};
}

// `pod`: a pod or a pod template.
bool imports_unfenced(const Json& pod) {
  return std::ranges::any_of(list_field(pod, {"spec", "containers"}), [](const Json& container) {
    const auto has = [&container](const char* wanted) {
      return std::ranges::any_of(list_field(container, {"args"}),
                                 [wanted](const Json& word) { return word == wanted; });
    };
    return has("import") && !has(plan::fenced_argument);
  });
}

// A resource that is missing, invalid or being deleted counts as one without a migration, so that
// only an import without the fence is ended. ClusterReconciler reports an invalid one.
api::Cluster cluster_to_migrate(const NamespacedName& key, const Object& resource) {
  api::Cluster bare;
  bare.space = key.space;
  bare.name = key.name;
  if (resource == nullptr) return bare;
  bare.uid = uid_of(*resource);
  auto decoded = api::decode_cluster(*resource);
  return decoded && !decoded->deleting ? *std::move(decoded) : bare;
}

// The import may outlive the resource that asked for it.
bool has_import_objects(const Caches& caches, const NamespacedName& cluster) {
  const auto is_of_import = [](const Object& object) {
    return text_field(*object, {"metadata", "labels", "app.kubernetes.io/component"}) == "takeover";
  };
  return std::ranges::any_of(caches.store(resources::jobs).of_cluster(cluster), is_of_import) ||
         std::ranges::any_of(caches.store(resources::job_pods).of_cluster(cluster), is_of_import);
}

// Any one of these may be all that is left of a migration.
bool has_migration(const Caches& caches, const api::Cluster& cluster) {
  const NamespacedName key{cluster.space, cluster.name};
  return cluster.spec.etcd || cluster.takeover != api::TakeoverRecord() ||
         has_import_objects(caches, key) || has_claim_without_end(caches, key);
}

// `pods`: those that the Job controls.
plan::TakeoverJob observe_import(const Json& job, const std::vector<Json>& pods) {
  using State = plan::TakeoverJob::State;
  plan::TakeoverJob out;
  out.report = newest_message(pods).text;
  const Json* const failed = condition_that_holds(job, "Failed");
  out.suspended = is_true(job, {"spec", "suspend"});
  out.over = !annotation_of(job, plan::over_annotation).empty();
  out.orphaned = !has_controller(job);
  const Json* const pod_template = field(job, {"spec", "template"});
  out.unfenced = pod_template != nullptr && imports_unfenced(*pod_template);
  // The Job's condition follows its pod a second later, and clients cannot write until then.
  if (condition_that_holds(job, "Complete") != nullptr ||
      std::ranges::any_of(pods, has_succeeded)) {
    out.state = State::succeeded;
  } else if (failed != nullptr) {
    out.state = State::failed;
    if (out.report.empty()) out.report = text_field(*failed, {"message"});
  } else if (number_field(job, {"status", "ready"}).value_or(0) > 0) {
    out.state = State::in_step;
  }
  return out;
}

}  // namespace

bool has_claim_without_end(const Caches& caches, const NamespacedName& cluster) {
  return std::ranges::any_of(
      caches.store(resources::claims).of_cluster(cluster), [](const Object& claim) {
        return observe_migration_claims(std::vector<Json>(1, *claim)).lack_end();
      });
}

ReconcileResult MigrationReconciler::reconcile(const NamespacedName& key,
                                               const std::stop_token& stop) {
  const Object resource = ports_.caches.store(resources::aspen_clusters).find(key);
  const api::Cluster cluster = cluster_to_migrate(key, resource);
  if (!has_migration(ports_.caches, cluster)) return {};
  if (!ports_.leads()) return {true, migration_retry};
  const ApiResult<Duration> again = advance(cluster, resource, stop);
  const std::string error = again ? "" : to_string(again.error());
  if (errors_.is_new(to_string(key), error)) {
    ports_.log.warn("takeover", error, {{"cluster", to_string(key)}});
  }
  return {!again, again.value_or(migration_retry)};
}

ApiResult<MigrationReconciler::ImportObjects> MigrationReconciler::find_import(
    const api::Cluster& cluster, const std::stop_token& stop) {
  const std::string name = plan::takeover_name(cluster);
  const auto jobs =
      ports_.api.list(resources::jobs, {cluster.space, plan::takeover_selector, {}}, stop);
  if (!jobs) return tl::unexpected(jobs.error());
  const auto job = std::ranges::find_if(jobs->items, [&](const Json& each) {
    return text_field(each, {"metadata", "name"}) == name &&
           (!has_controller(each) || (!cluster.uid.empty() && is_controlled_by(each, cluster.uid)));
  });
  auto pods = ports_.api.list(resources::pods, {cluster.space, "job-name=" + name, {}}, stop);
  if (!pods) return tl::unexpected(pods.error());
  ImportObjects seen;
  for (const Json& pod : pods->items) {
    if (imports_unfenced(pod) && !has_ended(pod) && !has_succeeded(pod))
      seen.unfenced_pods.push_back(pod);
  }
  if (job == jobs->items.end()) return seen;
  const std::string uid = uid_of(*job);
  seen.job = *job;
  seen.lingers = lingering(pods->items, uid);
  // Ignore the pods of an earlier Job with the same name.
  std::erase_if(pods->items, [&uid](const Json& pod) { return !is_controlled_by(pod, uid); });
  seen.pods = std::move(pods->items);
  return seen;
}

plan::TakeoverImport MigrationReconciler::observe(const api::Cluster& cluster,
                                                  const ImportObjects& seen,
                                                  const std::stop_token& stop) {
  plan::TakeoverImport out;
  if (!seen.unfenced_pods.empty()) out.unfenced_pod = pod_description(seen.unfenced_pods.front());
  if (seen.job.is_null()) return out;
  plan::TakeoverJob& job = out.job.emplace(observe_import(seen.job, seen.pods));
  job.lingers = seen.lingers;
  if (job.state == plan::TakeoverJob::State::copies && !job.suspended) {
    ClusterJobs::Memory memory;
    const std::string obstacle = ClusterJobs(ports_, {cluster.space, cluster.name}, memory, stop)
                                     .start_obstacle(seen.job, seen.pods);
    if (!obstacle.empty()) job.report = "the import's pod cannot start: " + obstacle;
  }
  job.outdated =
      cluster.spec.etcd && wish_hash(seen.job) != wish_hash(plan::takeover_job(cluster, defaults_));
  return out;
}

ApiResult<plan::TakeoverClaims> MigrationReconciler::check_claims(const api::Cluster& cluster,
                                                                  const std::stop_token& stop) {
  if (plan::is_final(cluster.takeover.phase)) return plan::TakeoverClaims();
  // Safety: the cache may not have a claim yet that holds data.
  const Selection own{cluster.space, std::string(cluster_label) + "=" + cluster.name, {}};
  const ApiResult<ObjectList> claims = ports_.api.list(resources::claims, own, stop);
  if (!claims) return tl::unexpected(claims.error());
  return observe_migration_claims(claims->items);
}

ApiResult<void> MigrationReconciler::mark_claims(const api::Cluster& cluster,
                                                 const api::TakeoverRecord& record,
                                                 const std::stop_token& stop) {
  ApiResult<void> marked;
  if (!plan::is_final(record.phase) || cluster.status.cluster_id.empty()) return marked;
  Patch patch;
  patch.body["metadata"]["annotations"][plan::takeover_annotation] = to_text(api::encode(record));
  for (const Object& claim :
       ports_.caches.store(resources::claims).of_cluster({cluster.space, cluster.name})) {
    const plan::TakeoverClaims seen = observe_migration_claims(std::vector<Json>(1, *claim));
    if (!seen.exist || seen.ended) continue;
    patch.body["metadata"]["uid"] = uid_of(*claim);
    const auto patched = ports_.api.patch(resources::claims, namespaced_name(*claim), patch, stop);
    if (!patched) marked = tl::unexpected(patched.error());
  }
  return marked;
}

ApiResult<Duration> MigrationReconciler::advance(const api::Cluster& cluster,
                                                 const Object& resource,
                                                 const std::stop_token& stop) {
  const ApiResult<plan::TakeoverClaims> claims = check_claims(cluster, stop);
  if (!claims) return tl::unexpected(claims.error());
  const ApiResult<ImportObjects> seen = find_import(cluster, stop);
  if (!seen) return tl::unexpected(seen.error());
  const TargetResult read = read_target(cluster);
  const api::MigrationTarget target = read.value_or(api::MigrationTarget::unknown);
  plan::TakeoverPlan plan =
      plan::plan_takeover(cluster, observe(cluster, *seen, stop), *claims, target);
  // An open cluster does not show how its migration ended, so the claims record that first. A
  // failure must not keep the cluster closed or the Job running, so it is returned last.
  const bool opens = plan.step == TakeoverStep::open_target;
  const ApiResult<void> marked = mark_claims(cluster, opens ? plan.record : cluster.takeover, stop);
  const ChangeResult changed =
      read ? change_target(plan.step, cluster) : tl::unexpected(read.error());
  if (!changed && !plan::is_final(cluster.takeover.phase)) {
    plan.record = cluster.takeover;
    if (plan.record.phase != TakeoverPhase::none)
      plan.record.message = "the cluster cannot be fenced or opened: " + changed.error().message;
  }
  const ApiResult<void> taken = execute(plan.step, cluster, *seen, stop);
  if (!taken) {
    if (plan.step != TakeoverStep::make_job) return tl::unexpected(taken.error());
    plan.record = cluster.takeover;
    plan.record.message = "the import Job cannot be created: " + to_string(taken.error());
  }
  if (plan.record != cluster.takeover) {
    if (const ApiResult<void> written = write_status(cluster, resource, plan.record, stop);
        !written) {
      return tl::unexpected(written.error());
    }
  }
  if (!taken) return tl::unexpected(taken.error());
  if (!marked) return tl::unexpected(marked.error());
  const TakeoverPhase phase = plan.record.phase;
  const bool awaits_promotion = target == api::MigrationTarget::standby && !plan::is_final(phase);
  if (awaits_promotion) return job_recheck;
  if (phase == TakeoverPhase::switching || plan.step == TakeoverStep::close_target || !changed)
    return cutover_poll;
  return phase == TakeoverPhase::copying ? job_recheck : Duration();
}

TargetResult MigrationReconciler::read_target(const api::Cluster& cluster) {
  if (!cluster.status.may_serve()) return api::MigrationTarget::unknown;
  const std::optional<NodeTargets> members = member_targets(ports_.caches, cluster);
  const TargetResult read =
      members ? ports_.nodes.read_target(*members)
              : tl::unexpected(ChangeFailure{{}, "it has no client certificate yet"});
  // Nothing waits for such a cluster, so it is not polled.
  const bool idle = plan::is_final(cluster.takeover.phase) || cluster.spec.paused;
  return read || !idle ? read : api::MigrationTarget::unknown;
}

ChangeResult MigrationReconciler::change_target(TakeoverStep step, const api::Cluster& cluster) {
  if (step != TakeoverStep::close_target && step != TakeoverStep::open_target) return {};
  const std::optional<NodeTargets> members = member_targets(ports_.caches, cluster);
  if (!members || !ports_.leads())
    return tl::unexpected(ChangeFailure{{}, "the operator has lost its lease or its certificate"});
  const bool opens = step == TakeoverStep::open_target;
  return ports_.nodes.change_target(*members, opens ? TargetChange::open : TargetChange::claim);
}

ApiResult<void> MigrationReconciler::execute(TakeoverStep step, const api::Cluster& cluster,
                                             const ImportObjects& seen,
                                             const std::stop_token& stop) {
  ASPEN_ASSERT(!seen.job.is_null() ||
               (step != TakeoverStep::run_job && step != TakeoverStep::end_job &&
                step != TakeoverStep::remove_job));
  switch (step) {
    case TakeoverStep::nothing:
    case TakeoverStep::close_target:
    case TakeoverStep::open_target:
      return {};
    case TakeoverStep::make_job:
      return made(ports_.api.create(resources::jobs, plan::takeover_job(cluster, defaults_), stop));
    case TakeoverStep::remove_job:
      return gone(ports_.api.remove(resources::jobs, {cluster.space, plan::takeover_name(cluster)},
                                    {uid_of(seen.job)}, stop));
    case TakeoverStep::run_job:
    case TakeoverStep::end_job:
      return set_running(seen.job, step == TakeoverStep::run_job, stop);
    case TakeoverStep::end_unfenced_pods:
      return delete_pods(seen.unfenced_pods, stop);
    case TakeoverStep::say_switch:
      break;
  }
  Patch patch;
  patch.body["metadata"]["annotations"][plan::switch_annotation] = "yes";
  for (const Json& pod : seen.pods) {
    const bool signalled = !annotation_of(pod, plan::switch_annotation).empty();
    if (signalled) continue;
    const ApiResult<Json> patched =
        ports_.api.patch(resources::pods, namespaced_name(pod), patch, stop);
    const bool left = !patched && patched.error().kind == ApiErrorKind::not_found;
    if (!patched && !left) return tl::unexpected(patched.error());
  }
  return {};
}

ApiResult<void> MigrationReconciler::delete_pods(const std::vector<Json>& pods,
                                                 const std::stop_token& stop) {
  for (const Json& pod : pods) {
    if (is_deleting(pod)) continue;
    const ApiResult<void> removed =
        gone(ports_.api.remove(resources::pods, namespaced_name(pod), {uid_of(pod)}, stop));
    if (!removed) return removed;
  }
  return {};
}

// The patch applies only to the version of the Job that was observed.
ApiResult<void> MigrationReconciler::set_running(const Json& job, bool runs,
                                                 const std::stop_token& stop) {
  Patch patch;
  patch.body["spec"]["suspend"] = !runs;
  if (!runs) patch.body["metadata"]["annotations"][plan::over_annotation] = "yes";
  only_as_seen(patch.body, uid_of(job), version_of(job));
  const ApiResult<Json> done = ports_.api.patch(resources::jobs, namespaced_name(job), patch, stop);
  const bool changed = !done && done.error().kind == ApiErrorKind::conflict;
  if (done || changed) return {};  // the next reconcile sees the change
  return tl::unexpected(done.error());
}

ApiResult<void> MigrationReconciler::write_status(const api::Cluster& cluster,
                                                  const Object& resource,
                                                  const api::TakeoverRecord& record,
                                                  const std::stop_token& stop) {
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", {{"etcd", api::encode(record)}}}};
  // The cache may be stale, and clients may already use the cluster.
  only_as_seen(patch.body, cluster.uid, cluster.resource_version);
  const ApiResult<Json> written =
      ports_.api.patch(resources::aspen_clusters, {cluster.space, cluster.name}, patch, stop);
  if (!written && written.error().kind == ApiErrorKind::conflict) return {};  // the change wakes it
  if (!written) return tl::unexpected(written.error());
  if (record.phase == TakeoverPhase::stopped && cluster.spec.etcd) {
    ports_.events.record({EventType::warning, "MigrationStopped", "TakeOver", record.message,
                          ObjectReference::of(*resource)});
  }
  const bool restored = cluster.takeover.phase == TakeoverPhase::none;
  if (record.phase != TakeoverPhase::switched || restored) return {};
  Event event;
  event.reason = "EtcdTakenOver";
  event.action = "TakeOver";
  event.note = "Cutover complete: all keys up to etcd revision " + std::to_string(record.revision) +
               " are migrated, and the source etcd rejects writes";
  event.regarding = ObjectReference::of(*resource);
  ports_.events.record(std::move(event));
  return {};
}

}  // namespace aspen::control
