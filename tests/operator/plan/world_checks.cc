#include <algorithm>
#include <set>

#include "node/base/ids.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

namespace {

constexpr std::int64_t fresh_fault = 15;  // seconds within which a fault excuses what follows

// The report of the leader of the highest term, whether or not a majority follows it.
const api::NodeReport* leader_of(const Facts& facts) {
  const api::NodeReport* found = nullptr;
  for (const auto& [ordinal, report] : facts.reports) {
    if (report.leads && (found == nullptr || found->term < report.term)) found = &report;
  }
  return found;
}

bool up_to_date(const api::NodeReport& leader, std::uint64_t id) {
  if (leader.node_id == id) return true;
  for (const api::ReportedPeer& peer : leader.peers) {
    if (peer.node_id != id) continue;
    return peer.active && peer.match_index + lag_max >= leader.commit_index;
  }
  return false;
}

bool is_membership(const Step& step) {
  return std::holds_alternative<AddLearner>(step) || std::holds_alternative<ChangeVoters>(step) ||
         std::holds_alternative<RemoveMember>(step);
}

}  // namespace

void World::check_plan(const Facts& facts, const Plan& plan) {
  const Step& step = plan.step;
  const api::NodeReport* const leader = leader_of(facts);
  if (facts.cluster.spec.paused && !std::holds_alternative<Nothing>(step)) {
    raft_.violated("a step although the cluster is paused");
  }
  if (is_membership(step) || std::holds_alternative<TransferLeadership>(step)) {
    if (leader == nullptr) {
      raft_.violated("a membership step without a leader");
      return;
    }
    const bool joint = std::ranges::any_of(leader->members, &api::ReportedMember::outgoing);
    if (joint) raft_.violated("a membership step during another one");
  }
  const bool podless = facts.workload ? facts.workload->replicas == 0 : facts.pods.empty();
  if (policy_refused_ && podless && std::holds_alternative<SetReplicas>(step)) {
    raft_.violated("a first pod without the NetworkPolicy");
  }
  if (const auto* change = std::get_if<ChangeVoters>(&step)) check_voters(facts, *change);
  if (const auto* pod = std::get_if<DeletePod>(&step)) check_pod(facts, plan, *pod);
  if (const auto* remove = std::get_if<RemoveMember>(&step)) {
    for (const api::ReportedMember& member : leader->members) {
      if (member.node_id == remove->node_id && member.voter) {
        raft_.violated("a voter is removed without a change of the voters");
      }
    }
  }
  if (const auto* init = std::get_if<InitCluster>(&step)) {
    if (facts.cluster.status.cluster_id != to_hex(init->cluster_id)) {
      raft_.violated("Init with an id that the status does not have");
    }
    if (raft_.formed() && raft_.cluster_id() != init->cluster_id) {
      raft_.violated("Init with another id");
    }
  }
  const auto count = std::ranges::count_if(plan.status.conditions, [](const auto& condition) {
    return condition.type == "Ready" && condition.status == api::Truth::yes;
  });
  const bool aside = std::holds_alternative<ExchangeAuthority>(step);
  if (count > 0 && !aside && !std::holds_alternative<Nothing>(step)) {
    raft_.violated("Ready, and a step");
  }
}

void World::check_voters(const Facts& facts, const ChangeVoters& step) {
  const api::NodeReport& leader = *leader_of(facts);
  if (check_fence(facts, step)) {
    ++counts_.fences;
    if (step.voters.size() == 2) raft_.permit_pair();
  } else if (step.voters.size() == 2) {
    raft_.violated("two voters are asked for");
  }
  std::size_t good = 0;
  for (const std::uint64_t id : step.voters) {
    const auto member = std::ranges::find(leader.members, id, &api::ReportedMember::node_id);
    if (member == leader.members.end()) {
      raft_.violated("a vote for nobody's member");
      return;
    }
    const bool current = up_to_date(leader, id);
    if (!member->voter && !current) raft_.violated("a vote for a learner that lags");
    good += current ? 1U : 0U;
  }
  if (good * 2 <= step.voters.size()) raft_.violated("the new voters are no healthy majority");
  std::size_t old = 0;
  std::size_t old_good = 0;
  for (const api::ReportedMember& member : leader.members) {
    old += member.voter ? 1U : 0U;
    old_good += member.voter && up_to_date(leader, member.node_id) ? 1U : 0U;
  }
  if (old_good * 2 <= old) raft_.violated("the voters before are no healthy majority");
}

