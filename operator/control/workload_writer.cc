#include "operator/control/workload_writer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/network_policy.h"
#include "operator/plan/pod_design.h"
#include "operator/plan/pods.h"
#include "operator/plan/volume_change.h"
#include "operator/plan/workload.h"

namespace aspen::control {

namespace {

// On a budget whose eviction policy the operator has set, and not a user.
constexpr const char* evicts_annotation = "aspen.io/evicts-unready";

const ApiResource& resource_of(const std::string& plural) {
  if (plural == resources::config_maps.plural) return resources::config_maps;
  ASPEN_ASSERT(plural == resources::services.plural);
  return resources::services;
}

// For an object that steps depend on: none is taken while it cannot be written.
StepResult<> required(const StepResult<>& result) {
  const bool refused = !result && result.error().kind == Obstacle::Kind::refused;
  return refused ? Obstacle::failed(result.error().why) : result;
}

// Whether the API server would admit this StatefulSet in place of the present one, which takes its
// name and its share of a quota.
StepResult<> check_admission(ClusterApi& api, const Json& stateful_set) {
  const ApiResult<Json> tried = api.try_create(resources::stateful_sets, stateful_set);
  if (tried || tried.error().kind == ApiErrorKind::already_exists ||
      tried.error().message.find("exceeded quota") != std::string::npos)
    return {};
  return Obstacle::of(resources::stateful_sets, namespaced_name(stateful_set).name, tried.error());
}

// The garbage collector orphans the pods, and then updates the StatefulSet to remove a finalizer.
// If admission refuses that, the StatefulSet stays for ever and restarts no pod.
StepResult<> check_update(ClusterApi& api, const std::string& name) {
  Patch nothing;
  nothing.body = Json::object();
  const ApiResult<Json> tried = api.patch(resources::stateful_sets, name, nothing);
  return tried ? StepResult<>() : Obstacle::of(resources::stateful_sets, name, tried.error());
}

// Claim templates are immutable, and a restore may have mapped their storage class to another one.
void keep_storage_classes(const Json& live, Json& intent) {
  const Json* const present = field(live, {"spec", "volumeClaimTemplates"});
  Json& wanted = intent.at("spec").at("volumeClaimTemplates");
  if (present == nullptr || !present->is_array() || present->size() != wanted.size()) return;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    Json& spec = wanted[i].at("spec");
    spec.erase("storageClassName");
    const Json* const name = field((*present)[i], {"spec", "storageClassName"});
    if (name != nullptr) spec["storageClassName"] = *name;
  }
}

}  // namespace

StepResult<> WorkloadWriter::adopt_stateful_set() {
  const Object live = ports_.api.seen(resources::stateful_sets, facts_.cluster.name);
  if (live == nullptr || !is_orphan_of(*live, facts_.cluster)) return {};
  const auto adopted = ports_.children.find(resources::stateful_sets, facts_.cluster.name);
  if (!adopted) return tl::unexpected<Obstacle>(adopted.error());
  ports_.events.tell("Adopted", "Adopt",
                     "StatefulSet " + facts_.cluster.name + " had no owner and was adopted");
  return Obstacle::outdated();
}

StepResult<> WorkloadWriter::write(const std::optional<plan::PodDesign>& adopted) {
  if (StepResult<> owned = adopt_stateful_set(); !owned) return required(owned);
  if (StepResult<> found = find_released_pods(); !found) return found;
  const api::Cluster& cluster = facts_.cluster;
  // A budget stays until the pods are gone whose votes it protects.
  const int replicas = plan::present_replicas(facts_);
  const int pods = std::max(cluster.spec.replicas, replicas);
  design_pods(adopted);
  StepResult<> all = check_design(replicas);
  for (plan::Child& child : plan::children_of(cluster, design_, pods)) {
    const StepResult<> done = child.plural == resources::disruption_budgets.plural
                                  ? write_budget(std::move(child.object))
                                  : ports_.children.apply(resource_of(child.plural), child.object);
    if (!goes_on(all, done)) return all;
    // Pods would restart with the old configuration, and then count as up to date.
    if (!done && child.plural == resources::config_maps.plural) keep_design();
  }
  if (!plan::has_budget(pods) &&
      !goes_on(all, ports_.children.drop(resources::disruption_budgets, cluster.name)))
    return all;
  const StepResult<> restricted =
      cluster.spec.network_policy
          ? ports_.children.apply(resources::network_policies,
                                  plan::network_policy(cluster, ports_.defaults))
          : ports_.children.drop(resources::network_policies, cluster.name);
  if (!restricted && plan::awaits_network_policy(facts_)) return required(restricted);
  if (!goes_on(all, restricted)) return all;
  StepResult<> written = write_stateful_set(replicas);
  if (!written && goes_on(all, written) && keep_design()) written = write_stateful_set(replicas);
  return written ? all : required(written);
}

