#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/rules.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

Decision replacing(std::string subject, std::string stage, std::string message) {
  return {.operation = "Replace",
          .stage = std::move(stage),
          .subject = std::move(subject),
          .message = std::move(message)};
}

Ruling confirm(const View& view, const std::string& subject, const std::string& what) {
  const auto since = view.under_way("Replace", subject);
  const std::int64_t left =
      since ? *since + confirm_seconds - view.facts().now : std::int64_t{confirm_seconds};
  if (since && left <= 0) return std::nullopt;
  Decision decision = replacing(subject, "Confirming",
                                what + "; waiting to confirm this before replacing the member");
  decision.again_seconds = static_cast<int>(left < 1 ? 1 : left);
  return decision;
}

namespace {

Decision at_risk(const std::string& subject, const std::string& what) {
  Decision decision =
      replacing(subject, "Blocked", what + ", but the other members have no quorum");
  decision.trouble = "QuorumAtRisk";
  return decision;
}

// Its directory is another one than the member's.
bool disk_lost(const api::NodeReport& report, const api::ReportedMember& member) {
  using enum api::NodeCondition;
  const bool tells = report.condition == uninitialised || report.condition == identity_lost;
  return tells && !report.incarnation.empty() && !member.incarnation.empty() &&
         report.incarnation != member.incarnation;
}

Ruling lost_volume(const View& view, int ordinal);
Ruling lost_log(const View& view, int ordinal);

// The new member is not there yet, or not up to date. Its volume may be lost before that.
Ruling await_fresh(const View& view, int ordinal, std::string message) {
  if (Ruling lost = lost_volume(view, ordinal)) return lost;
  if (Ruling lost = lost_log(view, ordinal)) return lost;
  return replacing(pod_name(view.cluster(), ordinal), "CatchingUp", std::move(message));
}

// The new member beside the one that it replaces.
Ruling finish(const View& view, int ordinal) {
  const auto members = view.members_of(ordinal);
  if (members.size() != 2) return std::nullopt;
  const api::NodeReport* const report = view.report(ordinal);
  const std::string name = pod_name(view.cluster(), ordinal);
  const auto is_fresh = [report](const api::ReportedMember* member) {
    return report != nullptr && !report->incarnation.empty() &&
           member->incarnation == report->incarnation;
  };
  const api::LogPosition expect = view.leader()->config_id;
  ASPEN_ASSERT(members[0]->node_id != members[1]->node_id);
  ASPEN_ASSERT(!view.joint());
  if (ordinal >= view.spec().replicas) {
    // It is not wanted any more: what has no vote goes first, the rest is shrinking.
    Decision decision = replacing(name, "Removing", name + " is no longer needed");
    const auto* learner = members[0]->voter ? members[1] : members[0];
    if (learner->voter) return std::nullopt;
    decision.step = RemoveMember{expect, learner->node_id, name};
    return decision;
  }
  const bool first = is_fresh(members[0]);
  if (first == is_fresh(members[1])) {
    // Its disk is lost once more: whoever of the two does not vote is of no use.
    const auto* learner = members[0]->voter ? members[1] : members[0];
    const bool lost_again = report != nullptr && !first && disk_lost(*report, *learner);
    if (!lost_again || learner->voter) {
      return await_fresh(view, ordinal, name + " has not reported its new identity yet");
    }
    Decision decision = replacing(name, "CatchingUp", name + " lost its disk again");
    decision.step = RemoveMember{expect, learner->node_id, name};
    return decision;
  }
  const api::ReportedMember& fresh = first ? *members[0] : *members[1];
  const api::ReportedMember& old = first ? *members[1] : *members[0];
  if (!old.voter) {
    Decision decision = replacing(name, "Removing", "Removing the member that lost its disk");
    decision.step = RemoveMember{expect, old.node_id, name};
    return decision;
  }
  if (!view.caught_up(fresh.node_id)) {
    return await_fresh(view, ordinal, name + " is catching up on its new disk");
  }
  Ids voters = view.voters();
  voters.erase(old.node_id);
  voters.insert(fresh.node_id);
  if (!view.safe(view.voters(), old.node_id) || !view.safe(voters, 0)) {
    return at_risk(name, name + " has caught up on its new disk");
  }
  Decision decision =
      replacing(name, "Promoting", "Promoting the replacement member in place of the old one");
  decision.step = ChangeVoters{expect, {voters.begin(), voters.end()}, Leavers::removed};
  return decision;
}

// Whose other disk was seen, and who does not answer for a moment, as on a busy machine: the first
// sight counts, or it would never be long enough ago.
Ruling hold(const View& view, int ordinal) {
  constexpr std::int64_t held_seconds = 180;
  const auto& before = view.cluster().status.operation;
  if (!before || before->type != "Replace" || before->step != "Confirming") return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  const Claim* const claim = view.claim(ordinal);
  const bool of_volume = claim != nullptr && before->subject == name + " " + claim->uid;
  if (!before->subject.starts_with(name + " ") || of_volume) return std::nullopt;
  const api::NodeReport* const report = view.report(ordinal);
  const bool silent = report == nullptr || report->condition == api::NodeCondition::unreachable ||
                      report->condition == api::NodeCondition::starting;
  if (!silent || view.facts().now - before->started_at > held_seconds) return std::nullopt;
  Decision decision =
      replacing(before->subject, "Confirming", name + " lost its disk and is not responding");
  decision.again_seconds = 2;
  return decision;
}

Ruling lost_disk(const View& view, int ordinal) {
  if (Ruling lost = lost_log(view, ordinal)) return lost;
  if (ordinal < view.spec().replicas) {
    if (Ruling held = hold(view, ordinal)) return held;
  }
  const api::ReportedMember* const member = view.member_of(ordinal);
  const api::NodeReport* const report = view.report(ordinal);
  const Pod* const pod = view.pod(ordinal);
  if (member == nullptr || report == nullptr || pod == nullptr || pod->terminating) {
    return std::nullopt;
  }
  // A member that is not wanted is removed as it is.
  if (ordinal >= view.spec().replicas) return std::nullopt;
  const bool sealed = report->condition == api::NodeCondition::removed &&
                      report->incarnation != member->incarnation;
  if (!disk_lost(*report, *member) && !sealed) return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  ASPEN_ASSERT(report->incarnation != member->incarnation);
  ASPEN_ASSERT(pod->name == name);
  const std::string subject = name + " " + report->incarnation;
  const bool planned = planned_replacement(view) == ordinal;
  const std::string what = name + (planned ? " has its new volume" : " lost its disk");
  if (!view.safe(view.voters(), member->node_id)) return at_risk(subject, what);
  if (Ruling wait = planned ? Ruling() : confirm(view, subject, what)) return wait;
  if (sealed) {
    // The directory of a member that was removed before came back: at its next start the node moves
    // it aside and is a new one.
    Decision decision =
        replacing(subject, "BeginningAnew", name + " restarts with an empty data directory");
    decision.step = end_of(*pod, decision.message);
    return decision;
  }
  Decision decision = replacing(subject, "Adding", what + ": adding it again as a learner");
  decision.step = AddLearner{ordinal, view.leader()->config_id, member->node_id};
  return decision;
}

// A member's pod has the disk of one that is no member: nobody speaks to it, and none can take its
// place before it is gone.
Ruling strange_disk(const View& view, int ordinal) {
  const api::NodeReport* const report = view.report(ordinal);
  const Pod* const pod = view.pod(ordinal);
  const Claim* const claim = view.claim(ordinal);
  if (report == nullptr || pod == nullptr || claim == nullptr || pod->terminating) {
    return std::nullopt;
  }
  const bool wanted = ordinal < view.spec().replicas && !view.members_of(ordinal).empty();
  if (!wanted || !view.stranger(*report)) return std::nullopt;
  const std::string name = pod_name(view.cluster(), ordinal);
  ASPEN_ASSERT(pod->name == name);
  ASPEN_ASSERT(view.find(report->node_id) == nullptr);
  const std::string subject = name + " " + report->incarnation;
  const std::string what = name + " has the disk of a former member";
  if (Ruling wait = confirm(view, subject, what)) return wait;
  Decision decision =
      replacing(subject, "BeginningAnew", name + " restarts with an empty data directory");
  if (claim->terminating) {
    decision.step = end_of(*pod, decision.message);
  } else if (view.spec().storage.retention != api::Retention::retain) {
    decision.step = DeleteClaim{claim->name, claim->uid, claim->version, what};
  } else {
    decision.trouble = "RemovedMember";
    decision.message = stranger_message(name);
  }
  return decision;
}

// The Node whose disk had the volume, by its name where that is known.
std::string loss_of(const View& view, const Claim& claim, const std::string& member) {
  if (claim.host.empty()) return "No remaining Node has the volume of " + member;
  const auto host = view.facts().hosts.find(claim.host);
  const bool there = host != view.facts().hosts.end() && host->second.state != HostState::gone;
  return "The Node " + claim.host + " with the volume of " + member +
         (there ? " is out of service" : " is gone");
}

bool volume_gone(const View& view, int ordinal) {
  const Claim* const claim = view.claim(ordinal);
  const Pod* const pod = view.pod(ordinal);
  if (claim == nullptr || ordinal >= view.spec().replicas) return false;
  return view.volume_lost(*claim) && (pod == nullptr || !pod->ready);
}

// Claim and pod, once the loss was seen twice.
Decision rebuild(const View& view, int ordinal, const std::string& subject,
                 const std::string& what) {
  const Claim& claim = *view.claim(ordinal);
  const Pod* const pod = view.pod(ordinal);
  ASPEN_ASSERT(!claim.uid.empty());
  ASPEN_ASSERT(subject.ends_with(claim.uid));
  if (Ruling wait = confirm(view, subject, what)) return *std::move(wait);
  Decision decision = replacing(subject, "Rebuilding", what + ": recreating its pod and PVC");
  if (!claim.terminating) {
    decision.step = DeleteClaim{claim.name, claim.uid, claim.version, what};
  } else if (pod != nullptr && !pod->terminating) {
    decision.step = end_of(*pod, what);
  }
  return decision;
}

Decision rebuild_elsewhere(const View& view, int ordinal) {
  const Claim& claim = *view.claim(ordinal);
  const std::string name = pod_name(view.cluster(), ordinal);
  ASPEN_ASSERT(claim.local);
  return rebuild(view, ordinal, name + " " + claim.uid, loss_of(view, claim, name));
}

// A majority of the voters is caught up without this pod, on volumes that are not about to go.
bool others_keep_data(const View& view, int ordinal) {
  const Ids voters = view.voters();
  const auto keeps = [&](std::uint64_t id) {
    const auto other = view.ordinal(*view.find(id));
    return view.caught_up(id) && other != ordinal && !(other && view.volume_leaves(*other));
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, keeps)) * 2 > voters.size();
}

