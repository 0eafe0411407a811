#include "tests/sim/core/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/membership.h"
#include "node/wire/raft_codec.h"
#include "tests/sim/core/clients.h"
#include "tests/sim/core/faults.h"
#include "tests/sim/core/operator.h"
#include "tests/sim/core/replica.h"
#include "tests/sim/core/trace.h"

namespace aspen::sim::core {

namespace {

// Of a run; the busiest need a hundredth.
constexpr std::uint64_t events_max = 10'000'000;

Entry configuration(std::size_t nodes) {
  Config config;
  for (std::size_t i = 0; i < nodes; ++i) {
    Member member;
    member.peer = peer_of(i);
    member.name = fmt::format("n{}", i + 1);
    config.members.push_back(member);
  }
  return {LogId{Term(1), Index(1)}, EntryKind::config, Bytes(encode(config))};
}

}  // namespace

PeerId peer_of(std::size_t node) {
  return {NodeId(node + 1), Incarnation{0xa5, node + 1}};
}

Level level() {
  return {{"swarm", "storm", "calm"}, 60 * second, counter_names<Site>(), simulate<World, Plan>};
}

World::World(const Plan& plan, const RunOptions& options)
    : Cluster(plan, options, millisecond),
      plan_(plan),
      oracle_(*this),
      network_(plan.network, nodes(), Dice(stream("network", options.reduction.salt))) {
  for (std::size_t i = 0; i < nodes(); ++i) {
    replicas_.push_back(std::make_unique<Replica>(*this, i));
    oracle_.watch(i, &replicas_[i]->disk());
    oracle_.identify(i, peer_of(i));
  }
  oracle_.expect_early_purges(plan.purges_early());
  workload_ = std::make_unique<Clients>(*this);
  operator_ = std::make_unique<Operator>(*this);
  faults_ = std::make_unique<Faults>(*this);
}

World::~World() = default;

bool World::goes_on() {
  if (++events_ > events_max) violate("the work of a run is bounded", "messages beget messages");
  return !violated();
}

bool World::serves(std::size_t node) const {
  return replicas_[node]->up();
}

std::optional<std::size_t> World::leader() const {
  std::optional<std::size_t> best;
  Term term;
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    const auto soft = replicas_[i]->soft();
    if (soft.role != raft::RoleState::leader || soft.term <= term) continue;
    best = i;
    term = soft.term;
  }
  return best;
}

// ---- messages

void World::send(std::size_t from, const PeerId& receiver, raft::Message message) {
  const std::size_t to = place_of(receiver.id);
  oracle_.sent(from, to, message);
  if (std::holds_alternative<raft::ReadIndexReply>(message)) workload_->note_commit(from);
  count(Site::messages);
  const auto at = open(from, to) ? network_.arrival(from, to, now()) : std::nullopt;
  record_message(*this, {from, at ? "->" : "-x", to}, message);
  if (!at) return count(Site::messages_lost);
  Flight flight{from, replicas_[from]->self(), receiver, {}, {}, epoch_};
  if (network_.encoded()) {
    flight.encoded = wire::encode(message);
  } else {
    flight.message = std::move(message);
  }
  const auto fly = [this](Time arrival, Flight copy) {
    schedule(arrival - now(), [this, own = std::move(copy)]() mutable { deliver(std::move(own)); });
  };
  if (network_.twice()) {
    if (const auto again = network_.arrival(from, to, now())) fly(*again, flight);
  }
  fly(*at, std::move(flight));
}

void World::deliver(Flight flight) {
  if (flight.epoch != epoch_) return;
  if (network_.encoded()) {
    auto decoded = wire::decode_raft(flight.encoded);
    if (!decoded) return violate("what is encoded decodes", decoded.error().what);
    flight.message = std::move(*decoded);
  }
  const std::size_t to = place_of(flight.receiver.id);
  Replica& replica = *replicas_[to];
  // A link is authenticated: it leads to the node that it was made for.
  if (!replica.up() || !open(flight.from, to) || replica.self().id != flight.receiver.id) {
    return record_message(*this, {flight.from, "-x", to}, flight.message);
  }
  record_message(*this, {to, "<-", flight.from}, flight.message);
  replica.receive(flight.sender, std::move(flight.message));
}

void World::report_down(std::size_t node, std::size_t peer, Time delay) {
  schedule(delay, [this, node, peer] { replicas_[node]->peer_down(peer); });
}

// ---- snapshots

