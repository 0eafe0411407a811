#include "operator/control/claims.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/api/quantity.h"
#include "operator/control/observe.h"
#include "operator/plan/children.h"
#include "operator/plan/compaction.h"
#include "operator/plan/ownership.h"
#include "operator/plan/volume_change.h"

namespace aspen::control {

namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;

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
         text_field(claim, {"metadata", "annotations", metadata_annotation}) ==
             metadata_checksum(storage);
}

struct ClaimNotes {
  std::string host;
  std::string origin;
  std::string layout;
};

// Server-side apply removes the labels and annotations that the last apply had and this one lacks.
StepResult<> mark_claim(ClusterApi& api, const api::Cluster& cluster, const Json& claim,
                        const ClaimNotes& notes) {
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
  Json metadata = {{"name", name},
                   {"namespace", cluster.space},
                   {"uid", text_field(claim, {"metadata", "uid"})}};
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

// What a member's claim asks for; empty: it has no volume or no pod, or is to go. A hibernated
// cluster needs no pods: some drivers expand only detached volumes.
std::string size_in_use(const ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const plan::Claim& claim = facts.claims.at(ordinal);
  const Object object = api.seen(resources::claims, claim.name);
  const api::Spec& spec = facts.cluster.spec;
  const bool member = facts.pods.contains(ordinal) || (spec.hibernated && ordinal < spec.replicas);
  // One without a volume cannot change.
  if (!member || claim.terminating || claim.of_former || object == nullptr || !claim.bound)
    return {};
  return size_of_claim(*object);
}

// The request that storage.size calls for; empty: the present one stays.
std::string request_to_set(const Json& claim, const std::string& wanted) {
  std::string request = size_of_claim(claim);
  const std::string capacity = capacity_of_claim(claim);
  if (is_larger(wanted, request)) return wanted;
  if (!is_larger(request, capacity)) return {};
  // An earlier release did not annotate its requests.
  if (!requests_storage_size(claim)) return is_larger(request, wanted) ? std::string() : request;
  // Kubernetes accepts a lower request only if it is still above the capacity.
  const std::uint64_t least = api::parse_quantity(capacity).value_or(0) / mebibyte + 1;
  std::string lower = is_larger(wanted, capacity) ? wanted : std::to_string(least) + "Mi";
  return is_larger(request, lower) ? lower : std::string();
}

// The request of a claim without a volume is immutable, so such a claim has to be recreated.
bool is_oversized(const ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const plan::Claim& claim = facts.claims.at(ordinal);
  const Object object = api.seen(resources::claims, claim.name);
  if (object == nullptr || claim.bound || !is_blank_claim(*object)) return false;
  const auto pod = facts.pods.find(ordinal);
  const bool waits = pod != facts.pods.end() && pod->second.waiting == "Unschedulable";
  if (!waits && claim.restore.empty()) return false;
  const Object set = api.seen(resources::stateful_sets, facts.cluster.name);
  if (plan::changes_class(facts.cluster) && !makes_old_class(facts)) {
    // The name of the default class is not known, but an earlier StatefulSet asked for another.
    const bool earlier = set != nullptr && is_older(*object, *set);
    if (facts.cluster.spec.storage.class_name.empty() ? earlier
                                                      : plan::has_old_class(facts.cluster, claim))
      return true;
  }
  const std::string size = size_of_claim(*object);
  return is_larger(size, facts.cluster.spec.storage.size) &&
         (set == nullptr || is_larger(size, size_of_new_claims(*set)));
}

struct Growth {
  ClusterApi& api;
  ClusterEvents& events;
  plan::Facts& facts;
};

enum class Cause : std::uint8_t { storage_size, auto_grow };

// Possible obstacles: outdated, the claim has changed since it was seen; failed, with the reason
// why it cannot be resized.
StepResult<> resize(const Growth& growth, const plan::Claim& claim, const std::string& wanted,
                    Cause cause) {
  Patch patch;
  patch.body["spec"]["resources"]["requests"]["storage"] = wanted;
  if (cause == Cause::storage_size) {
    patch.body["metadata"]["annotations"][plan::size_annotation] = wanted;
  }
  only_as_seen(patch.body, claim.uid, claim.version);
  const ApiResult<Json> grown = growth.api.patch(resources::claims, claim.name, patch);
  if (grown) {
    growth.events.tell("VolumeGrows", "Resize", claim.name + " is being expanded to " + wanted);
    return {};
  }
  if (grown.error().kind == ApiErrorKind::conflict) return Obstacle::outdated();
  return Obstacle::failed(to_string(grown.error()));
}

void note_refusal(const Growth& growth, plan::Claim& claim, const Json& object,
                  const std::string& why) {
  const std::string& wanted = growth.facts.cluster.spec.storage.size;
  const std::string size = size_of_claim(object);
  const bool raise = is_larger(wanted, size);
  if (!raise && !is_larger(wanted, capacity_of_claim(object))) {
    growth.events.warn("VolumeRequestNotLowered", "Resize",
                       claim.name + " still requests " + size + ": " + why);
    return;
  }
  const std::optional<Json> storage = raise ? provisioning_class(growth.api, claim) : std::nullopt;
  if (storage && !is_true(*storage, {"allowVolumeExpansion"})) {
    mark_outgrown(growth.api, growth.facts, claim);
  } else if (growth.facts.volumes.empty()) {
    growth.facts.volumes = "PersistentVolumeClaim " + claim.name + " stays at " + size + ": " +
                           why + ". To replace its volume with one of " + wanted + ", " +
                           deletion_advice(growth.facts.cluster.spec, "the PVC");
  }
}

// Less than a fifth is free, or less than merges of a node's tables may take for a moment: on a
// small volume that is more. A file system that is larger than the volume is shared with others,
// and would not grow with it.
bool is_filling(const api::NodeReport& report, std::uint64_t volume_bytes) {
  const bool own =
      report.disk_size_bytes != 0 && report.disk_size_bytes <= volume_bytes + volume_bytes / 10;
  const std::uint64_t merges = std::min(256 * mebibyte, report.disk_size_bytes / 2);
  return own && report.disk_free_bytes < std::max(report.disk_size_bytes / 5, merges);
}

}  // namespace

