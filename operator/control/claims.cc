#include "operator/control/claims.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/timestamp.h"
#include "operator/control/observe.h"
#include "operator/plan/children.h"
#include "operator/plan/compaction.h"
#include "operator/plan/ownership.h"

namespace aspen::control {

namespace {

// From the event of the CSI external-resizer. No field of the API says this.
constexpr const char* offline_only = "only supports offline expansion";
// A checksum of storage.labels and storage.annotations, which shows that one of them was removed.
constexpr const char* metadata_annotation = "aspen.io/metadata";

std::string metadata_checksum(const api::Storage& storage) {
  if (storage.labels.empty() && storage.annotations.empty()) return {};
  return to_hex(
      checksum64(to_text(Json::array({Json(storage.labels), Json(storage.annotations)}))));
}

bool has_metadata(const Json& claim, const api::Storage& storage) {
  const auto has_all = [&claim](const char* part, const auto& entries) {
    return std::ranges::all_of(entries, [&](const auto& entry) {
      const Json* const value = field(claim, {"metadata", part, entry.first});
      return value != nullptr && *value == entry.second;
    });
  };
  return has_all("labels", storage.labels) && has_all("annotations", storage.annotations) &&
         annotation_of(claim, metadata_annotation) == metadata_checksum(storage);
}

// Server-side apply removes the labels and annotations that the last apply had and this one lacks.
StepResult<> mark_claim(ClusterApi& api, const api::Cluster& cluster, const Json& claim,
                        const plan::ClaimNotes& notes) {
  const api::Storage& storage = cluster.spec.storage;
  const plan::Claim seen = observe_claim(claim);
  const std::string& compaction = cluster.default_compaction;
  const bool noted = (notes.host.empty() || seen.host == notes.host) &&
                     seen.origin == notes.origin &&
                     (notes.layout.empty() || seen.layout == notes.layout) &&
                     (compaction.empty() || seen.default_compaction == compaction);
  const bool labelled = cluster.spec.paused || has_metadata(claim, storage);
  if (noted && labelled) return {};
  const std::string name = text_field(claim, {"metadata", "name"});
  Json metadata = {{"name", name}, {"namespace", cluster.space}, {"uid", uid_of(claim)}};
  if (!storage.labels.empty()) metadata["labels"] = storage.labels;
  if (std::string checksum = metadata_checksum(storage); !checksum.empty()) {
    metadata["annotations"] = storage.annotations;
    metadata["annotations"][metadata_annotation] = std::move(checksum);
  }
  if (!notes.host.empty()) metadata["annotations"][plan::host_annotation] = notes.host;
  if (!notes.origin.empty()) metadata["annotations"][plan::origin_annotation] = notes.origin;
  if (!notes.layout.empty()) metadata["annotations"][plan::layout_annotation] = notes.layout;
  if (!compaction.empty()) metadata["annotations"][plan::compaction_annotation] = compaction;
  const ApiResult<Json> written = api.apply(
      resources::claims,
      {{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"metadata", std::move(metadata)}});
  return written ? StepResult<>() : Obstacle::of(resources::claims, name, written.error());
}

// A patch, because mark_claim() with a stale cache would remove what was applied.
StepResult<> set_origin(ClusterApi& api, const std::string& name, const Json& origin) {
  Patch patch;
  patch.body["metadata"]["annotations"][plan::origin_annotation] = origin;
  const ApiResult<Json> written = api.patch(resources::claims, name, patch);
  if (written) return {};
  return Obstacle::failed("PersistentVolumeClaim " + name + ": " + to_string(written.error()));
}

// A log goes with its data.
StepResult<> mark_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const std::string name = log_claim_name(facts.cluster, ordinal);
  const Object object = api.seen(resources::claims, name);
  if (object == nullptr || is_owned_by_another(*object, facts.cluster.uid)) return {};
  if (plan::data_ends(facts, ordinal)) return remove_log_claim(api, facts, ordinal);
  return mark_claim(api, facts.cluster, *object, {});
}

struct Resize {
  const std::string& size;
  bool own;  // as Claim::own_request
};

// Possible obstacles: outdated, the claim has changed since it was seen; failed, with the reason
// why it cannot be resized.
StepResult<> resize(ClusterApi& api, ClusterEvents& events, const plan::Claim& claim,
                    const Resize& to) {
  const std::string& wanted = to.size;
  Patch patch;
  patch.body["spec"]["resources"]["requests"]["storage"] = wanted;
  if (to.own) patch.body["metadata"]["annotations"][plan::size_annotation] = wanted;
  only_as_seen(patch.body, claim.uid, claim.version);
  const ApiResult<Json> grown = api.patch(resources::claims, claim.name, patch);
  if (grown) {
    events.tell("VolumeGrows", "Resize", claim.name + " is being expanded to " + wanted);
    return {};
  }
  if (grown.error().kind == ApiErrorKind::conflict) return Obstacle::outdated();
  return Obstacle::failed(to_string(grown.error()));
}

plan::Provisioning observe_class(ClusterApi& api, const std::string& name) {
  using enum plan::Provisioning;
  if (name.empty()) return unknown;
  const ApiResult<Json> found = api.get(resources::storage_classes, name);
  if (!found) return found.error().kind == ApiErrorKind::not_found ? missing : unknown;
  if (text_field(*found, {"provisioner"}) == "kubernetes.io/no-provisioner") return manual;
  return is_true(*found, {"allowVolumeExpansion"}) ? expandable : fixed;
}

// What the resizer or the kubelet reports; empty: no error.
std::string resize_error(const Json& claim) {
  for (const char* const type : {"ControllerResizeError", "NodeResizeError"}) {
    const Json* const error = condition_that_holds(claim, type);
    if (error == nullptr) continue;
    const std::string message = text_field(*error, {"message"});
    return message.empty() ? type : message;
  }
  std::string state = text_field(claim, {"status", "allocatedResourceStatuses", "storage"});
  return state.ends_with("Infeasible") || state.ends_with("Failed") ? state : std::string();
}

plan::Expansion observe_expansion(ClusterApi& api, const plan::Claim& claim, std::int64_t now) {
  plan::Expansion out;
  const Object object = api.seen(resources::claims, claim.name);
  if (object == nullptr) return out;
  out.error = resize_error(*object);
  if (const Json* const pending = condition_that_holds(*object, "FileSystemResizePending")) {
    out.file_system_pending = true;
    out.pending_since = parse_time(text_field(*pending, {"lastTransitionTime"}));
  }
  const std::vector<Json> events = events_about(api, claim.uid);
  out.refusal = newest_refusal(events, now);
  out.offline_only = std::ranges::any_of(events, [](const Json& event) {
    return text_field(event, {"note"}).find(offline_only) != std::string::npos;
  });
  if (out.offline_only) out.storage = observe_class(api, claim.storage_class);
  return out;
}

std::optional<plan::Probe> observe_probe(ClusterApi& api, const plan::Facts& facts) {
  const Object object = api.seen(resources::claims, plan::probe_name(facts.cluster));
  if (object == nullptr) return std::nullopt;
  plan::Probe probe{observe_claim(*object), annotation_of(*object, plan::probe_annotation),
                    parse_time(text_field(*object, {"metadata", "deletionTimestamp"}))};
  if (!probe.claim.bound && !probe.claim.terminating && !probe.target.empty())
    probe.claim.refused = newest_refusal(events_about(api, probe.claim.uid), facts.now);
  return probe;
}

}  // namespace

