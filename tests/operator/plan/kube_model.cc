#include "tests/operator/plan/kube_model.h"

#include <algorithm>

#include "operator/plan/children.h"

namespace aspen::plan::model {

namespace {
constexpr int evict_after = 60;            // ticks of a silent Node
constexpr int expand_every = 8;            // ticks
constexpr std::uint64_t lag_ready = 4000;  // entries: further behind is not ready
}  // namespace

bool KubeModel::set_replicas(const SetReplicas& step, const std::string& revision) {
  if (!workload_) {
    if (!step.uid.empty()) return false;
    workload_ = Workload{"set", {}, step.replicas, revision, false};
    wanted_ = step.replicas;
    set_new_claims(volume_size_, class_);
    return true;
  }
  if (step.version != workload_->version) return false;
  workload_->replicas = step.replicas;
  set_template(revision);
  workload_->observed = false;
  touch_workload();
  return true;
}

void KubeModel::set_template(const std::string& revision) {
  if (!workload_ || workload_->update_revision == revision) return;
  workload_->update_revision = revision;
  workload_->observed = false;
  touch_workload();
}

void KubeModel::set_new_claims(const std::string& size, const std::string& storage_class) {
  volume_size_ = size;
  class_ = storage_class;
  if (!workload_) return;
  workload_->volume_size = size;
  workload_->storage_class = storage_class;
  touch_workload();
}

bool KubeModel::want(int replicas, const std::string& version) {
  if (!workload_ || wanted_ == replicas) return true;
  if (workload_->version != version) return false;
  wanted_ = replicas;
  touch_workload();
  return true;
}

void KubeModel::delete_pod(int ordinal, std::uint64_t uid) {
  const auto pod = pods_.find(ordinal);
  if (pod == pods_.end() || pod->second.uid != uid || pod->second.terminating) return;
  pod->second.terminating = true;
  pod->second.grace = 1;
}

bool KubeModel::budget_allows() const {
  const int expected = workload_ ? workload_->replicas : 0;
  int healthy = 0;
  for (const auto& [other, pod] : pods_) healthy += pod.ready && !pod.terminating ? 1 : 0;
  return !has_budget(std::max(expected, wanted_)) || healthy >= expected;
}

void KubeModel::evict_pod(int ordinal, std::uint64_t uid) {
  if (budget_allows() || (evicts_unready && !pods_.at(ordinal).ready)) delete_pod(ordinal, uid);
}

// What runs on is not modelled: the member is out of the configuration, as the oracle sees to.
void KubeModel::force_pod(int ordinal, std::uint64_t uid) {
  const auto pod = pods_.find(ordinal);
  if (pod == pods_.end() || pod->second.uid != uid) return;
  raft_.stop(ordinal);
  pods_.erase(pod);
}

const HostModel* KubeModel::host_of(int ordinal) const {
  const auto pod = pods_.find(ordinal);
  const auto claim = claims_.find(ordinal);
  int host = pod == pods_.end() ? -1 : pod->second.host;
  if (host < 0 && claim != claims_.end()) host = claim->second.host;
  return host < 0 ? nullptr : &hosts_.at(static_cast<std::size_t>(host));
}

void KubeModel::delete_claim(int ordinal, std::uint64_t uid) {
  const auto claim = claims_.find(ordinal);
  if (claim != claims_.end() && claim->second.uid == uid) claim->second.terminating = true;
}

bool KubeModel::volume_lost(const ClaimModel& claim) const {
  return claim.host >= 0 && hosts_.at(static_cast<std::size_t>(claim.host)).gone();
}

void KubeModel::crash(int ordinal) {
  raft_.stop(ordinal);
}

void KubeModel::end_workload() {
  workload_.reset();
  for (auto& [ordinal, pod] : pods_) delete_pod(ordinal, pod.uid);
}

void KubeModel::wipe(int ordinal) {
  raft_.stop(ordinal);
  const auto claim = claims_.find(ordinal);
  if (claim != claims_.end()) claim->second.disk.reset();
}

void KubeModel::tick(sim::Dice& dice, std::int64_t now) {
  for (HostModel& host : hosts_) host.silent = host.alive() ? 0 : host.silent + 1;
  control(dice);
  for (auto pod = pods_.begin(); pod != pods_.end();) {
    const int ordinal = pod->first;
    if (end_pod(ordinal, pod->second, dice)) {
      raft_.stop(ordinal);
      pod = pods_.erase(pod);
      continue;
    }
    run_pod(ordinal, pod->second, dice);
    probe(ordinal, pod->second, now);
    ++pod;
  }
  collect_claims();
  if (now % expand_every != 0) return;
  for (auto& [ordinal, claim] : claims_) claim.size = claim.request;
}

// The StatefulSet's controller, which is late now and then.
void KubeModel::control(sim::Dice& dice) {
  if (!workload_ || dice.percent(10)) return;
  if (!workload_->observed) touch_workload();
  workload_->observed = true;
  for (int ordinal = 0; ordinal < workload_->replicas; ++ordinal) {
    const auto pod = pods_.find(ordinal);
    if (pod != pods_.end() && pod->second.host >= 0) continue;
    const auto claim = claims_.find(ordinal);
    if (claim == claims_.end()) {
      claims_[ordinal].uid = fresh();
      claims_[ordinal].request = claims_[ordinal].size = volume_size_;
      claims_[ordinal].storage_class = class_.empty() ? "default" : class_;
    }
    if (claim != claims_.end() && claim->second.terminating) continue;
    if (pod != pods_.end()) continue;
    PodModel made;
    made.uid = fresh();
    made.revision = workload_->update_revision;
    pods_[ordinal] = made;
  }
  for (auto& [ordinal, pod] : pods_) {
    if (ordinal >= workload_->replicas) delete_pod(ordinal, pod.uid);
  }
}

// A claim that ends waits for the pods that use it; a pod that was never scheduled does not.
void KubeModel::collect_claims() {
  for (auto claim = claims_.begin(); claim != claims_.end();) {
    const auto pod = pods_.find(claim->first);
    const bool used = pod != pods_.end() && pod->second.host >= 0;
    if (claim->second.terminating && !used) {
      claim = claims_.erase(claim);
    } else {
      ++claim;
    }
  }
}

// True: the object goes.
bool KubeModel::end_pod(int ordinal, PodModel& pod, sim::Dice& dice) {
  if (pod.host < 0) return pod.terminating;
  const HostModel& host = hosts_.at(static_cast<std::size_t>(pod.host));
  if (host.gone()) {
    pod.terminating = pod.terminating || dice.percent(50);
    return pod.terminating && dice.percent(30);
  }
  if (!host.alive()) {
    pod.terminating = pod.terminating || (host.silent > evict_after && dice.percent(20));
    return false;
  }
  if (!pod.terminating) return false;
  if (raft_.node(ordinal).leads && pod.grace > 0) {
    // preStop: leadership is handed over, if anybody can take it.
    for (const Member& member : raft_.config().members) {
      if (member.voter && raft_.transfer(member.id) == Outcome::done) break;
    }
  }
  return pod.grace-- <= 0;
}

bool KubeModel::fits(const ClaimModel& claim, int host) const {
  if (volumes_ == Volumes::network) return true;
  if (hosts_.at(static_cast<std::size_t>(host)).unlabelled) return false;
  return (claim.host < 0 || claim.host == host) && (claim.zone < 0 || claim.zone == host % zones);
}

void KubeModel::schedule(int ordinal, PodModel& pod, sim::Dice& dice) {
  const auto claim = claims_.find(ordinal);
  if (claim == claims_.end() || claim->second.terminating) return;
  const auto count = hosts_.size();
  const auto first = dice.below(count);
  for (std::size_t k = 0; k < count; ++k) {
    const auto at = (first + k) % count;
    const HostModel& host = hosts_[at];
    const bool fits = this->fits(claim->second, static_cast<int>(at));
    if (!fits || !host.alive() || host.cordoned || host.out_of_service) continue;
    pod.host = static_cast<int>(at);
    claim->second.last = pod.host;
    if (volumes_ == Volumes::local) claim->second.host = pod.host;
    if (volumes_ == Volumes::zonal) claim->second.zone = pod.host % zones;
    pod.waiting.clear();
    return;
  }
  pod.waiting = "Unschedulable";
}

void KubeModel::run_pod(int ordinal, PodModel& pod, sim::Dice& dice) {
  if (pod.host < 0 && !pod.terminating) schedule(ordinal, pod, dice);
  if (pod.host < 0) return;
  const HostModel& host = hosts_.at(static_cast<std::size_t>(pod.host));
  Node& node = raft_.node(ordinal);
  // Somebody cut off is alone on its side.
  node.side = host.cut ? 1000 + pod.host : (node.side >= 1000 ? 0 : node.side);
  if (host.gone() || !host.powered) {
    raft_.stop(ordinal);
    return;
  }
  if (node.disk != nullptr || pod.terminating || host.cut) return;
  const bool bad = !bad_revision_.empty() && pod.revision == bad_revision_;
  pod.waiting = bad ? "ImagePullBackOff" : "";
  if (bad || dice.percent(20)) return;
  ClaimModel& claim = claims_.at(ordinal);
  // A directory of a removed member is moved aside; an empty one gets an identity.
  if (!claim.disk || claim.disk->removed) {
    claim.disk.emplace();
    claim.disk->incarnation = raft_.fresh_id();
  }
  raft_.start(ordinal, *claim.disk);
}

void KubeModel::probe(int ordinal, PodModel& pod, std::int64_t now) const {
  const Node& node = raft_.node(ordinal);
  const bool silent = pod.host >= 0 && hosts_.at(static_cast<std::size_t>(pod.host)).silent > 10;
  bool ready = pod.ready;
  if (silent) {
    ready = false;
  } else if (pod.host >= 0 && hosts_.at(static_cast<std::size_t>(pod.host)).alive()) {
    ready = raft_.serves(ordinal) && node.disk->node_id != 0 && !node.disk->removed &&
            (node.leads || node.silence < 3) &&
            node.disk->log.last() + lag_ready >= node.disk->commit;
  }
  if (ready && !pod.ready) pod.ready_since = now;
  pod.ready = ready;
}

}  // namespace aspen::plan::model
