#include "operator/plan/status.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/timestamp.h"
#include "operator/plan/children.h"
#include "operator/plan/claims.h"
#include "operator/plan/enforcement.h"
#include "operator/plan/rules.h"
#include "operator/plan/stall.h"
#include "operator/plan/standby.h"
#include "operator/plan/volume_change.h"

namespace aspen::plan {

namespace {

using api::Truth;

class Conditions {
 public:
  explicit Conditions(const View& view) : view_(view) {}

  void set(const char* type, Truth status, std::string reason, std::string message) {
    ASPEN_ASSERT(!reason.empty());
    const api::Condition* const before = view_.cluster().status.condition(type);
    const bool same = before != nullptr && before->status == status;
    list_.push_back({type, status, std::move(reason), std::move(message),
                     same ? before->transition : view_.facts().now, view_.cluster().generation});
  }
  [[nodiscard]] std::vector<api::Condition> take() { return std::move(list_); }

 private:
  const View& view_;
  std::vector<api::Condition> list_;
};

bool nothing_is_under_way(const Decision& decision) {
  return decision.operation.empty() && decision.trouble.empty();
}

// Who it is, by the leader's word; without one, as it was known last, but that it leads nobody.
void identify(const View& view, int ordinal, api::MemberStatus& out) {
  ASPEN_ASSERT(out.name == pod_name(view.cluster(), ordinal));
  out.role = "Pending";
  for (const api::ReportedMember* member : view.members_of(ordinal)) {
    const bool shown = out.node_id.empty() || member->voter;
    if (!shown) continue;
    out.node_id = to_hex(member->node_id);
    out.incarnation = member->incarnation;
    const bool leads = view.leader()->node_id == member->node_id;
    out.role = leads ? "Leader" : (member->voter ? "Voter" : "Learner");
  }
  ASPEN_ASSERT(!out.role.empty());
  if (view.leader() != nullptr) return;
  const auto& last = view.cluster().status.members;
  const auto known = std::ranges::find(last, out.name, &api::MemberStatus::name);
  if (known == last.end() || known->role.empty()) return;
  out.node_id = known->node_id;
  out.incarnation = known->incarnation;
  out.role = known->role == "Leader" ? "Voter" : known->role;
}

api::MemberStatus member_status(const View& view, int ordinal) {
  ASPEN_ASSERT(ordinal >= 0 && ordinal < view.spec().replicas);
  api::MemberStatus out;
  out.name = pod_name(view.cluster(), ordinal);
  const Pod* const pod = view.pod(ordinal);
  const api::NodeReport* const report = view.report(ordinal);
  identify(view, ordinal, out);
  if (report != nullptr) out.version = report->version;
  out.ready = view.ready(ordinal) && !view.members_of(ordinal).empty();
  if (out.ready) return out;
  ASPEN_ASSERT(!out.role.empty());
  const std::string obstruction = view.obstruction(ordinal);
  if (pod == nullptr) {
    out.message = "its pod does not exist" + (obstruction.empty() ? "" : ": " + obstruction);
  } else if (pod->log_missing) {
    out.message = "it cannot start because its log is missing";
  } else if (!obstruction.empty()) {
    out.message = obstruction;
  } else if (report != nullptr && !report->reason.empty()) {
    out.message = report->reason;
  } else if (report != nullptr && !report->error.empty()) {
    out.message = report->error;
  } else if (view.leader() == nullptr && !out.node_id.empty()) {
    out.message = "the cluster has no leader; this is the member's last known state";
  }
  return out;
}

// One word for what keeps a pod from running that no time will mend; empty: nothing of that kind.
// Kubernetes alternates between words for an image while it tries again.
std::string obstacle(const Pod& pod) {
  const std::string& waiting = pod.waiting;
  if (waiting.empty() || waiting == "Unschedulable" || pod.log_missing) return {};
  const bool image = waiting.find("Image") != std::string::npos;
  return image ? "ImagePullBackOff" : "PodNotStarting";
}

// The first of the pods that are wanted. What Kubernetes refuses to make comes before.
std::string first_obstacle(const View& view) {
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const Claim* const claim = view.claim(ordinal);
    const bool missing = view.pod(ordinal) == nullptr;
    if (missing && !view.obstruction(ordinal).empty()) return "PodRefused";
    if (!missing && claim != nullptr && !claim->refused.empty()) return "VolumeRefused";
  }
  for (const auto& [ordinal, pod] : view.facts().pods) {
    if (ordinal >= view.spec().replicas || pod.terminating) continue;
    if (std::string found = obstacle(pod); !found.empty()) return found;
  }
  return {};
}

// The leader has no room for new entries, or no majority has.
bool refuses_writes(const View& view) {
  std::size_t voters = 0;
  std::size_t with_room = 0;
  for (const api::ReportedMember& member : view.members()) {
    if (!member.voter) continue;
    const auto ordinal = view.ordinal(member);
    const api::NodeReport* const report = ordinal ? view.report(*ordinal) : nullptr;
    ++voters;
    with_room += report == nullptr || !report->disk_full ? 1U : 0U;
  }
  const api::NodeReport* const leader = view.leader();
  return leader != nullptr && (leader->disk_full || with_room * 2 <= voters);
}

// Members whose disks are full, and what that means; empty: there are none. They go on voting and
// serving reads.
std::string full_disks(const View& view) {
  std::string list;
  std::string numbers;
  for (const auto& [ordinal, report] : view.facts().reports) {
    if (!report.disk_full || ordinal >= view.spec().replicas) continue;
    const std::string name = pod_name(view.cluster(), ordinal);
    list += (list.empty() ? "" : ", ") + name;
    if (!report.warning.empty()) numbers += ". " + name + ": " + report.warning;
  }
  if (list.empty()) return {};
  return "The disk of " + list + " is full" +
         (refuses_writes(view) ? ", and writes are rejected"
                               : ", but the other members store the writes") +
         ": delete keys and compact old revisions, or enlarge the volume" + numbers;
}

// A disk of a member that is about to go, and that cannot be spared; empty: none.
std::string leaving_volume(const View& view) {
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    if (view.volume_leaves(ordinal) && view.member_of(ordinal) != nullptr) {
      return leaving_message(view, ordinal);
    }
  }
  return {};
}