std::string log_claim_name(const api::Cluster& cluster, int ordinal) {
  return "log-" + plan::pod_name(cluster, ordinal);
}

StepResult<> remove_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const std::string name = log_claim_name(facts.cluster, ordinal);
  const Object object = api.seen(resources::claims, name);
  if (object == nullptr || is_deleting(*object)) return {};
  const RemoveOptions only{uid_of(*object), {}, {}};
  return end_of_removal(api.remove(resources::claims, name, only));
}

std::vector<Json> events_about(ClusterApi& api, const std::string& uid) {
  ApiResult<ObjectList> events = api.list(resources::events, {{}, {}, "regarding.uid=" + uid});
  return events ? std::move(events->items) : std::vector<Json>();
}

StepResult<> mark_claims(ClusterApi& api, const plan::Facts& facts) {
  StepResult<> all;
  for (const auto& [ordinal, claim] : facts.claims) {
    if (!goes_on(all, mark_log_claim(api, facts, ordinal))) break;
    const Object object = api.seen(resources::claims, claim.name);
    // One that still goes with a cluster of this name that is gone was not to be kept.
    if (object == nullptr || claim.terminating || claim.of_former) continue;
    if (uid_of(*object) != claim.uid) return Obstacle::outdated();
    if (!goes_on(all, mark_claim(api, facts.cluster, *object, plan::notes_of(facts, claim)))) break;
  }
  return all;
}

