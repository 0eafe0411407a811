#include "tests/sim/core/faults.h"

#include "node/base/assert.h"
#include "tests/sim/core/operator.h"
#include "tests/sim/core/replica.h"

namespace aspen::sim::core {

Faults::Faults(World& world) : FaultSchedule(world), world_(world), hints_(world.stream("hints")) {}

void Faults::inject(const Fault& fault, std::size_t node, std::size_t peer, Dice& dice) {
  const Family family = fault.family;
  Replica& replica = world_.replica(node);
  if (family == Family::crash) return crash(node, fault.duration);
  if (family == Family::crash_many || family == Family::crash_all) {
    for (std::size_t i = 0; i < world_.nodes(); ++i) {
      if (family == Family::crash_all || dice.percent(50)) crash(i, dice.below(2 * fault.duration));
    }
    return;
  }
  if (family == Family::crash_in_turn) {
    return replica.arm(static_cast<CrashPoint>(1 + dice.below(crash_points)), fault.duration);
  }
  if (family == Family::pause) return replica.pause(fault.duration);
  if (family == Family::campaign) return replica.tell(raft::Campaign{});
  if (family == Family::change_voters) return world_.operators().change_membership();
  if (family == Family::transfer) return world_.operators().transfer();
  if (family != Family::link_hint) return strike_disk(fault, node, dice);
  if (peer == node) return;
  world_.count(Site::wrong_hint);
  if (dice.percent(30)) world_.report_down(peer, node, 0);
  replica.link(peer, dice.percent(50));
}

void Faults::strike_disk(const Fault& fault, std::size_t node, Dice& dice) {
  const Family family = fault.family;
  Replica& replica = world_.replica(node);
  if (family == Family::lose_disk) return world_.operators().lose_disk(node, fault.duration);
  if (family == Family::lose_log_end)
    return world_.operators().lose_end_of_log(node, fault.duration);
  if (family == Family::io_error) return replica.fail_sync(fault.duration);
  world_.count(Site::disk_stalled_or_slow);
  if (family == Family::stall) return replica.disk().stall(world_.now() + fault.duration);
  ASPEN_ASSERT(family == Family::slow_disk);
  replica.disk().slow_down(dice.log_uniform(2, 100));
  world_.after(fault.duration, [&replica] { replica.disk().slow_down(1); });
}

void Faults::crash(std::size_t node, Time down) {
  Replica& replica = world_.replica(node);
  if (!replica.up()) return;
  replica.crash();
  replica.restart_after(down);
  // The process died and its machine refuses connections; or the machine died, and is silent.
  const bool refuses = hints_.percent(50);
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    if (i != node && hints_.percent(50)) world_.replica(i).link(node, false);
    if (i != node && refuses) refuse(i, node);
  }
}

void Faults::refuse(std::size_t dialler, std::size_t peer) {
  world_.report_down(dialler, peer, hints_.log_uniform(1, world_.plan().election_max() / 4));
}

// The transport may notice a cut, at either end. Some cuts are firewalls that reject connections,
// which makes live nodes look down.
void Faults::partition_changed(const Cut& cut, bool closed) {
  const bool rejects = closed && hints_.percent(30);
  for_each_link(cut, [&](std::size_t from, std::size_t to) {
    if (hints_.percent(40)) world_.replica(from).link(to, !closed);
    if (hints_.percent(40)) world_.replica(to).link(from, !closed);
    if (rejects) refuse(from, to);
  });
}

}  // namespace aspen::sim::core