std::string faults_of(const std::vector<api::MemberStatus>& members) {
  std::string list;
  for (const api::MemberStatus& member : members) {
    if (member.ready) continue;
    list += (list.empty() ? "" : "; ") + member.name;
    if (!member.message.empty()) list += ": " + member.message;
  }
  return list;
}

// Why an issuer does not give the CA that it is asked for; empty: nobody need know.
std::string lasting_issuance(const View& view) {
  const auto& issuance = view.facts().issuance;
  if (!issuance || !issuance->lasting) return {};
  ASPEN_ASSERT(!issuance->why.empty());
  return issuance->why;
}

// Long after the operator should have renewed it; empty: not so.
std::string certificate_end(const View& view) {
  const Facts& facts = view.facts();
  if (facts.certificate.secret.empty()) return {};
  const std::int64_t left = facts.certificate.not_after - facts.now;
  const std::int64_t life = facts.certificate.not_after - facts.certificate.not_before;
  if (left > std::min<std::int64_t>(certificate_warn_seconds, life / certificate_warn_part)) {
    return {};
  }
  ASPEN_ASSERT(facts.certificate.not_after != 0);
  const std::string why = lasting_issuance(view);
  return "The certificate in Secret " + facts.certificate.secret +
         (left > 0 ? " expires at " : " expired at ") + time_text(facts.certificate.not_after) +
         " and was not renewed" + (why.empty() ? "" : ": " + why);
}

// Voters that are down during an operation that did not stop them; empty: none. A rolling restart
// stops one at a time.
std::string voters_down(const View& view, const Decision& decision) {
  const std::string& operation = decision.operation;
  if (operation == "Bootstrap" || operation == "Hibernate" || operation == "Resume") return {};
  std::string names;
  std::size_t count = 0;
  for (const api::ReportedMember& member : view.members()) {
    const auto ordinal = view.ordinal(member);
    if (!member.voter || !ordinal || view.active(member.node_id) || view.ready(*ordinal)) continue;
    names += (count++ == 0 ? "" : ", ") + member.name;
  }
  ASPEN_ASSERT(count <= view.voters().size());
  return count > (operation == "Roll" ? 1U : 0U) ? "Voters are down: " + names : std::string();
}

// Empty unless voters are down, or the cluster has lost votes and not regained them yet. A scale-up
// of a healthy cluster has lost none.
std::string missing_voters(const View& view, const Decision& decision) {
  if (view.leader() == nullptr) return {};
  const int voters = static_cast<int>(view.voters().size());
  ASPEN_ASSERT(voters > 0);
  const api::Status& before = view.cluster().status;
  const auto voted = std::ranges::count_if(before.members, &api::MemberStatus::votes);
  if (voters >= view.voters_wanted() || (voted <= voters && !before.is("Degraded"))) {
    return voters_down(view, decision);
  }
  return "The cluster has " + std::to_string(voters) + " of " +
         std::to_string(view.voters_wanted()) + " voters" +
         (decision.message.empty() ? "" : ": " + decision.message);
}

