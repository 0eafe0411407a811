#include "operator/control/pass.h"

#include <utility>
#include <variant>

#include "node/base/assert.h"
#include "operator/control/ca_record.h"
#include "operator/control/claims.h"
#include "operator/control/cluster_observer.h"
#include "operator/control/data_keeper.h"
#include "operator/control/status_writer.h"
#include "operator/control/step_taker.h"
#include "operator/plan/workload.h"

namespace aspen::control {

namespace {

constexpr Duration look_at_the_other = std::chrono::seconds(60);
constexpr Duration after_step = std::chrono::milliseconds(500);
// A budget changes when a pod is ready again, which is seen; this is for what is not.
constexpr Duration for_budget = std::chrono::seconds(5);

plan::Facts first_facts(const Pass::Context& context, api::Cluster cluster) {
  plan::Facts facts;
  facts.cluster = std::move(cluster);
  facts.now = unix_seconds(context.ports.clock);
  while (facts.fresh_cluster_id == 0) facts.fresh_cluster_id = context.ports.entropy.u64();
  facts.clusters = context.ports.caches.store(resources::aspen_clusters).size();
  facts.operator_version = context.defaults.version;
  facts.client_grace = context.defaults.client_grace_seconds;
  return facts;
}

ReconcileResult outcome_of(const Obstacle& obstacle) {
  switch (obstacle.kind) {
    case Obstacle::Kind::outdated:
      return {false, caches_follow, true};
    case Obstacle::Kind::budget:
      return {false, for_budget};
    case Obstacle::Kind::foreign:
    case Obstacle::Kind::refused:
    case Obstacle::Kind::failed:
      break;
  }
  return {true, {}};
}

}  // namespace

Pass::Pass(const Context& context, api::Cluster cluster, Object resource,
           const std::stop_token& stop)
    : context_(context),
      ports_(context.ports),
      resource_(std::move(resource)),
      key_{cluster.space, cluster.name},
      facts_(first_facts(context, std::move(cluster))),
      api_({ports_.api, ports_.caches, ports_.clock}, key_, context.record.own_writes, stop),
      events_(ports_.events, *resource_),
      children_(api_, facts_.cluster, context.record.applied),
      certificates_({api_, children_, events_, ports_.authority, context.record.issuance},
                    facts_.cluster, facts_.now),
      workload_({api_, children_, events_, context.defaults, context.record.pods}, facts_) {}

ReconcileResult Pass::run() {
  context_.record.at_rest = false;
  ClusterObserver observer(api_, facts_);
  observer.observe_objects(*resource_);
  plan::prepare_cluster(facts_);
  if (facts_.refused.empty()) facts_.refused = certificates_.revocation_trouble();
  if (!ports_.leads()) return {true, {}};
  if (displaced()) return {false, look_at_the_other};
  if (const auto written = write_objects(); !written) return outcome_of(written.error());
  facts_.issuance = issuance();
  facts_.certificate = certificates_.first_to_end();
  // A CA rotation must not go on with certificates of its previous stage.
  if (certificates_.current()) facts_.authority = certificates_.authority();
  if (facts_.authority && adoption_.renews_ca) facts_.authority->newer = true;
  if (!observer.ask_nodes(context_.record.reports, context_.reports, certificates_.credentials()))
    return ReconcileResult::suspend();
  follow_auth_version();
  observer.observe_refusals();
  const bool needs_report = grow_full_volumes(api_, events_, facts_, context_.record.capacities);
  facts_.failing = context_.record.step.lasting(facts_.now);
  plan::Plan plan = plan::plan(facts_);
  if (needs_report) plan.again_seconds = 1;
  context_.metrics.saw(key_, facts_, plan.status);
  if (const auto written = write_status(plan.status); !written) return outcome_of(written.error());
  context_.metrics.concluded(facts_, plan.status);
  return std::holds_alternative<plan::Nothing>(plan.step) ? rest(plan) : step(plan);
}

// Operators with leases of their own know nothing of each other. Each would set right what the
// other one wrote, and pods would follow: so the last to begin has the cluster.
bool Pass::displaced() {
  const std::string& own = context_.defaults.lease;
  if (!facts_.workload || facts_.workload->written_by.empty() || own.empty()) return false;
  const std::string& other = facts_.workload->written_by;
  if (other == own) context_.record.held = true;
  if (other == own || !context_.record.held) return false;
  const std::string why =
      "Another operator (lease " + other + ") has taken over this cluster. This operator (lease " +
      own + ") ignores the cluster until it restarts. Let only one operator watch this namespace";
  ports_.log.warn("reconciler", why, {{"cluster", to_string(key_)}});
  events_.warn("OperatorDisplaced", "Observe", why);
  return true;
}

// Claims are marked also while a cluster is paused, since it can be deleted then, and its data is
// to go or stay as its owner wished last.
StepResult<> Pass::write_objects() {
  StepResult<> end;
  bool done = settle(keep_data(api_, facts_.cluster), end);
  done = settle(mark_claims(api_, facts_), end) && done;
  if (!facts_.cluster.spec.paused) {
    done = settle(certificates_.issue(), end) && done;
    done = settle(record_limited_certificates(api_, facts_), end) && done;
  }
  adoption_ = adopt_old_objects({api_, ports_.authority, certificates_, context_.defaults}, facts_);
  if (plan::writes_volumes(facts_) && settle(grow_claims(api_, events_, facts_), end))
    follow_volumes(api_, facts_, context_.record.probe);
  done = settle(certificates_.write_crl(), end) && done;  // a paused cluster withdraws access, too
  plan::prepare_replicas(facts_);
  const StepResult<> workload = plan::writes_workload(facts_) ? workload_.write(adoption_.design)
                                                              : workload_.reset_eviction_policy();
  done = settle(workload, end) && done;
  if (done) context_.record.children.forget();
  return end;
}

// A failure is shown once it has lasted; until then the pass is simply made again.
bool Pass::settle(const StepResult<>& written, StepResult<>& end) {
  if (written) return true;
  const Obstacle& obstacle = written.error();
  if (obstacle.kind == Obstacle::Kind::outdated) {
    end = written;
    return false;
  }
  ports_.log.warn("reconciler", "failed to write an object",
                  {{"cluster", to_string(key_)}, {"why", obstacle.why}});
  if (obstacle.kind == Obstacle::Kind::foreign) {
    facts_.foreign = obstacle.why;
    return false;
  }
  context_.record.children.failed({"Apply", {}, obstacle.why}, facts_.now);
  const auto lasting = context_.record.children.lasting(facts_.now);
  if (lasting)
    (obstacle.kind == Obstacle::Kind::refused ? facts_.refused : facts_.trouble) = lasting->why;
  if (!lasting && end) end = written;
  return false;
}

// Its words in a status change once a minute at most, as those of a step.
std::optional<plan::Issuance> Pass::issuance() {
  std::optional<plan::Issuance> found = certificates_.issuance();
  StepFailure& failure = context_.record.issuer;
  if (!found) {
    failure.forget();
    return found;
  }
  failure.failed({"Issue", {}, found->why}, facts_.now);
  const auto lasting = failure.lasting(facts_.now);
  found->lasting = lasting.has_value();
  if (lasting) found->why = lasting->why;
  return found;
}

void Pass::follow_auth_version() {
  for (const auto& [ordinal, report] : facts_.reports) {
    if (report.auth_version == 0 || report.auth_version == context_.record.auth_version) continue;
    context_.record.auth_version = report.auth_version;
    ports_.wake({WorkKind::clients, key_}, Priority::routine);
  }
}

StepResult<> Pass::write_status(const api::Status& status) {
  if (status == facts_.cluster.status) return {};
  if (!ports_.leads()) return Obstacle::failed("another operator holds the leader lease");
  StepResult<> written = control::write_status(api_, events_, facts_.cluster, status);
  if (!written && written.error().kind == Obstacle::Kind::failed) {
    ports_.log.warn("reconciler", "failed to update the status",
                    {{"cluster", to_string(key_)}, {"why", written.error().why}});
  }
  return written;
}

void Pass::explain(const std::string& why) {
  ASPEN_ASSERT(!why.empty());
  const api::Status status = unobserved(facts_.cluster.status, why, facts_.now);
  facts_.certificate = certificates_.first_to_end();
  context_.metrics.saw(key_, facts_, status);
  if (write_status(status)) return;
  ports_.log.warn("reconciler", "failed to reconcile the cluster",
                  {{"cluster", to_string(key_)}, {"why", why}});
}

ReconcileResult Pass::rest(const plan::Plan& plan) {
  context_.record.step.forget();
  context_.record.at_rest = !plan.status.operation;
  const api::Condition* const degraded = plan.status.condition("Degraded");
  if (degraded != nullptr && degraded->status == api::Truth::yes) {
    context_.metrics.deferred(degraded->reason);
  } else if (plan.status.operation) {
    context_.metrics.deferred(plan.status.operation->step);
  }
  // A refused child causes no backoff, which would also delay the reports of the members.
  return {!facts_.trouble.empty(), std::chrono::seconds(plan.again_seconds)};
}

ReconcileResult Pass::step(const plan::Plan& plan) {
  if (!ports_.leads()) return {true, {}};
  StepTaker taker({api_, events_, ports_.nodes, workload_, certificates_}, facts_);
  if (const auto taken = taker.take(plan.step); !taken) return hindered(plan, taken.error());
  context_.record.step.forget();
  ports_.log.info("reconciler", "step completed",
                  {{"cluster", to_string(key_)},
                   {"step", plan::name_of(plan.step)},
                   {"subject", plan::subject_of(plan.step)}});
  return {false, after_step};
}

// What succeeds at the next try is of no use to whoever reads events.
ReconcileResult Pass::hindered(const plan::Plan& plan, const Obstacle& obstacle) {
  if (obstacle.kind == Obstacle::Kind::outdated) return outcome_of(obstacle);
  const bool budget = obstacle.kind == Obstacle::Kind::budget;
  const std::string name = plan::name_of(plan.step);
  StepFailure& failure = context_.record.step;
  failure.failed({name, plan::subject_of(plan.step), obstacle.why,
                  budget ? plan::Hindrance::budget : plan::Hindrance::failure},
                 facts_.now);
  const bool lasting = failure.lasting(facts_.now).has_value();
  if (budget) {
    context_.metrics.deferred("DisruptionBudget");
    if (lasting) events_.tell("EvictionRefused", name, obstacle.why);
    return outcome_of(obstacle);
  }
  if (plan.status.operation) context_.metrics.step_failed(plan.status.operation->type);
  ports_.log.warn("reconciler", "step failed",
                  {{"cluster", to_string(key_)}, {"step", name}, {"why", obstacle.why}});
  if (lasting) events_.warn(name + "Failed", name, obstacle.why);
  return outcome_of(obstacle);
}

}  // namespace aspen::control