std::string log_claim_name(const api::Cluster& cluster, int ordinal) {
  return "log-" + plan::pod_name(cluster, ordinal);
}

StepResult<> remove_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const std::string name = log_claim_name(facts.cluster, ordinal);
  const Object object = api.seen(resources::claims, name);
  const bool goes =
      object == nullptr || field(*object, {"metadata", "deletionTimestamp"}) != nullptr;
  if (goes) return {};
  const RemoveOptions only{text_field(*object, {"metadata", "uid"}), {}, {}};
  return end_of_removal(api.remove(resources::claims, name, only));
}

std::string size_of_claim(const Json& claim) {
  return text_field(claim, {"spec", "resources", "requests", "storage"});
}

std::string size_of_new_claims(const Json& stateful_set) {
  const Json* const templates = field(stateful_set, {"spec", "volumeClaimTemplates"});
  const bool some = templates != nullptr && templates->is_array() && !templates->empty();
  return some ? size_of_claim(templates->front()) : std::string();
}

bool is_larger(const std::string& size, const std::string& than) {
  return api::parse_quantity(size).value_or(0) > api::parse_quantity(than).value_or(0);
}

bool requests_storage_size(const Json& claim) {
  const auto asked =
      api::parse_quantity(text_field(claim, {"metadata", "annotations", plan::size_annotation}));
  return asked && asked == api::parse_quantity(size_of_claim(claim));
}

std::optional<Json> provisioning_class(ClusterApi& api, const plan::Claim& claim) {
  if (claim.storage_class.empty()) return std::nullopt;
  ApiResult<Json> found = api.get(resources::storage_classes, claim.storage_class);
  if (!found || text_field(*found, {"provisioner"}) == "kubernetes.io/no-provisioner") {
    return std::nullopt;
  }
  return std::optional<Json>(std::in_place, *std::move(found));
}

std::string deletion_advice(const api::Spec& spec, const std::string& claims) {
  if (api::voters_of(spec.replicas) > 1) return "delete " + claims;
  return "first set spec.replicas to 3 and wait until the cluster is Ready, and only then delete " +
         claims;
}

bool makes_old_class(const plan::Facts& facts) {
  return plan::changes_class(facts.cluster) && facts.workload &&
         facts.workload->storage_class != facts.cluster.spec.storage.class_name;
}

void mark_outgrown(const ClusterApi& api, const plan::Facts& facts, plan::Claim& claim) {
  const Object set = api.seen(resources::stateful_sets, facts.cluster.name);
  claim.outgrown = set != nullptr && facts.workload && !makes_old_class(facts) &&
                   !is_larger(facts.cluster.spec.storage.size, size_of_new_claims(*set));
  claim.unproven = claim.outgrown;
}

// A request counts only as far as the storage has fulfilled it.
std::string new_volume_size(const ClusterApi& api, const plan::Facts& facts) {
  std::string largest = facts.cluster.spec.storage.size;
  for (const auto& [ordinal, claim] : facts.claims) {
    const Object object = api.seen(resources::claims, claim.name);
    const bool member = facts.pods.contains(ordinal) || ordinal < facts.cluster.spec.replicas;
    if (object == nullptr || claim.terminating || claim.of_former || !member) continue;
    std::string size = size_of_claim(*object);
    if (std::string capacity = capacity_of_claim(*object); is_larger(size, capacity)) {
      size = std::move(capacity);
    }
    if (is_larger(size, largest)) largest = std::move(size);
  }
  ASPEN_ASSERT(!largest.empty());
  return largest;
}