StepResult<> WorkloadWriter::write_budget(Json budget) {
  if (plan::may_evict_unready(facts_)) {
    budget["metadata"]["annotations"][evicts_annotation] = "true";
    budget["spec"]["unhealthyPodEvictionPolicy"] = "AlwaysAllow";
  }
  StepResult<> written = ports_.children.apply(resources::disruption_budgets, budget);
  if (!written) plan::await_budget(facts_);
  return written;
}

StepResult<> WorkloadWriter::reset_eviction_policy() {
  const std::string& name = facts_.cluster.name;
  const Object live = ports_.api.seen(resources::disruption_budgets, name);
  if (!live || field(*live, {"metadata", "annotations", evicts_annotation}) == nullptr) return {};
  Patch patch;
  patch.body["metadata"]["annotations"][evicts_annotation] = nullptr;
  patch.body["spec"]["unhealthyPodEvictionPolicy"] = nullptr;
  const ApiResult<Json> reset = ports_.api.patch(resources::disruption_budgets, name, patch);
  if (!reset) return Obstacle::of(resources::disruption_budgets, name, reset.error());
  return {};
}

StepResult<> WorkloadWriter::check_design(int replicas) {
  const Object config = ports_.api.seen(resources::config_maps, facts_.cluster.name + "-config");
  const Object live = ports_.api.seen(resources::stateful_sets, facts_.cluster.name);
  const std::string file = config ? text_field(*config, {"data", "aspen.toml"}) : design_.config;
  if (!plan::reconfigures(facts_, design_, file) && !plan::falls_back(design_, remembered_))
    return {};
  Json next = plan::workload_of(facts_.cluster, design_, extent(replicas)).object;
  if (live != nullptr) keep_storage_classes(*live, next);
  const StepResult<> admitted = check_admission(ports_.api, next);
  return !admitted && keep_design() ? admitted : StepResult<>();
}

bool WorkloadWriter::keep_design() {
  const Object live = ports_.api.seen(resources::stateful_sets, facts_.cluster.name);
  std::optional<plan::PodDesign> last = remembered_;
  if (live != nullptr && facts_.workload)
    last = plan::parse_design(annotation_of(*live, plan::design_annotation));
  if (!plan::falls_back(design_, last)) return false;
  design_ = *std::move(last);
  design_refused_ = true;
  ports_.record.design = plan::to_text(design_);
  return true;
}

// Safety: a StatefulSet ends the pods that it takes over and has no replicas for. The cache of pods
// may be behind that of StatefulSets, and show them as those of the one that is gone: so the server
// is asked. It lets a StatefulSet go once all pods that are to stay are released; those that still
// have a controller end.
StepResult<> WorkloadWriter::find_released_pods() {
  if (facts_.workload) return {};
  // The pods that a StatefulSet of this cluster takes over if nobody controls them.
  const ApiResult<ObjectList> pods =
      ports_.api.list(resources::pods, {{}, plan::member_selector(facts_.cluster), {}});
  if (!pods) return Obstacle::failed("Pods cannot be listed: " + to_string(pods.error()));
  facts_.pods.clear();
  for (const Json& object : pods->items) {
    plan::Pod pod = observe_pod(object);
    const auto ordinal = plan::ordinal_of(facts_.cluster, pod.name);
    if (ordinal && !has_controller(object)) facts_.pods[*ordinal] = std::move(pod);
  }
  return {};
}

void WorkloadWriter::design_pods(const std::optional<plan::PodDesign>& adopted) {
  const api::Cluster& cluster = facts_.cluster;
  const Object live = ports_.api.seen(resources::stateful_sets, cluster.name);
  plan::Present present;
  present.rolled = plan::has_rolled(facts_);
  if (live != nullptr && is_controlled_by(*live, cluster.uid)) present.stateful_set = live.get();
  std::optional<plan::PodDesign> remembered;
  if (present.stateful_set == nullptr && ports_.record.cluster_uid == cluster.uid)
    remembered = plan::parse_design(ports_.record.design);
  if (remembered) present.remembered = &*remembered;
  if (adopted && present.stateful_set != nullptr) present.remembered = &*adopted;
  if (plan::drops_design(facts_)) present = {};
  const Object crl = ports_.api.seen(resources::secrets, plan::crl_secret_name(cluster.name));
  const bool has_list = crl != nullptr && field(*crl, {"data", plan::crl_key}) != nullptr;
  if (has_list) {
    present.revocations = read_index({}, crl.get()).revoked_checksum();
    // Each list has a new signature.
    present.list_version = to_hex(checksum64(text_field(*crl, {"data", plan::crl_key})));
  }
  design_ = plan::design_pods(cluster, ports_.defaults, present);
  ports_.record = {cluster.uid, plan::to_text(design_)};
  if (cluster.status.is("Initialized")) remembered_ = std::move(remembered);
}

