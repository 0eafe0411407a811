#include "operator/plan/takeover.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "operator/api/json_text.h"
#include "operator/plan/ownership.h"
#include "operator/plan/release.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

using api::Json;
using api::MigrationTarget;
using api::TakeoverPhase;

namespace {

constexpr Mount etcd_mount{"etcd", "/etc/aspen/etcd"};
constexpr const char* word_dir = "/etc/aspen/word";
constexpr const char* word_file = "/etc/aspen/word/switch";
// The one place that every container may write to, though its root is read-only.
constexpr const char* equal_file = "/dev/shm/equal";
constexpr const char* copied_file = "/dev/shm/copied";  // outlives a container, not its pod

std::vector<std::string> arguments_of(const api::Cluster& cluster) {
  const api::TakeoverWish& wish = *cluster.spec.etcd;
  const std::string endpoints = join_list(wish.endpoints, ",");
  std::vector<std::string> arguments = connection_to(cluster, all_endpoints(cluster));
  // The cluster began with this, so what the etcd does not have was deleted there.
  arguments.insert(arguments.end(),
                   {"import", "etcd", "--from", endpoints, "--replace", "--follow", "--fence",
                    "--until-file", word_file, "--while-equal", equal_file, "--copied-file",
                    copied_file, "--report", report_file, fenced_argument});
  if (!wish.secret.empty()) add_source_tls_flags(etcd_mount, arguments);
  return arguments;
}

// The pod's own annotation, as a file.
void mount_word(Json& pod) {
  const std::string path = "metadata.annotations['" + std::string(switch_annotation) + "']";
  const Json item = {{"path", "switch"}, {"fieldRef", {{"fieldPath", path}}}};
  pod.at("volumes").push_back(
      {{"name", "word"}, {"downwardAPI", {{"items", Json::array({item})}}}});
  Json& container = pod.at("containers").at(0);
  container.at("volumeMounts")
      .push_back({{"name", "word"}, {"mountPath", word_dir}, {"readOnly", true}});
  container["readinessProbe"] = {{"exec", {{"command", {"test", "-e", equal_file}}}},
                                 {"periodSeconds", 2}};
}

bool has_begun(const api::Cluster& cluster) {
  return !cluster.status.cluster_id.empty() || cluster.status.is("Initialized");
}

// The revision is that of aspenctl's report, or 0 if there is none.
api::TakeoverRecord cutover_record(const TakeoverJob& job) {
  const Json report = api::parse_json(job.report).value_or(Json());
  return {TakeoverPhase::switched, api::number_of(report, "revision"), {}};
}

bool has_cut_over(const std::optional<TakeoverJob>& job) {
  return job && !job->orphaned && job->state == TakeoverJob::State::succeeded;
}

// A new standby has the same role, so with a source only the claims tell the two apart.
bool awaits_fence(const api::Cluster& cluster, const TakeoverClaims& claims,
                  MigrationTarget target) {
  const bool has_source = cluster.spec.standby && cluster.spec.standby->source;
  return target == MigrationTarget::awaiting && (claims.lack_end() || !has_source);
}

// Only a primary shows whether it is fenced, can be written to, or have its fence lifted.
TakeoverPlan await_promotion(const api::Cluster& cluster) {
  TakeoverPlan plan{TakeoverStep::nothing, cluster.takeover};
  plan.record.message =
      "the cluster is demoted or a standby: a migration starts only in a new cluster, and one that "
      "was under way continues when the cluster is promoted";
  return plan;
}

// The status has no record of a migration. Safety: only a cluster without data begins one, and only
// one that no client has written to resumes it.
TakeoverPlan without_record(const api::Cluster& cluster, const std::optional<TakeoverJob>& job,
                            const TakeoverClaims& claims, MigrationTarget target) {
  TakeoverPlan plan;
  ASPEN_ASSERT(cluster.takeover.phase == TakeoverPhase::none);
  const bool own = job && !job->orphaned;
  if (!cluster.spec.etcd) {
    // What is left of a migration gets a record again, so that it is abandoned. An ended Job does
    // not show how the migration ended, because suspending it can delete the pod that succeeded.
    const bool migrated_here = own || claims.lack_end();
    if (!migrated_here || cluster.status.cluster_id.empty()) return plan;
    const bool may_run = own && !job->over;
    if (target == MigrationTarget::awaiting) plan.record.phase = TakeoverPhase::pending;
    if (target == MigrationTarget::closed || may_run) plan.record.phase = TakeoverPhase::copying;
    return plan;
  }
  if (!has_begun(cluster) && !claims.exist) {
    plan.record.phase = TakeoverPhase::pending;
  } else if (job && job->orphaned && !job->over) {
    plan.step = TakeoverStep::end_job;
  } else if (cluster.status.cluster_id.empty() || target == MigrationTarget::unknown) {
    return plan;  // the claims may be of a former cluster, and be deleted yet
  } else if (target == MigrationTarget::closed || awaits_fence(cluster, claims, target)) {
    plan.record.phase = TakeoverPhase::copying;
    plan.record.read_only = true;
  } else if (target != MigrationTarget::open) {
    return await_promotion(cluster);
  } else if (has_cut_over(job)) {
    plan.record = cutover_record(*job);
  } else {
    plan.record = {TakeoverPhase::stopped, 0,
                   "spec.bootstrap.etcd is ignored: the cluster already has data"};
  }
  ASPEN_ASSERT(plan.record.phase != TakeoverPhase::pending || !claims.exist);
  return plan;
}

// Precondition: the etcd is still to be taken over, and the cluster has a leader to write to.
TakeoverPlan follow(const api::Cluster& cluster, const std::optional<TakeoverJob>& job) {
  TakeoverPlan plan{TakeoverStep::nothing, cluster.takeover};
  ASPEN_ASSERT(cluster.spec.etcd.has_value());
  ASPEN_ASSERT(!is_final(plan.record.phase) && plan.record.phase != TakeoverPhase::none);
  const bool switches = cluster.spec.etcd->switches;
  if (!job) {
    plan.step = TakeoverStep::make_job;
    plan.record.phase = TakeoverPhase::copying;
    return plan;
  }
  if (job->orphaned) {
    plan.step = TakeoverStep::remove_job;
    return plan;
  }
  switch (job->state) {
    case TakeoverJob::State::succeeded:
      plan.record = cutover_record(*job);
      return plan;
    case TakeoverJob::State::failed:
      plan.record.message = job->report;
      plan.step = TakeoverStep::remove_job;
      return plan;
    case TakeoverJob::State::in_step:
      plan.record = {switches ? TakeoverPhase::switching : TakeoverPhase::following, 0, {}};
      plan.step = switches ? TakeoverStep::say_switch : TakeoverStep::nothing;
      break;
    case TakeoverJob::State::copies:
      // Once it was told to switch it is not in step any more, and ends.
      if (plan.record.phase != TakeoverPhase::switching) {
        plan.record = {TakeoverPhase::copying, 0, job->report};
      }
      break;
  }
  if (job->suspended) plan.step = TakeoverStep::run_job;
  // Safety: on a Node that is cut off it may copy for long, also when all is over here.
  if (!job->lingers.empty() && job->state == TakeoverJob::State::copies) {
    if (job->suspended) plan.step = TakeoverStep::nothing;
    plan.record.message =
        job->lingers +
        " has not terminated: the import resumes when it does, or when its Node is deleted";
  }
  if (job->outdated || job->over) plan.step = TakeoverStep::remove_job;
  return plan;
}

// Ends the Job, and then opens the cluster.
TakeoverPlan abandon(const api::Cluster& cluster, const std::optional<TakeoverJob>& job,
                     const TakeoverClaims& claims, MigrationTarget target) {
  TakeoverPlan plan{TakeoverStep::nothing, cluster.takeover};
  ASPEN_ASSERT(!is_final(plan.record.phase));
  ASPEN_ASSERT(!cluster.spec.etcd || target == MigrationTarget::open);
  if (job && !job->over && job->state != TakeoverJob::State::succeeded) {
    plan.step = TakeoverStep::end_job;
    return plan;
  }
  if (target == MigrationTarget::unknown && !cluster.status.cluster_id.empty()) return plan;
  if (target == MigrationTarget::standby) return await_promotion(cluster);
  if (awaits_fence(cluster, claims, target)) {
    plan.step = TakeoverStep::close_target;  // the way out of its role
    return plan;
  }
  if (target == MigrationTarget::closed) plan.step = TakeoverStep::open_target;
  std::string why = "spec.bootstrap.etcd was removed";
  if (cluster.spec.etcd) {
    why =
        "the cluster accepts writes, which the migration would undo: it was opened before the "
        "cutover, or has run 0.5.0; migrate into a new cluster";
  }
  const bool copied = plan.record.phase != TakeoverPhase::pending;
  plan.record = {TakeoverPhase::stopped, 0,
                 copied ? why + " (the keys copied so far are kept)" : why};
  if (has_cut_over(job)) plan.record = cutover_record(*job);
  return plan;
}

// follow(), with the fence set before the Job and lifted after it.
TakeoverPlan follow_fenced(const api::Cluster& cluster, const std::optional<TakeoverJob>& job,
                           const TakeoverClaims& claims, MigrationTarget target) {
  TakeoverPlan plan{TakeoverStep::nothing, cluster.takeover};
  ASPEN_ASSERT(cluster.spec.etcd.has_value());
  ASPEN_ASSERT(target != MigrationTarget::unknown);
  if (target == MigrationTarget::standby) return await_promotion(cluster);
  const bool closed = target == MigrationTarget::closed;
  if (has_cut_over(job)) {
    plan = follow(cluster, job);
    if (closed) plan.step = TakeoverStep::open_target;
    return plan;
  }
  if (target == MigrationTarget::open) return abandon(cluster, job, claims, target);
  if (!closed) {
    plan.step = TakeoverStep::close_target;
    return plan;
  }
  // The claims take their origin from the record, so that comes before the Job.
  if (plan.record.read_only) plan = follow(cluster, job);
  plan.record.read_only = true;
  return plan;
}

// The status or the claims say that the migration is over, whichever operator wrote that.
TakeoverStep finish(const std::optional<TakeoverJob>& job, MigrationTarget target) {
  // A Job that succeeded is suspended too: a copy of it without its status would run again.
  if (job && !job->over) return TakeoverStep::end_job;
  return target == MigrationTarget::closed ? TakeoverStep::open_target : TakeoverStep::nothing;
}

// Null if no import runs, or can start, without the fence.
std::optional<TakeoverPlan> end_unfenced(const api::Cluster& cluster,
                                         const TakeoverImport& import) {
  TakeoverPlan plan{TakeoverStep::end_job, cluster.takeover};
  const std::optional<TakeoverJob>& job = import.job;
  if (job && job->unfenced && !job->over && job->state != TakeoverJob::State::succeeded)
    return plan;
  if (import.unfenced_pod.empty()) return std::nullopt;
  plan.step = TakeoverStep::end_unfenced_pods;
  if (plan.record.phase != TakeoverPhase::none && !is_final(plan.record.phase))
    plan.record.message = import.unfenced_pod + " has not terminated, and may undo clients' writes";
  return plan;
}

}  // namespace