bool World::check_fence(const Facts& facts, const ChangeVoters& step) {
  const int replicas = facts.cluster.spec.replicas;
  std::vector<const api::ReportedMember*> leaving;
  std::set<std::string> names;
  for (const api::ReportedMember& member : leader_of(facts)->members) {
    const bool stays = std::ranges::find(step.voters, member.node_id) != step.voters.end();
    if (stays || !member.voter) names.insert(member.name);
    if (member.voter && !stays) leaving.push_back(&member);
  }
  if (leaving.size() != 1 || step.leavers != Leavers::removed) return false;
  const std::string& name = leaving.front()->name;
  const int ordinal = ordinal_of(facts.cluster, name).value_or(replicas);
  if (ordinal >= replicas || names.contains(name)) return false;
  if (facts.cluster.spec.replace_after == 0) raft_.violated("a member is removed unasked");
  const Member* const member = raft_.config().find(leaving.front()->node_id);
  const bool just_back = last_fault_ == now_;  // its Node answers again since this second
  if (member != nullptr && raft_.healthy(*member, 4000) && !just_back) {
    raft_.violated("a member is removed that serves");
  }
  const HostModel* const host = kube_.host_of(ordinal);
  for (int other = 0; other < replicas; ++other) {
    const HostModel* const its = kube_.host_of(other);
    if (other != ordinal && !names.contains(name_of_member(other))) {
      raft_.violated("two members are replaced at once");
    }
    if (its != host && its != nullptr && !its->gone() && its->silent > 10) {
      raft_.violated("a member is removed although several Nodes are silent");
    }
  }
  return true;
}

void World::check_pod(const Facts& facts, const Plan& plan, const DeletePod& step) {
  const auto ordinal = ordinal_of(facts.cluster, step.name);
  const auto pod = kube_.pods().find(*ordinal);
  if (pod == kube_.pods().end() || "uid-" + std::to_string(pod->second.uid) != step.uid) return;
  // One that has come up since is of another version, and is not deleted.
  if (!facts.pods.at(*ordinal).waiting.empty()) return;
  // In truth: the voters that are well without this pod's, unless something happened just now.
  const Node& node = raft_.node(*ordinal);
  if (node.disk == nullptr || pod->second.terminating) return;
  const Config& config = raft_.config();
  const Member* const member = config.bound_to(node.disk->incarnation);
  if (member == nullptr || !member->voter || config.voters() == 1) return;
  const api::NodeReport* const leader = leader_of(facts);
  if (leader == nullptr) {
    raft_.violated("a voter's pod is deleted without a leader");
    return;
  }
  const bool refused = step.how == PodEnd::eviction && !kube_.budget_allows();
  if (now_ - last_fault_ > fresh_fault && !refused) {
    std::size_t well = 0;
    for (const Member& other : config.members) {
      const auto its = kube_.pods().find(other.ordinal);
      const bool ends = its == kube_.pods().end() || its->second.terminating;
      if (other.voter && other.id != member->id && !ends && raft_.healthy(other, 4000)) ++well;
    }
    if (well * 2 <= config.voters()) raft_.violated("a pod is deleted that the quorum needs");
  }
  const bool rolls = plan.status.operation && plan.status.operation->type == "Roll";
  if (!rolls || leader->node_id != member->id) return;
  for (const auto& [other, its] : facts.pods) {
    const bool outdated = facts.workload && its.revision != facts.workload->update_revision;
    if (other != *ordinal && other < facts.cluster.spec.replicas && outdated) {
      raft_.violated("the leader is not rolled last");
    }
  }
}

// What the operator ends and what a drain ends in the same second must not be a majority together.
void World::check_voluntary_end(int ordinal) {
  const auto ended = kube_.pods().find(ordinal);
  if (ended == kube_.pods().end() || !ended->second.terminating || !ended->second.ready) return;
  if (!raft_.formed() || now_ - last_fault_ <= fresh_fault || unaware_) return;
  const Config& config = raft_.config();
  std::size_t serving = 0;
  for (const Member& member : config.members) {
    const auto pod = kube_.pods().find(member.ordinal);
    if (!member.voter || pod == kube_.pods().end()) continue;
    serving += pod->second.ready && !pod->second.terminating ? 1U : 0U;
  }
  if (config.voters() > 2 && serving * 2 <= config.voters()) {
    raft_.violated("a pod is ended while a drain has another one");
  }
}

void World::check_claim(const DeleteClaim& step) {
  const auto ordinal = ordinal_of(cluster_, step.name.substr(5));
  const auto claim = kube_.claims().find(*ordinal);
  if (claim == kube_.claims().end() || "uid-" + std::to_string(claim->second.uid) != step.uid) {
    return;
  }
  if (!claim->second.disk || kube_.volume_lost(claim->second)) return;
  if (!raft_.formed()) raft_.violated("a claim is deleted whose disk is there");
  const Member* const member = raft_.config().bound_to(claim->second.disk->incarnation);
  if (member == nullptr) return;
  if (claim->second.outgrown) {
    check_outgrown(*member);
  } else {
    raft_.violated("a claim is deleted whose member is in the configuration");
  }
}

// Data is of no use without its log. Whether the data may go is decided where its claim is deleted.
void World::check_log_claim(const ClaimModel& claim) {
  if (claim.disk && !claim.terminating) raft_.violated("a log is deleted whose data stays");
}

// At rest each claim tells a later resource of this name that it has data, and in which layout.
void World::check_notes() {
  if (!cluster_.status.is("Initialized")) return;
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (!claim.terminating && claim.layout != layout_of(cluster_.spec))
      raft_.violated("a claim does not record its layout");
  }
}

