// What a cluster that never formed left to the next one of its name.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "node/base/assert.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

// It was to be a member with this very directory, and was never told.
bool untold(const api::NodeReport* report, const api::ReportedMember& member) {
  return report != nullptr && report->condition == api::NodeCondition::uninitialised &&
         !member.incarnation.empty() && report->incarnation == member.incarnation;
}

}  // namespace

std::string former_volumes_message(const View& view, const std::vector<int>& ordinals,
                                   const std::string& what) {
  ASPEN_ASSERT(!ordinals.empty());
  std::string names;
  for (const int ordinal : ordinals) {
    names += (names.empty() ? "" : ", ") + view.claim(ordinal)->name;
  }
  if (view.spec().storage.log) {
    for (const int ordinal : ordinals) names += ", log-" + pod_name(view.cluster(), ordinal);
  }
  return "PersistentVolumeClaims of a former cluster still exist: " + names +
         ". Delete them to bootstrap from " + what +
         ", or remove spec.bootstrap to keep their data";
}

Ruling clear_remains(const View& view) {
  const std::string& wanted = view.spec().storage.class_name;
  for (const auto& [ordinal, claim] : view.facts().claims) {
    // One that can get its volume yet is as good as a new one.
    const bool other = !wanted.empty() && claim.storage_class != wanted;
    const bool hopeless = other || !claim.refused.empty();
    if (!(claim.oversized || (claim.left_over && hopeless)) || claim.terminating) continue;
    ASPEN_ASSERT(!claim.bound);
    ASPEN_ASSERT(claim.capacity.empty());
    Decision decision;
    decision.operation = view.cluster().status.is("Initialized") ? "Replace" : "Bootstrap";
    decision.stage = "ClearingRemains";
    decision.subject = claim.name;
    decision.message =
        "The PVC " + claim.name +
        (claim.oversized ? " never got a volume, and is recreated to match spec.storage"
                         : " of a former cluster never got a volume, and is recreated");
    decision.step = DeleteClaim{claim.name, claim.uid, claim.version, decision.message};
    return decision;
  }
  return std::nullopt;
}

// The node that was asked takes its own place last, and goes on when it is asked again.
Ruling finish_init(const View& view) {
  ASPEN_ASSERT(view.leader() == nullptr);
  const std::uint64_t id = api::parse_id(view.cluster().status.cluster_id);
  for (const auto& [at, report] : view.facts().reports) {
    if (report.cluster_id != id || report.members.empty()) continue;
    std::set<int> ordinals;
    for (const api::ReportedMember& member : report.members) {
      if (const auto ordinal = view.ordinal(member)) ordinals.insert(*ordinal);
    }
    if (ordinals.size() != report.members.size()) continue;
    const int asked = *ordinals.begin();
    const auto member = std::ranges::find(report.members, pod_name(view.cluster(), asked),
                                          &api::ReportedMember::name);
    ASPEN_ASSERT(member != report.members.end());
    if (!untold(view.report(asked), *member)) continue;
    Decision decision = under_way("Bootstrap", "Initialising", "",
                                  "Resuming an interrupted cluster initialization");
    decision.step = InitCluster{id, {ordinals.begin(), ordinals.end()}};
    return decision;
  }
  return std::nullopt;
}

}  // namespace aspen::plan