std::string volume_size_reached(const View& view) {
  const std::string& wanted = view.spec().storage.size;
  const std::string& before = view.cluster().status.volume_size;
  for (int ordinal = 0; ordinal < view.spec().replicas; ++ordinal) {
    const Claim* const claim = view.claim(ordinal);
    if (claim == nullptr || claim->capacity.empty() || is_larger(wanted, claim->capacity)) {
      return before.empty() ? "0" : before;
    }
  }
  return wanted;
}

// A volume is being replaced for the spec, and all other members are well.
bool is_planned_absence(const View& view, const Decision& decision) {
  if (!decision.planned || decision.operation.empty()) return false;
  return std::ranges::all_of(view.members(), [&](const api::ReportedMember& member) {
    const auto ordinal = view.ordinal(member);
    return !ordinal || ordinal == decision.planned ||
           (view.ready(*ordinal) && !view.volume_leaves(*ordinal));
  });
}

std::string volume_reason(const View& view) {
  return changes_class(view.cluster()) ? "ChangingStorageClass" : "ExpandingVolumes";
}

void set_degraded(const View& view, const Decision& decision,
                  const std::vector<api::MemberStatus>& members, Conditions& conditions) {
  const std::string hosts = silent_message(view);
  const std::string ends = certificate_end(view);
  const bool planned = is_planned_absence(view, decision);
  ASPEN_ASSERT(!members.empty());
  ASPEN_ASSERT(decision.trouble.empty() || !decision.message.empty());
  if (!ends.empty() && (decision.trouble.empty() || decision.trouble == "ReconcileFailed")) {
    conditions.set("Degraded", Truth::yes, "CertExpiresSoon",
                   ends + (decision.trouble.empty() ? "" : ": " + decision.message));
  } else if (!decision.trouble.empty()) {
    conditions.set("Degraded", Truth::yes, decision.trouble, decision.message);
  } else if (is_superseded(view.cluster())) {
    conditions.set("Degraded", Truth::yes, "Superseded", demotion_advice(view.cluster()));
  } else if (decision.operation == "Recover") {
    conditions.set("Degraded", Truth::yes, "Recovering", decision.message);
  } else if (!view.facts().refused.empty()) {
    conditions.set("Degraded", Truth::yes, "ReconcileFailed", view.facts().refused);
  } else if (!view.facts().volumes.empty()) {
    conditions.set("Degraded", Truth::yes,
                   changes_class(view.cluster()) ? "StorageClassNotChanged" : "VolumeNotExpanded",
                   view.facts().volumes);
  } else if (const std::string full = full_disks(view); !full.empty()) {
    conditions.set("Degraded", Truth::yes, "DiskFull", full);
  } else if (!hosts.empty()) {
    conditions.set("Degraded", Truth::yes, "NodeLost", hosts);
  } else if (const std::string first = first_obstacle(view); !first.empty()) {
    conditions.set("Degraded", Truth::yes, first, faults_of(members));
  } else if (decision.operation == "Replace" && !planned) {
    conditions.set("Degraded", Truth::yes, "MemberLost", decision.message);
  } else if (const std::string leaves = leaving_volume(view); !leaves.empty() && !planned) {
    conditions.set("Degraded", Truth::yes, "VolumeDeleted", leaves);
  } else if (const std::string faults = faults_of(members);
             !faults.empty() && view.cluster().status.is("Initialized") &&
             decision.operation.empty()) {
    conditions.set("Degraded", Truth::yes, "MemberNotReady", faults);
  } else if (const std::string missing = missing_voters(view, decision);
             !missing.empty() && !planned) {
    conditions.set("Degraded", Truth::yes, "VotersMissing", missing);
  } else if (is_stalled_standby(view.cluster())) {
    conditions.set("Degraded", Truth::yes, "StandbyStalled", view.cluster().standby.message);
  } else if (const std::string lacks = lasting_issuance(view); !lacks.empty()) {
    conditions.set("Degraded", Truth::yes, ca_not_issued, lacks);
  } else if (const std::string stall = stall_message(view, decision); !stall.empty()) {
    conditions.set("Degraded", Truth::yes, "Stalled", stall);
  } else if (!view.spec().auth && last_enforced(view).value_or(false)) {
    conditions.set("Degraded", Truth::yes, "AuthUnmanaged", unmanaged_auth);
  } else {
    conditions.set("Degraded", Truth::no, "AsExpected", "");
  }
}