StepResult<> mark_origin(ClusterApi& api, const plan::Facts& facts,
                         const std::vector<int>& ordinals) {
  for (const int ordinal : ordinals) {
    const auto seen = facts.claims.find(ordinal);
    if (seen != facts.claims.end() && !seen->second.origin.empty()) continue;
    const std::string name = "data-" + plan::pod_name(facts.cluster, ordinal);
    if (auto set = set_origin(api, name, plan::bootstrap_request(facts.cluster)); !set) return set;
  }
  return {};
}

StepResult<> clear_etcd_origin(ClusterApi& api, const plan::Facts& facts) {
  for (const auto& [ordinal, claim] : facts.claims) {
    if (!plan::is_etcd_origin(claim.origin)) continue;
    if (auto cleared = set_origin(api, claim.name, nullptr); !cleared) return cleared;
  }
  return {};
}

StepResult<> grow_claims(ClusterApi& api, ClusterEvents& events, plan::Facts& facts) {
  StepResult<> end;
  plan::mark_oversized(facts);
  for (auto& [ordinal, claim] : facts.claims) {
    const std::string request = plan::request_to_set(facts, ordinal);
    if (request.empty()) continue;
    const StepResult<> resized = resize(api, events, claim, {request, true});
    if (resized) continue;
    const std::string& why = resized.error().why;
    if (resized.error().kind == Obstacle::Kind::outdated) {
      end = resized;
    } else if (!plan::note_refused_request(facts, claim, observe_class(api, claim.storage_class),
                                           why)) {
      events.warn("VolumeRequestNotLowered", "Resize",
                  claim.name + " still requests " + claim.request + ": " + why);
    }
  }
  return end;
}

void follow_volumes(ClusterApi& api, plan::Facts& facts, plan::ProbeRecord& record) {
  for (const auto& [ordinal, claim] : facts.claims) {
    if (plan::is_expanding(facts, ordinal))
      plan::follow_expansion(facts, ordinal, observe_expansion(api, claim, facts.now));
  }
  if (plan::has_old_classes(facts))
    plan::mark_old_classes(facts, observe_class(api, facts.cluster.spec.storage.class_name));
  const std::optional<plan::Probe> probe = observe_probe(api, facts);
  const plan::ProbeChange change = plan::plan_probe(facts, probe, record);
  // The next pass repeats a deletion that fails.
  if (change.remove)
    static_cast<void>(api.remove(resources::claims, probe->claim.name, {probe->claim.uid, {}, {}}));
  if (change.create_for == nullptr) return;
  const auto made = api.create(resources::claims, plan::probe_for(facts, *change.create_for));
  plan::note_probe(facts, *change.create_for, record, made ? "" : to_string(made.error()));
}

bool grow_full_volumes(ClusterApi& api, ClusterEvents& events, plan::Facts& facts,
                       std::map<int, std::string>& capacities) {
  const plan::AutoGrowth growth = plan::plan_auto_growth(facts, capacities);
  for (const auto& [ordinal, request] : growth.requests) {
    const plan::Claim& claim = facts.claims.at(ordinal);
    const StepResult<> grown = resize(api, events, claim, {request, false});
    if (!grown && grown.error().kind != Obstacle::Kind::outdated)
      plan::note_refused_growth(facts, claim, grown.error().why);
  }
  return growth.needs_report;
}

}  // namespace aspen::control
