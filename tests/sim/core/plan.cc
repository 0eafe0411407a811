#include "tests/sim/core/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "node/base/assert.h"
#include "tests/sim/dice.h"

namespace aspen::sim::core {

namespace {

constexpr auto fault_ranges = std::to_array<FaultRange>({
    {Family::crash, second / 4, 30 * second, millisecond, 5 * second},
    {Family::crash_many, 2 * second, 60 * second, millisecond, 5 * second},
    {Family::crash_all, 3 * second, 60 * second, millisecond, second},
    {Family::crash_in_turn, second / 4, 30 * second, millisecond, 2 * second},
    {Family::pause, second, 30 * second, 100 * millisecond, 10 * second},
    {Family::partition, second / 3, 30 * second, 100 * millisecond, 10 * second},
    {Family::stall, second / 2, 30 * second, 10 * millisecond, 5 * second},
    {Family::slow_disk, 2 * second, 30 * second, 100 * millisecond, 20 * second},
    {Family::io_error, second, 30 * second, millisecond, 2 * second},
    {Family::link_hint, second / 10, 10 * second},
    {Family::campaign, second / 2, 30 * second},
    {Family::transfer, second / 2, 30 * second},
});
// A member that has lost data is replaced by a change of the membership.
constexpr auto membership_ranges = std::to_array<FaultRange>({
    {Family::change_voters, second / 5, 10 * second},
    {Family::lose_disk, 3 * second, 30 * second, 100 * millisecond, 5 * second},
    {Family::lose_log_end, 3 * second, 30 * second, 100 * millisecond, 5 * second},
});

raft::Tuning draw_tuning(Dice& dice) {
  raft::Tuning t;
  t.election_ticks_min = static_cast<std::uint32_t>(dice.log_uniform(10, 100));
  t.heartbeat_ticks =
      static_cast<std::uint32_t>(dice.between(1, std::max(1U, t.election_ticks_min / 5)));
  t.purge_entries = dice.log_uniform(1, 1000);
  t.read_rounds = static_cast<std::uint32_t>(dice.log_uniform(1, 16));
  if (dice.percent(50)) t.keep_entries = dice.log_uniform(1, 2000);
  t.promotion_lag = dice.log_uniform(1, 1000);
  if (dice.percent(50)) return t;
  if (dice.percent(50)) t.append_bytes = dice.log_uniform(64, t.append_bytes);
  if (dice.percent(50)) t.window_bytes = dice.log_uniform(t.append_bytes, t.window_bytes);
  if (dice.percent(50)) t.window_appends = static_cast<std::uint32_t>(dice.log_uniform(1, 16));
  if (dice.percent(50)) t.uncommitted_bytes = dice.log_uniform(256, t.uncommitted_bytes);
  if (dice.percent(50)) t.tail_bytes = dice.percent(30) ? 0 : dice.log_uniform(64, t.tail_bytes);
  // Less than one entry.
  for (std::uint64_t* limit : {&t.append_bytes, &t.window_bytes, &t.uncommitted_bytes}) {
    if (dice.percent(5)) *limit = dice.between(1, 20);
  }
  return t;
}

// Messages take far less than an election timeout while nothing is broken; else nobody could lead.
NetworkPlan draw_network(Dice& dice, Time election_min) {
  NetworkPlan n;
  n.delay_least = dice.log_uniform(10, 500);
  n.delay_mean = dice.log_uniform(20, election_min / 50);
  if (dice.percent(50)) n.loss_ppm = static_cast<std::uint32_t>(dice.log_uniform(1000, 300'000));
  if (dice.percent(50)) {
    n.duplicate_ppm = static_cast<std::uint32_t>(dice.log_uniform(1000, 500'000));
  }
  if (dice.percent(50)) {
    n.tail_ppm = static_cast<std::uint32_t>(dice.log_uniform(100, 50'000));
    n.tail = dice.log_uniform(10 * millisecond, 5 * second);
  }
  if (dice.percent(30)) n.skew = static_cast<std::uint32_t>(dice.between(2, 10));
  n.ordered = dice.percent(50);
  n.encoded = dice.percent(25);
  return n;
}

DiskPlan draw_disk(Dice& dice, Time election_min) {
  DiskPlan d;
  d.latency = dice.log_uniform(20, election_min / 30);
  d.merged = dice.percent(75);
  d.torn_percent = dice.percent(50) ? static_cast<std::uint32_t>(dice.between(10, 100)) : 0;
  return d;
}

DriverPlan draw_driver(Dice& dice, Time election_min) {
  DriverPlan d;
  d.turn = dice.percent(50) ? 0 : dice.log_uniform(5, 2 * millisecond);
  d.apply = dice.log_uniform(10, 20 * millisecond);
  d.state_every = dice.log_uniform(20 * millisecond, 20 * second);
  if (dice.percent(30)) d.completion_late = dice.log_uniform(100, election_min / 10);
  if (dice.percent(30)) {
    d.durable_twice_ppm = static_cast<std::uint32_t>(dice.log_uniform(1000, 300'000));
  }
  if (dice.percent(30)) {
    d.append_late_ppm = static_cast<std::uint32_t>(dice.log_uniform(1000, 300'000));
  }
  if (dice.percent(30)) d.append_short_ppm = 500'000;
  if (dice.percent(40)) {
    d.tick_skew_ppm = static_cast<std::uint32_t>(dice.percent(50) ? dice.log_uniform(100, 100'000)
                                                                  : dice.between(200'000, 600'000));
  }
  d.purge_percent = static_cast<std::uint32_t>(dice.percent(30) ? 0 : dice.log_uniform(5, 100));
  return d;
}

// The node that executed Init owns the configuration alone at first, so it must survive the start.
void draw_swarm(Plan& plan, const Prng& root) {
  Dice shape(root.split("shape"));
  constexpr std::array<std::uint8_t, 10> sizes{1, 2, 3, 3, 3, 3, 4, 5, 5, 7};
  plan.nodes = sizes[shape.below(sizes.size())];
  plan.initialised_by_one = shape.percent(30);
  Dice tuning(root.split("tuning"));
  plan.tuning = draw_tuning(tuning);
  ASPEN_ASSERT(plan.tuning.validate().has_value());
  const Time election_min = plan.election_timeout = plan.tuning.election_ticks_min * tick_period;
  Dice network(root.split("plan.network"));
  plan.network = draw_network(network, election_min);
  Dice disk(root.split("plan.disk"));
  plan.disk = draw_disk(disk, election_min);
  Dice driver(root.split("plan.driver"));
  plan.driver = draw_driver(driver, election_min);
  plan.workload = draw_workload(root);
  plan.workload.think *= 2;  // runs are twice as long as those of whole nodes
  if (shape.percent(25)) plan.burst = shape.log_uniform(1, 16);
  Dice snapshots(root.split("plan.snapshots"));
  plan.snapshots.transfer = snapshots.log_uniform(millisecond, 3 * second);
  if (snapshots.percent(50)) {
    plan.snapshots.fail_percent = static_cast<std::uint32_t>(snapshots.between(1, 50));
  }
  if (snapshots.percent(30)) plan.snapshots.permit_percent = 20;
  if (plan.enables(Family::change_voters, root)) {
    plan.nodes = std::min(plan.nodes, nodes_max - 1);
    plan.spares = std::min(nodes_max - plan.nodes, shape.between(1, 3));
    plan.draw_faults(root, membership_ranges, SIZE_MAX);
  }
  plan.draw_faults(root, fault_ranges, SIZE_MAX);
  // A leader that is cut off grows a log that conflicts with its successor's.
  for (Fault& fault : plan.faults) {
    if (fault.family == Family::partition) fault.node = the_leader;
  }
}

}  // namespace

Plan::Plan(const RunOptions& options) : sim::Plan(options) {
  election_timeout = tuning.election_ticks_min * tick_period;
  if (profile != Profile::calm) draw_swarm(*this, Prng(options.seed).split("plan"));
  workload.registers_only = true;
}

std::string describe(const Plan& plan) {
  const raft::Tuning& t = plan.tuning;
  const SnapshotPlan& s = plan.snapshots;
  const NetworkPlan& n = plan.network;
  const DriverPlan& d = plan.driver;
  return plan.describe(
      fmt::format(
          "  tuning    heartbeat {} ticks, append {} B, window {} B / {}, uncommitted {} B, "
          "tail {} B, purge by {}, keep {}, promote at {}\n",
          t.heartbeat_ticks, t.append_bytes, t.window_bytes, t.window_appends, t.uncommitted_bytes,
          t.tail_bytes, t.purge_entries, t.keep_entries, t.promotion_lag) +
      fmt::format("  snapshots take {} us, fail {} %, permit {} %\n", s.transfer, s.fail_percent,
                  s.permit_percent) +
      fmt::format("  network   delay {} + {} us, loss {} ppm, twice {} ppm, tail {} ppm to {} us, "
                  "skew {}, {}{}\n",
                  n.delay_least, n.delay_mean, n.loss_ppm, n.duplicate_ppm, n.tail_ppm, n.tail,
                  n.skew, n.ordered ? "ordered" : "unordered", n.encoded ? ", encoded" : "") +
      fmt::format("  disk      {} us, {}, torn {} %\n", plan.disk.latency,
                  plan.disk.merged ? "merged" : "one by one", plan.disk.torn_percent) +
      fmt::format("  driver    turn {} us, apply {} us, state every {} us, completion + {} us, "
                  "durable twice {} ppm, append late {} ppm, short {} ppm, clock skew {} ppm, "
                  "purge {} %, bursts {}{}\n",
                  d.turn, d.apply, d.state_every, d.completion_late, d.durable_twice_ppm,
                  d.append_late_ppm, d.append_short_ppm, d.tick_skew_ppm, d.purge_percent,
                  plan.burst, plan.initialised_by_one ? ", initialised by one" : ""));
}

}  // namespace aspen::sim::core
