// How a run ends: all heals, or nearly all, and whoever can go on has to.
#include <fmt/format.h>

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/membership.h"
#include "tests/sim/core/clients.h"
#include "tests/sim/core/operator.h"
#include "tests/sim/core/replica.h"
#include "tests/sim/core/world.h"

namespace aspen::sim::core {

// A majority that is whole has to make progress even if somebody else can only hear, or only be
// heard: an old leader that nobody answers must not hold up the others.
void World::leave_one_outside(Dice& dice) {
  if (nodes() < 3 || plan_.changes_members()) return;
  const std::size_t one = dice.percent(60) ? leader_or_first() : dice.below(nodes());
  // Those inside need not know the membership yet, and then they cannot elect.
  std::size_t informed = 0;
  for (std::size_t i = 0; i < nodes(); ++i) {
    if (i != one && log_of(i) != LogId{}) ++informed;
  }
  if (informed <= nodes() / 2) return;
  outside_ = 1U << one;
  const std::uint64_t how = dice.below(3);
  for (std::size_t i = 0; i < nodes(); ++i) {
    if (how != 0) outside_cut_[one] |= static_cast<std::uint8_t>(1U << i);
    if (how != 1) outside_cut_[i] |= static_cast<std::uint8_t>(1U << one);
  }
  cut(outside_cut_);
}

LogId World::log_of(std::size_t node) const {
  return replicas_[node]->disk().durable().last_id();
}

// As many dead as can be, and a broken link between two of the others: only who reaches all that
// are left can lead, and must not be held up by the two. All start anew, without a message under
// way, so that nobody has a log that those who can lead lack.
bool World::leave_a_bridge(Dice& dice) {
  if (nodes() < 4 || plan_.changes_members()) return false;
  for (auto& replica : replicas_) {
    if (replica->up()) replica->crash();
  }
  ++epoch_;
  const std::size_t dead_first = dice.below(nodes());
  const std::size_t dead = (nodes() - 1) / 2;
  std::vector<std::size_t> alive;
  for (std::size_t i = dead; i < nodes(); ++i) alive.push_back((dead_first + i) % nodes());
  const std::size_t one = alive[dice.below(alive.size())];
  const std::size_t other = alive[dice.below(alive.size())];
  LogId bridge;
  LogId pair;
  for (const std::size_t i : alive) {
    if (log_of(i) == LogId{}) return false;
    LogId& longest = i == one || i == other ? pair : bridge;
    longest = std::max(longest, log_of(i));
  }
  if (pair > bridge) return false;
  outside_cut_[one] = static_cast<std::uint8_t>(one == other ? 0U : 1U << other);
  outside_cut_[other] = static_cast<std::uint8_t>(one == other ? 0U : 1U << one);
  for (std::size_t i = 0; i < dead; ++i) {
    const std::size_t node = (dead_first + i) % nodes();
    outside_ |= 1U << node;
    for (std::size_t j = 0; j < nodes(); ++j) {
      outside_cut_[node] = static_cast<std::uint8_t>(outside_cut_[node] | (1U << j));
      outside_cut_[j] = static_cast<std::uint8_t>(outside_cut_[j] | (1U << node));
    }
  }
  cut(outside_cut_);
  return true;
}

bool World::has_leader() const {
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    if (in_core(i) && replicas_[i]->soft().role == raft::RoleState::leader) return true;
  }
  return false;
}

bool World::belongs(std::size_t node) const {
  if (!in_core(node)) return false;
  const Member* member = oracle_.config().find(replicas_[node]->self().id);
  if (member == nullptr) return false;
  const PeerId& self = replicas_[node]->self();
  return member->peer.incarnation.empty() || member->peer.incarnation == self.incarnation;
}

// Every member whose node is there is known by its data directory.
bool World::all_bound() const {
  return std::none_of(oracle_.config().members.begin(), oracle_.config().members.end(),
                      [this](const Member& m) {
                        const std::size_t place = place_of(m.peer.id);
                        return m.peer.incarnation.empty() && belongs(place);
                      });
}

// Nothing is left open: no joint configuration, no transfer.
bool World::at_rest() const {
  const std::size_t who = leader_or_first();
  if (replicas_[who]->soft().role != raft::RoleState::leader) return false;
  const raft::Metrics metrics = replicas_[who]->core().metrics();
  return !metrics.joint && !metrics.transfer_to && metrics.config.index <= metrics.commit.index;
}

bool World::all_equal() const {
  const std::size_t who = leader_or_first();
  // One that was removed does not count, nor is anybody equal as long as nobody leads.
  if (replicas_[who]->soft().role != raft::RoleState::leader || !belongs(who)) return false;
  if (!all_bound()) return false;
  const LogId last = replicas_[who]->disk().durable().last_id();
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    if (!belongs(i)) continue;
    const Replica& r = *replicas_[i];
    if (r.disk().durable().last_id() != last || r.state().applied != last.index) return false;
  }
  return true;
}