plan::Extent WorkloadWriter::extent(int replicas) const {
  return plan::extent_of(facts_, ports_.defaults, replicas);
}

StepResult<> WorkloadWriter::write_stateful_set(int replicas) {
  if (!facts_.workload) {
    if (replicas == 0) return {};
    // It was taken away and its pods were left: the next one has as many.
    StepResult<> made = scale({replicas, {}, {}});
    return made ? Obstacle::outdated() : made;
  }
  const Object live = ports_.api.seen(resources::stateful_sets, facts_.cluster.name);
  if (live == nullptr || is_deleting(*live)) return {};
  plan::Child workload = plan::workload_of(facts_.cluster, design_, extent(replicas));
  keep_storage_classes(*live, workload.object);
  only_as_seen(workload.object, facts_.workload->uid, facts_.workload->version);
  StepResult<> done = ports_.children.apply(resources::stateful_sets, workload.object);
  observe_template();
  // Safety: the next StatefulSet gets the template of the spec, so that has to be accepted first.
  return done && !design_refused_ ? release_pods() : done;
}

// For the next StatefulSet, if one is due. `outdated`: this one goes.
StepResult<> WorkloadWriter::release_pods() {
  const std::optional<std::string> next = plan::workload_replacement(facts_);
  if (!next) return {};
  const std::string& size = facts_.workload->volume_size;
  const std::string& wanted = *next;
  const bool moves = plan::makes_old_class(facts_);
  const std::string& name = facts_.cluster.spec.storage.class_name;
  const std::string of_class =
      name.empty() ? "the default storage class" : "the storage class " + name;
  const RemoveOptions only{facts_.workload->uid, facts_.workload->version, Propagation::orphan};
  StepResult<> removed = check_admission(
      ports_.api,
      plan::workload_of(facts_.cluster, design_, {plan::replicas_of_pods(facts_), wanted}).object);
  if (removed) removed = check_update(ports_.api, facts_.cluster.name);
  if (removed)
    removed =
        end_of_removal(ports_.api.remove(resources::stateful_sets, facts_.cluster.name, only));
  if (removed) {
    ports_.events.tell(moves ? "StorageClassChanged" : "VolumeSizeChanged", "Resize",
                       "New volumes have " + (moves ? of_class : wanted));
    return Obstacle::outdated();
  }
  if (removed.error().kind == Obstacle::Kind::outdated) return removed;
  facts_.volumes =
      (moves ? "New volumes lack " + of_class : "New volumes have " + size + " and not " + wanted) +
      ": " + removed.error().why;
  return {};
}

// What was seen of it may be older than what was just written.
void WorkloadWriter::observe_template() {
  ASPEN_ASSERT(facts_.workload.has_value());
  const Object live = ports_.api.seen(resources::stateful_sets, facts_.cluster.name);
  const auto ahead = ports_.api.unseen_version(resources::stateful_sets);
  if (ahead) facts_.workload->version = *ahead;
  if (live == nullptr || ahead) {
    facts_.workload->observed = false;
  } else if (is_controlled_by(*live, facts_.cluster.uid)) {
    facts_.workload = observe_workload(*live);
  }
}

// Each write is over a version that was seen. A StatefulSet that is not there has none, so it is
// made bare first, with the pods that there are: one that comes late does nothing.
StepResult<> WorkloadWriter::scale(const plan::SetReplicas& step) {
  const api::Cluster& cluster = facts_.cluster;
  std::string uid = step.uid;
  std::string version = step.version;
  if (uid.empty()) {
    const int present = plan::replicas_of_pods(facts_);
    const auto made = ports_.children.create(
        resources::stateful_sets, plan::bare_workload_of(cluster, design_, extent(present)).object);
    if (!made) return tl::unexpected<Obstacle>(made.error());
    uid = uid_of(*made);
    version = version_of(*made);
  }
  plan::Child workload = plan::workload_of(cluster, design_, extent(step.replicas));
  const Object live = ports_.api.seen(resources::stateful_sets, cluster.name);
  if (live != nullptr && !step.uid.empty()) keep_storage_classes(*live, workload.object);
  only_as_seen(workload.object, uid, version);
  return ports_.children.apply(resources::stateful_sets, workload.object);
}

}  // namespace aspen::control
