#include <algorithm>

#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

std::string World::revision() const {
  return "r" + cluster_.spec.version + rendered_;
}

void World::heed() {
  const api::Condition* const degraded = cluster_.status.condition("Degraded");
  if (degraded == nullptr) return;
  if (degraded->reason == "DataLost" && !raft_.formed()) cluster_.spec.restore.reset();
  if (degraded->message.find("Raise spec.replicas") != std::string::npos) {
    trace("replicas 3 by hand");
    cluster_.spec.replicas = std::max(cluster_.spec.replicas, 3);
    ++cluster_.generation;
    return;
  }
  // Its eviction is refused as long as another pod is not ready, which may be one that waits for
  // it.
  const auto& operation = cluster_.status.operation;
  if (operation && (operation->step == "Restoring" || operation->step == "TakingOver")) {
    trace("spec.bootstrap is removed by hand");  // its Jobs are in errands.h
    cluster_.spec.restore.reset();
    cluster_.spec.etcd.reset();
  }
  if (operation && operation->step == "Rebuilding" && now_ - operation->started_at > 300) {
    const auto ordinal = ordinal_of(cluster_, operation->subject);
    const auto pod = ordinal ? kube_.pods().find(*ordinal) : kube_.pods().end();
    if (pod == kube_.pods().end()) return;
    trace(operation->subject + " is deleted by hand");
    kube_.delete_pod(*ordinal, pod->second.uid);
    return;
  }
  if (degraded->reason != "RemovedMember") return;
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (degraded->message.find("the PVC data-c-" + std::to_string(ordinal) + " ") ==
        std::string::npos) {
      continue;
    }
    trace("the claim of " + std::to_string(ordinal) + " is deleted by hand");
    kube_.delete_claim(ordinal, claim.uid);
    return;
  }
}

int World::any_pod() {
  if (kube_.pods().empty()) return -1;
  auto at = kube_.pods().begin();
  std::advance(at, static_cast<std::ptrdiff_t>(dice_.below(kube_.pods().size())));
  return at->first;
}

// Every configuration that may turn out to be in force.
std::vector<Config> World::configs() const {
  std::vector<Config> found{raft_.committed_config()};
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (!claim.disk || claim.disk->log.config() == nullptr) continue;
    if (claim.disk->removed) continue;
    found.push_back(claim.disk->log.config()->config);
  }
  // The one that the operator may ask for in the same moment.
  Config wanted = raft_.config();
  const int voters = api::voters_of(cluster_.spec.replicas);
  bool any = false;
  for (Member& member : wanted.members) {
    member.voter = member.ordinal < voters;
    member.outgoing = false;
    any = any || member.voter;
  }
  if (any) found.push_back(std::move(wanted));
  add_fenced(found);
  return found;
}

// Without a member whose Node is silent.
void World::add_fenced(std::vector<Config>& found) const {
  for (const Member& member : raft_.config().members) {
    const HostModel* const host = kube_.host_of(member.ordinal);
    if (!member.voter || host == nullptr || host->alive()) continue;
    Config rest = raft_.config();
    std::erase_if(rest.members, [&member](const Member& each) { return each.id == member.id; });
    if (rest.voters() > 0) found.push_back(std::move(rest));
  }
}

// A majority of each half keeps its disks without those of `lost`. Beyond that data is lost by the
// faults alone, and nothing is expected of the operator.
bool World::intact(const Config& config, const std::vector<int>& lost) const {
  std::set<std::uint64_t> kept;
  for (const auto& [ordinal, claim] : kube_.claims()) {
    const bool goes = std::ranges::find(lost, ordinal) != lost.end();
    if (goes || !claim.disk || kube_.volume_lost(claim)) continue;
    const Member* const member = config.bound_to(claim.disk->incarnation);
    if (claim.terminating) continue;
    // A member that was never told of its membership has nothing.
    if (member != nullptr && claim.disk->node_id == member->id &&
        claim.disk->log.last() + 3000 >= raft_.committed()) {
      kept.insert(member->id);
    }
  }
  return config.quorum(kept);
}

