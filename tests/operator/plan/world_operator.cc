#include <algorithm>

#include "node/base/ids.h"
#include "operator/plan/children.h"
#include "operator/plan/standby.h"
#include "operator/plan/workload.h"
#include "tests/operator/plan/world.h"

namespace aspen::plan::model {

namespace {

std::string host_name(int host) {
  return host < 0 ? std::string() : "host-" + std::to_string(host);
}

// As on many clouds, no label has the Node's name.
Labels labels_of(int host) {
  return {{"kubernetes.io/hostname", "label-" + std::to_string(host)},
          {"topology.kubernetes.io/zone", "zone-" + std::to_string(host % zones)}};
}

NodeSelector selector_of(const ClaimModel& claim) {
  if (claim.host < 0 && claim.zone < 0) return {};
  const std::string key = claim.host < 0 ? "topology.kubernetes.io/zone" : "kubernetes.io/hostname";
  const int host = claim.host < 0 ? claim.zone : claim.host;
  return {{{{key, Requirement::Operator::in, {labels_of(host).at(key)}}}, {}}};
}

std::string uid_of(std::uint64_t number) {
  return "uid-" + std::to_string(number);
}

std::uint64_t uid_in(const std::string& text) {
  return std::stoull(text.substr(4));
}

std::string hex_of(std::uint64_t incarnation) {
  return std::string(16, '0') + to_hex(incarnation);
}

// Of "c-3", and of "data-c-3".
int ordinal_in(const std::string& name) {
  return std::stoi(name.substr(name.rfind('-') + 1));
}

}  // namespace

std::string name_of_member(int ordinal) {
  return "c-" + std::to_string(ordinal);
}

World::Snapshot World::snapshot() const {
  Snapshot out;
  out.spec = cluster_.spec;
  out.status = cluster_.status;
  out.workload = kube_.workload();
  for (const auto& [ordinal, model] : kube_.pods()) {
    Pod pod;
    pod.name = name_of_member(ordinal);
    pod.uid = uid_of(model.uid);
    pod.terminating = model.terminating;
    pod.ready = model.ready;
    pod.ready_since = model.ready_since;
    pod.revision = model.revision;
    pod.host = host_name(model.host);
    pod.waiting = model.waiting;
    out.pods[ordinal] = std::move(pod);
  }
  for (const auto& [ordinal, model] : kube_.claims()) {
    Claim& claim = out.claims[ordinal];
    claim.name = "data-" + name_of_member(ordinal);
    claim.uid = uid_of(model.uid);
    claim.version = "1";
    claim.terminating = model.terminating;
    claim.host = host_name(model.last);
    claim.recovery = model.recovery;
    claim.origin = model.origin;
    claim.layout = model.layout;
    claim.request = model.request;
    claim.own_request = model.own_request;
    claim.capacity = model.size;
    claim.measured = true;
    claim.storage_class = model.storage_class;
    claim.nodes = selector_of(model);
    claim.local = names_nodes(claim.nodes);
  }
  return out;
}

// Never older than what it showed before, nor than the operator's own last write.
const World::Snapshot& World::cached(Kind kind, Weather weather) {
  const std::uint64_t oldest = newest_ + 1 - past_.size();
  const std::uint64_t from = std::max({oldest, seen_[kind], required_[kind]});
  const bool late = weather == Weather::rough && dice_.percent(late_percent_);
  const std::uint64_t shown = late && from <= newest_ ? dice_.between(from, newest_) : newest_;
  seen_[kind] = shown;
  return past_[shown - oldest];
}

api::NodeReport World::report(int ordinal) const {
  api::NodeReport out;
  const Node& node = raft_.node(ordinal);
  if (node.disk == nullptr || unheard_.at(static_cast<std::size_t>(ordinal)) || node.side != 0) {
    out.error = "no answer";
    return out;
  }
  const Disk& disk = *node.disk;
  out.name = name_of_member(ordinal);
  out.incarnation = hex_of(disk.incarnation);
  out.version = "0.6.0";
  out.client_port = out.peer_port = trust_.port(ordinal, now_);
  out.cluster_id = disk.cluster_id;
  out.node_id = disk.node_id;
  if (node.age == 0) {
    out.condition = api::NodeCondition::starting;
    return out;
  }
  if (disk.removed || disk.node_id == 0) {
    out.condition = disk.removed         ? api::NodeCondition::removed
                    : node.identity_lost ? api::NodeCondition::identity_lost
                                         : api::NodeCondition::uninitialised;
    return out;
  }
  out.condition = api::NodeCondition::running;
  out.auth_enforced = cluster_.spec.auth && cluster_.spec.auth->enabled;
  out.term = disk.term;
  out.leads = node.leads;
  out.leader = node.leads || node.silence < 3 ? node.leader : 0;
  out.last = {disk.log.last_term(), disk.log.last()};
  out.commit_index = disk.commit;
  out.applied_index = disk.commit;
  const ConfigEntry* const entry = disk.log.config();
  if (entry == nullptr) return out;
  out.config_id = {entry->term, entry->index};
  for (const Member& member : entry->config.members) {
    out.members.push_back({member.id, name_of_member(member.ordinal), "", member.voter,
                           member.outgoing, hex_of(member.incarnation)});
    if (!node.leads || member.id == disk.node_id) continue;
    const bool active = node.heard.contains(member.id) || node.heard_before.contains(member.id);
    std::uint64_t match = 0;
    for (int i = 0; i < slots; ++i) {
      const Disk* const peer = raft_.node(i).disk;
      if (active && peer != nullptr && peer->node_id == member.id) {
        match = node.match.at(static_cast<std::size_t>(i));
      }
    }
    out.peers.push_back({member.id, match, active});
  }
  return out;
}

// As the passes of the operator look at Nodes: where a pod is not ready. Some cannot be read.
void World::gather_hosts(Facts& facts, Weather weather) {
  for (auto& [ordinal, claim] : facts.claims) {
    const auto pod = facts.pods.find(ordinal);
    const bool exists = pod != facts.pods.end();
    if (exists ? !pod->second.ready : ordinal < facts.cluster.spec.replicas) continue;
    claim.local = false;
    claim.nodes.clear();
  }
  facts.all_hosts = weather == Weather::calm || !dice_.percent(miss_percent_);
  for (std::size_t i = 0; i < kube_.hosts().size(); ++i) {
    const HostModel& model = kube_.hosts()[i];
    const int at = static_cast<int>(i);
    if (!model.exists || (!facts.all_hosts && dice_.percent(50))) continue;
    Host& host = facts.hosts[host_name(at)];
    host.state = model.out_of_service ? HostState::out_of_service
                 : model.silent > 3   ? HostState::silent
                                      : HostState::ready;
    if (host.state == HostState::silent) host.silent_since = now_ - model.silent + 3;
    if (!model.unlabelled) host.labels = labels_of(at);
  }
}

Facts World::gather(Weather weather) {
  past_.push_back(snapshot());
  ++newest_;
  if (past_.size() > 5) past_.pop_front();
  Facts facts;
  facts.cluster = cluster_;
  const Snapshot& resource = cached(cluster, weather);
  facts.cluster.spec = resource.spec;
  facts.cluster.status = resource.status;
  facts.workload = cached(workload, weather).workload;
  facts.pods = cached(pods, weather).pods;
  facts.claims = cached(claims, weather).claims;
  for (auto& [ordinal, claim] : facts.claims)
    claim.has_log_claim = resource.spec.storage.log.has_value();
  facts.now = now_;
  facts.fresh_cluster_id = (dice_.next() | 1U);
  facts.operator_version = "0.6.0";
  facts.client_grace = TrustModel::grace;
  gather_hosts(facts, weather);
  for (const auto& [ordinal, pod] : facts.pods) {
    if (pod.host.empty()) continue;
    const bool missed = weather == Weather::rough && dice_.percent(miss_percent_);
    facts.reports[ordinal] = missed ? api::NodeReport() : report(ordinal);
  }
  return facts;
}

void World::wrote(Kind kind) {
  if (!unaware_) required_[kind] = newest_ + 1;
}

// In a third of the worlds, among which is none of those that once failed.
bool World::refuses(Weather weather) {
  return seed_ % 3 == 0 && weather == Weather::rough && write_dice_.percent(30);
}

// It is refused only where that decides a step: child_refused_ stands for the other refusals.
void World::write_budget(Facts& facts, Weather weather) {
  const bool written = has_budget(std::max(facts.cluster.spec.replicas, present_replicas(facts)));
  const bool replaces =
      std::ranges::any_of(facts.claims, [](const auto& each) { return each.second.outgrown; });
  budget_refused_ = written && replaces && refuses(weather);
  if (budget_refused_) {
    facts.refused = "PodDisruptionBudget c: forbidden";
    await_budget(facts);
  } else {
    kube_.evicts_unready = may_evict_unready(facts);
  }
}

// False: it changed since it was seen, is replaced or awaits the NetworkPolicy, and the pass ends.
bool World::write_workload(Facts& facts, Weather weather) {
  const api::Spec& spec = facts.cluster.spec;
  if (child_refused_) facts.refused = "Service c-client: forbidden";
  // A late cache may show pods of a template that was left and then asked for again.
  if (weather == Weather::calm && has_rolled(facts)) check_rolled();
  write_budget(facts, weather);
  policy_refused_ = spec.network_policy && refuses(weather);
  if (policy_refused_ && awaits_network_policy(facts)) return false;
  if (policy_refused_) facts.refused = "NetworkPolicy c: forbidden";
  kube_.set_template(revision());
  const Extent extent = extent_of(facts, {}, present_replicas(facts));
  if (!kube_.workload()) kube_.set_new_claims(extent.volume_size, spec.storage.class_name);
  if (!facts.workload) return true;
  Workload& seen = *facts.workload;
  const bool current = kube_.workload() && seen.version == kube_.workload()->version;
  if (current && extent.replicas != kube_.workload()->replicas)
    raft_.violated("the replicas change without a step");
  if (!kube_.want(spec.hibernated ? 0 : spec.replicas, seen.version)) return false;
  const std::optional<std::string> next = workload_replacement(facts);
  if (current && next) kube_.set_new_claims(*next, spec.storage.class_name);
  if (current && seen.version != kube_.workload()->version) {
    seen.version = kube_.workload()->version;
    wrote(workload);
  }
  return !next;
}

void World::trace_plan(const Plan& plan) const {
  trace(name_of(plan.step) + " " + subject_of(plan.step) + " | " +
        (plan.status.operation ? plan.status.operation->type + "/" + plan.status.operation->step +
                                     "/" + plan.status.operation->subject
                               : std::string("-")) +
        " | " + plan.status.conditions.front().reason + ": " +
        plan.status.conditions.front().message);
}

void World::pass(Weather weather) {
  ++counts_.passes;
  Facts facts = gather(weather);
  const bool rough = weather == Weather::rough;
  acted_ = true;  // unless it comes to a plan that has nothing to do
  budget_refused_ = policy_refused_ = false;
  reconcile_role();
  prepare_cluster(facts);
  write_owners(facts);
  mark_claims(facts);
  judge_volumes(facts);
  if (writes_volumes(facts)) write_volumes(facts, weather);
  prepare_replicas(facts);
  if (!facts.cluster.spec.paused && !trust_.issue(now_)) facts.authority = trust_.authority();
  if (facts.authority) facts.authority->newer = facts.authority->granted != cluster_.renew_ca;
  if (writes_workload(facts) && !write_workload(facts, weather)) return;
  grow_full_volumes(facts, weather);
  if (facts.cluster.spec.hibernated) last_sleep_ = now_;
  const Plan plan = plan::plan(facts);
  if (verbosity_ == Verbosity::trace) trace_plan(plan);
  check_plan(facts, plan);
  check_status(facts, plan.status);
  again_ = plan.again_seconds;
  acted_ = !std::holds_alternative<Nothing>(plan.step);
  if (!(plan.status == facts.cluster.status)) {
    if (rough && dice_.percent(3)) return;  // the API server does not take it
    cluster_.status = plan.status;
    wrote(cluster);
  }
  // It dies here, and another one begins with fresh caches.
  if (rough && dice_.percent(3)) {
    seen_.fill(newest_ + 1);
    required_.fill(newest_ + 1);
    return;
  }
  const auto relied_on = volumes_relied_on(facts, plan.step);
  const bool outdated = std::ranges::any_of(relied_on, [this, &facts](int ordinal) {
    const auto claim = kube_.claims().find(ordinal);
    if (claim == kube_.claims().end()) return facts.claims.contains(ordinal);
    return claim->second.terminating;
  });
  if (acted_ && !outdated) take(plan.step, weather);
}

void World::take(const Step& step, Weather weather) {
  ++counts_.steps.at(step.index());
  if (weather == Weather::calm) {
    execute(step);
    return;
  }
  const std::uint64_t luck = dice_.below(100);
  if (luck < 5) return;  // it never arrives
  // It arrives later, and the operator does not know.
  if (luck < 10) {
    late_.push_back({now_ + static_cast<std::int64_t>(dice_.between(1, 15)), step});
    return;
  }
  if (luck < 15) tick(static_cast<std::int64_t>(dice_.between(1, 3)));  // a slow call
  if (dice_.percent(drain_percent_)) drain_one();
  execute(step);
}

struct World::Executor {
  World& world;