namespace {

// Whether claim and pod are both about to go. A claim without a pod may be deleted to give its data
// another volume, for which the log is needed.
bool data_ends(const plan::Facts& facts, int ordinal) {
  const api::Spec& spec = facts.cluster.spec;
  const auto pod = facts.pods.find(ordinal);
  return facts.claims.at(ordinal).terminating && pod != facts.pods.end() &&
         pod->second.terminating && !spec.paused && !spec.hibernated;
}

// A log goes with its data.
StepResult<> mark_log_claim(ClusterApi& api, const plan::Facts& facts, int ordinal) {
  const std::string name = log_claim_name(facts.cluster, ordinal);
  const Object object = api.seen(resources::claims, name);
  if (object == nullptr || is_owned_by_another(*object, facts.cluster.uid)) return {};
  if (data_ends(facts, ordinal)) return remove_log_claim(api, facts, ordinal);
  return mark_claim(api, facts.cluster, *object, {});
}

}  // namespace

// Labels of a Node may be gone for a while, its name is not.
StepResult<> mark_claims(ClusterApi& api, const plan::Facts& facts) {
  StepResult<> all;
  const std::string origin = plan::origin_of(facts);
  for (const auto& [ordinal, claim] : facts.claims) {
    if (!goes_on(all, mark_log_claim(api, facts, ordinal))) break;
    const Object object = api.seen(resources::claims, claim.name);
    // One that still goes with a cluster of this name that is gone was not to be kept.
    if (object == nullptr || claim.terminating || claim.of_former) continue;
    if (text_field(*object, {"metadata", "uid"}) != claim.uid) return Obstacle::outdated();
    ClaimNotes notes{claim.host, claim.origin.empty() ? origin : claim.origin, claim.layout};
    if (notes.layout.empty() && claim.bound && facts.cluster.status.is("Initialized"))
      notes.layout = plan::layout_of(facts.cluster.spec);
    if (!goes_on(all, mark_claim(api, facts.cluster, *object, notes))) break;
  }
  return all;
}

StepResult<> grow_claims(ClusterApi& api, ClusterEvents& events, plan::Facts& facts) {
  StepResult<> end;
  const Growth growth{api, events, facts};
  for (auto& [ordinal, claim] : facts.claims) {
    claim.oversized = is_oversized(api, facts, ordinal);
    const Object object = api.seen(resources::claims, claim.name);
    if (object == nullptr || size_in_use(api, facts, ordinal).empty()) continue;
    const std::string request = request_to_set(*object, facts.cluster.spec.storage.size);
    if (request.empty()) continue;
    const StepResult<> resized = resize(growth, claim, request, Cause::storage_size);
    if (resized) continue;
    if (resized.error().kind == Obstacle::Kind::outdated) {
      end = resized;
    } else {
      note_refusal(growth, claim, *object, resized.error().why);
    }
  }
  return end;
}

bool grow_full_volumes(ClusterApi& api, ClusterEvents& events, plan::Facts& facts,
                       std::map<int, std::string>& capacities) {
  const std::map<int, std::string> before = std::exchange(capacities, {});
  const std::string& limit = facts.cluster.spec.storage.grow_limit;
  if (limit.empty()) return false;
  bool needs_report = false;
  for (const auto& [ordinal, claim] : facts.claims) {
    const auto report = facts.reports.find(ordinal);
    const std::string size = size_in_use(api, facts, ordinal);
    if (size.empty() || report == facts.reports.end()) continue;
    const Object object = api.seen(resources::claims, claim.name);
    const std::string given = text_field(*object, {"status", "capacity", "storage"});
    capacities[ordinal] = given;
    if (!is_filling(report->second, api::parse_quantity(given).value_or(0))) continue;
    if (is_larger(size, given)) continue;  // it is growing
    // The report may be older than a capacity that this reconcile is the first to see.
    if (!before.contains(ordinal) || before.at(ordinal) != given) {
      needs_report = true;
      continue;
    }
    const std::uint64_t bytes = api::parse_quantity(size).value_or(0);
    std::string next = std::to_string((bytes + bytes / 2) / mebibyte) + "Mi";
    if (is_larger(next, limit)) next = limit;
    if (is_larger(next, size)) {
      const StepResult<> grown = resize({api, events, facts}, claim, next, Cause::auto_grow);
      const bool refused = !grown && grown.error().kind != Obstacle::Kind::outdated;
      if (refused && facts.volumes.empty()) {
        facts.volumes = "The volume of " + claim.name + " is filling up and cannot grow beyond " +
                        size + ": " + grown.error().why +
                        ". Raise storage.size to get larger volumes, or delete keys";
      }
    } else if (facts.volumes.empty()) {
      facts.volumes = "The volume of " + claim.name + " is filling up and has reached the " +
                      limit +
                      " that storage.autoGrow.limit allows: raise the limit, or delete keys";
    }
  }
  return needs_report;
}

}  // namespace aspen::control
