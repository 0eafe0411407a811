#include "node/base/assert.h"
#include "operator/plan/release.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

Decision rolling(const char* stage, std::string subject, std::string message) {
  return under_way("Roll", stage, std::move(subject), std::move(message));
}

// Which pods are outdated is known once the StatefulSet's controller has seen the present template:
// until then nothing is said to be at rest.
Ruling await_template(const View& view) {
  const auto& workload = view.facts().workload;
  if (!workload || workload->observed) return std::nullopt;
  const auto& before = view.cluster().status.operation;
  ASPEN_ASSERT(!before || !before->type.empty());
  Decision decision = rolling("Observing", before ? before->subject : std::string(),
                              "Waiting for the StatefulSet controller to observe the change");
  if (before) decision.operation = before->type;
  ASPEN_ASSERT(std::holds_alternative<Nothing>(decision.step));
  return decision;
}

bool receives_snapshot(const View& view, int ordinal) {
  return view.report(ordinal) != nullptr && view.report(ordinal)->snapshot.has_value();
}

// A pod that is up to date has to be ready for a while, and its member caught up, before the next.
Ruling await_pods(const View& view) {
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const Pod* const pod = view.pod(ordinal);
    const api::ReportedMember* const member = view.member_of(ordinal);
    const std::string name = pod_name(view.cluster(), ordinal);
    ASPEN_ASSERT(pod == nullptr || pod->name == name);
    ASPEN_ASSERT(member == nullptr || member->name == name);
    const bool counts = member != nullptr && view.caught_up(member->node_id);
    // Safety: a terminating member still counts for the quorum in the leader's report.
    const bool stale = pod != nullptr && view.outdated(*pod) && !pod->ready;
    if (stale && !(pod->terminating && counts)) continue;
    if (pod == nullptr || pod->terminating || !pod->ready) {
      Decision decision = rolling("WaitingForPod", name, name + " is not ready yet");
      if (pod != nullptr && !pod->waiting.empty()) {
        decision.message = name + ": " + pod->waiting + " " + pod->message;
        decision.trouble = "UpgradeBlocked";
      } else if (view.lasts("Roll", name) && !receives_snapshot(view, ordinal)) {
        decision.trouble = "UpgradeBlocked";
        decision.message = name + " does not become ready with the new pod template";
      }
      return decision;
    }
    if (!counts) return rolling("WaitingForPod", name, name + " has not caught up yet");
    if (!view.outdated(*pod) && view.facts().now - pod->ready_since < soak_seconds) {
      return rolling("Soaking", name,
                     name + " must stay ready for a while before the next pod restarts");
    }
  }
  return std::nullopt;
}

// Pods that are not ready first, of those the ones whom nobody needs; then learners, then followers
// from the highest ordinal down, and the leader last. -1: no pod is outdated.
int candidate(const View& view) {
  int follower = -1;
  int learner = -1;
  int leader = -1;
  int unready = -1;
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const Pod* const pod = view.pod(ordinal);
    if (pod == nullptr || !view.outdated(*pod)) continue;
    const api::ReportedMember* const member = view.member_of(ordinal);
    if (!pod->ready) {
      // A kubelet may be cut off whose node serves on.
      if (member == nullptr || !view.caught_up(member->node_id)) return ordinal;
      unready = unready < 0 ? ordinal : unready;
    } else if (member != nullptr && member->node_id == view.leader()->node_id) {
      leader = ordinal;
    } else if (member != nullptr && !member->voter) {
      learner = ordinal;
    } else {
      follower = ordinal;
    }
  }
  ASPEN_ASSERT(learner < view.spec().replicas && follower < view.spec().replicas);
  ASPEN_ASSERT(leader < 0 || (leader != follower && leader != learner));
  if (unready >= 0) return unready;
  if (learner >= 0) return learner;
  return follower >= 0 ? follower : leader;
}

// The members are to skip a release: what has to come first; empty: they are not.
std::string missing_step(const View& view) {
  const std::string& wanted = view.spec().version;
  if (!view.spec().image.empty()) return {};
  for (const auto& [ordinal, report] : view.facts().reports) {
    const std::string between = release_between(report.version, wanted);
    if (between.empty()) continue;
    std::string text = pod_name(view.cluster(), ordinal) + " runs " + report.version;
    text.append(", and a minor version cannot be skipped: set spec.version to ");
    return text.append(between).append(".x before ").append(wanted);
  }
  return {};
}

// Only once no pod is left to restart, so that another image can be rolled out.
Ruling refuse_image(const View& view) {
  const std::string& version = view.leader()->version;
  Decision decision;
  decision.message = unsupported_image(view.cluster());
  if (decision.message.empty() || version != view.cluster().status.version) return std::nullopt;
  decision.trouble = "VersionUnsupported";
  decision.again_seconds = 30;
  return decision;
}

}  // namespace

Ruling roll(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  if (std::string missing = missing_step(view); !missing.empty()) {
    Decision decision = rolling("Blocked", "", std::move(missing));
    decision.trouble = "UpgradeBlocked";
    return decision;
  }
  if (Ruling wait = await_template(view)) return wait;
  const int ordinal = candidate(view);
  if (ordinal < 0) return refuse_image(view);
  if (Ruling wait = await_pods(view)) return wait;
  const Pod& pod = *view.pod(ordinal);
  const api::ReportedMember* const member = view.member_of(ordinal);
  const Ids voters = view.voters();
  const bool votes = member != nullptr && member->voter;
  // One voter alone cannot be restarted without a pause.
  if (votes && voters.size() > 1 && !view.safe(voters, member->node_id)) {
    Decision decision =
        rolling("Blocked", pod.name,
                "The restart would lose quorum: too few of the other voters are caught up");
    decision.trouble = "UpgradeBlocked";
    return decision;
  }
  if (votes && voters.size() == 1 && view.volume_leaves(ordinal)) {
    Decision decision = rolling("Blocked", pod.name, leaving_message(view, ordinal));
    decision.trouble = "UpgradeBlocked";
    return decision;
  }
  if (votes && member->node_id == view.leader()->node_id && voters.size() > 1) {
    const std::uint64_t to = view.best(voters, member->node_id);
    ASPEN_ASSERT(to != 0);  // the others are a majority
    Decision decision =
        rolling("HandingOver", pod.name, "Transferring leadership before restarting the leader");
    decision.step = TransferLeadership{to, view.find(to)->name};
    return decision;
  }
  if (pod.terminating) return rolling("WaitingForPod", pod.name, pod.name + " is stopping");
  const char* const goal = pod.needs_remount ? "to expand its volume" : "with the new pod template";
  Decision decision = rolling("Restarting", pod.name, pod.name + " restarts " + goal);
  decision.step = end_of(pod, pod.needs_remount ? "its file system grows only at the next mount"
                                                : "its pod template is outdated");
  return decision;
}

}  // namespace aspen::plan
