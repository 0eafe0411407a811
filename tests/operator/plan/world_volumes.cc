// The storage: it refuses or fulfils the requests that the operator's own functions ask for, and
// binds their probes.
#include "operator/api/quantity.h"
#include "operator/plan/claims.h"
#include "operator/plan/volume_change.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

void World::enlarge_volumes() {
  std::string& size = cluster_.spec.storage.size;
  size = std::to_string(std::stoi(size) + 1) + "Gi";
  ++cluster_.generation;
  trace("volumes of " + size + " are asked for");
  for (auto& [ordinal, claim] : kube_.claims()) claim.outgrown = claim.outgrown || !kube_.expands;
}

bool World::too_small(const ClaimModel& claim) const {
  return api::parse_quantity(claim.size) < api::parse_quantity(cluster_.spec.storage.size);
}

void World::judge_volumes(const Facts& facts) {
  for (auto& [ordinal, claim] : kube_.claims()) {
    const auto seen = facts.claims.find(ordinal);
    const bool moves = seen != facts.claims.end() && facts.workload &&
                       facts.workload->storage_class == facts.cluster.spec.storage.class_name &&
                       has_old_class(facts.cluster, seen->second);
    claim.outgrown = moves || (too_small(claim) && !kube_.expands);
  }
}

void World::resize(const Facts& facts, int ordinal, const std::string& size) {
  const auto claim = kube_.claims().find(ordinal);
  if (claim == kube_.claims().end() || claim->second.request != facts.claims.at(ordinal).request)
    return;
  if (api::parse_quantity(size) <= api::parse_quantity(claim->second.size))
    raft_.violated("a claim requests no more than it has");
  claim->second.request = size;
  claim->second.own_request = size == facts.cluster.spec.storage.size;
  ++(claim->second.own_request ? counts_.expansions : counts_.auto_growths);
  wrote(claims);
}

// Each write names the uid that was seen. The cache may show it late: no step relies on it. The
// note of the host is ClaimModel::last, which the scheduler keeps.
void World::mark_claims(const Facts& facts) {
  for (const auto& [ordinal, seen] : facts.claims) {
    const auto found = kube_.claims().find(ordinal);
    if (found == kube_.claims().end() || "uid-" + std::to_string(found->second.uid) != seen.uid)
      continue;
    ClaimModel& claim = found->second;
    if (seen.has_log_claim && !claim.log_ends && data_ends(facts, ordinal)) {
      check_log_claim(claim);
      claim.log_ends = true;
      ++counts_.log_deletions;
    }
    if (seen.terminating || seen.of_former) continue;
    const ClaimNotes notes = notes_of(facts, seen);
    const bool noted =
        seen.origin == notes.origin && (notes.layout.empty() || seen.layout == notes.layout);
    if (noted) continue;
    claim.origin = notes.origin;
    claim.layout = notes.layout;
  }
}

void World::write_volumes(Facts& facts, Weather weather) {
  const Provisioning storage = kube_.expands ? Provisioning::expandable : Provisioning::fixed;
  mark_oversized(facts);
  for (auto& [ordinal, claim] : facts.claims) {
    const std::string request = request_to_set(facts, ordinal);
    if (!request.empty() && kube_.expands) resize(facts, ordinal, request);
    if (!request.empty() && !kube_.expands)
      note_refused_request(facts, claim, storage, "forbidden");
    if (is_expanding(facts, ordinal)) follow_expansion(facts, ordinal, {});
  }
  if (has_old_classes(facts)) mark_old_classes(facts, storage);
  if (probe_ && (weather == Weather::calm || now_ % 2 == 0)) probe_->claim.bound = true;
  const ProbeChange change = plan_probe(facts, probe_, probes_);
  if (change.remove) probe_.reset();
  if (change.create_for == nullptr) return;
  if (refuses(weather)) return note_probe(facts, *change.create_for, probes_, "forbidden");
  const api::Json spec = probe_for(facts, *change.create_for).at("spec");
  probe_.emplace().target = change.create_for->uid;
  probe_->claim.bound = false;
  probe_->claim.request = spec.at("resources").at("requests").at("storage");
  probe_->claim.storage_class = spec.at("storageClassName");
  note_probe(facts, *change.create_for, probes_, {});
}

// In rough weather the volume of the first member is full.
void World::grow_full_volumes(Facts& facts, Weather weather) {
  if (weather == Weather::rough && facts.reports.contains(0))
    facts.reports[0].disk_size_bytes = 1000;
  const AutoGrowth growth = plan_auto_growth(facts, capacities_);
  for (const auto& [ordinal, request] : growth.requests) {
    if (kube_.expands) resize(facts, ordinal, request);
    if (!kube_.expands) note_refused_growth(facts, facts.claims.at(ordinal), "forbidden");
  }
}

}  // namespace aspen::plan::model
