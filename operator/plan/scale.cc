#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

// The members that vote once the specification is met, and those that no pod of ours is: somebody
// added them by hand, and only they take them away.
Ids wanted(const View& view) {
  Ids ids;
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    if (ordinal ? *ordinal < view.voters_wanted() : member.voter) ids.insert(member.node_id);
  }
  return ids;
}

// A node with the identity of a member that was removed begins anew: with an empty disk, or, if the
// disks of removed members are kept, with the one that it moves aside at its next start.
Decision begin_anew(const View& view, int ordinal) {
  const Pod& pod = *view.pod(ordinal);
  const Claim* const claim = view.claim(ordinal);
  Decision decision = under_way(
      "ScaleUp", "BeginningAnew", pod.name,
      pod.name + " restarts with an empty data directory: its disk belongs to a removed member");
  const bool keep = view.spec().storage.retention == api::Retention::retain;
  if (!keep && claim != nullptr && !claim->terminating) {
    decision.step = DeleteClaim{claim->name, claim->uid, claim->version, decision.message};
  } else if (!pod.terminating) {
    decision.step = end_of(pod, decision.message);
  }
  return decision;
}

// Why an ordinal is no member yet, or the step that makes it one.
Ruling join(const View& view, int ordinal) {
  if (!view.members_of(ordinal).empty()) return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  const Pod* const pod = view.pod(ordinal);
  const api::NodeReport* const report = view.report(ordinal);
  Decision decision = under_way("ScaleUp", "WaitingForPod", name, name + " is not responding yet");
  if (const std::string why = view.obstruction(ordinal); !why.empty()) {
    decision.message = name + ": " + why;
  }
  if (view.lasts("ScaleUp", name)) decision.trouble = "MemberNotReady";
  // A claim that is to go takes its disk along as soon as the pod lets go of it.
  const Claim* const claim = view.claim(ordinal);
  if (pod != nullptr && claim != nullptr && claim->terminating) return begin_anew(view, ordinal);
  if (pod == nullptr || report == nullptr || pod->terminating) return decision;
  ASPEN_ASSERT(pod->name == name);
  ASPEN_ASSERT(view.leader() != nullptr);
  if (report->condition == api::NodeCondition::removed) return begin_anew(view, ordinal);
  if (view.stranger(*report)) {
    if (view.spec().storage.retention != api::Retention::retain) return begin_anew(view, ordinal);
    decision.trouble = "RemovedMember";
    decision.message = stranger_message(name);
  }
  if (report->condition == api::NodeCondition::uninitialised ||
      report->condition == api::NodeCondition::identity_lost) {
    decision = under_way("ScaleUp", "Adding", name, name + " is joining as a learner");
    decision.step = AddLearner{ordinal, view.leader()->config_id, 0};
  }
  return decision;
}

// The leader hands over before its vote is taken away.
Ruling hand_over(const View& view, const Ids& remaining, Decision decision) {
  const std::uint64_t leader = view.leader()->node_id;
  if (remaining.contains(leader)) return std::nullopt;
  Ids both;
  for (const std::uint64_t id : view.voters()) {
    if (remaining.contains(id)) both.insert(id);
  }
  const std::uint64_t to = view.best(both, leader);
  // Without such a voter the joint change itself ends in an election.
  if (to == 0) return std::nullopt;
  ASPEN_ASSERT(to != leader);
  decision.stage = "HandingOver";
  decision.step = TransferLeadership{to, view.find(to)->name};
  return decision;
}

