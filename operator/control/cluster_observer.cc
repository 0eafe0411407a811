#include "operator/control/cluster_observer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/start_failure.h"
#include "operator/control/claims.h"
#include "operator/control/observe.h"
#include "operator/plan/volume_change.h"

namespace aspen::control {

namespace {

constexpr const char* front_of_claims = "data-";

// A node without its log exits before it can report. Other storage failures have the same exit
// status and may pass, so only its output tells them apart.
bool exited_without_log(ClusterApi& api, const Json& pod) {
  const Json& statuses = list_field(pod, {"status", "containerStatuses"});
  const auto node = std::ranges::find_if(
      statuses, [](const Json& status) { return text_field(status, {"name"}) == "aspen"; });
  if (node == statuses.end()) return false;
  const char* const run = field(*node, {"state", "waiting"}) != nullptr ? "lastState" : "state";
  if (number_field(*node, {run, "terminated", "exitCode"}) != exit_durability) return false;
  const ApiResult<std::string> output =
      api.log_tail(text_field(pod, {"metadata", "name"}), "aspen");
  return output && output->find("the log is missing") != std::string::npos;
}

}  // namespace

void ClusterObserver::observe_objects(const Json& resource) {
  const Object workload = api_.seen(resources::stateful_sets, facts_.cluster.name);
  if (workload != nullptr && is_controlled_by(*workload, facts_.cluster.uid)) {
    facts_.workload = observe_workload(*workload);
  }
  observe_pods();
  observe_claims(resource);
  observe_hosts();
}

void ClusterObserver::observe_pods() {
  for (const Object& object : api_.all_seen(resources::pods)) {
    plan::Pod pod = observe_pod(*object);
    const auto ordinal = plan::ordinal_of(facts_.cluster, pod.name);
    // Also those that a StatefulSet has left behind: the next one takes them over.
    const bool ours = !has_controller(*object) ||
                      (facts_.workload && is_controlled_by(*object, facts_.workload->uid));
    if (!ordinal || !ours) continue;
    pod.log_missing = exited_without_log(api_, *object);
    facts_.pods[*ordinal] = std::move(pod);
  }
}

bool ClusterObserver::is_lone_log(const plan::Claim& claim) const {
  constexpr std::string_view front = "log-";
  if (!claim.name.starts_with(front) || !claim.bound || claim.terminating || claim.of_former)
    return false;
  const std::string pod = claim.name.substr(front.size());
  return plan::ordinal_of(facts_.cluster, pod).has_value() &&
         api_.seen(resources::claims, front_of_claims + pod) == nullptr;
}

void ClusterObserver::observe_claims(const Json& resource) {
  const std::string front = front_of_claims;
  for (const Object& object : api_.all_seen(resources::claims)) {
    plan::Claim claim = observe_claim(*object);
    claim.of_former = is_owned_by_another(*object, facts_.cluster.uid);
    claim.left_over = claim.blank && claim.created && claim.created < created_at(resource);
    if (is_lone_log(claim)) facts_.lone_logs.push_back(claim.name);
    if (!claim.name.starts_with(front)) continue;
    const auto ordinal = plan::ordinal_of(facts_.cluster, claim.name.substr(front.size()));
    if (!ordinal) continue;
    const auto pod = facts_.pods.find(*ordinal);
    if (pod != facts_.pods.end() && !pod->second.host.empty()) claim.host = pod->second.host;
    claim.has_log_claim =
        api_.seen(resources::claims, log_claim_name(facts_.cluster, *ordinal)) != nullptr;
    facts_.claims[*ordinal] = claim;
  }
}

// Nodes and volumes are no kinds that this operator may watch everywhere, and matter only where a
// pod is not ready. All Nodes are read where none is known to have a local volume, as whether it is
// lost depends on each of them, and where the member of a silent one may be replaced.
void ClusterObserver::observe_hosts() {
  if (facts_.cluster.spec.hibernated && facts_.pods.empty()) return;  // nobody waits for one
  bool missed = false;
  for (int ordinal = 0; ordinal < api::replicas_max; ++ordinal) {
    const auto pod = facts_.pods.find(ordinal);
    const auto claim = facts_.claims.find(ordinal);
    const bool exists = pod != facts_.pods.end();
    // A pod beyond the replicas may be one of a cluster that is being formed, or a member still.
    if (exists ? pod->second.ready : ordinal >= facts_.cluster.spec.replicas) continue;
    if (exists) observe_host_of(pod->second.host);
    if (claim == facts_.claims.end()) continue;
    observe_volume_of(claim->second);
    if (!claim->second.local) continue;
    observe_host_of(claim->second.host);
    missed = missed || !plan::is_reached(claim->second, facts_.hosts);
  }
  if (missed || replaces_silent()) observe_all_hosts();
}

// How many Nodes are silent tells whether it may be the network.
bool ClusterObserver::replaces_silent() const {
  const std::int64_t patience = facts_.cluster.spec.replace_after;
  return patience > 0 && std::ranges::any_of(facts_.hosts, [&](const auto& each) {
           const plan::Host& host = each.second;
           return host.state == plan::HostState::silent &&
                  facts_.now - host.silent_since >= patience;
         });
}

void ClusterObserver::observe_host_of(const std::string& name) {
  if (name.empty() || facts_.hosts.contains(name)) return;
  const ApiResult<Json> node = api_.get(resources::nodes, name);
  if (node) {
    facts_.hosts[name] = observe_host(*node);
  } else if (node.error().kind == ApiErrorKind::not_found) {
    facts_.hosts[name] = {plan::HostState::gone, {}};
  }
}

void ClusterObserver::observe_all_hosts() {
  const ApiResult<ObjectList> nodes = api_.list(resources::nodes);
  if (!nodes) {
    facts_.hosts_trouble = to_string(nodes.error());
    return;
  }
  for (const Json& node : nodes->items) {
    const std::string name = text_field(node, {"metadata", "name"});
    if (!name.empty()) facts_.hosts[name] = observe_host(node);
  }
  facts_.all_hosts = true;
}

void ClusterObserver::observe_volume_of(plan::Claim& claim) {
  const Object object = api_.seen(resources::claims, claim.name);
  if (object == nullptr) return;
  const std::string name = text_field(*object, {"spec", "volumeName"});
  if (name.empty()) return;
  const ApiResult<Json> volume = api_.get(resources::volumes, name);
  if (volume) observe_volume(*volume, claim);
}

// Pods that are missing, and claims that no pod can be scheduled with: the reason stands in events
// alone. Without the right to read them the pod's own words have to do.
void ClusterObserver::observe_refusals() {
  if (!facts_.workload || !facts_.workload->observed) return;
  bool missing = false;
  // Somebody may have asked for any number of them by hand.
  const int replicas = std::min(facts_.workload->replicas, api::replicas_max);
  for (int ordinal = 0; ordinal < replicas; ++ordinal) {
    const auto pod = facts_.pods.find(ordinal);
    const auto claim = facts_.claims.find(ordinal);
    missing = missing || pod == facts_.pods.end();
    if (pod == facts_.pods.end() || claim == facts_.claims.end()) continue;
    const bool waits = !claim->second.bound && pod->second.waiting == "Unschedulable";
    if (waits)
      claim->second.refused = newest_refusal(events_about(api_, claim->second.uid), facts_.now);
  }
  if (!missing) return;
  const std::string why = newest_refusal(events_about(api_, facts_.workload->uid), facts_.now);
  // Any replacement of a volume can cause this Event, and the Event outlives its cause.
  const bool stuck =
      !facts_.cluster.status.is(plan::replacing_condition) &&
      std::ranges::any_of(facts_.claims, [](const auto& each) { return each.second.terminating; });
  if (stuck || !why.ends_with(" is being deleted")) facts_.workload->refused = why;
}

bool ClusterObserver::ask_nodes(ReportRound& round, const ReportRound::Ports& ports,
                                const NodeCredentials& credentials) {
  ReportQuestion question{{{}, credentials}, {}};
  std::vector<int> ordinals;
  for (const auto& [ordinal, pod] : facts_.pods) {
    if (pod.host.empty()) continue;  // it has no address
    ordinals.push_back(ordinal);
    question.targets.endpoints.push_back(plan::client_address(facts_.cluster, ordinal));
    question.pod_uids.push_back(pod.uid);
  }
  auto reports = round.take(ports, std::move(question));
  for (std::size_t i = 0; reports && i < ordinals.size(); ++i) {
    facts_.reports[ordinals[i]] = std::move((*reports)[i]);
  }
  return reports.has_value();
}

}  // namespace aspen::control
