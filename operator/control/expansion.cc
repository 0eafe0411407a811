#include "operator/control/expansion.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "operator/control/claims.h"
#include "operator/control/observe.h"
#include "operator/plan/children.h"
#include "operator/plan/plan.h"
#include "operator/plan/volume_change.h"

namespace aspen::control {

namespace {

// On the probe claim: the uid of the claim that is to be replaced.
constexpr const char* probe_annotation = "aspen.io/probe-for";
constexpr const char* probe_node_annotation = "volume.kubernetes.io/selected-node";
constexpr std::int64_t probe_backoff_seconds_min = 30;
constexpr int probe_backoff_doublings_max = 4;
// From the event of the CSI external-resizer. No field of the API says this.
constexpr const char* offline_only = "only supports offline expansion";
constexpr const char* lower_size_hint =
    ". If the storage cannot provide this size, lower storage.size";

const Json* true_condition(const Json& claim, const char* type) {
  const Json* const found = condition_of(claim, type);
  return found != nullptr && text_field(*found, {"status"}) == "True" ? found : nullptr;
}

// What the resizer or the kubelet reports; empty: no error.
std::string resize_error(const Json& claim) {
  for (const char* const type : {"ControllerResizeError", "NodeResizeError"}) {
    const Json* const error = true_condition(claim, type);
    if (error == nullptr) continue;
    const std::string message = text_field(*error, {"message"});
    return message.empty() ? type : message;
  }
  std::string state = text_field(claim, {"status", "allocatedResourceStatuses", "storage"});
  return state.ends_with("Infeasible") || state.ends_with("Failed") ? state : std::string();
}

std::vector<Json> events_about(ClusterApi& api, const Json& claim) {
  ApiResult<ObjectList> events = api.list(
      resources::events, {{}, {}, "regarding.uid=" + text_field(claim, {"metadata", "uid"})});
  return events ? std::move(events->items) : std::vector<Json>();
}

std::optional<std::int64_t> created_at(const Json& object) {
  return api::from_timestamp(text_field(object, {"metadata", "creationTimestamp"}));
}

std::int64_t resizing_since(const plan::Facts& facts) {
  const api::Condition* const resizing = facts.cluster.status.condition(plan::resizing_condition);
  return resizing == nullptr ? facts.now : resizing->transition;
}

// Only a pod that is older than the condition restarts, so a restart that does not help is the
// last.
bool needs_remount(const ClusterApi& api, const plan::Facts& facts, const Json& claim,
                   const plan::Pod& pod) {
  const Json* const pending = true_condition(claim, "FileSystemResizePending");
  const Object object = api.seen(resources::pods, pod.name);
  if (pending == nullptr || object == nullptr) return false;
  const std::int64_t since = api::from_timestamp(text_field(*pending, {"lastTransitionTime"}))
                                 .value_or(resizing_since(facts));
  return facts.now - since >= online_resize_seconds_max && created_at(*object).value_or(0) <= since;
}

void follow_expansion(ClusterApi& api, plan::Facts& facts, int ordinal, const Json& object) {
  plan::Claim& claim = facts.claims.at(ordinal);
  const std::string request = size_of_claim(object);
  const std::string capacity = capacity_of_claim(object);
  const bool too_small = is_larger(facts.cluster.spec.storage.size, capacity);
  // The remainder of a size that was taken back is not waited for.
  if (!is_larger(request, capacity) || (!too_small && requests_storage_size(object))) return;
  ASPEN_ASSERT(claim.bound);
  const std::string what =
      "PersistentVolumeClaim " + claim.name + " has " + capacity + " of the requested " + request;
  if (facts.resizing.empty()) facts.resizing = what;
  plan::Pod& pod = facts.pods.at(ordinal);
  pod.needs_remount = needs_remount(api, facts, object, pod);
  const std::vector<Json> events = events_about(api, object);
  const bool offline = true_condition(object, "FileSystemResizePending") == nullptr &&
                       std::ranges::any_of(events, [](const Json& event) {
                         return text_field(event, {"note"}).find(offline_only) != std::string::npos;
                       });
  if (offline && too_small && provisioning_class(api, claim)) {
    mark_outgrown(api, facts, claim);
    return;
  }
  std::string why = resize_error(object);
  if (offline)
    why =
        "its CSI driver expands only detached volumes; set spec.hibernated to true until the "
        "expansion is done";
  if (why.empty() && facts.now - resizing_since(facts) >= expansion_seconds_max) {
    why = newest_refusal(events, facts.now);
    if (why.empty()) why = "the storage has not finished the expansion";
  }
  if (why.empty() || !facts.volumes.empty()) return;
  facts.volumes = what + ": " + why + (too_small && !offline ? lower_size_hint : "");
}

std::string probe_name(const api::Cluster& cluster) {
  return "probe-" + cluster.name;
}

const std::string& new_class(const api::Cluster& cluster, const plan::Claim& claim) {
  return plan::has_old_class(cluster, claim) ? cluster.spec.storage.class_name
                                             : claim.storage_class;
}

// Why no probe can succeed; empty: one may. The operator needs no permission to read the class.
std::string class_obstacle(ClusterApi& api, const api::Spec& spec) {
  const std::string& name = spec.storage.class_name;
  const ApiResult<Json> found = api.get(resources::storage_classes, name);
  if (!found && found.error().kind == ApiErrorKind::not_found)
    return "The StorageClass " + name + " does not exist: correct storage.className";
  if (!found || text_field(*found, {"provisioner"}) != "kubernetes.io/no-provisioner") return {};
  return "The StorageClass " + name + " has no provisioner. Once its volumes exist, " +
         deletion_advice(spec, "the members' PVCs one at a time");
}

void mark_old_classes(ClusterApi& api, plan::Facts& facts) {
  const api::Cluster& cluster = facts.cluster;
  if (!plan::changes_class(cluster) || cluster.spec.hibernated) return;
  std::optional<std::string> obstacle;
  for (auto& [ordinal, claim] : facts.claims) {
    if (ordinal >= cluster.spec.replicas || !claim.bound || claim.terminating ||
        !plan::has_old_class(cluster, claim))
      continue;
    if (!obstacle) obstacle = class_obstacle(api, cluster.spec);
    claim.outgrown = false;
    if (obstacle->empty()) mark_outgrown(api, facts, claim);
  }
  if (obstacle)
    facts.resizing = "Moving the volumes to the storage class " + cluster.spec.storage.class_name;
  if (obstacle && !obstacle->empty()) facts.volumes = *obstacle;
}

// The annotation stands in for the scheduler, whose choice a WaitForFirstConsumer class waits for.
Json probe_for(const api::Cluster& cluster, const plan::Claim& claim, const std::string& size) {
  ASPEN_ASSERT(claim.outgrown && !new_class(cluster, claim).empty());
  Json metadata = plan::metadata_of(cluster, probe_name(cluster));
  metadata["labels"]["app.kubernetes.io/component"] = "volume-probe";
  metadata["annotations"][probe_annotation] = claim.uid;
  if (!claim.host.empty()) metadata["annotations"][probe_node_annotation] = claim.host;
  Json spec = {{"accessModes", Json::array({"ReadWriteOnce"})},
               {"storageClassName", new_class(cluster, claim)}};
  spec["resources"]["requests"]["storage"] = size;
  return {{"apiVersion", "v1"},
          {"kind", "PersistentVolumeClaim"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

// The next claim to replace, the leader's last. Null while a replacement is in progress: the probe
// could take the quota that its new volume needs.
const plan::Claim* next_to_replace(const plan::Facts& facts) {
  const api::Cluster& cluster = facts.cluster;
  const plan::Claim* next = nullptr;
  const plan::Claim* of_leader = nullptr;
  for (int ordinal = 0; ordinal < cluster.spec.replicas; ++ordinal) {
    const auto found = facts.claims.find(ordinal);
    if (found == facts.claims.end() || !found->second.bound || found->second.terminating) {
      return nullptr;
    }
    if (!found->second.outgrown) continue;
    if (plan::pod_name(cluster, ordinal) == cluster.status.leader) {
      of_leader = &found->second;
    } else if (next == nullptr) {
      next = &found->second;
    }
  }
  if (cluster.status.leader.empty() || cluster.status.operation) return nullptr;
  return next != nullptr ? next : of_leader;
}

void note_probe_failure(plan::Facts& facts, const plan::Claim& claim, const std::string& why) {
  if (!facts.volumes.empty()) return;
  const bool moves = plan::has_old_class(facts.cluster, claim);
  const api::Storage& storage = facts.cluster.spec.storage;
  facts.volumes = "PersistentVolumeClaim " + claim.name + (moves ? " stays" : " cannot grow") +
                  ", and the probe PVC " + probe_name(facts.cluster) + " gets no volume of " +
                  (moves ? "the storage class " + storage.class_name : storage.size) + ": " + why +
                  (moves ? "" : lower_size_hint) + ". To replace the volume without a probe, " +
                  deletion_advice(facts.cluster.spec, "the PVC " + claim.name);
}

struct ProbeState {
  const plan::Claim& claim;
  ProbeRecord& record;
};

// The next pass repeats a deletion that fails.
void remove_probe(ClusterApi& api, const Json& probe) {
  static_cast<void>(api.remove(resources::claims, text_field(probe, {"metadata", "name"}),
                               {text_field(probe, {"metadata", "uid"}), {}, {}}));
}

// A provisioner that finds no capacity removes the Node's annotation and waits for the scheduler,
// which never comes: no pod uses the probe.
void read_pending_probe(ClusterApi& api, std::int64_t now, const Json& probe, ProbeState state) {
  const std::int64_t age = now - created_at(probe).value_or(now);
  const std::string node = text_field(probe, {"metadata", "annotations", probe_node_annotation});
  ProbeRecord& record = state.record;
  ASPEN_ASSERT(state.claim.unproven);
  const bool misplaced = !state.claim.host.empty() && node != state.claim.host;
  if (std::string why = newest_refusal(events_about(api, probe), now); !why.empty()) {
    record.cause = std::move(why);
  } else if (record.cause.empty() && misplaced && node.empty()) {
    record.cause = "the provisioner has rejected the Node " + state.claim.host;
  } else if (record.cause.empty() && age >= expansion_seconds_max) {
    record.cause = "it is still pending";
  }
  ASPEN_ASSERT(record.retries <= probe_backoff_doublings_max);
  if (!misplaced || age < probe_backoff_seconds_min << record.retries) return;
  record.retries = std::min(record.retries + 1, probe_backoff_doublings_max);
  remove_probe(api, probe);
}

// Why this PVC keeps the next probe from being created; empty: it is a probe, and no obstacle yet.
std::string probe_obstacle(const Json& probe, std::int64_t now) {
  if (text_field(probe, {"metadata", "annotations", probe_annotation}).empty())
    return "another PVC has its name";
  const auto deleted = api::from_timestamp(text_field(probe, {"metadata", "deletionTimestamp"}));
  const bool overdue = deleted && now - *deleted >= expansion_seconds_max;
  return overdue ? "the former probe is still terminating, so check its finalizers" : "";
}

// The claim that the probe is for; null if it is for none, or has another size or class.
plan::Claim* probed_claim(const ClusterApi& api, plan::Facts& facts, const Json& probe) {
  const std::string target = text_field(probe, {"metadata", "annotations", probe_annotation});
  const std::string size = size_of_claim(probe);
  const std::string wanted = new_volume_size(api, facts);
  ASPEN_ASSERT(!target.empty());
  if (is_larger(size, wanted) || is_larger(wanted, size)) return nullptr;
  for (auto& [ordinal, claim] : facts.claims) {
    if (claim.outgrown && claim.uid == target &&
        observe_claim(probe).storage_class == new_class(facts.cluster, claim))
      return &claim;
  }
  return nullptr;
}

// Forgets the failures of probes for another volume.
void begin_probe(const ClusterApi& api, plan::Facts& facts, ProbeState state) {
  std::string subject = state.claim.uid + " " + new_class(facts.cluster, state.claim) + " " +
                        new_volume_size(api, facts);
  if (state.record.subject != subject) state.record = {std::move(subject), {}, 0};
  facts.resizing = "The probe PVC " + probe_name(facts.cluster) + " must get a volume before " +
                   state.claim.name + " is replaced";
}

// `former`: the PVC that still has the probe's name, or null.
void create_probe(ClusterApi& api, plan::Facts& facts, ProbeRecord& record, const Json* former) {
  const plan::Claim* const next = next_to_replace(facts);
  if (next == nullptr) return;
  ASPEN_ASSERT(next->outgrown);
  begin_probe(api, facts, {*next, record});
  std::string why = former != nullptr ? probe_obstacle(*former, facts.now) : "";
  if (former == nullptr) {
    const ApiResult<Json> made =
        api.create(resources::claims, probe_for(facts.cluster, *next, new_volume_size(api, facts)));
    if (!made) why = to_string(made.error());
  }
  if (why.empty()) why = record.cause;
  if (!why.empty()) note_probe_failure(facts, *next, why);
}

}  // namespace

void follow_expansions(ClusterApi& api, plan::Facts& facts) {
  for (const auto& [ordinal, claim] : facts.claims) {
    const Object object = api.seen(resources::claims, claim.name);
    const bool used = claim.bound && !claim.terminating && facts.pods.contains(ordinal);
    if (used && object != nullptr) follow_expansion(api, facts, ordinal, *object);
  }
}

void probe_replacement(ClusterApi& api, plan::Facts& facts, ProbeRecord& record) {
  mark_old_classes(api, facts);
  const Object probe = api.seen(resources::claims, probe_name(facts.cluster));
  if (probe == nullptr || field(*probe, {"metadata", "deletionTimestamp"}) != nullptr ||
      !probe_obstacle(*probe, facts.now).empty())
    return create_probe(api, facts, record, probe.get());
  plan::Claim* const claim = probed_claim(api, facts, *probe);
  if (claim == nullptr || !capacity_of_claim(*probe).empty()) record = {};
  if (claim == nullptr) return remove_probe(api, *probe);
  ASPEN_ASSERT(claim->outgrown);
  claim->unproven = capacity_of_claim(*probe).empty();
  if (!claim->unproven) return;
  begin_probe(api, facts, {*claim, record});
  read_pending_probe(api, facts.now, *probe, {*claim, record});
  if (!record.cause.empty()) note_probe_failure(facts, *claim, record.cause);
}

}  // namespace aspen::control
