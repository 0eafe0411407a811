#include "operator/plan/expansion.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/plan/children.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

constexpr std::int64_t probe_backoff_seconds_min = 30;
constexpr int probe_backoff_doublings_max = 4;
constexpr const char* lower_size_hint =
    ". If the storage cannot provide this size, lower storage.size";

std::int64_t resizing_since(const Facts& facts) {
  const api::Condition* const resizing = facts.cluster.status.condition(resizing_condition);
  return resizing == nullptr ? facts.now : resizing->transition;
}

bool changes_its_class(const api::Cluster& cluster, int ordinal, const Claim& claim) {
  return !cluster.spec.hibernated && ordinal < cluster.spec.replicas && claim.bound &&
         !claim.terminating && has_old_class(cluster, claim);
}

const std::string& new_class(const api::Cluster& cluster, const Claim& claim) {
  return has_old_class(cluster, claim) ? cluster.spec.storage.class_name : claim.storage_class;
}

// The next claim to replace, the leader's last. Null while a replacement is in progress: the probe
// could take the quota that its new volume needs.
const Claim* next_to_replace(const Facts& facts) {
  const api::Cluster& cluster = facts.cluster;
  const Claim* next = nullptr;
  const Claim* of_leader = nullptr;
  ASPEN_ASSERT(cluster.spec.replicas >= 1);
  for (int ordinal = 0; ordinal < cluster.spec.replicas; ++ordinal) {
    const auto found = facts.claims.find(ordinal);
    if (found == facts.claims.end() || !found->second.bound || found->second.terminating) {
      return nullptr;
    }
    if (!found->second.outgrown) continue;
    if (pod_name(cluster, ordinal) == cluster.status.leader) {
      of_leader = &found->second;
    } else if (next == nullptr) {
      next = &found->second;
    }
  }
  if (cluster.status.leader.empty() || cluster.status.operation) return nullptr;
  ASPEN_ASSERT(next == nullptr || next != of_leader);
  return next != nullptr ? next : of_leader;
}

// The claim that the probe is for; null if it is for none, or has another size or class.
Claim* probed_claim(Facts& facts, const Probe& probe) {
  ASPEN_ASSERT(!probe.target.empty());
  const std::string wanted = new_volume_size(facts);
  if (is_larger(probe.claim.request, wanted) || is_larger(wanted, probe.claim.request))
    return nullptr;
  for (auto& [ordinal, claim] : facts.claims) {
    if (claim.outgrown && claim.uid == probe.target &&
        probe.claim.storage_class == new_class(facts.cluster, claim))
      return &claim;
  }
  return nullptr;
}

// Forgets the failures of probes for another volume.
void begin_probe(Facts& facts, const Claim& claim, ProbeRecord& record) {
  ASPEN_ASSERT(claim.outgrown);
  std::string subject =
      claim.uid + " " + new_class(facts.cluster, claim) + " " + new_volume_size(facts);
  if (record.subject != subject) record = {std::move(subject), {}, 0};
  facts.resizing = "The probe PVC " + probe_name(facts.cluster) + " must get a volume before " +
                   claim.name + " is replaced";
}

// `former`: the claim that still has the probe's name.
ProbeChange next_probe(Facts& facts, const std::optional<Probe>& former, ProbeRecord& record) {
  const Claim* const next = next_to_replace(facts);
  if (next == nullptr) return {};
  ASPEN_ASSERT(next->bound);
  begin_probe(facts, *next, record);
  if (!former) return {next};
  const bool overdue = former->deleted && facts.now - *former->deleted >= expansion_seconds_max;
  note_probe(facts, *next, record,
             former->target.empty() ? "another PVC has its name"
             : overdue ? "the former probe is still terminating, so check its finalizers"
                       : "");
  return {};
}

// A provisioner that finds no capacity removes the Node's annotation and waits for the scheduler,
// which never comes: no pod uses the probe.
ProbeChange await_probe(Facts& facts, const Claim& claim, const Claim& probe, ProbeRecord& record) {
  ASPEN_ASSERT(claim.unproven);
  begin_probe(facts, claim, record);
  const std::int64_t age = facts.now - probe.created.value_or(facts.now);
  const bool misplaced = !claim.host.empty() && probe.host != claim.host;
  if (!probe.refused.empty()) {
    record.cause = probe.refused;
  } else if (record.cause.empty() && misplaced && probe.host.empty()) {
    record.cause = "the provisioner has rejected the Node " + claim.host;
  } else if (record.cause.empty() && age >= expansion_seconds_max) {
    record.cause = "it is still pending";
  }
  note_probe(facts, claim, record, {});
  ASPEN_ASSERT(record.retries <= probe_backoff_doublings_max);
  if (!misplaced || age < probe_backoff_seconds_min << record.retries) return {};
  record.retries = std::min(record.retries + 1, probe_backoff_doublings_max);
  return {.remove = true};
}

}  // namespace

// The remainder of a size that was taken back is not waited for.
bool is_expanding(const Facts& facts, int ordinal) {
  const Claim& claim = facts.claims.at(ordinal);
  const bool used = claim.bound && !claim.terminating && facts.pods.contains(ordinal);
  return used && is_larger(claim.request, claim.capacity) &&
         (!claim.own_request || is_larger(facts.cluster.spec.storage.size, claim.capacity));
}