// A member cannot start on its state without its log. With new volumes it has a lost disk.
Ruling lost_log(const View& view, int ordinal) {
  const Pod* const pod = view.pod(ordinal);
  const Claim* const claim = view.claim(ordinal);
  if (pod == nullptr || claim == nullptr || !pod->log_missing) return std::nullopt;
  if (view.answers(ordinal) || ordinal >= view.spec().replicas) return std::nullopt;
  for (const api::ReportedMember* member : view.members_of(ordinal)) {
    ASPEN_ASSERT(member->name == pod->name);
    if (view.active(member->node_id)) return std::nullopt;
  }
  ASPEN_ASSERT(view.at_rest());
  // Unlike the subject of a lost volume, hold() keeps this one while the container restarts.
  const std::string subject = pod->name + " log " + claim->uid;
  const std::string what = pod->name + " lost its log";
  if (!others_keep_data(view, ordinal)) return at_risk(subject, what);
  if (claim->terminating || view.spec().storage.retention != api::Retention::retain) {
    return rebuild(view, ordinal, subject, what);
  }
  Decision decision = replacing(subject, "Blocked",
                                what + ", and storage.retention is Retain: delete the PVC " +
                                    claim->name + " so that it rejoins with empty volumes");
  decision.trouble = "MemberLost";
  return decision;
}

