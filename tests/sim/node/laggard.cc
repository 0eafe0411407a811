#include "tests/sim/node/laggard.h"

#include <algorithm>
#include <utility>

#include "tests/sim/node/clients.h"
#include "tests/sim/node/operator.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {
constexpr Time away_max = 8 * second;
constexpr Time look = 50 * millisecond;   // how often it is looked at the lag
constexpr Time close_look = millisecond;  // and at what passes quickly
constexpr Time request_max = 5 * second;  // links are dialled again
constexpr Time joint_max = 2 * second;    // from the request for a change on
constexpr Time voters_back = 3 * second;
constexpr Time words_late_least = 10 * millisecond;
}  // namespace

void Laggard::need_snapshot(std::size_t machine, Dice& dice) {
  const bool equal = dice.percent(50);
  keep_away(machine, [this, equal] {
    if (equal) return take_snapshots_everywhere();
    cut_off(false);
  });
}

// ---- away

void Laggard::keep_away(std::size_t machine, std::function<void()> then) {
  const auto leader = world_.leader();
  if (!leader || away_ || joint_ || healed_) return;
  const auto fits = [&] {
    return machine != *leader && world_.cluster_operator().is_member(machine);
  };
  for (std::size_t i = 0; i < world_.nodes() && !fits(); ++i) {
    machine = (machine + 1) % world_.nodes();
  }
  if (!fits()) return;
  machine_ = machine;
  ++number_;
  cut_off(true);
  await_lag(world_.now() + away_max, std::move(then));
  world_.after(away_max + 2 * second, [this, number = number_] {
    if (number_ == number) cut_off(false);
  });
}

void Laggard::await_lag(Time deadline, std::function<void()> then) {
  if (!away_) return;
  if (world_.now() >= deadline) return cut_off(false);
  const auto leader = world_.leader();
  const Index held = world_.host(machine_).view().raft.last.index;
  const bool lags = leader && world_.host(*leader).view().raft.purged.index > held;
  if (lags) return then();
  world_.after(look, [this, deadline, number = number_, then = std::move(then)]() mutable {
    if (number_ == number) await_lag(deadline, std::move(then));
  });
}

void Laggard::cut_off(bool closed) {
  if (away_ == closed) return;
  away_ = closed;
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (i == machine_) continue;
    for (const auto& [from, to] : {std::pair(i, machine_), std::pair(machine_, i)}) {
      closed ? world_.cut(from, to) : world_.join(from, to);
    }
  }
}

// In a quiet moment all nodes are at the same point of the log, and their snapshots are equal to
// the byte: another leader can go on with the transfer of the one before.
void Laggard::take_snapshots_everywhere() {
  const Plan& plan = world_.plan();
  const Time pass = 4 * (plan.network.delay_most + plan.disk.log_latency + plan.disk.state_latency +
                         plan.disk.read_latency) +
                    20 * millisecond;
  world_.workload().hush(3 * pass);
  world_.after(pass, [this, pass, number = number_] {
    if (number_ != number || !away_) return;
    world_.cluster_operator().take_snapshots();
    world_.after(pass, [this, number] {
      if (number_ == number) cut_off(false);
    });
  });
}

// ---- a joint configuration

// The leader is asked for the snapshot before the change, and can make it only when the joint
// configuration is applied. That lasts for as long as its followers' words are on their way.
void Laggard::need_joint_snapshot(std::size_t machine, Dice& dice) {
  const Time delay = dice.log_uniform(words_late_least, world_.plan().election_timeout / 4);
  keep_away(machine, [this, delay] {
    leads_ = *world_.leader();
    joint_ = true;
    world_.host(leads_).stall_snapshots(request_max + joint_max);
    cut_off(false);
    await_request(world_.now() + request_max, delay);
  });
}

void Laggard::await_request(Time deadline, Time delay) {
  if (!joint_) return;
  if (world_.now() >= deadline || world_.leader() != leads_) return end_joint();
  for (const raft::PeerMetrics& peer : world_.host(leads_).view().raft.peers) {
    const bool waits = peer.state == raft::ProgressState::snapshot;
    if (waits && world_.machine_of(peer.peer.id) == machine_) return change_voters(delay);
  }
  world_.after(look, [this, deadline, delay] { await_request(deadline, delay); });
}

void Laggard::change_voters(Time delay) {
  slow_words_to_leader(delay);
  world_.cluster_operator().change_voters_around(machine_);
  await_joint(world_.now() + joint_max, Index());
}

// `joint`: its place, once it was seen. What ends it is in force as soon as it is committed.
void Laggard::await_joint(Time deadline, Index joint) {
  if (!joint_) return;
  if (world_.now() >= deadline || world_.leader() != leads_) return end_joint();
  Host& host = world_.host(leads_);
  host.observe();
  const replica::ReplicaView& view = host.view();
  if (view.config.joint()) joint = view.raft.config.index;
  if (joint.value != 0 && view.applied >= joint) return end_joint();
  world_.after(close_look, [this, deadline, joint] { await_joint(deadline, joint); });
}

void Laggard::slow_words_to_leader(Time delay) {
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (i == leads_ || i == machine_) continue;
    world_.network().slow_down(world_.host(i).name(), world_.host(leads_).name(),
                               to_duration(delay));
  }
}

void Laggard::end_joint() {
  if (!std::exchange(joint_, false)) return;
  world_.host(leads_).stall_snapshots(0);
  world_.after(close_look, [this] { slow_words_to_leader(0); });
  // So that no cluster shrinks for it.
  world_.after(voters_back, [this] {
    Dice dice(world_.stream("laggard", number_));
    if (!healed_) world_.cluster_operator().act(Family::promote, machine_, dice);
  });
}

void Laggard::heal() {
  healed_ = true;
  end_joint();
  cut_off(false);
}

}  // namespace aspen::sim::node