  void operator()(const Nothing&) const {}
  void operator()(const ChooseClusterId&) const {}
  void operator()(const SetReplicas& step) const {
    const int before = world.kube_.workload() ? world.kube_.workload()->replicas : 0;
    if (!world.kube_.set_replicas(step, world.revision())) return;
    world.wrote(workload);
    constexpr std::int64_t late_at_most = 20;
    const bool sleeps = world.now_ - world.last_sleep_ <= late_at_most;
    const auto& operation = world.cluster_.status.operation;
    const bool recovers = operation && operation->type == "Recover";
    if (before <= step.replicas || sleeps || recovers) return;
    for (const Member& member : world.raft_.config().members) {
      // A learner may have been added by a request that was on its way for long; it has no vote.
      if (world.raft_.formed() && member.voter && member.ordinal >= step.replicas) {
        world.raft_.violated("a pod of a member is taken away");
      }
    }
  }
  void operator()(const InitCluster& step) const {
    RaftModel::InitCourse course{world.dice_.below(8000), step.ordinals.size()};
    // The node that is asked dies on the way.
    if (world.dice_.percent(15)) course.told = world.dice_.between(1, step.ordinals.size());
    if (!world.raft_.formed()) world.role_ = initial_role(world.cluster_);
    static_cast<void>(world.raft_.init(step.cluster_id, step.ordinals, course));
  }
  void operator()(const AddLearner& step) const {
    static_cast<void>(
        world.raft_.add(step.expect.term, step.expect.index, step.ordinal, step.replaces));
  }
  void operator()(const ChangeVoters& step) const {
    const auto leaving = step.leavers == Leavers::removed ? RaftModel::Leaving::removed
                                                          : RaftModel::Leaving::learner;
    static_cast<void>(
        world.raft_.change(step.expect.term, step.expect.index, step.voters, leaving));
  }
  void operator()(const RemoveMember& step) const {
    static_cast<void>(world.raft_.remove(step.expect.term, step.expect.index, step.node_id));
  }
  void operator()(const TransferLeadership& step) const {
    static_cast<void>(world.raft_.transfer(step.to));
  }
  void operator()(const DeletePod& step) const {
    const int ordinal = ordinal_in(step.name);
    const auto pod = world.kube_.pods().find(ordinal);
    if (pod == world.kube_.pods().end()) return world.wrote(pods);
    if (step.how == PodEnd::force) {
      world.check_forced(ordinal, uid_in(step.uid));
      world.kube_.force_pod(ordinal, uid_in(step.uid));
      return world.wrote(pods);
    }
    if (pod->second.terminating) return world.wrote(pods);
    if (step.how == PodEnd::eviction) {
      world.kube_.evict_pod(ordinal, uid_in(step.uid));
    } else if (!pod->second.ready) {  // otherwise it is of another version than it was seen
      world.kube_.delete_pod(ordinal, uid_in(step.uid));
    }
    world.check_voluntary_end(ordinal);
    world.wrote(pods);
  }
  void operator()(const ExchangeAuthority& step) const {
    world.trust_.exchange(step, world.cluster_.renew_ca);
  }
  void operator()(const DeleteClaim& step) const {
    // Not modelled: one that was on its way for so long that the pod came back meanwhile. Nothing
    // at a claim changes when a pod uses it again, so no precondition would stop it; it costs a
    // disk.
    if (world.unaware_) return;
    world.check_claim(step);
    world.kube_.delete_claim(ordinal_in(step.name), uid_in(step.uid));
    world.wrote(claims);
  }
};

void World::execute(const Step& step) {
  std::visit(Executor{*this}, step);
}

void World::tick(std::int64_t seconds) {
  work_on_volume();
  for (std::int64_t i = 0; i < seconds; ++i) {
    ++now_;
    ++counts_.ticks;
    for (std::size_t k = 0; k < late_.size();) {
      if (late_[k].due > now_) {
        ++k;
        continue;
      }
      const Step step = late_[k].step;
      late_.erase(late_.begin() + static_cast<std::ptrdiff_t>(k));
      trace("late: " + name_of(step) + " " + subject_of(step));
      last_fault_ = now_;
      unaware_ = true;
      execute(step);
      unaware_ = false;
    }
    kube_.tick(dice_, now_);
    raft_.tick(dice_);
    trust_.tick(kube_, dice_, now_);
    if (const std::string why = trust_.refused(kube_, now_); !why.empty()) raft_.violated(why);
  }
}

}  // namespace aspen::plan::model
