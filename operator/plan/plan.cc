#include "operator/plan/plan.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/enforcement.h"
#include "operator/plan/rules.h"
#include "operator/plan/status.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

constexpr const char* members_subject = "members";
constexpr std::int64_t ready_wait_seconds = 60;

// What was under way ends when its members are ready, and is not followed by a warning of each that
// kubelets have not looked at yet. Not for ever: then it is a fault like any other.
Ruling await_ready(const View& view) {
  const auto& operation = view.cluster().status.operation;
  if (!operation || view.leader() == nullptr) return std::nullopt;
  ASPEN_ASSERT(view.facts().workload.has_value());  // growth made it
  const auto since = view.under_way(operation->type, members_subject);
  // A new volume can take minutes to provision.
  const bool over =
      planned_replacement(view)
          ? view.lasts(operation->type, members_subject)
          : view.all_ready() || (since && view.facts().now - *since >= ready_wait_seconds);
  if (over) return std::nullopt;
  ASPEN_ASSERT(!operation->type.empty());
  return under_way(operation->type == "Hibernate" ? "Resume" : operation->type.c_str(),
                   "WaitingForReady", members_subject, "Waiting for members to become ready");
}

using PlanRule = Ruling (*)(const View&);
constexpr PlanRule rules_in_order[] = {forbid,
                                       hibernate,
                                       recover,
                                       clear_remains,
                                       await_restore,
                                       await_takeover,
                                       await_authority,
                                       regain_access,
                                       bootstrap,
                                       unblock,
                                       settle,
                                       restore_pods,
                                       replace_given_up,
                                       replace_silent,
                                       heal,
                                       grow,
                                       shrink,
                                       exchange_volumes,
                                       roll,
                                       await_ready,
                                       enlarge_volumes,
                                       renew};

Decision decide(const View& view) {
  for (const auto rule : rules_in_order) {
    if (Ruling ruling = rule(view)) return *std::move(ruling);
  }
  Decision decision;
  // What a member lacks, such as its disk or room on it, is no event: its node is asked.
  // A large fleet is checked at five clusters a second. Pods and specs announce their changes.
  const int seconds = std::max(30, static_cast<int>(view.facts().clusters / 5));
  decision.again_seconds = view.all_ready() ? seconds : seconds / 3;
  if (auth_is_pending(view)) decision.again_seconds = 2;
  return decision;
}

// Whoever waits for the step reads why in the conditions, not in the log alone.
void show_failing(const View& view, Decision& decision) {
  if (!view.facts().failing || !decision.trouble.empty()) return;
  const FailingStep& failing = *view.facts().failing;
  if (name_of(decision.step) != failing.name) return;
  if (subject_of(decision.step) != failing.subject) return;
  ASPEN_ASSERT(!std::holds_alternative<Nothing>(decision.step));
  ASPEN_ASSERT(!failing.why.empty());
  if (failing.hindrance == Hindrance::budget) {
    // Somebody else has another pod away, as a drain does: no fault, unless it lasts.
    if (view.lasts(decision.operation, decision.subject)) decision.trouble = "EvictionRefused";
    decision.stage = "WaitingForBudget";
    decision.message = failing.subject + " is not restarted yet: " + failing.why;
    return;
  }
  decision.trouble = "StepFailed";
  decision.message = failing.name + (failing.subject.empty() ? "" : " " + failing.subject) +
                     " failed: " + failing.why;
}

// The operator may not read namespaces, but the API server gives this reason for refusing a child.
void show_terminating(const Facts& facts, Decision& decision) {
  const std::string why = facts.refused + facts.trouble + (facts.failing ? facts.failing->why : "");
  if (why.find("because it is being terminated") == std::string::npos) return;
  decision.trouble = "NamespaceTerminating";
  decision.message =
      "The namespace " + facts.cluster.space +
      " is being deleted and cannot run pods again. To rescue the data, set "
      "persistentVolumeReclaimPolicy: Retain on the PersistentVolumes and copy the Secret " +
      facts.cluster.name + "-ca. Only then set spec.deletionProtection to false";
}

// An operation can wait many minutes for a snapshot. Without an operation, the conditions quote the
// members' own reasons, which include the progress.
void show_snapshots(const View& view, Decision& decision) {
  if (decision.operation.empty() || decision.message.empty()) return;
  for (const auto& [ordinal, report] : view.facts().reports) {
    const std::string transfer = view.snapshot_transfer(ordinal);
    if (transfer.empty()) continue;
    decision.message.append("; ").append(pod_name(view.cluster(), ordinal));
    decision.message.append(" is ").append(transfer);
  }
}

