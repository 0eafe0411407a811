// What is left of a cluster whose majority is gone for good, made a new one because somebody asked
// for it.
#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/quorum.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

constexpr const char* recovering = "Recover";
constexpr const char* confirming = "Confirming";

// Asked for, and not done yet.
const api::RecoveryWish* wish_of(const View& view) {
  const auto& wish = view.spec().recovery;
  const bool due = wish && wish->cluster_id == view.cluster().status.cluster_id;
  return due && view.leader() == nullptr ? &*wish : nullptr;
}

// From here on it is carried out, whoever turns up: pods have ended for it.
bool is_begun(const View& view, const api::RecoveryWish& wish) {
  const auto& operation = view.cluster().status.operation;
  return operation && operation->type == recovering && operation->subject == wish.survivor &&
         operation->step != confirming;
}

bool has_data(const View& view, const api::NodeReport* report) {
  return report != nullptr && report->condition == api::NodeCondition::running &&
         report->cluster_id == api::parse_id(view.cluster().status.cluster_id);
}

// Another one whose log goes on behind the survivor's; empty: none that answers.
std::string newer_than(const View& view, const api::NodeReport& survivor) {
  std::string newest;
  api::LogPosition last = survivor.last;
  for (const auto& [ordinal, report] : view.facts().reports) {
    if (!has_data(view, &report) || report.last <= last) continue;
    last = report.last;
    newest = pod_name(view.cluster(), ordinal);
  }
  return newest;
}

Decision recovery(const api::RecoveryWish& wish, const char* stage, std::string message) {
  return under_way(recovering, stage, wish.survivor, std::move(message));
}

// Seen twice: disks are not lost between two looks.
Ruling confirm_loss(const View& view, const api::RecoveryWish& wish) {
  const auto since = view.under_way(recovering, wish.survivor);
  if (since && view.facts().now - *since >= confirm_seconds) return std::nullopt;
  return recovery(
      wish, confirming,
      "Waiting to confirm permanent quorum loss before recovering from " + wish.survivor);
}

// A pod whose Node is gone may stay for minutes, and runs nothing.
std::string running_pod(const View& view) {
  const auto& hosts = view.facts().hosts;
  for (const auto& [ordinal, pod] : view.facts().pods) {
    const auto host = hosts.find(pod.host);
    const bool runs = host == hosts.end() || host->second.state == HostState::ready;
    if (runs) return pod.name;
  }
  return {};
}

}  // namespace

std::string recovery_refusal(const View& view) {
  ASPEN_ASSERT(view.leader() == nullptr);
  const api::RecoveryWish* const wish = wish_of(view);
  if (wish == nullptr) return {};
  const auto ordinal = ordinal_of(view.cluster(), wish->survivor);
  if (!ordinal) return "there is no member " + wish->survivor;
  const std::vector<Remnant> members = members_left(view);
  const auto voters = std::ranges::count_if(members, &Remnant::votes);
  const auto lost = std::ranges::count_if(
      members, [](const Remnant& each) { return each.votes && each.fate == Fate::lost; });
  ASPEN_ASSERT(lost <= voters);
  if (voters == 0 || (voters - lost) * 2 > voters) {
    return "the missing voters may come back. Delete the Nodes or PVCs of the members that are "
           "lost permanently";
  }
  const api::NodeReport* const survivor = view.report(*ordinal);
  if (!has_data(view, survivor))
    return wish->survivor + " is not responding or does not have the cluster's data";
  if (const std::string newer = newer_than(view, *survivor); !newer.empty()) {
    return newer + " has a newer log than " + wish->survivor + ": set it as spec.recovery.survivor";
  }
  // Also one that only learns: it may have heard more than the voters that are left. Not if nobody
  // wants it any more.
  for (const Remnant& member : members) {
    if (member.fate != Fate::unheard && member.fate != Fate::away) continue;
    const auto its = ordinal_of(view.cluster(), member.name);
    if (!member.votes && its && *its >= view.spec().replicas) continue;
    return member.name + " may have a newer log (" + member.why +
           "): bring it back, or delete its Node or PVC if it is lost permanently";
  }
  return leaderless(view) ? std::string()
                          : "the members have had too little time to elect a leader";
}

Ruling recover(const View& view) {
  const api::RecoveryWish* const wish = wish_of(view);
  if (wish == nullptr) return std::nullopt;
  if (!is_begun(view, *wish)) {
    if (!recovery_refusal(view).empty()) return std::nullopt;
    if (Ruling wait = confirm_loss(view, *wish)) return wait;
  }
  const auto ordinal = ordinal_of(view.cluster(), wish->survivor);
  ASPEN_ASSERT(ordinal.has_value());
  const Claim* const claim = view.claim(*ordinal);
  if (claim == nullptr || view.volume_leaves(*ordinal)) {
    Decision decision = recovery(*wish, "Blocked", "The PVC of " + wish->survivor + " was deleted");
    decision.trouble = "RecoveryFailed";
    return decision;
  }
  const std::uint64_t id = recovered_id(view.cluster());
  ASPEN_ASSERT(id != 0 && id != api::parse_id(wish->cluster_id));
  if (is_recovered(view.cluster(), claim->recovery)) {
    Decision decision =
        recovery(*wish, "ChoosingClusterId",
                 "Recovering the data of " + wish->survivor + " under a new cluster ID");
    decision.step = ChooseClusterId{id, wish->survivor};
    return decision;
  }
  const auto& workload = view.facts().workload;
  if (workload && workload->replicas > 0) {
    Decision decision =
        recovery(*wish, "EndingPods", "Stopping all pods to release the survivor's volume");
    decision.step = view.scaled(0);
    return decision;
  }
  if (const std::string pod = running_pod(view); !pod.empty()) {
    return recovery(*wish, "WaitingForPods", pod + " is stopping");
  }
  const std::string job = recovery_job_name(view.cluster());
  Decision decision =
      recovery(*wish, recovery_job_stage,
               "Job " + job + " is creating a new cluster from the data of " + wish->survivor);
  if (claim->recovery.starts_with("failed")) {
    decision.trouble = "RecoveryFailed";
    decision.message = "Job " + job + " " + claim->recovery;
  }
  return decision;
}

Ruling replace_given_up(const View& view) {
  ASPEN_ASSERT(view.leader() != nullptr);
  for (const auto& [ordinal, report] : view.facts().reports) {
    const Pod* const pod = view.pod(ordinal);
    const Claim* const claim = view.claim(ordinal);
    if (!view.given_up(report) || pod == nullptr || claim == nullptr || pod->terminating) continue;
    ASPEN_ASSERT(report.cluster_id != view.leader()->cluster_id);
    Decision decision = replacing(
        pod->name, "BeginningAnew",
        pod->name + " has the data of the lost cluster and restarts with an empty data directory");
    if (claim->terminating) {
      decision.step = end_of(*pod, decision.message);
    } else if (view.spec().storage.retention != api::Retention::retain) {
      decision.step = DeleteClaim{claim->name, claim->uid, claim->version, decision.message};
    } else {
      decision.trouble = "RemovedMember";
      decision.message = pod->name + " has the data of the lost cluster: delete the PVC " +
                         claim->name + " so that it rejoins with an empty volume";
    }
    return decision;
  }
  return std::nullopt;
}

}  // namespace aspen::plan