void World::send_snapshot(std::size_t from, const raft::SnapshotRequest& request) {
  const Replica& sender = *replicas_[from];
  const ModelState& state = sender.state();
  ASPEN_ASSERT(state.applied >= request.at_least);
  snapshots_.push_back(
      {from, sender.boots(), request, {state.id(), sender.core().config_at(state.applied)}, state});
  const std::size_t place = snapshots_.size() - 1;
  record(from, "sends snapshot {} at {}", place, state.applied.value);
  Dice dice(stream("snapshot", place));
  // When all has healed nothing is that slow any more.
  const Time mean =
      healed_ ? std::min(plan_.snapshots.transfer, 20 * millisecond) : plan_.snapshots.transfer;
  const Time takes = dice.exponential(mean) + 1;
  const bool breaks = !healed_ && dice.percent(plan_.snapshots.fail_percent);
  snapshots_.back().here = breaks;
  schedule(takes,
           [this, place, breaks] { breaks ? snapshot_reported(place) : snapshot_arrives(place); });
}

void World::snapshot_arrives(std::size_t place) {
  if (std::exchange(snapshots_[place].here, true)) return;
  const Snapshot& snapshot = snapshots_[place];
  const std::size_t to = place_of(snapshot.request.to.id);
  Replica& receiver = *replicas_[to];
  const bool linked = open(snapshot.from, to) && open(to, snapshot.from);
  const bool right = snapshot.request.to.incarnation.empty()
                         ? receiver.self().id == snapshot.request.to.id
                         : receiver.self() == snapshot.request.to;
  if (!receiver.running() || !linked || !right) {
    return snapshot_ended(place, raft::SnapshotResult::failed);
  }
  receiver.install(place, snapshot.meta, snapshot.state);
}

void World::snapshot_ended(std::size_t place, raft::SnapshotResult result) {
  snapshots_[place].result = result;
  schedule(50 * millisecond, [this, place] { snapshot_reported(place); });
}

// The sender learns how it ended.
void World::snapshot_reported(std::size_t place) {
  Snapshot& s = snapshots_[place];
  if (std::exchange(s.ended, true)) return;
  record(s.from, "snapshot {} {}", place,
         s.result == raft::SnapshotResult::installed ? "is installed" : "fails");
  Replica& sender = *replicas_[s.from];
  if (!sender.up() || sender.boots() != s.boot) return;
  sender.tell(raft::SnapshotSent{s.request.to, s.request.epoch, s.meta.id, s.result});
}

// ---- the run

void World::start() {
  const std::vector<Entry> first{configuration(plan_.nodes)};
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    const bool knows = i == 0 || (!plan_.initialised_by_one && i < plan_.nodes);
    replicas_[i]->format(knows ? first : std::vector<Entry>{});
    oracle_.disk_changed(i);
  }
  oracle_.appended(0, first[0].id);
  for (auto& replica : replicas_) replica->boot();
  if (plan_.initialised_by_one) replicas_[0]->tell(raft::Campaign{});
  workload_->start();
  faults_->start();
}

// A core that differs between two executions of a seed shows even if it did the same so far.
void World::record_cores() {
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    if (replicas_[i]->up()) record(i, "core hash {:016x}", replicas_[i]->core().hash());
  }
}

void World::heal() {
  record_cores();
  healed_ = true;
  trace(nobody, "all heals");
  faults_->heal();
  network_.heal();
  Dice dice(stream("outside"));
  const std::uint64_t how = dice.below(100);
  const bool bridged = how < 15 && leave_a_bridge(dice);
  if (!bridged && how < 50) leave_one_outside(dice);
  for (auto& replica : replicas_) {
    replica->heal();
    if (!replica->up()) replica->boot();
    spread_ = std::max(spread_, replica->disk().view().last().value);
  }
  // Nothing is slow any more.
  for (std::size_t i = 0; i < snapshots_.size(); ++i) {
    schedule(20 * millisecond, [this, i, here = snapshots_[i].here] {
      here ? snapshot_reported(i) : snapshot_arrives(i);
    });
  }
  workload_->give_up_all();
  workload_->heal();
}

Report World::run(const std::function<void()>& script) {
  start();
  if (script) script();
  run_until(plan_.horizon, [] { return false; });
  if (!violated()) heal();
  if (!violated()) check_recovery();
  if (!violated()) check_end();
  count(Site::entries_committed, oracle_.committed_last().value);
  return report();
}

}  // namespace aspen::sim::core
