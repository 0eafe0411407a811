#include "operator/plan/volume_change.h"

#include "node/base/assert.h"

namespace aspen::plan {
namespace {

std::optional<int> recorded_replacement(const api::Cluster& cluster) {
  const api::Condition* const found = cluster.status.condition(replacing_condition);
  return found == nullptr ? std::nullopt : ordinal_of(cluster, found->message);
}

}  // namespace

bool changes_class(const api::Cluster& cluster) {
  const std::optional<std::string>& applied = cluster.status.storage_class;
  return applied && *applied != cluster.spec.storage.class_name;
}

bool makes_old_class(const Facts& facts) {
  return changes_class(facts.cluster) && facts.workload &&
         facts.workload->storage_class != facts.cluster.spec.storage.class_name;
}

bool has_old_class(const api::Cluster& cluster, const Claim& claim) {
  const std::string& wanted = cluster.spec.storage.class_name;
  return changes_class(cluster) && !wanted.empty() && claim.storage_class != wanted;
}

std::string applied_class(const View& view) {
  const std::string& wanted = view.spec().storage.class_name;
  if (!changes_class(view.cluster())) return wanted;
  const std::optional<Workload>& workload = view.facts().workload;
  bool done = workload && workload->storage_class == wanted && !planned_replacement(view);
  ASPEN_ASSERT(view.spec().replicas >= 1);
  for (int ordinal = 0; done && ordinal < view.spec().replicas; ++ordinal) {
    const Claim* const claim = view.claim(ordinal);
    done = claim != nullptr && claim->bound && !claim->terminating &&
           !has_old_class(view.cluster(), *claim);
  }
  return done ? wanted : changing_class;
}

std::string kept_class_message(const View& view) {
  const std::string& wanted = view.spec().storage.class_name;
  if (wanted.empty() || changes_class(view.cluster())) return {};
  for (const auto& [ordinal, claim] : view.facts().claims) {
    if (ordinal >= view.spec().replicas || claim.storage_class == wanted) continue;
    return "The adopted PVC " + claim.name + " keeps its storage class. To move it to " + wanted +
           ", remove storage.className, and then set it again";
  }
  return {};
}

int replicas_needed(const Facts& facts) {
  const int replicas = facts.cluster.spec.replicas;
  const auto first = facts.claims.find(0);
  const bool due = first != facts.claims.end() && first->second.outgrown && !first->second.unproven;
  return api::voters_of(replicas) == 1 && (due || recorded_replacement(facts.cluster) == 0)
             ? 3
             : replicas;
}

std::optional<int> planned_replacement(const View& view) {
  const std::optional<int> ordinal = recorded_replacement(view.cluster());
  if (!ordinal || *ordinal >= view.spec().replicas) return std::nullopt;
  ASPEN_ASSERT(*ordinal >= 0);
  return view.ready(*ordinal) && keeps_its_data(view, *ordinal) ? std::nullopt : ordinal;
}

// By its own word: pods are seen late, and the leader counts a member for a while that is gone. One
// whose claim was deleted, and that stays because a majority needs it, is one too few by itself.
bool keeps_its_data(const View& view, int ordinal) {
  const api::ReportedMember* const member = view.member_of(ordinal);
  const api::NodeReport* const report = view.report(ordinal);
  if (member == nullptr || report == nullptr || view.claim(ordinal) == nullptr) return false;
  return report->condition == api::NodeCondition::running &&
         report->incarnation == member->incarnation && !view.volume_leaves(ordinal);
}

}  // namespace aspen::plan
