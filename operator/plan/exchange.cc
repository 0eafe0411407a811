// Volumes that give way to others while their members are well: because somebody deleted the claim,
// or they need another size or class. One member at a time; the others have the data.
#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/rules.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

// Somebody deleted its claim: the data goes as soon as the pod lets go of it, and until then the
// member only seems to be well. Whose data others have is made anew at once; shrink() and roll()
// keep the only copy.
Ruling leaving_volume(const View& view, int ordinal) {
  const api::ReportedMember* const member = view.member_of(ordinal);
  const Pod* const pod = view.pod(ordinal);
  if (!view.volume_leaves(ordinal) || ordinal >= view.spec().replicas) return std::nullopt;
  if (member == nullptr || pod == nullptr || pod->terminating) return std::nullopt;
  if (!view.safe(view.voters(), member->node_id)) return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  ASPEN_ASSERT(pod->name == name);
  Decision decision = replacing(name, "Rebuilding", "The PVC of " + name + " was deleted");
  decision.step = end_of(*pod, decision.message);
  return decision;
}

// The claim goes, and exchange_volumes() does the rest.
Ruling outgrown_volume(const View& view, int ordinal) {
  const Claim* const claim = view.claim(ordinal);
  const api::ReportedMember* const member = view.member_of(ordinal);
  if (claim == nullptr || !claim->outgrown || claim->terminating || member == nullptr) {
    return std::nullopt;
  }
  if (claim->unproven || !view.safe(view.voters(), member->node_id)) return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  Decision decision = replacing(
      name, "Rebuilding", "The volume of " + name + " is being replaced to match spec.storage");
  decision.planned = ordinal;
  decision.step = DeleteClaim{claim->name, claim->uid, claim->version, decision.message};
  return decision;
}

}  // namespace

std::string leaving_message(const View& view, int ordinal) {
  const std::string name = pod_name(view.cluster(), ordinal);
  ASPEN_ASSERT(view.volume_leaves(ordinal));
  return "The PVC data-" + name +
         " was deleted: its volume is lost when the pod stops, and the other members have " +
         "no quorum without it. Raise spec.replicas before anything restarts " + name;
}

Ruling exchange_volumes(const View& view) {
  // One at a time: a node serves on for a while when its pod ends, and counts as well until then.
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    const Pod* const pod = ordinal ? view.pod(*ordinal) : nullptr;
    if (member.voter && ordinal && (pod == nullptr || pod->terminating)) return std::nullopt;
  }
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (Ruling ruling = leaving_volume(view, ordinal)) return ruling;
  }
  return std::nullopt;
}

Ruling enlarge_volumes(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (!view.ready(ordinal) || !keeps_its_data(view, ordinal)) return std::nullopt;
  }
  std::optional<int> of_leader;
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const api::ReportedMember* const member = view.member_of(ordinal);
    if (member != nullptr && member->node_id == view.leader()->node_id) {
      of_leader = ordinal;
    } else if (Ruling ruling = outgrown_volume(view, ordinal)) {
      return ruling;
    }
  }
  return of_leader ? outgrown_volume(view, *of_leader) : std::nullopt;
}

}  // namespace aspen::plan