struct Named {
  std::string operator()(const Nothing&) const { return "Nothing"; }
  std::string operator()(const ChooseClusterId&) const { return "ChooseClusterId"; }
  std::string operator()(const SetReplicas&) const { return "SetReplicas"; }
  std::string operator()(const InitCluster&) const { return "InitCluster"; }
  std::string operator()(const AddLearner&) const { return "AddLearner"; }
  std::string operator()(const ChangeVoters&) const { return "ChangeVoters"; }
  std::string operator()(const RemoveMember&) const { return "RemoveMember"; }
  std::string operator()(const TransferLeadership&) const { return "TransferLeadership"; }
  std::string operator()(const DeletePod&) const { return "DeletePod"; }
  std::string operator()(const DeleteClaim&) const { return "DeleteClaim"; }
  std::string operator()(const ExchangeAuthority&) const { return "ExchangeAuthority"; }
};

struct Subject {
  std::string operator()(const Nothing&) const { return {}; }
  std::string operator()(const ChooseClusterId&) const { return {}; }
  std::string operator()(const SetReplicas& step) const { return std::to_string(step.replicas); }
  std::string operator()(const InitCluster& step) const {
    return std::to_string(step.ordinals.size()) + " voters";
  }
  std::string operator()(const AddLearner& step) const { return std::to_string(step.ordinal); }
  std::string operator()(const ChangeVoters& step) const {
    return std::to_string(step.voters.size()) + " voters";
  }
  std::string operator()(const RemoveMember& step) const { return step.name; }
  std::string operator()(const TransferLeadership& step) const { return step.name; }
  std::string operator()(const DeletePod& step) const { return step.name; }
  std::string operator()(const DeleteClaim& step) const { return step.name; }
  std::string operator()(const ExchangeAuthority& step) const {
    switch (step.to) {
      case AuthorityStage::single:
        return "single";
      case AuthorityStage::announced:
        return "announced";
      case AuthorityStage::signing:
        return "signing";
    }
    ASPEN_UNREACHABLE();
  }
};

// The voters that have the data of a member whose volume is to give way to a larger one.
std::vector<int> stand_ins(const View& view, const DeleteClaim& step) {
  std::vector<int> ordinals;
  const auto own = ordinal_of(view.cluster(), step.name.substr(step.name.find('-') + 1));
  if (!own || view.claim(*own) == nullptr || !view.claim(*own)->outgrown) return ordinals;
  for (const std::uint64_t id : view.voters()) {
    const auto ordinal = view.ordinal(*view.find(id));
    if (ordinal && ordinal != own) ordinals.push_back(*ordinal);
  }
  ASPEN_ASSERT(ordinals.size() <= view.voters().size());
  return ordinals;
}

}  // namespace

Plan plan(const Facts& facts) {
  ASPEN_ASSERT(facts.fresh_cluster_id != 0);
  ASPEN_ASSERT(facts.cluster.spec.replicas >= 1);
  const View view(facts);
  Decision decision = decide(view);
  if (!decision.planned) decision.planned = planned_replacement(view);
  show_failing(view, decision);
  show_snapshots(view, decision);
  show_terminating(facts, decision);
  if (!facts.refused.empty() && decision.operation.empty() && decision.trouble.empty()) {
    decision.trouble = "ReconcileFailed";
    decision.message = facts.refused;
  }
  Plan plan;
  plan.status = status_of(view, decision);
  plan.step = std::move(decision.step);
  plan.again_seconds = decision.again_seconds;
  ASPEN_ASSERT(plan.again_seconds > 0);
  return plan;
}

std::vector<int> volumes_relied_on(const Facts& facts, const Step& step) {
  ASPEN_ASSERT(!facts.cluster.name.empty());  // which pods and claims are told by
  const View view(facts);
  std::vector<int> ordinals;
  const auto rely = [&](std::optional<int> ordinal) {
    if (ordinal && !view.volume_leaves(*ordinal)) ordinals.push_back(*ordinal);
  };
  if (const auto* const pod = std::get_if<DeletePod>(&step)) {
    rely(ordinal_of(facts.cluster, pod->name));
  }
  if (const auto* const claim = std::get_if<DeleteClaim>(&step)) {
    for (const int ordinal : stand_ins(view, *claim)) rely(ordinal);
  }
  const auto* const change = std::get_if<ChangeVoters>(&step);
  const Ids now = view.voters();
  const Ids then = change == nullptr ? now : Ids(change->voters.begin(), change->voters.end());
  if (std::ranges::includes(then, now)) return ordinals;  // nobody loses a vote
  for (const std::uint64_t id : then) {
    const api::ReportedMember* const member = view.find(id);
    if (member != nullptr) rely(view.ordinal(*member));
  }
  ASPEN_ASSERT(ordinals.size() <= then.size());
  return ordinals;
}

DeletePod end_of(const Pod& pod, std::string why) {
  ASPEN_ASSERT(!pod.uid.empty() && !why.empty());
  const PodEnd how = pod.ready ? PodEnd::eviction : PodEnd::deletion;
  return {pod.name, pod.uid, pod.version, std::move(why), how};
}

std::string name_of(const Step& step) {
  return std::visit(Named{}, step);
}
std::string subject_of(const Step& step) {
  return std::visit(Subject{}, step);
}

}  // namespace aspen::plan
