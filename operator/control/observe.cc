#include "operator/control/observe.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/api/quantity.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/children.h"
#include "operator/plan/compaction.h"
#include "operator/plan/expansion.h"
#include "operator/plan/ownership.h"

namespace aspen::control {

namespace {

constexpr const char* out_of_service_taint = "node.kubernetes.io/out-of-service";

// Why a container does not run, the init containers' first.
void observe_waiting(const Json& pod, plan::Pod& out) {
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const Json& status : list_field(pod, {"status", list})) {
      const std::string reason = text_field(status, {"state", "waiting", "reason"});
      // Ordinary on the way up.
      if (reason.empty() || reason == "ContainerCreating" || reason == "PodInitializing") continue;
      out.waiting = reason;
      out.message = text_field(status, {"state", "waiting", "message"});
      return;
    }
  }
  const Json* const scheduled = condition_of(pod, "PodScheduled");
  if (scheduled != nullptr && text_field(*scheduled, {"status"}) == "False") {
    out.waiting = "Unschedulable";
    out.message = text_field(*scheduled, {"message"});
  }
}

std::optional<plan::Requirement> requirement_of(const Json& expression) {
  using enum plan::Requirement::Operator;
  static const std::map<std::string, plan::Requirement::Operator> operators{
      {"In", in},      {"NotIn", not_in}, {"Exists", exists}, {"DoesNotExist", does_not_exist},
      {"Gt", greater}, {"Lt", less}};
  const auto is = operators.find(text_field(expression, {"operator"}));
  plan::Requirement out;
  out.key = text_field(expression, {"key"});
  if (is == operators.end() || out.key.empty()) return std::nullopt;
  out.is = is->second;
  for (const Json& value : list_field(expression, {"values"})) {
    if (!value.is_string()) return std::nullopt;
    out.values.push_back(value.get<std::string>());
  }
  return out;
}

// False: one of them is not understood.
bool read_requirements(const Json& list, std::vector<plan::Requirement>& out) {
  for (const Json& expression : list) {
    auto requirement = requirement_of(expression);
    if (!requirement) return false;
    out.push_back(*std::move(requirement));
  }
  return true;
}

// Empty if a part of it is not understood, which might be what selects a Node.
plan::NodeSelector selector_of(const Json& terms) {
  plan::NodeSelector selector;
  for (const Json& term : terms) {
    plan::SelectorTerm& out = selector.emplace_back();
    if (!read_requirements(list_field(term, {"matchExpressions"}), out.labels) ||
        !read_requirements(list_field(term, {"matchFields"}), out.fields)) {
      return {};
    }
  }
  return selector;
}

// When it happened last, whichever of its writers' fields says so.
std::int64_t time_of_event(const Json& event) {
  std::int64_t newest = 0;
  for (std::string text :
       {text_field(event, {"series", "lastObservedTime"}), text_field(event, {"eventTime"}),
        text_field(event, {"deprecatedLastTimestamp"}),
        text_field(event, {"metadata", "creationTimestamp"})}) {
    const std::size_t fraction = text.find('.');
    if (fraction != std::string::npos) text.replace(fraction, std::string::npos, "Z");
    newest = std::max(newest, parse_time(text).value_or(0));
  }
  return newest;
}

bool is_blank_claim(const Json& claim) {
  for (const char* const source : {"dataSource", "dataSourceRef", "selector"}) {
    const Json* const named = field(claim, {"spec", source});
    if (named != nullptr && !named->is_null()) return false;
  }
  return text_field(claim, {"spec", "volumeName"}).empty();
}

std::string request_of(const Json& claim) {
  return text_field(claim, {"spec", "resources", "requests", "storage"});
}

const Json* controller_reference(const Json& object) {
  for (const Json& owner : list_field(object, {"metadata", "ownerReferences"})) {
    if (is_true(owner, {"controller"})) return &owner;
  }
  return nullptr;
}

}  // namespace

const Json* condition_of(const Json& object, const std::string& type) {
  for (const Json& condition : list_field(object, {"status", "conditions"})) {
    if (text_field(condition, {"type"}) == type) return &condition;
  }
  return nullptr;
}

const Json* condition_that_holds(const Json& object, const char* type) {
  const Json* const found = condition_of(object, type);
  return found != nullptr && text_field(*found, {"status"}) == "True" ? found : nullptr;
}

plan::Workload observe_workload(const Json& stateful_set) {
  plan::Workload out;
  out.uid = uid_of(stateful_set);
  out.version = version_of(stateful_set);
  const std::int64_t replicas = number_field(stateful_set, {"spec", "replicas"}).value_or(1);
  out.replicas = static_cast<int>(std::clamp<std::int64_t>(replicas, 0, INT32_MAX));
  out.update_revision = text_field(stateful_set, {"status", "updateRevision"});
  const auto generation = number_field(stateful_set, {"metadata", "generation"});
  const auto seen = number_field(stateful_set, {"status", "observedGeneration"});
  out.observed = generation && seen && *seen >= *generation;
  const Json& claims = list_field(stateful_set, {"spec", "volumeClaimTemplates"});
  if (!claims.empty()) {
    out.storage_class = text_field(claims.front(), {"spec", "storageClassName"});
    out.volume_size = request_of(claims.front());
  }
  out.asked_size = annotation_of(stateful_set, plan::size_annotation);
  out.created = created_at(stateful_set);
  out.written_by = annotation_of(stateful_set, plan::operator_annotation);
  return out;
}