// The votes that the specification gives beyond those of now, all in one joint change.
Ruling promote(const View& view) {
  const Ids target = wanted(view);
  const Ids now = view.voters();
  Ids missing;
  std::ranges::set_difference(target, now, std::inserter(missing, missing.end()));
  if (missing.empty()) return std::nullopt;
  ASPEN_ASSERT(!now.empty());
  ASPEN_ASSERT(!target.contains(0));
  for (const std::uint64_t id : missing) {
    const std::string name = view.find(id)->name;
    if (view.caught_up(id)) continue;
    Decision decision = under_way("ScaleUp", "CatchingUp", name,
                                  name + " is catching up before its promotion to voter");
    // The present template may be what lets it keep up.
    const auto ordinal = view.ordinal(*view.find(id));
    const Pod* const pod = ordinal ? view.pod(*ordinal) : nullptr;
    if (pod != nullptr && view.outdated(*pod) && !pod->terminating) {
      decision.step = end_of(*pod, "its pod template is outdated");
    }
    return decision;
  }
  Decision decision =
      under_way("ScaleUp", "Promoting", "", "Promoting caught-up learners to voters");
  if (!view.safe(target, 0) || !view.safe(now, 0)) {
    decision.trouble = "QuorumAtRisk";
    decision.message = "Cannot change the voters until a majority of them has caught up";
    return decision;
  }
  if (Ruling first = hand_over(view, target, decision)) return first;
  decision.step =
      ChangeVoters{view.leader()->config_id, {target.begin(), target.end()}, Leavers::learner};
  return decision;
}

// Members whose volumes are to go are not left alone with the data: an odd number votes, and most
// of them have the data and keep it. Where that cannot be, all go on voting.
void keep_data(const View& view, Ids& target) {
  const auto leaves = [&view](std::uint64_t id) {
    const auto ordinal = view.ordinal(*view.find(id));
    return ordinal && view.volume_leaves(*ordinal);
  };
  const auto keeps = [&](std::uint64_t id) { return view.caught_up(id) && !leaves(id); };
  if (std::ranges::none_of(target, leaves)) return;
  auto good = std::ranges::count_if(target, keeps);
  const auto enough = [&] {
    return target.size() % 2 == 1 && static_cast<std::size_t>(good) * 2 > target.size();
  };
  for (const std::uint64_t id : view.voters()) {
    if (enough()) return;
    if (keeps(id) && target.insert(id).second) ++good;
  }
  ASPEN_ASSERT(good >= 0);
  if (!enough()) target = view.voters();
  ASPEN_ASSERT(!target.empty());
}

bool a_pod_ends(const View& view) {
  return std::ranges::any_of(view.facts().pods,
                             [](const auto& each) { return each.second.terminating; });
}

Ruling demote(const View& view) {
  Ids target = wanted(view);
  const Ids now = view.voters();
  ASPEN_ASSERT(std::ranges::includes(now, target));  // the others were promoted before
  if (target == now) return std::nullopt;
  keep_data(view, target);
  Decision decision = under_way("ScaleDown", "Demoting", "", "Demoting voters to learners");
  // Both halves of the joint change have to agree to it.
  if (target.empty() || !view.safe(target, 0) || !view.safe(now, 0)) {
    decision.trouble = "QuorumAtRisk";
    decision.message = "Cannot change the voters until a majority of them has caught up";
    return decision;
  }
  if (target == now) {
    if (Ruling first = exchange_volumes(view)) return first;
    decision.message =
        "Waiting for the volume of a deleted PVC to be replaced before demoting voters";
    if (a_pod_ends(view)) return decision;
    decision.trouble = "QuorumAtRisk";
    decision.message =
        "The PVC of a remaining member was deleted, and too few other members have the data. Raise "
        "spec.replicas until its volume is replaced";
    return decision;
  }
  if (Ruling first = hand_over(view, target, decision)) return first;
  ASPEN_ASSERT(!target.empty());
  bool all_go = true;
  for (const std::uint64_t id : now) {
    const auto ordinal = view.ordinal(*view.find(id));
    if (!target.contains(id) && (!ordinal || *ordinal < view.spec().replicas)) all_go = false;
  }
  decision.step = ChangeVoters{view.leader()->config_id,
                               {target.begin(), target.end()},
                               all_go ? Leavers::removed : Leavers::learner};
  return decision;
}

Ruling remove_learner(const View& view) {
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    if (!ordinal || *ordinal < view.spec().replicas || member.voter) continue;
    Decision decision =
        under_way("ScaleDown", "Removing", member.name, member.name + " is being removed");
    decision.step = RemoveMember{view.leader()->config_id, member.node_id, member.name};
    return decision;
  }
  return std::nullopt;
}

