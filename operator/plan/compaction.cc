#include "operator/plan/compaction.h"

#include <algorithm>

namespace aspen::plan {

// Safety: a record goes into the members' configuration, so only the known value counts.
std::string default_compaction(const Facts& facts) {
  const auto has_record = [](const auto& each) {
    const Claim& claim = each.second;
    return claim.default_compaction == new_cluster_compaction && !claim.of_former;
  };
  const bool compacts = facts.cluster.status.default_compaction == new_cluster_compaction ||
                        std::ranges::any_of(facts.claims, has_record) || is_new_cluster(facts);
  return compacts ? new_cluster_compaction : "";
}

}  // namespace aspen::plan