// Also if a volume that is too small is exchanged in the same moment.
bool World::all_intact(const std::vector<int>& lost) const {
  const std::vector<Config> possible = configs();
  const auto holds = [&](const std::vector<int>& without) {
    return std::ranges::all_of(possible,
                               [&](const Config& config) { return intact(config, without); });
  };
  if (!holds(lost)) return false;
  return std::ranges::all_of(kube_.claims(), [&](const auto& each) {
    if (!each.second.outgrown) return true;
    std::vector<int> both = lost;
    both.push_back(each.first);
    return holds(both);
  });
}

bool World::may_lose(int ordinal) const {
  return !raft_.formed() || all_intact({ordinal});
}

bool World::may_lose_host(std::size_t host) const {
  std::vector<int> lost;
  for (const auto& [ordinal, claim] : kube_.claims()) {
    if (claim.host == static_cast<int>(host)) lost.push_back(ordinal);
  }
  if (!raft_.formed() || lost.empty()) return true;
  return all_intact(lost);
}

void World::change_specification() {
  api::Spec& spec = cluster_.spec;
  switch (dice_.below(9)) {
    case 0:
    case 1:
    case 2:
      // A leader takes a while to notice that a voter was lost; until then it counts.
      if (now_ - last_loss_ < 5) return;
      spec.replicas = static_cast<int>(dice_.between(1, dice_.percent(10) ? 9 : 5));
      trace("fault: replicas " + std::to_string(spec.replicas));
      break;
    case 3:
      spec.version = std::to_string(++versions_);
      kube_.set_bad_revision(dice_.percent(20) ? revision() : "");
      trace("fault: version " + spec.version);
      break;
    case 4:
      spec.storage.retention = dice_.percent(50) ? api::Retention::retain : api::Retention::remove;
      trace("fault: retention");
      break;
    case 5:
      cluster_.renew_ca = std::to_string(now_);
      trace("fault: another CA is asked for");
      return;
    case 6:
      spec.replace_after = dice_.percent(20) ? 0 : static_cast<std::int64_t>(dice_.between(15, 60));
      trace("fault: silent Nodes are replaced after " + std::to_string(spec.replace_after));
      break;
    case 7:
      spec.hibernated = !spec.hibernated;
      trace(spec.hibernated ? "fault: hibernated" : "fault: not hibernated");
      break;
    default:
      spec.paused = !spec.paused;
      trace("fault: paused");
      break;
  }
  ++cluster_.generation;
}

void World::hurt_host() {
  const auto at = dice_.below(kube_.hosts().size());
  HostModel& host = kube_.hosts()[at];
  switch (dice_.below(9)) {
    case 0:
      if (!may_lose_host(at)) break;
      host.exists = false;
      last_loss_ = now_;
      break;
    case 1:
      if (!may_lose_host(at)) break;
      host.out_of_service = true;
      last_loss_ = now_;
      break;
    case 2:
      host.cordoned = !host.cordoned;
      break;
    case 3:
      host.powered = !host.powered;
      break;
    case 4:
      host.cut = !host.cut;
      break;
    case 5:
      if (kube_.hosts().size() < 14) kube_.hosts().emplace_back();
      break;
    case 6:  // drained
      host.cordoned = true;
      for (auto& [ordinal, pod] : kube_.pods()) {
        if (pod.host == static_cast<int>(at)) kube_.evict_pod(ordinal, pod.uid);
      }
      break;
    case 7:
      host.unlabelled = !host.unlabelled;
      break;
    default:
      host.cut = false;
      host.powered = true;
      host.cordoned = false;
      break;
  }
  for (const auto& [ordinal, pod] : kube_.pods()) {
    if (host.gone() && pod.host == static_cast<int>(at)) raft_.stop(ordinal);
  }
  trace("fault: host " + std::to_string(at) + (host.exists ? "" : " gone") +
        (host.out_of_service ? " out of service" : "") + (host.powered ? "" : " off") +
        (host.cut ? " cut" : "") + (host.cordoned ? " cordoned" : "") +
        (host.unlabelled ? " without labels" : ""));
}