bool begins_read_only(const Facts& facts) {
  return facts.cluster.spec.etcd && !is_final(facts.cluster.takeover.phase) &&
         std::ranges::none_of(facts.reports, [](const auto& each) {
           return lacks_import_fence(each.second.version);
         });
}

std::string takeover_name(const api::Cluster& cluster) {
  return cluster.name + "-takeover";
}

Json takeover_job(const api::Cluster& cluster, const Defaults& defaults) {
  ASPEN_ASSERT(cluster.spec.etcd.has_value());
  const Work work{takeover_name(cluster), arguments_of(cluster)};
  Json pod = client_pod(cluster, work, defaults);
  pod["restartPolicy"] = "OnFailure";
  let_in(cluster, pod);
  const std::string& secret = cluster.spec.etcd->secret;
  if (!secret.empty()) mount_secret(secret, etcd_mount, pod);
  add_source_login(cluster.spec.etcd->login_secret, pod);
  mount_word(pod);
  Json job = client_job(cluster, work.name, client_labels(cluster, "takeover"), std::move(pod));
  job.at("spec")["suspend"] = true;
  // It may take weeks, in which machines and networks fail: it goes on from where it was.
  job.at("spec")["backoffLimit"] = std::numeric_limits<std::int32_t>::max();
  // Safety: never two. One on a Node that is cut off may go on for as long as that runs.
  job.at("spec")["podReplacementPolicy"] = "Failed";
  return job;
}