std::uint64_t World::progress() const {
  std::uint64_t sum = 0;
  for (const auto& replica : replicas_) {
    // A log that only grows is no progress: entries that nobody commits beget more of them.
    const std::uint64_t wanted = std::max(spread_, oracle_.committed_last().value);
    sum += std::min(replica->disk().durable().last().value, wanted);
    sum += replica->state().applied.value;
  }
  return sum;
}

// What piled up while all was broken may be large, and the tuning slow to work it off: a few bytes
// an append, one append a round trip, one fsync an entry. Where logs and states get on in each five
// election timeouts, 40 more are granted, and counted: one run in thousands takes any of them.
bool World::recovers(Time bound, const std::function<bool()>& condition) {
  constexpr int extensions_max = 8;
  const Time election = plan_.election_max();
  if (run_until(bound, condition)) return true;
  if (!violated()) count(Total::late_recoveries);
  for (int i = 0; i < extensions_max && !violated(); ++i) {
    const std::uint64_t before = progress();
    if (run_until(now() + 5 * election, condition)) return true;
    if (progress() == before) return false;
  }
  return false;
}

void World::check_recovery() {
  // However long logs are.
  const auto has_one = [this] { return has_leader(); };
  const Time from = now();
  const Time election = plan_.election_max();
  if (!run_until(from + 10 * election, has_one)) {
    violate("a leader within 10 election timeouts after all healed", "there is none");
  }
  if (!recovers(from + 20 * election, [this] { return workload_->all_wrote(); })) {
    violate("a write of each client within 20 election timeouts after all healed",
            "a client has none");
  }
  if (!recovers(from + 30 * election, [this] { return at_rest(); })) {
    violate("no change and no transfer stays open after all healed", "one does");
  }
  workload_->stop();
  check_equal();
  if (violated()) return;
  if (outside_ != 0) {
    join(outside_cut_);
    outside_ = 0;
    check_equal();
  }
  if (!violated()) check_transfer();
  if (!violated()) check_equal();
  if (!violated()) check_idle();
}

// Where all is well a leader can hand over. An attempt is given up after an election timeout, which
// a slow disk may take: a few are made.
void World::check_transfer() {
  constexpr int attempts_max = 10;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    const std::size_t from = leader_or_first();
    NodeId to;
    for (const Member& member : oracle_.config().members) {
      const std::size_t place = place_of(member.peer.id);
      const bool fit = member.role == Role::voter && belongs(place) && place != from;
      if (fit && replicas_[place]->self().id == member.peer.id) to = member.peer.id;
    }
    if (!to) return;  // there is nobody else
    const raft::RequestId id = operator_->hand_over(from, to);
    const std::function<bool()> ended = [this, id] {
      return operator_->outcome(id) != Operator::Outcome::open;
    };
    run_until(now() + 4 * plan_.election_max(), ended);
    if (operator_->outcome(id) == Operator::Outcome::done) return;
    // Who was cut off until now is heard soon.
    run_for(plan_.election_max());
    static_cast<void>(
        recovers(now() + 10 * plan_.election_max(), [this] { return has_leader() && at_rest(); }));
  }
  violate("a leader can hand over after all healed",
          fmt::format("{} attempts led to nothing", attempts_max));
}

bool World::idle() const {
  if (!all_equal()) return false;
  for (std::size_t i = 0; i < nodes(); ++i) {
    if (!belongs(i)) continue;
    const raft::Metrics metrics = replicas_[i]->core().metrics();
    if (metrics.uncommitted_bytes != 0 || metrics.reads_pending != 0) return false;
    for (const raft::PeerMetrics& peer : metrics.peers) {
      const std::size_t place = place_of(peer.peer.id);
      if (!belongs(place) || replicas_[place]->self() != peer.peer) continue;
      if (peer.match != metrics.last.index || peer.in_flight_bytes != 0) return false;
    }
  }
  return true;
}

// Without clients and faults, nothing stays pending and the leader stays.
void World::check_idle() {
  if (!recovers(now() + 10 * plan_.election_max(), [this] { return idle(); })) {
    return violate("nothing is pending after all healed", "a read, a proposal or an append is");
  }
  const auto deposed = [this, term = led(), who = leader()] {
    return led() != term || leader() != who;
  };
  if (run_until(now() + 3 * plan_.election_max(), deposed)) {
    violate("a healthy leader is not deposed", "it was");
  }
}

void World::check_equal() {
  if (!recovers(now() + 20 * plan_.election_max(), [this] { return all_equal(); })) {
    std::string text;
    for (std::size_t i = 0; i < replicas_.size(); ++i) {
      text += fmt::format("n{}: log {}, applied {}; ", i + 1,
                          replicas_[i]->disk().durable().last().value,
                          replicas_[i]->state().applied.value);
    }
    violate(all_bound() ? "all nodes equal after all healed" : "all members bound after all healed",
            text);
  }
}

void World::check_end() {
  record_cores();
  for (const auto& replica : replicas_) {
    const std::size_t node = place_of(replica->self().id);
    if (!belongs(node) || replica->state() == replicas_[leader_or_first()]->state()) continue;
    violate("all nodes equal after all healed", "the states differ");
  }
  workload_->check_end();
  operator_->check_end();
}

}  // namespace aspen::sim::core