void follow_expansion(Facts& facts, int ordinal, const Expansion& expansion) {
  ASPEN_ASSERT(is_expanding(facts, ordinal));
  Claim& claim = facts.claims.at(ordinal);
  ASPEN_ASSERT(!claim.request.empty());
  const std::string what = "PersistentVolumeClaim " + claim.name + " has " + claim.capacity +
                           " of the requested " + claim.request;
  if (facts.resizing.empty()) facts.resizing = what;
  // Only a pod that is older than the condition restarts, so a restart that does not help is the
  // last.
  Pod& pod = facts.pods.at(ordinal);
  const std::int64_t since = expansion.pending_since.value_or(resizing_since(facts));
  pod.needs_remount = expansion.file_system_pending && pod.created <= since &&
                      facts.now - since >= online_resize_seconds_max;
  const bool too_small = is_larger(facts.cluster.spec.storage.size, claim.capacity);
  const bool offline = expansion.offline_only && !expansion.file_system_pending;
  const bool provisions =
      expansion.storage == Provisioning::fixed || expansion.storage == Provisioning::expandable;
  if (offline && too_small && provisions) return mark_outgrown(facts, claim);
  std::string why = expansion.error;
  if (offline)
    why =
        "its CSI driver expands only detached volumes; set spec.hibernated to true until the "
        "expansion is done";
  if (why.empty() && facts.now - resizing_since(facts) >= expansion_seconds_max)
    why = expansion.refusal.empty() ? "the storage has not finished the expansion"
                                    : expansion.refusal;
  if (why.empty() || !facts.volumes.empty()) return;
  facts.volumes = what + ": " + why + (too_small && !offline ? lower_size_hint : "");
}

bool has_old_classes(const Facts& facts) {
  return std::ranges::any_of(facts.claims, [&facts](const auto& each) {
    return changes_its_class(facts.cluster, each.first, each.second);
  });
}

// The operator needs no permission to read the class: the probe decides.
void mark_old_classes(Facts& facts, Provisioning storage) {
  ASPEN_ASSERT(has_old_classes(facts));
  const api::Spec& spec = facts.cluster.spec;
  const std::string& name = spec.storage.class_name;
  ASPEN_ASSERT(!name.empty());
  facts.resizing = "Moving the volumes to the storage class " + name;
  if (storage == Provisioning::missing)
    facts.volumes = "The StorageClass " + name + " does not exist: correct storage.className";
  if (storage == Provisioning::manual)
    facts.volumes = "The StorageClass " + name + " has no provisioner. Once its volumes exist, " +
                    deletion_advice(spec, "the members' PVCs one at a time");
  const bool hopeless = storage == Provisioning::missing || storage == Provisioning::manual;
  for (auto& [ordinal, claim] : facts.claims) {
    if (!changes_its_class(facts.cluster, ordinal, claim)) continue;
    claim.outgrown = false;
    if (!hopeless) mark_outgrown(facts, claim);
  }
}

ProbeChange plan_probe(Facts& facts, const std::optional<Probe>& probe, ProbeRecord& record) {
  if (!probe || probe->claim.terminating || probe->target.empty())
    return next_probe(facts, probe, record);
  Claim* const claim = probed_claim(facts, *probe);
  if (claim == nullptr || probe->claim.bound) record = {};
  if (claim == nullptr) return {.remove = true};
  ASPEN_ASSERT(claim->outgrown);
  claim->unproven = !probe->claim.bound;
  return claim->unproven ? await_probe(facts, *claim, probe->claim, record) : ProbeChange();
}

std::string probe_name(const api::Cluster& cluster) {
  return "probe-" + cluster.name;
}

// The annotation stands in for the scheduler, whose choice a WaitForFirstConsumer class waits for.
api::Json probe_for(const Facts& facts, const Claim& claim) {
  const api::Cluster& cluster = facts.cluster;
  ASPEN_ASSERT(claim.outgrown && !new_class(cluster, claim).empty());
  api::Json metadata = metadata_of(cluster, probe_name(cluster));
  metadata["labels"]["app.kubernetes.io/component"] = "volume-probe";
  metadata["annotations"][probe_annotation] = claim.uid;
  if (!claim.host.empty()) metadata["annotations"][selected_node_annotation] = claim.host;
  api::Json spec = {{"accessModes", api::Json::array({"ReadWriteOnce"})},
                    {"storageClassName", new_class(cluster, claim)}};
  spec["resources"]["requests"]["storage"] = new_volume_size(facts);
  return {{"apiVersion", "v1"},
          {"kind", "PersistentVolumeClaim"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

void note_probe(Facts& facts, const Claim& claim, const ProbeRecord& record,
                const std::string& why) {
  ASPEN_ASSERT(claim.outgrown);
  const std::string& cause = why.empty() ? record.cause : why;
  if (cause.empty() || !facts.volumes.empty()) return;
  const bool moves = has_old_class(facts.cluster, claim);
  const api::Storage& storage = facts.cluster.spec.storage;
  facts.volumes = "PersistentVolumeClaim " + claim.name + (moves ? " stays" : " cannot grow") +
                  ", and the probe PVC " + probe_name(facts.cluster) + " gets no volume of " +
                  (moves ? "the storage class " + storage.class_name : storage.size) + ": " +
                  cause + (moves ? "" : lower_size_hint) +
                  ". To replace the volume without a probe, " +
                  deletion_advice(facts.cluster.spec, "the PVC " + claim.name);
}

}  // namespace aspen::plan