Ruling lost_volume(const View& view, int ordinal) {
  if (!volume_gone(view, ordinal)) return std::nullopt;
  for (const api::ReportedMember* member : view.members_of(ordinal)) {
    const std::uint64_t id = member->node_id;
    ASPEN_ASSERT(id != 0);
    if (view.caught_up(id)) return std::nullopt;
    if (!view.safe(view.voters(), id)) {
      return at_risk(member->name, loss_of(view, *view.claim(ordinal), member->name));
    }
  }
  return rebuild_elsewhere(view, ordinal);
}

}  // namespace

std::string stranger_message(const std::string& pod_name) {
  return pod_name + " has the disk of a former member that missed its own removal: delete the " +
         "PVC data-" + pod_name + " so that it rejoins with an empty volume";
}

Ruling rebuild_unformed(const View& view) {
  ASPEN_ASSERT(view.leader() == nullptr);
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (volume_gone(view, ordinal)) return rebuild_elsewhere(view, ordinal);
  }
  return std::nullopt;
}

Ruling settle(const View& view) {
  Decision decision{.again_seconds = 2};
  if (view.leader() == nullptr) {
    const auto& workload = view.facts().workload;
    const int needed = view.pods_needed();
    ASPEN_ASSERT(needed >= view.spec().replicas);
    if (!workload || workload->replicas < needed) decision.step = view.scaled(needed);
    if (view.resumes() || view.recovers() || view.starts_on_data()) {
      decision.operation = view.recovers() ? "Recover" : view.resumes() ? "Resume" : "Bootstrap";
      if (view.recovers()) decision.subject = view.spec().recovery->survivor;
      decision.stage = "Starting";
      decision.message = "Waiting for the pods to start and elect a leader";
      return decision;
    }
    explain_no_leader(view, decision);
    return decision;
  }
  if (!view.at_rest()) {
    decision.message = "A membership change is in progress";
    ASPEN_ASSERT(view.leader() != nullptr);
    const auto& before = view.cluster().status.operation;
    if (before) {
      decision.operation = before->type;
      decision.stage = "ChangingVoters";
      decision.subject = before->subject;
    }
    return decision;
  }
  return std::nullopt;
}

Ruling heal(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  // What was begun first: one member at a time.
  for (const auto rule : {strange_disk, finish, lost_disk, lost_volume}) {
    for (int ordinal = 0; ordinal < api::replicas_max; ++ordinal) {
      if (Ruling ruling = rule(view, ordinal)) return ruling;
    }
  }
  return std::nullopt;
}

}  // namespace aspen::plan
