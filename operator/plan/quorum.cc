#include "operator/plan/quorum.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

constexpr const char* runbook = "charts/aspen/runbooks.md#aspenquorumlost";

// By the newest configuration that any node knows; where none answers, as it was known last.
struct Known {
  std::string name;
  bool votes = false;
};
std::vector<Known> members_known(const View& view) {
  ASPEN_ASSERT(view.leader() == nullptr);
  const api::NodeReport* newest = nullptr;
  for (const auto& [ordinal, report] : view.facts().reports) {
    if (report.members.empty()) continue;
    if (newest == nullptr || report.config_id > newest->config_id) newest = &report;
  }
  std::vector<Known> known;
  if (newest != nullptr) {
    ASPEN_ASSERT(!newest->members.empty());
    for (const api::ReportedMember& member : newest->members) {
      known.push_back({member.name, member.voter});
    }
    return known;
  }
  for (const api::MemberStatus& member : view.cluster().status.members) {
    if (member.votes() || member.role == "Learner") known.push_back({member.name, member.votes()});
  }
  return known;
}

// The node's own word comes first: it has a disk, or an empty one.
Remnant look_at(const View& view, const std::string& name) {
  using enum api::NodeCondition;
  const auto ordinal = ordinal_of(view.cluster(), name);
  if (!ordinal) return {name, Fate::away, "not a pod of this cluster"};
  ASPEN_ASSERT(*ordinal >= 0);
  const api::NodeReport* const report = view.report(*ordinal);
  if (report != nullptr && report->condition != unreachable) {
    const bool empty = report->condition == uninitialised || report->condition == identity_lost;
    return empty ? Remnant{name, Fate::lost, "its disk is empty"} : Remnant{name, Fate::there};
  }
  const Claim* const claim = view.claim(*ordinal);
  const std::string host = view.host(*ordinal);
  if (claim == nullptr) return {name, Fate::lost, "its PVC was deleted"};
  if (view.volume_lost(*claim)) {
    ASPEN_ASSERT(claim->local);
    return {name, Fate::lost, "its disk is gone with its Node" + (host.empty() ? "" : " " + host)};
  }
  const auto its = view.facts().hosts.find(host);
  if (its != view.facts().hosts.end() && its->second.state != HostState::ready) {
    const bool silent = its->second.state == HostState::silent;
    return {name, Fate::away, "its Node " + host + (silent ? " is not responding" : " is gone")};
  }
  // Not lost: its state may still be the newest, and a recovery would delete it.
  if (const Pod* const pod = view.pod(*ordinal); pod != nullptr && pod->log_missing)
    return {name, Fate::unheard, "its log is missing"};
  if (std::string why = view.obstruction(*ordinal); !why.empty()) {
    return {name, Fate::unheard, std::move(why)};
  }
  const bool missing = view.pod(*ordinal) == nullptr;
  return {name, Fate::unheard, missing ? "its pod does not exist" : "it is not responding"};
}

}  // namespace

std::vector<Remnant> members_left(const View& view) {
  std::vector<Remnant> members;
  for (const Known& known : members_known(view)) {
    members.push_back(look_at(view, known.name));
    members.back().votes = known.votes;
  }
  return members;
}

bool leaderless(const View& view) {
  constexpr std::int64_t restart_seconds = 20;
  const api::Condition* const available = view.cluster().status.condition("Available");
  return available != nullptr && available->status == api::Truth::no &&
         view.facts().now - available->transition >= restart_seconds;
}

namespace {

std::string outlook_of(std::size_t needed, std::size_t there, std::size_t lost, std::size_t all) {
  ASPEN_ASSERT(there < needed && there + lost <= all);
  if (all - lost < needed) {
    return "Too few disks are left to regain quorum automatically. The latest writes may have been "
           "only on the lost disks";
  }
  return "The cluster regains quorum automatically, with all data, once " +
         std::to_string(needed - there) +
         " more of them return with their disks: bring their Nodes back, and do not delete any "
         "PVC. If they are lost permanently, the latest writes may be lost too";
}

}  // namespace

void explain_no_leader(const View& view, Decision& decision) {
  ASPEN_ASSERT(view.leader() == nullptr);
  if (view.unreachable()) {
    decision.trouble = "MembersUnreachable";
    decision.message =
        "The operator cannot reach a leader, although the pods of a quorum are ready. Check the "
        "network and NetworkPolicies between the operator and port 2379 of the members";
    return;
  }
  decision.trouble = "NoLeader";
  decision.message =
      "The cluster has no leader: the operator makes no changes until one is elected";
  std::string missing;
  std::vector<Remnant> voters = members_left(view);
  std::erase_if(voters, [](const Remnant& member) { return !member.votes; });
  std::size_t count[4] = {};
  for (const Remnant& voter : voters) {
    ++count[static_cast<std::size_t>(voter.fate)];
    if (voter.fate == Fate::there) continue;
    missing += (missing.empty() ? "" : ", ") + voter.name + " (" + voter.why + ")";
  }
  const std::size_t there = count[static_cast<std::size_t>(Fate::there)];
  const std::size_t unheard = count[static_cast<std::size_t>(Fate::unheard)];
  const std::size_t needed = voters.size() / 2 + 1;
  ASPEN_ASSERT(there + unheard <= voters.size());
  const bool elects = there + (leaderless(view) ? 0 : unheard) >= needed;
  std::string refused = recovery_refusal(view);
  if (!refused.empty()) refused.insert(0, ". spec.recovery is blocked: ");
  if (voters.empty() || elects) {
    if (!missing.empty()) decision.message += ". Missing: " + missing;
    decision.message += refused;
    return;
  }
  decision.trouble = "QuorumLost";
  decision.message =
      std::to_string(voters.size() - there) + " of " + std::to_string(voters.size()) +
      " voters are missing, so the cluster has lost quorum and rejects writes: " + missing + ". " +
      outlook_of(needed, there, count[static_cast<std::size_t>(Fate::lost)], voters.size()) +
      ". Runbook: " + runbook + refused;
}

}  // namespace aspen::plan