// Pods beyond those that are wanted and those of members. They go first: one that is not ready uses
// up the disruption budget of the others.
Ruling drop_pods(const View& view) {
  const auto& workload = view.facts().workload;
  ASPEN_ASSERT(workload.has_value());  // growth made it
  int kept = view.spec().replicas;
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    if (ordinal) kept = std::max(kept, *ordinal + 1);
  }
  if (workload->replicas <= kept) return std::nullopt;
  Decision decision =
      under_way("ScaleDown", "RemovingPods", "", "Stopping the pods of removed members");
  decision.step = view.scaled(kept);
  return decision;
}

// Claims of members that are out of the configuration for good.
Ruling drop_claim(const View& view) {
  if (view.spec().storage.retention == api::Retention::retain) return std::nullopt;
  for (const auto& [ordinal, claim] : view.facts().claims) {
    if (ordinal < view.spec().replicas || claim.terminating) continue;
    if (view.pod(ordinal) != nullptr || !view.members_of(ordinal).empty()) continue;
    Decision decision = under_way("ScaleDown", "DeletingClaim", claim.name,
                                  "Deleting the PVC " + claim.name + " of a removed member");
    decision.step = DeleteClaim{claim.name, claim.uid, claim.version, decision.message};
    return decision;
  }
  return std::nullopt;
}

Ruling enlarge(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  const int replicas = view.spec().replicas;
  ASPEN_ASSERT(view.facts().workload.has_value());  // its pods were restored
  if (view.facts().workload->replicas < replicas) {
    Decision decision = under_way("ScaleUp", "Creating", "", "Creating pods");
    decision.step = view.scaled(replicas);
    return decision;
  }
  Ruling waiting;
  for (int ordinal = 0; ordinal < replicas; ++ordinal) {
    Ruling ruling = join(view, ordinal);
    if (!ruling) continue;
    if (!std::holds_alternative<Nothing>(ruling->step)) return ruling;
    if (waiting) continue;
    waiting = std::move(ruling);
    // Votes do not wait for whoever gets none.
    if (ordinal >= view.voters_wanted()) {
      if (Ruling votes = promote(view)) return votes;
    }
  }
  return waiting ? waiting : promote(view);
}

// The member of a silent Node was taken out of the configuration: until it is back, that is one
// replacement, by the subject "c-1@node-1".
void continue_replacement(const View& view, Decision& decision) {
  const auto& before = view.cluster().status.operation;
  if (!before || before->type != "Replace") return;
  const std::string name = before->subject.substr(0, before->subject.find('@'));
  const auto ordinal = ordinal_of(view.cluster(), name);
  if (name == before->subject || !ordinal || *ordinal >= view.spec().replicas) return;
  const api::ReportedMember* const member = view.member_of(*ordinal);
  const bool back = member != nullptr && (member->voter || *ordinal >= view.voters_wanted());
  if (back || (!decision.subject.empty() && decision.subject != name)) return;
  ASPEN_ASSERT(!decision.operation.empty());
  decision.operation = before->type;
  decision.subject = before->subject;
}

}  // namespace

Ruling restore_pods(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  const auto& workload = view.facts().workload;
  int needed = 0;
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    if (!ordinal) continue;
    // One without a claim never had a pod of ours, whatever its name.
    const bool voted = member.voter && view.claim(*ordinal) != nullptr;
    if (voted || *ordinal < view.spec().replicas) needed = std::max(needed, *ordinal + 1);
  }
  if (workload && workload->replicas >= needed) return std::nullopt;
  Decision decision =
      under_way("ScaleUp", "Creating", "", "Recreating the pods of existing members");
  decision.step = view.scaled(workload ? needed : view.pods_needed());
  return decision;
}

Ruling grow(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  Ruling ruling = enlarge(view);
  if (ruling) continue_replacement(view, *ruling);
  return ruling;
}

Ruling shrink(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  if (Ruling ruling = drop_pods(view)) return ruling;
  if (Ruling ruling = demote(view)) return ruling;
  if (Ruling ruling = remove_learner(view)) return ruling;
  return drop_claim(view);
}

}  // namespace aspen::plan