// The next design may rely on every pod having the present one.
void World::check_rolled() {
  const Workload& set = kube_.workload().value();
  for (int ordinal = 0; ordinal < set.replicas; ++ordinal) {
    const auto pod = kube_.pods().find(ordinal);
    if (pod == kube_.pods().end() || pod->second.revision != set.update_revision)
      raft_.violated("a roll counts as done too early");
  }
}

// The data of one that gives way to a larger volume is with the others, and those keep theirs.
void World::check_outgrown(const Member& member) {
  ++counts_.exchanges;
  if (budget_refused_) raft_.violated("a volume is exchanged without the budget");
  if (now_ - last_fault_ <= fresh_fault) return;
  std::size_t well = 0;
  for (const Member& other : raft_.config().members) {
    const auto claim = kube_.claims().find(other.ordinal);
    const bool keeps = claim != kube_.claims().end() && !claim->second.terminating;
    if (other.voter && other.id != member.id && keeps && raft_.healthy(other, 4000)) ++well;
  }
  if (well * 2 <= raft_.config().voters()) {
    raft_.violated("a volume is exchanged that the quorum needs");
  }
}

void World::check_forced(int ordinal, std::uint64_t uid) {
  const Node& node = raft_.node(ordinal);
  if (kube_.pods().at(ordinal).uid != uid || node.disk == nullptr || unaware_) return;
  if (raft_.config().bound_to(node.disk->incarnation) != nullptr) {
    raft_.violated("a pod is ended by force whose member is in the configuration");
  }
}

// No pod is left, and each volume is.
bool World::sleeps() const {
  const auto& set = kube_.workload();
  const bool ended = kube_.pods().empty() && (!set || set->replicas == 0);
  return ended && cluster_.status.is("Hibernated") && !cluster_.status.operation &&
         !cluster_.status.is("Degraded");
}

bool World::converged() const {
  if (cluster_.spec.hibernated) return sleeps();
  if (!cluster_.status.is("Ready") || cluster_.status.operation) return false;
  if (cluster_.status.is("Degraded") ||
      cluster_.status.storage_class != cluster_.spec.storage.class_name)
    return false;
  const int replicas = cluster_.spec.replicas;
  const int voters = api::voters_of(replicas);
  const Config& config = raft_.config();
  if (raft_.leader() < 0 || config.joint() || !trust_.at_rest(cluster_.renew_ca)) return false;
  if (static_cast<int>(config.members.size()) != replicas) return false;
  for (const Member& member : config.members) {
    if (member.ordinal >= replicas || member.voter != (member.ordinal < voters)) return false;
  }
  if (static_cast<int>(kube_.pods().size()) != replicas) return false;
  for (const auto& [ordinal, pod] : kube_.pods()) {
    if (pod.revision != revision() || !pod.ready || pod.terminating) return false;
  }
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (ordinal < replicas && (claim.terminating || claim.outgrown || too_small(claim)))
      return false;
  }
  const bool keeps = cluster_.spec.storage.retention == api::Retention::retain;
  return keeps || static_cast<int>(kube_.claims().size()) == replicas;
}

std::string World::describe() const {
  std::string out = "\n  spec: " + std::to_string(cluster_.spec.replicas) + " of " + revision() +
                    ", time " + std::to_string(now_);
  for (const api::Condition& condition : cluster_.status.conditions) {
    if (condition.status != api::Truth::yes && condition.type != "Ready") continue;
    out += "\n  " + condition.type + " " + condition.reason + ": " + condition.message;
  }
  for (const Member& member : raft_.config().members) {
    out += "\n  member " + std::to_string(member.id) + " " + name_of_member(member.ordinal) +
           " of " + std::to_string(member.incarnation) + (member.voter ? " votes" : "") +
           (member.outgoing ? " goes" : "");
  }
  for (const auto& [ordinal, pod] : kube_.pods()) {
    const Node& node = raft_.node(ordinal);
    out += "\n  pod " + std::to_string(ordinal) + " " + pod.revision + " host " +
           std::to_string(pod.host) + (pod.ready ? " ready" : "") +
           (pod.terminating ? " terminating" : "") + " " + pod.waiting;
    if (node.disk == nullptr) continue;
    out += " disk " + std::to_string(node.disk->incarnation) + " id " +
           std::to_string(node.disk->node_id) + (node.leads ? " leads" : "") + " last " +
           std::to_string(node.disk->log.last()) + " side " + std::to_string(node.side) +
           (node.disk->removed ? " removed" : "") + (node.identity_lost ? " identity lost" : "");
  }
  for (const auto& [ordinal, claim] : kube_.claims()) {
    out += "\n  claim " + std::to_string(ordinal) + " host " + std::to_string(claim.host) +
           (claim.terminating ? " terminating" : "") + (claim.outgrown ? " too small" : "");
  }
  return out;
}

}  // namespace aspen::plan::model