void set_ready(const View& view, const Decision& decision,
               const std::vector<api::MemberStatus>& members, Conditions& conditions) {
  const bool all = std::ranges::all_of(members, [](const auto& each) { return each.ready; });
  const int replicas = view.spec().replicas;
  ASPEN_ASSERT(static_cast<int>(members.size()) == replicas);
  ASPEN_ASSERT(view.voters_wanted() <= replicas);
  const bool rests = view.leader() != nullptr && all && nothing_is_under_way(decision);
  if (view.unreachable() && decision.operation.empty()) {
    conditions.set("Ready", Truth::unknown, "NotObserved", decision.message);
    return;
  }
  if (rests && refuses_writes(view)) {
    conditions.set("Ready", Truth::no, "DiskFull", full_disks(view));
    return;
  }
  if (rests && auth_is_pending(view)) {
    conditions.set("Ready", Truth::no, "AuthPending", "spec.auth.enabled is not applied yet");
    return;
  }
  if (rests) {
    const int learners = replicas - view.voters_wanted();
    const std::string note = learners == 0
                                 ? ""
                                 : "; " + std::to_string(view.voters_wanted()) + " voting, " +
                                       std::to_string(learners) + " non-voting";
    conditions.set(
        "Ready", Truth::yes, "AllMembersReady",
        std::to_string(replicas) + " of " + std::to_string(replicas) + " members are ready" + note);
    return;
  }
  std::string reason = decision.trouble;
  if (reason.empty()) reason = decision.operation.empty() ? "MembersNotReady" : decision.operation;
  conditions.set("Ready", Truth::no, reason,
                 decision.message.empty() ? faults_of(members) : decision.message);
}

// The members of an Init that is sent now or was before, parted by spaces.
std::string init_sent_to(const View& view, const Decision& decision) {
  const auto* const init = std::get_if<InitCluster>(&decision.step);
  std::string names;
  for (const int ordinal : init != nullptr ? init->ordinals : view.founders()) {
    names += (names.empty() ? "" : " ") + pod_name(view.cluster(), ordinal);
  }
  return names;
}

// All is as it was asked for, but nothing is served. There is no Ready condition: kstatus, which
// Helm and Flux wait by, takes any value but True for a rollout in progress.
void set_asleep(Conditions& conditions) {
  const std::string how = "Hibernated: set spec.hibernated to false to resume with the same data";
  for (const char* const type : {"Available", "Progressing"}) {
    conditions.set(type, Truth::no, "Hibernated", how);
  }
  conditions.set("Degraded", Truth::no, "AsExpected", "");
}

void set_awake(const View& view, const Decision& decision,
               const std::vector<api::MemberStatus>& members, Conditions& conditions) {
  ASPEN_ASSERT(!members.empty());
  ASPEN_ASSERT(!view.asleep() || !decision.trouble.empty());
  set_ready(view, decision, members, conditions);
  if (view.leader() != nullptr) {
    conditions.set("Available", Truth::yes, "LeaderElected", "The cluster has a leader and quorum");
  } else if (view.unreachable()) {
    conditions.set("Available", Truth::unknown, "NotObserved", decision.message);
  } else {
    const bool formed = view.cluster().status.is("Initialized");
    const bool asked = decision.operation == "Hibernate" || decision.operation == "Resume" ||
                       (decision.operation == "Bootstrap" && decision.stage == "Starting");
    conditions.set("Available", Truth::no,
                   asked    ? decision.operation
                   : formed ? "NoLeader"
                            : "NotInitialized",
                   decision.message);
  }
  if (!decision.operation.empty() && decision.trouble.empty()) {
    conditions.set("Progressing", Truth::yes, decision.operation, decision.message);
  } else if (!decision.aside.empty()) {
    conditions.set("Progressing", Truth::yes, "RenewingCA", decision.aside);
  } else if (const Facts& facts = view.facts();
             !facts.resizing.empty() && facts.volumes.empty() && decision.trouble.empty()) {
    conditions.set("Progressing", Truth::yes, volume_reason(view), facts.resizing);
  } else {
    conditions.set("Progressing", Truth::no, decision.trouble.empty() ? "Stable" : decision.trouble,
                   decision.message.empty() ? kept_class_message(view) : decision.message);
  }
  set_degraded(view, decision, members, conditions);
}