bool is_final(TakeoverPhase phase) {
  return phase == TakeoverPhase::switched || phase == TakeoverPhase::stopped;
}

TakeoverPlan plan_takeover(const api::Cluster& cluster, const TakeoverImport& import,
                           const TakeoverClaims& claims, MigrationTarget target) {
  TakeoverPlan plan{TakeoverStep::nothing, cluster.takeover};
  const std::optional<TakeoverJob>& job = import.job;
  const bool has_id = !cluster.status.cluster_id.empty();
  ASPEN_ASSERT(!cluster.name.empty());
  ASPEN_ASSERT(!claims.ended || is_final(claims.ended->phase));
  if (const auto ending = end_unfenced(cluster, import)) return *ending;
  // In an open cluster, all that is left to do is to end the Job and say so.
  if (cluster.spec.paused && target != MigrationTarget::open) return plan;
  if (is_final(plan.record.phase) || (claims.ended && has_id)) {
    plan.step = finish(job, target);
    // The claims record the end before the cluster opens, and the status after it.
    const bool opened = target == MigrationTarget::open || plan.step == TakeoverStep::open_target;
    if (!is_final(plan.record.phase) && opened) plan.record = *claims.ended;
  } else if (plan.record.phase == TakeoverPhase::none) {
    return without_record(cluster, job, claims, target);
  } else if (plan.record.phase == TakeoverPhase::pending && !has_id && claims.exist) {
    plan.record = {};  // a new cluster gets its id first, so these claims were there before
  } else if (!cluster.spec.etcd) {
    return abandon(cluster, job, claims, target);
  } else if (cluster.spec.hibernated) {
    if (job) plan.step = TakeoverStep::remove_job;
  } else if (cluster.status.may_serve() && has_id && target != MigrationTarget::unknown) {
    return follow_fenced(cluster, job, claims, target);
  }
  return plan;
}

