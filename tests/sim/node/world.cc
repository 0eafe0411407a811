#include "tests/sim/node/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/node/clients.h"
#include "tests/sim/node/faults.h"
#include "tests/sim/node/holders.h"
#include "tests/sim/node/laggard.h"
#include "tests/sim/node/operator.h"
#include "tests/sim/node/small_disks.h"
#include "tests/sim/node/tenants.h"
#include "tests/sim/node/transfers.h"
#include "tests/sim/node/watchers.h"

namespace aspen::sim::node {

namespace {

constexpr Time step = 20 * millisecond;  // between two looks at the nodes
constexpr Time init_limit = 60 * second;
// What healing may take besides elections: links are dialled again, supervisors wait.
constexpr Time healing_slack = 15 * second;
constexpr Time equal_limit = 60 * second;
constexpr Time lease_limit = 60 * second;

// Members and what they are beside voters: " n1 n2(learner)".
std::string text_of(const Config& config) {
  std::string text;
  for (const Member& member : config.members) {
    constexpr std::array roles{"", "(learner)", "(leaving)"};
    text += fmt::format(" {}{}", member.name, roles.at(static_cast<std::size_t>(member.role)));
    if (member.outgoing) text += "(outgoing)";
  }
  return text;
}

NetworkTuning tuning_of(const NetworkPlan& plan) {
  NetworkTuning tuning;
  tuning.delay_min = to_duration(plan.delay_least);
  tuning.delay_max = to_duration(plan.delay_most);
  tuning.split_one_in = plan.split_one_in;
  return tuning;
}

}  // namespace

Level level() {
  return {{"node", "node-storm", "node-calm", "node-disk"},
          30 * second,
          counter_names<Site>(),
          simulate<World, Plan>};
}

World::World(const Plan& plan, const RunOptions& options)
    : Cluster(plan, options, step),
      plan_(plan),
      network_(
          [this](Duration delay, std::function<void()> event) {
            sim().schedule(sim().now() + delay, std::move(event));
          },
          stream("network", options.reduction.salt), tuning_of(plan.network)) {
  for (std::size_t i = 0; i < plan.machines(); ++i)
    hosts_.push_back(std::make_unique<Host>(*this, i));
  workload_ = std::make_unique<Clients>(*this);
  watchers_ = std::make_unique<Watchers>(*this);
  holders_ = std::make_unique<Holders>(*this);
  tenants_ = std::make_unique<Tenants>(*this);
  faults_ = std::make_unique<Faults>(*this);
  operator_ = std::make_unique<Operator>(*this);
  transfers_ = std::make_unique<Transfers>(*this);
  laggard_ = std::make_unique<Laggard>(*this);
}

// What ends with a process may still speak to the workload.
World::~World() {
  watchers_->stop();
  holders_->stop();
  tenants_->stop();
  hosts_.clear();
}

std::optional<std::size_t> World::leader() const {
  std::optional<std::size_t> best;
  Term term;
  for (const auto& host : hosts_) {
    const Term its = host->view().raft.soft.term;
    if (!host->leads() || its <= term) continue;
    best = host->number();
    term = its;
  }
  return best;
}

std::optional<std::size_t> World::machine_of(NodeId node) const {
  for (const auto& host : hosts_) {
    if (node.value != 0 && host->id() == node) return host->number();
  }
  return std::nullopt;
}

bool World::is_joint_at(Index index) const {
  bool joint = false;
  for (const auto& [id, config] : configs_) {
    if (id.index <= index) joint = config.joint();
  }
  return joint;
}

void World::link_changed(std::size_t from, std::size_t to) {
  if (open(from, to)) return network_.open(hosts_[from]->name(), hosts_[to]->name());
  network_.block(hosts_[from]->name(), hosts_[to]->name());
}

void World::note_config(std::size_t node, const LogId& id, const Config& config) {
  const auto [at, fresh] = configs_.try_emplace(id, config);
  if (fresh) {
    trace(node, fmt::format("goes by {}.{}:{}", id.term.value, id.index.value, text_of(config)));
  }
  if (fresh || at->second == config) return;
  violate("all nodes know one configuration of an entry",
          fmt::format("{} goes by another one of {}.{}", hosts_[node]->name(), id.term.value,
                      id.index.value));
}

// ---- the course of a run

void World::observe() {
  for (const auto& host : hosts_) host->observe();
  sim().run_until_idle();
  for (const auto& host : hosts_) {
    if (host->leads()) note_leader(host->number(), host->view().raft.soft.term);
  }
}

// An operator who repeats Init until it is done.
void World::initialise() {
  if (initialised_) return;
  after(second, [this] { initialise(); });
  if (!hosts_[0]->serves()) return;
  pipeline::InitRequest request;
  for (std::size_t i = 0; i < plan_.nodes; ++i) {
    const std::string& name = hosts_[i]->name();
    request.members.push_back({name, hosts_[i]->peer_address(), {name + ":2379"}});
  }
  trace(0, "Init is asked for");
  hosts_[0]->pipeline().submit(std::move(request), {sim().now() + to_duration(5 * second)},
                               [this](auto&& reply) { on_initialised(reply); });
}

void World::on_initialised(const Result<pipeline::Reply<pipeline::InitResult>>& reply) {
  if (reply) {
    initialised_ = true;
    trace(0, "Init is done");
    return;
  }
  trace(0, fmt::format("Init failed: {}: {}", to_string(reply.error().code), reply.error().what));
}

Report World::run(const std::function<void()>& script) {
  for (const auto& host : hosts_) host->start();
  initialise();
  workload_->start();
  watchers_->start();
  holders_->start();
  tenants_->start();
  if (plan_.faults_from_start) faults_->start();
  const bool begun =
      run_until(init_limit, [this] { return plan_.faults_from_start || leader().has_value(); });
  if (!begun && !violated()) violate("Init gives a leader", "there is none after a minute");
  if (!plan_.faults_from_start) faults_->start();
  const Time begin = now();
  if (script && !violated()) script();
  if (plan_.profile == Profile::disk && !violated()) SmallDisks(*this).run();
  static_cast<void>(run_until(begin + plan_.horizon, [] { return false; }));
  if (!violated()) heal();
  if (!violated()) check_recovery();
  if (!violated()) check_equal();
  if (!violated()) check_hashes();
  if (!violated()) check_configs();
  if (!violated()) workload_->check_end();
  count(Site::revisions, static_cast<std::uint64_t>(history_.newest()));
  for (const auto& host : hosts_) {
    count(Site::file_system_calls, host->disk_operations());
    hash(host->disk_operations());
  }
  count(Site::bytes_between_nodes, network_.bytes_delivered());
  hash(network_.bytes_delivered());
  return report();
}

// ---- the end

bool World::in_core(std::size_t number) const {
  return number != outside_ && operator_->is_member(number);
}

void World::leave_one_outside() {
  Dice dice(stream("outside"));
  const std::size_t chosen = dice.below(nodes());
  if (!operator_->settled() || !operator_->dispensable(chosen) || damaged()) return;
  outside_ = chosen;
  count(Site::one_outside_at_the_end);
  const std::uint64_t how = dice.below(4);
  trace(outside_, "stays broken");
  hosts_[outside_]->retire();
  if (how == 0) return hosts_[outside_]->crash(contract::Crash::process, 0);
  for (std::size_t i = 0; i < nodes(); ++i) {
    if (how != 1) cut(outside_, i);
    if (how != 2) cut(i, outside_);
  }
}

void World::heal() {
  trace(nobody, "all heals");
  faults_->heal();
  operator_->heal();
  if (plan_.one_outside && initialised_) leave_one_outside();
  for (const auto& host : hosts_) {
    if (host->number() != outside_) host->heal();
  }
  workload_->heal();
  watchers_->heal();
  holders_->heal();
  tenants_->stop();
}

void World::check_recovery() {
  const Time from = now();
  const Time election = plan_.election_max();
  const auto led = [this] { return leader().has_value() && in_core(*leader()); };
  if (!run_until(from + 10 * election + healing_slack, led)) {
    return violate("liveness: a leader after healing", "there is none");
  }
  const auto wrote = [this] { return workload_->all_wrote(); };
  if (run_until(from + 20 * election + 2 * healing_slack, wrote)) return;
  violate("liveness: a write of each client after healing", "some client could not");
}

void World::check_equal() {
  workload_->stop();
  if (!run_until(now() + lease_limit, [this] { return holders_->all_ended(); })) {
    return violate("liveness: each lease ends with its keys", "one has not");
  }
  holders_->stop();
  tenants_->stop();
  const auto quiet = [this] {
    return workload_->all_answered() && operator_->settled() && all_equal();
  };
  if (run_until(now() + equal_limit, quiet)) return check_watchers();
  describe_nodes();
  violate("liveness: all nodes equal and nothing pending",
          workload_->all_answered() ? "nodes differ" : "answers are owed");
}

// Who began far back at a node with a slow disk needs long, but gets on.
void World::check_watchers() {
  const auto told = [this] { return watchers_->all_told(); };
  for (Revision before = -1; watchers_->told() > before;) {
    before = watchers_->told();
    if (run_until(now() + equal_limit, told)) return watchers_->stop();
    if (violated()) return;
  }
  violate("liveness: watchers catch up", watchers_->describe());
}

void World::describe_nodes() {
  for (const auto& host : hosts_) {
    const replica::ReplicaView& view = host->view();
    const raft::Metrics& raft = view.raft;
    trace(host->number(),
          fmt::format("up {}, role {}, term {}, leader {:x}, last {}, stable {}, commit {}, "
                      "applied {}",
                      host->up(), static_cast<int>(raft.soft.role), raft.soft.term.value,
                      raft.soft.leader.value, raft.last.index.value, raft.stable.value,
                      raft.commit.index.value, view.applied.value));
    for (const raft::PeerMetrics& peer : raft.peers) {
      trace(host->number(),
            fmt::format("  peer {:x}: match {}, next {}, {}, in flight {}{}", peer.peer.id.value,
                        peer.match.value, peer.next.value, peer.active ? "active" : "silent",
                        peer.in_flight_bytes, peer.lost_data ? ", lost data" : ""));
    }
  }
}

// The hash of each node that serves; nothing if one refuses.
std::optional<std::vector<kv::HashKvResponse>> World::ask_hashes() {
  struct Answers {
    std::vector<kv::HashKvResponse> hashes;
    std::size_t owed = 0;
  };
  const auto answers = std::make_shared<Answers>();
  std::size_t asked = 0;
  for (const auto& host : hosts_) {
    if (!in_core(host->number()) || !host->serves()) continue;
    ++asked;
    ++answers->owed;
    host->pipeline().submit(pipeline::HashKv{}, {sim().now() + to_duration(10 * second)},
                            [answers](Result<pipeline::Reply<kv::HashKvResponse>>&& reply) {
                              --answers->owed;
                              if (reply) answers->hashes.push_back(reply->body);
                            });
  }
  const bool ended = run_until(now() + 20 * second, [&answers] { return answers->owed == 0; });
  if (!ended || answers->hashes.size() < asked) return std::nullopt;
  return std::move(answers->hashes);
}

void World::check_hashes() {
  // Who has just heard of a leader does not know yet whether its state is current, and refuses.
  std::optional<std::vector<kv::HashKvResponse>> found;
  const Time limit = now() + 20 * second;
  while (!(found = ask_hashes()) && now() < limit) run_for(second / 10);
  if (!found) return violate("equal hashes", "a node did not answer with its hash");
  const std::vector<kv::HashKvResponse>& hashes = *found;
  for (const kv::HashKvResponse& each : hashes) {
    const kv::HashKvResponse& first = hashes.front();
    if (each.hash == first.hash && each.hash_revision == first.hash_revision &&
        each.compact_revision == first.compact_revision) {
      continue;
    }
    violate("equal hashes", fmt::format("{:08x} at {} and {:08x} at {}", each.hash,
                                        each.hash_revision, first.hash, first.hash_revision));
  }
}

// Where all have applied the same the configuration in force is that of the same entry.
void World::check_configs() {
  std::optional<LogId> first;
  for (const auto& host : hosts_) {
    if (!in_core(host->number()) || !host->up()) continue;
    const LogId id = host->view().raft.config;
    if (!first) first = id;
    if (id == *first) continue;
    violate("all nodes go by the configuration of one entry",
            fmt::format("{} has {}.{}, another one {}.{}", host->name(), id.term.value,
                        id.index.value, first->term.value, first->index.value));
  }
}

bool World::damaged() const {
  return std::ranges::any_of(hosts_, [](const auto& host) { return host->damaged(); });
}

bool World::all_equal() const {
  const kv::State* first = nullptr;
  std::size_t members = 0;
  kv::State states[nodes_max];
  for (const auto& host : hosts_) {
    if (!in_core(host->number())) continue;
    ++members;
    const replica::ReplicaView& view = host->view();
    if (!host->up() || !view.running || view.raft.last.index != view.applied) return false;
    if (host->damaged()) return false;
    kv::State& state = states[host->number()];
    state = state_of(host->rows());
    if (first == nullptr) first = &state;
    if (state.applied != first->applied || state.revision != first->revision) return false;
    if (state.compact_revision != first->compact_revision) return false;
  }
  return members > 0;
}

}  // namespace aspen::sim::node
