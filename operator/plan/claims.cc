#include "operator/plan/claims.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/api/quantity.h"
#include "operator/plan/ownership.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;

std::uint64_t bytes_of(const std::string& size) {
  return api::parse_quantity(size).value_or(0);
}

// The request of a claim without a volume is immutable, so such a claim has to be recreated.
bool is_oversized(const Facts& facts, int ordinal) {
  const Claim& claim = facts.claims.at(ordinal);
  const auto pod = facts.pods.find(ordinal);
  const bool waits = pod != facts.pods.end() && pod->second.waiting == "Unschedulable";
  if (!claim.blank || (!waits && claim.restore.empty())) return false;
  ASPEN_ASSERT(!claim.bound);
  const api::Storage& storage = facts.cluster.spec.storage;
  const std::optional<Workload>& set = facts.workload;
  if (changes_class(facts.cluster) && !makes_old_class(facts)) {
    // The name of the default class is not known, but an earlier StatefulSet asked for another.
    const bool earlier = set && claim.created && claim.created < set->created;
    if (storage.class_name.empty() ? earlier : has_old_class(facts.cluster, claim)) return true;
  }
  return is_larger(claim.request, storage.size) &&
         (!set || is_larger(claim.request, set->volume_size));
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

bool is_larger(const std::string& size, const std::string& than) {
  return bytes_of(size) > bytes_of(than);
}

// A request counts only as far as the storage has fulfilled it.
std::string new_volume_size(const Facts& facts) {
  std::string largest = facts.cluster.spec.storage.size;
  for (const auto& [ordinal, claim] : facts.claims) {
    const bool member = facts.pods.contains(ordinal) || ordinal < facts.cluster.spec.replicas;
    if (claim.terminating || claim.of_former || !member) continue;
    const std::string& size =
        is_larger(claim.request, claim.capacity) ? claim.capacity : claim.request;
    if (is_larger(size, largest)) largest = size;
  }
  ASPEN_ASSERT(!largest.empty());
  return largest;
}

// Labels of a Node may be gone for a while, its name is not.
ClaimNotes notes_of(const Facts& facts, const Claim& claim) {
  ClaimNotes notes{claim.host, claim.origin.empty() ? origin_of(facts) : claim.origin,
                   claim.layout};
  const bool initialized = facts.cluster.status.is("Initialized");
  // A migration's endpoints may change, and the latest manifest must find its claims again.
  if (initialized && facts.cluster.spec.etcd && is_etcd_origin(notes.origin))
    notes.origin = bootstrap_request(facts.cluster);
  if (notes.layout.empty() && claim.bound && initialized)
    notes.layout = layout_of(facts.cluster.spec);
  return notes;
}

// A claim without a pod may be deleted to give its data another volume, for which the log is
// needed.
bool data_ends(const Facts& facts, int ordinal) {
  const api::Spec& spec = facts.cluster.spec;
  const auto pod = facts.pods.find(ordinal);
  return facts.claims.at(ordinal).terminating && pod != facts.pods.end() &&
         pod->second.terminating && !spec.paused && !spec.hibernated;
}

// A hibernated cluster needs no pods: some drivers expand only detached volumes.
bool is_in_use(const Facts& facts, int ordinal) {
  const Claim& claim = facts.claims.at(ordinal);
  const api::Spec& spec = facts.cluster.spec;
  const bool member = facts.pods.contains(ordinal) || (spec.hibernated && ordinal < spec.replicas);
  return member && claim.bound && !claim.terminating && !claim.of_former && !claim.request.empty();
}

std::string request_to_set(const Facts& facts, int ordinal) {
  if (!is_in_use(facts, ordinal)) return {};
  const Claim& claim = facts.claims.at(ordinal);
  const std::string& wanted = facts.cluster.spec.storage.size;
  ASPEN_ASSERT(!claim.capacity.empty());
  if (is_larger(wanted, claim.request)) return wanted;
  if (!claim.own_request || !is_larger(claim.request, claim.capacity)) return {};
  // Kubernetes accepts a lower request only if it is still above the capacity.
  const std::string least = std::to_string(bytes_of(claim.capacity) / mebibyte + 1) + "Mi";
  const std::string& lower = is_larger(wanted, claim.capacity) ? wanted : least;
  return is_larger(claim.request, lower) ? lower : std::string();
}

bool note_refused_request(Facts& facts, Claim& claim, Provisioning storage,
                          const std::string& why) {
  ASPEN_ASSERT(claim.bound && !why.empty());
  const std::string& wanted = facts.cluster.spec.storage.size;
  const bool raise = is_larger(wanted, claim.request);
  if (!raise && !is_larger(wanted, claim.capacity)) return false;
  if (raise && storage == Provisioning::fixed) {
    mark_outgrown(facts, claim);
  } else if (facts.volumes.empty()) {
    facts.volumes = "PersistentVolumeClaim " + claim.name + " stays at " + claim.request + ": " +
                    why + ". To replace its volume with one of " + wanted + ", " +
                    deletion_advice(facts.cluster.spec, "the PVC");
  }
  return true;
}

void mark_oversized(Facts& facts) {
  for (auto& [ordinal, claim] : facts.claims) claim.oversized = is_oversized(facts, ordinal);
}

void mark_outgrown(const Facts& facts, Claim& claim) {
  claim.outgrown = facts.workload && !makes_old_class(facts) &&
                   !is_larger(facts.cluster.spec.storage.size, facts.workload->volume_size);
  claim.unproven = claim.outgrown;
}

std::string deletion_advice(const api::Spec& spec, const std::string& claims) {
  if (api::voters_of(spec.replicas) > 1) return "delete " + claims;
  return "first set spec.replicas to 3 and wait until the cluster is Ready, and only then delete " +
         claims;
}

AutoGrowth plan_auto_growth(Facts& facts, std::map<int, std::string>& capacities) {
  if (facts.cluster.spec.paused) return {};
  const std::map<int, std::string> before = std::exchange(capacities, {});
  const std::string& limit = facts.cluster.spec.storage.grow_limit;
  AutoGrowth growth;
  if (limit.empty()) return growth;
  for (const auto& [ordinal, claim] : facts.claims) {
    const auto report = facts.reports.find(ordinal);
    if (!is_in_use(facts, ordinal) || !claim.measured || report == facts.reports.end()) continue;
    ASPEN_ASSERT(!claim.capacity.empty());
    capacities[ordinal] = claim.capacity;
    const bool grows = is_larger(claim.request, claim.capacity);
    if (grows || !is_filling(report->second, bytes_of(claim.capacity))) continue;
    // The report may be older than a capacity that this reconcile is the first to see.
    if (!before.contains(ordinal) || before.at(ordinal) != claim.capacity) {
      growth.needs_report = true;
      continue;
    }
    const std::uint64_t bytes = bytes_of(claim.request);
    std::string next = std::to_string((bytes + bytes / 2) / mebibyte) + "Mi";
    if (is_larger(next, limit)) next = limit;
    if (is_larger(next, claim.request)) {
      growth.requests[ordinal] = std::move(next);
    } else if (facts.volumes.empty()) {
      facts.volumes = "The volume of " + claim.name + " is filling up and has reached the " +
                      limit +
                      " that storage.autoGrow.limit allows: raise the limit, or delete keys";
    }
  }
  ASPEN_ASSERT(growth.requests.size() <= capacities.size());
  return growth;
}

void note_refused_growth(Facts& facts, const Claim& claim, const std::string& why) {
  if (!facts.volumes.empty()) return;
  facts.volumes = "The volume of " + claim.name + " is filling up and cannot grow beyond " +
                  claim.request + ": " + why +
                  ". Raise storage.size to get larger volumes, or delete keys";
}

}  // namespace aspen::plan