// Where nobody ever asked for it there is no such condition.
void set_hibernated(const View& view, Conditions& conditions) {
  const bool asked = view.spec().hibernated;
  if (view.asleep()) {
    conditions.set("Hibernated", Truth::yes, "AllPodsEnded",
                   "All pods are stopped, and all volumes are kept");
  } else if (asked || view.cluster().status.condition("Hibernated") != nullptr) {
    conditions.set("Hibernated", Truth::no, asked ? "PodsRun" : "NotAskedFor", "");
  }
}

std::vector<api::Condition> conditions_of(const View& view, const Decision& decision,
                                          const std::vector<api::MemberStatus>& members) {
  Conditions conditions(view);
  const api::NodeReport* const leader = view.leader();
  ASPEN_ASSERT(!members.empty());
  if (view.asleep() && decision.trouble.empty()) {
    set_asleep(conditions);
  } else {
    set_awake(view, decision, members, conditions);
  }
  // An id that disks carry is that of a cluster that has data, whatever the status has lost.
  const auto* const chosen = std::get_if<ChooseClusterId>(&decision.step);
  const bool adopted = chosen != nullptr && chosen->cluster_id != view.facts().fresh_cluster_id;
  const bool initialised = view.cluster().status.is("Initialized") || leader != nullptr || adopted;
  const std::string sent = init_sent_to(view, decision);
  if (initialised) {
    conditions.set("Initialized", Truth::yes, "HasData", "");
  } else {
    conditions.set("Initialized", Truth::no, sent.empty() ? "NotYet" : init_sent, sent);
  }
  ASPEN_ASSERT(leader == nullptr || initialised);
  conditions.set("Paused", view.spec().paused ? Truth::yes : Truth::no,
                 view.spec().paused ? "AskedFor" : "NotAskedFor", "");
  set_hibernated(view, conditions);
  if (const auto enforced = auth_condition_of(view)) {
    conditions.set(auth_condition, enforced->status, enforced->reason, enforced->message);
  }
  if (!view.facts().resizing.empty() && !view.facts().volumes.empty()) {
    conditions.set(resizing_condition, Truth::yes, "Blocked", view.facts().volumes);
  } else if (!view.facts().resizing.empty()) {
    conditions.set(resizing_condition, Truth::yes, volume_reason(view), view.facts().resizing);
  }
  if (decision.planned)
    conditions.set(replacing_condition, Truth::yes, "StorageChanged",
                   pod_name(view.cluster(), *decision.planned));
  return conditions.take();
}

}  // namespace

api::Status status_of(const View& view, const Decision& decision) {
  const api::Cluster& cluster = view.cluster();
  api::Status status;
  status.observed_generation = cluster.generation;
  status.cluster_id = cluster.status.cluster_id;
  if (const auto* chosen = std::get_if<ChooseClusterId>(&decision.step)) {
    status.cluster_id = to_hex(chosen->cluster_id);
  }
  const int replicas = cluster.spec.replicas;
  for (int ordinal = 0; ordinal < replicas; ++ordinal) {
    status.members.push_back(member_status(view, ordinal));
  }
  const auto ready = std::ranges::count_if(status.members, [](const auto& m) { return m.ready; });
  ASPEN_ASSERT(ready <= replicas);
  status.ready_members = std::to_string(ready) + "/" + std::to_string(replicas);
  status.replicas = static_cast<int>(view.facts().pods.size());
  status.selector = member_selector(cluster);
  if (const api::NodeReport* const leader = view.leader()) {
    const api::ReportedMember* const member = view.find(leader->node_id);
    status.leader = member == nullptr ? leader->name : member->name;
    status.term = leader->term;
  }
  ASPEN_ASSERT(!status.members.empty());
  const auto same = std::ranges::all_of(status.members, [&status](const auto& member) {
    return member.version == status.members.front().version;
  });
  if (same) status.version = status.members.front().version;
  status.storage_class = applied_class(view);
  status.volume_size = volume_size_reached(view);
  status.default_compaction = cluster.default_compaction;
  if (!decision.operation.empty()) {
    const auto since = view.under_way(decision.operation, decision.subject);
    status.operation = api::Operation{decision.operation, decision.stage, decision.subject,
                                      since.value_or(view.facts().now)};
  }
  status.conditions = conditions_of(view, decision, status.members);
  return status;
}

}  // namespace aspen::plan
