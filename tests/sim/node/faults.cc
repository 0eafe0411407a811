#include "tests/sim/node/faults.h"

#include "node/base/assert.h"
#include "tests/sim/node/laggard.h"
#include "tests/sim/node/operator.h"
#include "tests/sim/node/transfers.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

// How far ahead a call of the file system is chosen: an append and its sync are two, the start of
// a log a few dozen.
constexpr std::uint64_t calls_ahead_max = 60;
constexpr std::uint64_t turns_ahead_max = 200;
// Mean time of a write on a slow disk, and at least so long it stays so.
constexpr Time slow_write_least = 30 * millisecond;
constexpr Time slow_write_most = 500 * millisecond;
constexpr Time slow_for = 8 * second;
// Less than what makes a link count as broken.
constexpr Time swing_delay_max = 600 * millisecond;

}  // namespace

Faults::Faults(World& world) : FaultSchedule(world), world_(world) {}

void Faults::inject(const Fault& fault, std::size_t node, std::size_t peer, Dice& dice) {
  Host& host = world_.host(node);
  switch (fault.family) {
    case Family::reset:
    case Family::corrupt:
    case Family::slow_link:
      return strike_pair(fault, node, peer);
    case Family::firewall:
      return firewall(draw_cut(world_.nodes(), node, dice), fault.duration);
    case Family::crash:
      return host.crash(dice.percent(50) ? contract::Crash::power : contract::Crash::process,
                        fault.duration);
    case Family::crash_many:
    case Family::crash_all:
      return crash_some(fault, dice);
    case Family::crash_in_turn:
      return host.crash_after(dice.log_uniform(1, turns_ahead_max), fault.duration);
    case Family::stop:
      return host.stop(fault.duration);
    case Family::pause:
      return host.pause(fault.duration);
    case Family::clock_jump: {
      const auto jump = static_cast<std::int64_t>(dice.log_uniform(1, 4'000'000'000));
      return host.set_clock(std::chrono::microseconds(dice.percent(50) ? jump : -jump));
    }
    case Family::kill_actor:
      return host.kill_actor(dice.next());
    case Family::add_member:
    case Family::promote:
    case Family::change_voters:
    case Family::remove_member:
    case Family::transfer:
    case Family::lose_disk:
    case Family::lose_log_end:
    case Family::foreign_disk:
    case Family::damage_state:
    case Family::take_snapshots:
      return world_.cluster_operator().act(fault.family, node, dice);
    case Family::swing:
      return swing(fault);
    case Family::hollow_majority:
      return hollow_majority(dice);
    case Family::joint_snapshot:
      return world_.laggard().need_joint_snapshot(fault.peer, dice);
    case Family::break_transfer:
      world_.transfers().arm(fault);
      if (dice.percent(50)) world_.laggard().need_snapshot(fault.peer, dice);
      return;
    case Family::crash_at_io:
    case Family::stall:
    case Family::slow_disk:
    case Family::full_disk:
    case Family::io_error:
      return strike_disk(fault, node);
    case Family::partition:
    case Family::link_hint:
    case Family::campaign:
      break;
  }
  ASPEN_UNREACHABLE();
}

void Faults::strike_pair(const Fault& fault, std::size_t node, std::size_t peer) {
  if (node == peer) return;
  Dice dice{Prng(fault.detail)};
  const std::string& from = world_.host(node).name();
  const std::string& to = world_.host(peer).name();
  if (fault.family == Family::reset) {
    world_.count(Site::link_reset);
    return world_.network().cut(from, to);
  }
  if (fault.family == Family::corrupt) {
    world_.count(Site::bytes_corrupted);
    return world_.network().corrupt_next(from, to);
  }
  const Time most = world_.plan().election_timeout * 2;
  world_.network().slow_down(from, to, to_duration(dice.log_uniform(millisecond, most)));
  world_.after(fault.duration, [this, from, to] {
    if (!over_) world_.network().slow_down(from, to, {});
  });
}

void Faults::strike_disk(const Fault& fault, std::size_t node) {
  Dice dice{Prng(fault.detail)};
  Host& host = world_.host(node);
  const std::uint64_t calls = dice.log_uniform(1, calls_ahead_max);
  if (fault.family == Family::crash_at_io) {
    if (dice.percent(30)) host.crash_at_io_again(static_cast<std::uint32_t>(dice.between(1, 3)));
    return host.crash_at_io(calls, fault.duration);
  }
  if (fault.family == Family::io_error) {
    return dice.percent(30) ? host.fail_read(fault.duration)
                            : host.fail_at_io(calls, fault.duration);
  }
  if (fault.family == Family::stall) return host.stall(fault.duration);
  if (fault.family == Family::slow_disk) return slow_disk(fault, host);
  ASPEN_ASSERT(fault.family == Family::full_disk);
  const std::uint64_t segment = world_.plan().disk.segment_bytes;
  host.fill(dice.percent(30) ? 0 : dice.below(4 * segment), fault.duration);
}

// Half of them so slow, and for so long, that a leader should hand over.
void Faults::slow_disk(const Fault& fault, Host& host) {
  Dice dice{Prng(fault.detail).split("slow")};
  if (dice.percent(50)) return host.slow_down(dice.log_uniform(2, 100), fault.duration);
  const Time latency = dice.log_uniform(slow_write_least, slow_write_most);
  host.slow_down(latency / world_.plan().disk.log_latency + 1, fault.duration + slow_for);
}

// The leadership goes to another node and comes back, while what one follower says to the leader
// is on its way.
void Faults::swing(const Fault& fault) {
  const auto leader = world_.leader();
  if (!leader || world_.nodes() < 3) return;
  Dice dice{Prng(fault.detail)};
  const std::size_t apart = 1 + dice.below(world_.nodes() - 1);
  const std::size_t slow = (*leader + apart) % world_.nodes();
  std::size_t other = (slow + 1) % world_.nodes();
  if (other == *leader) other = (other + 1) % world_.nodes();
  const std::string& from = world_.host(slow).name();
  const std::string& to = world_.host(*leader).name();
  const Time delay = dice.log_uniform(50 * millisecond, swing_delay_max);
  world_.network().slow_down(from, to, to_duration(delay));
  world_.after(3 * delay, [this, from, to] {
    if (!over_) world_.network().slow_down(from, to, {});
  });
  world_.after(delay, [this, other] {
    if (!over_) world_.cluster_operator().hand_over(other);
  });
  // It is not known how long that takes.
  for (std::uint64_t part = 1; part <= 4; ++part) {
    world_.after(delay + part * delay / 5, [this, leads = *leader] {
      if (!over_ && world_.leader() != leads) world_.cluster_operator().hand_over(leads);
    });
  }
}

// What a majority holds is nowhere but in its memory: all disks but the leader's stand still, then
// power fails there, and the leader stays away until the others have chosen another one. Whoever
// speaks ahead of its disk has taken part in losing what was acknowledged.
void Faults::hollow_majority(Dice& dice) {
  const auto leader = world_.leader();
  if (!leader || world_.nodes() < 3) return;
  const Time stall = dice.log_uniform(10 * millisecond, world_.plan().election_timeout);
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (i != *leader) world_.host(i).stall(2 * stall);
  }
  world_.after(stall, [this, leads = *leader] {
    if (over_) return;
    world_.count(Site::hollow_majority);
    for (std::size_t i = 0; i < world_.nodes(); ++i) {
      const bool led = i == leads;
      world_.host(i).crash(led ? contract::Crash::process : contract::Crash::power,
                           led ? 4 * world_.plan().election_max() : millisecond);
    }
  });
}

void Faults::crash_some(const Fault& fault, Dice& dice) {
  const bool all = fault.family == Family::crash_all;
  // A building loses power; or each dies of its own.
  const bool power = dice.percent(50);
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    const bool struck = all || dice.percent(50);
    const bool dark = all ? power : dice.percent(50);
    const Time down = fault.duration + dice.below(fault.duration + 1);
    if (!struck) continue;
    world_.host(i).crash(dark ? contract::Crash::power : contract::Crash::process, down);
  }
  if (all) world_.count(Site::crash_of_all);
}

// Live nodes look down to those whose dials are rejected. Where two firewalls overlap, the first to
// end opens the way.
void Faults::firewall(const Cut& cut, Time duration) {
  world_.count(Site::connections_rejected);
  for_each_link(cut, [this, duration](std::size_t i, std::size_t j) {
    const std::string& from = world_.host(i).name();
    const std::string& to = world_.host(j).name();
    world_.network().reject(from, to);
    world_.network().cut(from, to);
    world_.after(duration, [this, from, to] { world_.network().admit(from, to); });
  });
}

void Faults::heal() {
  world_.transfers().heal();
  world_.laggard().heal();
  FaultSchedule::heal();
  for (std::size_t from = 0; from < world_.nodes(); ++from) {
    for (std::size_t to = 0; to < world_.nodes(); ++to) {
      if (from == to) continue;
      world_.network().slow_down(world_.host(from).name(), world_.host(to).name(), {});
      world_.network().admit(world_.host(from).name(), world_.host(to).name());
    }
  }
}

}  // namespace aspen::sim::node
