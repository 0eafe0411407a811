#include "operator/plan/workload.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "operator/plan/address_ranges.h"
#include "operator/plan/claims.h"
#include "operator/plan/compaction.h"
#include "operator/plan/ownership.h"
#include "operator/plan/release.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

bool size_was_lowered(const Facts& facts) {
  return facts.workload && is_larger(facts.workload->asked_size, facts.cluster.spec.storage.size);
}

}  // namespace

void prepare_cluster(Facts& facts) {
  ASPEN_ASSERT(facts.refused.empty());
  facts.cluster.default_compaction = default_compaction(facts);
  facts.refused = invalid_ranges_message(facts.cluster.spec);
  // Safety: deleting a resource that never started on inherited data must not delete that data.
  const bool inherits = !layout_conflict(facts).empty() || !used_claims(facts).empty();
  if (inherits && !facts.cluster.status.is("Initialized"))
    facts.cluster.spec.storage.when_deleted = api::Retention::retain;
}

bool writes_volumes(const Facts& facts) {
  return !facts.cluster.spec.paused && layout_conflict(facts).empty();
}

void prepare_replicas(Facts& facts) {
  facts.cluster.spec.replicas = replicas_needed(facts);
}

bool writes_workload(const Facts& facts) {
  return writes_volumes(facts) && facts.foreign.empty() && ca_conflict(facts).empty() &&
         unsupported_version(facts.cluster.spec).empty();
}

int replicas_of_pods(const Facts& facts) {
  return facts.pods.empty() ? 0 : facts.pods.rbegin()->first + 1;
}

// Somebody may have asked for any number of them by hand.
int present_replicas(const Facts& facts) {
  return facts.workload ? std::clamp(facts.workload->replicas, 0, api::replicas_max)
                        : replicas_of_pods(facts);
}

// A pod that is missing may be one of an older template that the cache does not show yet.
bool has_rolled(const Facts& facts) {
  const std::optional<Workload>& set = facts.workload;
  return set && set->observed && std::cmp_equal(facts.pods.size(), set->replicas) &&
         std::ranges::all_of(facts.pods, [&set](const auto& each) {
           return each.first < set->replicas && each.second.revision == set->update_revision;
         });
}

bool drops_design(const Facts& facts) {
  return !facts.cluster.status.is("Initialized") && size_was_lowered(facts);
}

bool reconfigures(const Facts& facts, const PodDesign& next, const std::string& file) {
  return facts.workload && file != next.config;
}

bool falls_back(const PodDesign& next, const std::optional<PodDesign>& accepted) {
  return accepted && *accepted != next;
}

bool awaits_network_policy(const Facts& facts) {
  return facts.cluster.spec.network_policy && present_replicas(facts) == 0;
}

// A StatefulSet keeps the size that it was made with.
Extent extent_of(const Facts& facts, const Defaults& defaults, int replicas) {
  const bool sized = facts.workload && !facts.workload->volume_size.empty();
  return {replicas, sized ? facts.workload->volume_size : new_volume_size(facts), defaults.lease,
          size_was_lowered(facts) ? facts.workload->asked_size : facts.cluster.spec.storage.size};
}

std::optional<std::string> workload_replacement(const Facts& facts) {
  ASPEN_ASSERT(facts.workload.has_value());
  const std::string& size = facts.workload->volume_size;
  std::string wanted = new_volume_size(facts);
  const bool taken_back = is_larger(size, wanted) && size_was_lowered(facts);
  const bool moves = makes_old_class(facts);
  if (moves && facts.cluster.status.storage_class != changing_class) return std::nullopt;
  if (size.empty() || !(is_larger(wanted, size) || taken_back || moves)) return std::nullopt;
  return wanted;
}

// Safety: without the budget, a drain may evict a second member while one is rebuilt.
void await_budget(Facts& facts) {
  for (auto& [ordinal, claim] : facts.claims) {
    if (!claim.outgrown) continue;
    claim.unproven = true;
    facts.resizing = "The volume replacement waits for the PodDisruptionBudget to be accepted";
  }
}

}  // namespace aspen::plan