void World::hurt_pod() {
  const int ordinal = any_pod();
  if (ordinal < 0) return;
  const std::uint64_t kind = dice_.below(10);
  if (kind < 4) {
    trace("fault: crash of " + std::to_string(ordinal));
    kube_.crash(ordinal);
  } else if (kind < 7) {
    trace("fault: pod " + std::to_string(ordinal) + " deleted");
    kube_.delete_pod(ordinal, kube_.pods().at(ordinal).uid);
  } else if (kind < 9 && may_lose(ordinal)) {
    trace("fault: disk of " + std::to_string(ordinal) + " wiped");
    kube_.wipe(ordinal);
    last_loss_ = now_;
  } else if (kind == 9 && dice_.percent(30)) {
    trace("fault: all pods deleted");
    for (auto& [each, pod] : kube_.pods()) kube_.delete_pod(each, pod.uid);
  }
}

void World::drain_one() {
  const int ordinal = any_pod();
  if (ordinal < 0) return;
  trace("drain: pod " + std::to_string(ordinal));
  kube_.evict_pod(ordinal, kube_.pods().at(ordinal).uid);
}

// Somebody helps, past the operator.
void World::meddle() {
  const int ordinal = any_pod();
  const std::uint64_t kind = dice_.below(3);
  if (kind == 0 && kube_.workload()) {
    const int replicas = static_cast<int>(dice_.below(6));
    trace("by hand: the StatefulSet has " + std::to_string(replicas) + " replicas");
    const SetReplicas asked{replicas, kube_.workload()->uid, kube_.workload()->version};
    static_cast<void>(kube_.set_replicas(asked, revision()));
  } else if (kind == 1 && ordinal >= 0 && raft_.formed() && may_lose(ordinal)) {
    // Before that an Init may be on its way whose only voter it is.
    const auto claim = kube_.claims().find(ordinal);
    if (claim == kube_.claims().end() || claim->second.terminating) return;
    trace("by hand: the claim of " + std::to_string(ordinal) + " is deleted");
    kube_.delete_claim(ordinal, claim->second.uid);
    last_loss_ = now_ + 20;  // the operator's caches are late
  } else if (kind == 2) {
    delete_and_apply();
  }
}

void World::hurt_network() {
  if (dice_.percent(50)) {
    const auto at = dice_.below(slots);
    unheard_.at(at) = !unheard_.at(at);
    trace("fault: " + std::to_string(at) + (unheard_.at(at) ? " unheard" : " heard"));
    return;
  }
  partitioned_ = !partitioned_;
  trace(partitioned_ ? "fault: partition" : "fault: no partition");
  for (int i = 0; i < slots; ++i) {
    Node& node = raft_.node(i);
    if (node.side >= 1000) continue;
    node.side = partitioned_ && dice_.percent(35) ? 1 : 0;
  }
}

void World::fault() {
  ++counts_.faults;
  last_fault_ = now_;
  const std::uint64_t kind = dice_.below(100);
  if (kind < 30) {
    change_specification();
  } else if (kind < 60) {
    hurt_pod();
  } else if (kind < 78) {
    hurt_host();
  } else if (kind < 88) {
    hurt_network();
  } else if (kind < 95) {
    meddle();
  } else if (kind < 97) {
    // An Init on its way, of an id that only the status knew, cannot be told from a stranger's.
    // One that stopped half-way is known by the status alone, too.
    if (!late_.empty() || (raft_.formed() && raft_.committed() == 0)) return;
    trace("fault: the status is lost");
    cluster_.status = {};
    required_[cluster] = newest_ + 1;
  } else {
    miss_percent_ = dice_.below(30);
    late_percent_ = dice_.below(80);
  }
}

// What is broken is mended or replaced; what is lost stays lost.
void World::pacify() {
  trace("peace");
  cluster_.spec.paused = false;
  child_refused_ = false;
  kube_.set_bad_revision("");
  unheard_.fill(false);
  partitioned_ = false;
  for (int i = 0; i < slots; ++i) raft_.node(i).side = 0;
  for (HostModel& host : kube_.hosts()) {
    host.powered = true;
    host.cut = false;
    host.cordoned = false;
    host.unlabelled = false;
  }
  for (int i = 0; i < zones; ++i) kube_.hosts().emplace_back();
  last_fault_ = now_;
}

}  // namespace aspen::plan::model