plan::Pod observe_pod(const Json& pod) {
  plan::Pod out;
  out.name = text_field(pod, {"metadata", "name"});
  out.uid = uid_of(pod);
  out.version = version_of(pod);
  out.terminating = !text_field(pod, {"metadata", "deletionTimestamp"}).empty();
  out.revision = text_field(pod, {"metadata", "labels", "controller-revision-hash"});
  out.host = text_field(pod, {"spec", "nodeName"});
  out.created = created_at(pod).value_or(0);
  if (const Json* const ready = condition_that_holds(pod, "Ready")) {
    out.ready = true;
    out.ready_since = parse_time(text_field(*ready, {"lastTransitionTime"})).value_or(0);
  } else {
    observe_waiting(pod, out);
  }
  return out;
}

plan::Claim observe_claim(const Json& claim) {
  plan::Claim out;
  out.name = text_field(claim, {"metadata", "name"});
  out.uid = uid_of(claim);
  out.version = version_of(claim);
  out.terminating = !text_field(claim, {"metadata", "deletionTimestamp"}).empty();
  out.bound = !text_field(claim, {"spec", "volumeName"}).empty();
  out.blank = is_blank_claim(claim);
  out.created = created_at(claim);
  out.request = request_of(claim);
  const auto asked = api::parse_quantity(annotation_of(claim, plan::size_annotation));
  out.own_request = asked && asked == api::parse_quantity(out.request);
  // Kubernetes fills the status a moment after it binds a claim to a volume of the requested size.
  const std::string measured = text_field(claim, {"status", "capacity", "storage"});
  out.measured = !measured.empty();
  if (out.bound) out.capacity = out.measured ? measured : out.request;
  out.storage_class = text_field(claim, {"spec", "storageClassName"});
  out.restore = annotation_of(claim, plan::restore_annotation);
  out.origin = annotation_of(claim, plan::origin_annotation);
  out.layout = annotation_of(claim, plan::layout_annotation);
  out.recovery = annotation_of(claim, plan::recovery_annotation);
  out.default_compaction = annotation_of(claim, plan::compaction_annotation);
  for (const char* const annotation : {plan::host_annotation, plan::selected_node_annotation}) {
    if (out.host.empty()) out.host = annotation_of(claim, annotation);
  }
  return out;
}

plan::Host observe_host(const Json& node) {
  plan::Host out;
  const Json* const ready = condition_of(node, "Ready");
  const bool is_ready = ready != nullptr && text_field(*ready, {"status"}) == "True";
  out.state = is_ready ? plan::HostState::ready : plan::HostState::silent;
  if (ready != nullptr && !is_ready) {
    out.silent_since = parse_time(text_field(*ready, {"lastTransitionTime"})).value_or(0);
  }
  for (const Json& taint : list_field(node, {"spec", "taints"})) {
    const bool ends = text_field(taint, {"key"}) == out_of_service_taint;
    if (ends) out.state = plan::HostState::out_of_service;
  }
  const Json* const labels = field(node, {"metadata", "labels"});
  if (labels == nullptr || !labels->is_object()) return out;
  for (const auto& [label, value] : labels->items()) {
    if (value.is_string()) out.labels[label] = value.get<std::string>();
  }
  return out;
}

// A disk of a Node is named as such, or by a driver that ties volumes to single Nodes. Volumes of a
// zone outlive all Nodes in it.
void observe_volume(const Json& volume, plan::Claim& claim) {
  claim.nodes =
      selector_of(list_field(volume, {"spec", "nodeAffinity", "required", "nodeSelectorTerms"}));
  const bool disk =
      field(volume, {"spec", "local"}) != nullptr || field(volume, {"spec", "hostPath"}) != nullptr;
  claim.local = !claim.nodes.empty() && (disk || plan::names_nodes(claim.nodes));
}

std::string newest_refusal(const std::vector<Json>& events, std::int64_t now) {
  // Controllers try again within 17 minutes, and say so again.
  constexpr std::int64_t lasting_seconds = 1200;
  std::int64_t newest = now - lasting_seconds;
  std::string words;
  for (const Json& event : events) {
    // A claim without a class where there is no default one is told of as if it were ordinary.
    const bool refuses = text_field(event, {"type"}) == "Warning" ||
                         text_field(event, {"reason"}) == "FailedBinding";
    const std::int64_t at = time_of_event(event);
    if (!refuses || at < newest) continue;
    newest = at;
    words = text_field(event, {"note"});
  }
  return words;
}

std::optional<std::int64_t> created_at(const Json& object) {
  return parse_time(text_field(object, {"metadata", "creationTimestamp"}));
}

bool is_controlled_by(const Json& object, const std::string& uid) {
  ASPEN_ASSERT(!uid.empty());
  const Json* const owner = controller_reference(object);
  return owner != nullptr && text_field(*owner, {"uid"}) == uid;
}

bool has_controller(const Json& object) {
  return controller_reference(object) != nullptr;
}

bool is_orphan(const Json& object) {
  const std::string manager =
      text_field(object, {"metadata", "labels", "app.kubernetes.io/managed-by"});
  return manager == "aspen-operator" && !has_controller(object) && !is_deleting(object);
}

bool is_owned_by(const Json& object, const std::string& uid) {
  ASPEN_ASSERT(!uid.empty());
  for (const Json& owner : list_field(object, {"metadata", "ownerReferences"})) {
    if (text_field(owner, {"uid"}) == uid) return true;
  }
  return false;
}

bool is_owned_by_another(const Json& object, const std::string& uid) {
  ASPEN_ASSERT(!uid.empty());
  for (const Json& owner : list_field(object, {"metadata", "ownerReferences"})) {
    if (text_field(owner, {"kind"}) == api::kind && text_field(owner, {"uid"}) != uid) return true;
  }
  return false;
}

std::string controller_of(const Json& object) {
  const Json* const owner = controller_reference(object);
  if (owner == nullptr) return "nobody";
  return text_field(*owner, {"kind"}) + " " + text_field(*owner, {"name"});
}

}  // namespace aspen::control
