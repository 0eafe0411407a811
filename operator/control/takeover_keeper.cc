#include "operator/control/takeover_keeper.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/control/cluster_api.h"
#include "operator/control/fields.h"
#include "operator/control/job_words.h"
#include "operator/control/observe.h"

namespace aspen::control {

using api::TakeoverPhase;
using plan::TakeoverStep;

namespace {

constexpr Duration pause = std::chrono::seconds(5);
constexpr Duration pause_busy = std::chrono::milliseconds(300);

std::string wish_of(const Json& object) {
  return text_field(object, {"metadata", "annotations", plan::wish_annotation});
}

// `objects`: the cluster's claims.
plan::TakeoverClaims observe_takeover_claims(const std::vector<Json>& objects) {
  plan::TakeoverClaims out;
  for (const Json& claim : objects) {
    if (!text_field(claim, {"metadata", "name"}).starts_with("data-")) continue;
    out.exist = true;
    const std::string mark =
        text_field(claim, {"metadata", "annotations", plan::takeover_annotation});
    api::TakeoverRecord record = api::decode_takeover_record(parse_json(mark).value_or(Json()));
    if (plan::is_final(record.phase)) out.ended = std::move(record);
  }
  return out;
}

bool has_ended(const Json& pod) {
  const std::string phase = text_field(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

std::string lingering(const std::vector<Json>& pods, const std::string& job) {
  for (const Json& pod : pods) {
    const bool leaves = field(pod, {"metadata", "deletionTimestamp"}) != nullptr;
    if (has_ended(pod) || (!leaves && is_controlled_by(pod, job))) continue;
    const std::string node = text_field(pod, {"spec", "nodeName"});
    return "Pod " + text_field(pod, {"metadata", "name"}) + (node.empty() ? "" : " on " + node);
  }
  return {};
}

// `pods`: its own.
plan::TakeoverJob observe(const Json& job, const std::vector<Json>& pods) {
  using State = plan::TakeoverJob::State;
  plan::TakeoverJob out;
  out.runs = !std::ranges::all_of(pods, has_ended);
  out.report = newest_message(pods);
  const Json* const failed = condition_that_holds(job, "Failed");
  out.suspended = is_true(job, {"spec", "suspend"});
  out.over = !text_field(job, {"metadata", "annotations", plan::over_annotation}).empty();
  out.orphaned = !has_controller(job);
  // The Job's own word comes a second later, in which nobody may write.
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

TakeoverKeeper::TakeoverKeeper(Ports ports, plan::Defaults defaults)
    : ports_(std::move(ports)), defaults_(std::move(defaults)) {}

void TakeoverKeeper::run(const std::stop_token& stop) {
  Duration wait = pause;
  do {
    wait = round(stop) ? pause_busy : pause;
  } while (ports_.sleeper.sleep(wait, stop) == SleepEnd::elapsed);
}

bool TakeoverKeeper::round(const std::stop_token& stop) {
  bool busy = false;
  for (const Object& resource : ports_.caches.store(resources::aspen_clusters).all()) {
    const auto cluster = api::decode_cluster(*resource);
    if (!cluster || cluster->deleting) continue;  // the pass over it says what is wrong
    if (!cluster->spec.etcd && cluster->takeover.phase == TakeoverPhase::none) continue;
    if (stop.stop_requested() || !ports_.leads()) return false;
    const ApiResult<bool> looked = look_after(*cluster, resource, stop);
    busy = busy || looked.value_or(false);
    const std::string why = looked ? "" : to_string(looked.error());
    std::string& last = complaints_[{cluster->space, cluster->name}];
    if (why != last && !why.empty()) {
      ports_.log.warn("takeover", why, {{"cluster", cluster->space + "/" + cluster->name}});
    }
    last = why;
  }
  return busy;
}

ApiResult<std::optional<TakeoverKeeper::Seen>> TakeoverKeeper::look(const api::Cluster& cluster,
                                                                    const std::stop_token& stop) {
  const std::string name = plan::takeover_name(cluster);
  const auto jobs =
      ports_.api.list(resources::jobs, {cluster.space, plan::takeover_selector, {}}, stop);
  if (!jobs) return tl::unexpected(jobs.error());
  const auto job = std::ranges::find_if(jobs->items, [&](const Json& each) {
    return text_field(each, {"metadata", "name"}) == name &&
           (!has_controller(each) || is_controlled_by(each, cluster.uid));
  });
  if (job == jobs->items.end()) return std::optional<Seen>();
  auto pods = ports_.api.list(resources::pods, {cluster.space, "job-name=" + name, {}}, stop);
  if (!pods) return tl::unexpected(pods.error());
  const std::string uid = text_field(*job, {"metadata", "uid"});
  Seen seen{*job, {}, lingering(pods->items, uid)};
  // What a former one of its name did is not its doing.
  std::erase_if(pods->items, [&uid](const Json& pod) { return !is_controlled_by(pod, uid); });
  seen.pods = std::move(pods->items);
  return std::optional(std::move(seen));
}

ApiResult<plan::TakeoverClaims> TakeoverKeeper::check_claims(const api::Cluster& cluster,
                                                             const std::stop_token& stop) {
  if (!plan::is_final(cluster.takeover.phase)) {
    // Safety: the cache may not have a claim yet that holds data.
    const Selection own{cluster.space, std::string(cluster_label) + "=" + cluster.name, {}};
    const ApiResult<ObjectList> claims = ports_.api.list(resources::claims, own, stop);
    if (!claims) return tl::unexpected(claims.error());
    return observe_takeover_claims(claims->items);
  }
  if (cluster.status.cluster_id.empty()) return plan::TakeoverClaims();
  Patch patch;
  patch.body["metadata"]["annotations"][plan::takeover_annotation] =
      to_text(api::encode(cluster.takeover));
  for (const Object& claim :
       ports_.caches.store(resources::claims).of_cluster({cluster.space, cluster.name})) {
    const plan::TakeoverClaims seen = observe_takeover_claims(std::vector<Json>(1, *claim));
    if (!seen.exist || seen.ended) continue;
    const NamespacedName name{cluster.space, text_field(*claim, {"metadata", "name"})};
    patch.body["metadata"]["uid"] = text_field(*claim, {"metadata", "uid"});
    // The next round tries again; a failure must not keep the Job from being suspended.
    static_cast<void>(ports_.api.patch(resources::claims, name, patch, stop));
  }
  return plan::TakeoverClaims();
}

ApiResult<bool> TakeoverKeeper::look_after(const api::Cluster& cluster, const Object& resource,
                                           const std::stop_token& stop) {
  const ApiResult<plan::TakeoverClaims> claims = check_claims(cluster, stop);
  if (!claims) return tl::unexpected(claims.error());
  ApiResult<std::optional<Seen>> seen = look(cluster, stop);
  if (!seen) return tl::unexpected(seen.error());
  std::optional<plan::TakeoverJob> job;
  if (*seen) {
    job = observe((*seen)->job, (*seen)->pods);
    job->lingers = (*seen)->lingers;
    job->outdated = cluster.spec.etcd &&
                    wish_of((*seen)->job) != wish_of(plan::takeover_job(cluster, defaults_));
  }
  const plan::TakeoverPlan plan = plan::plan_takeover(cluster, job, *claims);
  if (const ApiResult<void> taken = take(plan.step, cluster, *seen, stop); !taken) {
    return tl::unexpected(taken.error());
  }
  if (plan.record != cluster.takeover) {
    if (const ApiResult<void> told = tell(cluster, resource, plan.record, stop); !told) {
      return tl::unexpected(told.error());
    }
  }
  return plan.record.phase == TakeoverPhase::switching;
}

ApiResult<void> TakeoverKeeper::take(TakeoverStep step, const api::Cluster& cluster,
                                     const std::optional<Seen>& seen, const std::stop_token& stop) {
  ASPEN_ASSERT(seen || step == TakeoverStep::nothing || step == TakeoverStep::make_job);
  switch (step) {
    case TakeoverStep::nothing:
      return {};
    case TakeoverStep::make_job:
      return made(ports_.api.create(resources::jobs, plan::takeover_job(cluster, defaults_), stop));
    case TakeoverStep::remove_job:
      return gone(ports_.api.remove(resources::jobs, {cluster.space, plan::takeover_name(cluster)},
                                    {text_field(seen->job, {"metadata", "uid"})}, stop));
    case TakeoverStep::run_job:
    case TakeoverStep::end_job:
      return let_run(seen->job, step == TakeoverStep::run_job, stop);
    case TakeoverStep::say_switch:
      break;
  }
  Patch patch;
  patch.body["metadata"]["annotations"][plan::switch_annotation] = "yes";
  for (const Json& pod : seen->pods) {
    const NamespacedName name{cluster.space, text_field(pod, {"metadata", "name"})};
    const bool said =
        !text_field(pod, {"metadata", "annotations", plan::switch_annotation}).empty();
    if (said) continue;
    const ApiResult<Json> patched = ports_.api.patch(resources::pods, name, patch, stop);
    const bool left = !patched && patched.error().kind == ApiErrorKind::not_found;
    if (!patched && !left) return tl::unexpected(patched.error());
  }
  return {};
}

// Over the version that was seen.
ApiResult<void> TakeoverKeeper::let_run(const Json& job, bool runs, const std::stop_token& stop) {
  Patch patch;
  patch.body["spec"]["suspend"] = !runs;
  if (!runs) patch.body["metadata"]["annotations"][plan::over_annotation] = "yes";
  only_as_seen(patch.body, text_field(job, {"metadata", "uid"}),
               text_field(job, {"metadata", "resourceVersion"}));
  const NamespacedName name{text_field(job, {"metadata", "namespace"}),
                            text_field(job, {"metadata", "name"})};
  const ApiResult<Json> done = ports_.api.patch(resources::jobs, name, patch, stop);
  const bool changed = !done && done.error().kind == ApiErrorKind::conflict;
  if (done || changed) return {};  // the next round sees what it is now
  return tl::unexpected(done.error());
}

ApiResult<void> TakeoverKeeper::tell(const api::Cluster& cluster, const Object& resource,
                                     const api::TakeoverRecord& record,
                                     const std::stop_token& stop) {
  Patch patch;
  patch.subresource = "status";
  patch.body = {{"status", {{"etcd", api::encode(record)}}}};
  // What was seen may be old, and the cluster one that others use by now.
  only_as_seen(patch.body, cluster.uid, cluster.resource_version);
  const ApiResult<Json> told =
      ports_.api.patch(resources::aspen_clusters, {cluster.space, cluster.name}, patch, stop);
  if (!told && told.error().kind == ApiErrorKind::conflict) return {};  // again in the next round
  if (!told) return tl::unexpected(told.error());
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