Ruling await_takeover(const View& view) {
  const api::Cluster& cluster = view.cluster();
  // Safety: a pending migration must not adopt the cluster id of disks that have data.
  const bool pending =
      cluster.takeover.phase == TakeoverPhase::pending && cluster.status.cluster_id.empty();
  const bool begun =
      !pending && (has_begun(cluster) || view.leader() != nullptr || view.facts().workload);
  if (!cluster.spec.etcd || begun) return std::nullopt;
  if (!pending && is_bootstrapped(view.facts())) return std::nullopt;
  ASPEN_ASSERT(cluster.status.cluster_id.empty());
  ASPEN_ASSERT(!cluster.name.empty());
  Decision decision{.operation = "Bootstrap", .stage = "TakingOver"};
  decision.message = "Preparing the migration from etcd";
  // Its import deletes what the etcd does not have.
  if (!view.facts().claims.empty()) {
    decision.trouble = "VolumesExist";
    std::vector<int> ordinals;
    for (const auto& [ordinal, claim] : view.facts().claims) ordinals.push_back(ordinal);
    decision.message = former_volumes_message(view, ordinals, "the source etcd");
    return decision;
  }
  if (lacks_import_fence(cluster.spec.version)) {
    decision.trouble = "MigrationRefused";
    decision.message =
        "spec.bootstrap.etcd needs spec.version 0.6.0 or newer: older members accept writes that "
        "the migration deletes";
    return decision;
  }
  if (cluster.takeover.phase != TakeoverPhase::none) return std::nullopt;
  return decision;
}

}  // namespace aspen::plan
