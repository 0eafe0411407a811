#include "tests/sim/node/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "tests/contract/memory_state_store.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/small_disks.h"

namespace aspen::sim::node {

namespace {

constexpr std::size_t faults_of_family_max = 150;
constexpr std::uint64_t row_bytes = 150;  // of a version of a key, besides its value

constexpr auto fault_ranges = std::to_array<FaultRange>({
    {Family::reset, second / 5, 10 * second},
    {Family::corrupt, second / 2, 20 * second},
    {Family::slow_link, second, 20 * second, 100 * millisecond, 10 * second},
    {Family::partition, second / 2, 20 * second, 20 * millisecond, 10 * second},
    {Family::crash, second / 2, 20 * second, millisecond, 5 * second},
    {Family::crash_many, 2 * second, 30 * second, millisecond, 5 * second},
    {Family::crash_all, 3 * second, 30 * second, millisecond, 3 * second},
    {Family::crash_at_io, second / 2, 15 * second, millisecond, 3 * second},
    {Family::crash_in_turn, second / 2, 15 * second, millisecond, 3 * second},
    {Family::stop, 2 * second, 30 * second, millisecond, 5 * second},
    {Family::stall, second / 2, 15 * second, 10 * millisecond, 60 * second},
    {Family::slow_disk, second, 20 * second, 100 * millisecond, 20 * second},
    {Family::full_disk, 2 * second, 30 * second, 100 * millisecond, 10 * second},
    {Family::io_error, second, 20 * second, millisecond, 2 * second},
    {Family::pause, second / 2, 15 * second, 50 * millisecond, 10 * second},
    {Family::clock_jump, second / 2, 15 * second},
    {Family::kill_actor, second / 2, 20 * second},
    {Family::add_member, second, 20 * second},
    {Family::promote, second, 10 * second},
    {Family::change_voters, second, 20 * second},
    {Family::remove_member, 2 * second, 30 * second},
    {Family::transfer, second / 2, 20 * second},
    {Family::lose_disk, 3 * second, 30 * second},
    {Family::lose_log_end, 3 * second, 30 * second},
    {Family::break_transfer, second / 2, 10 * second, 20 * millisecond, 5 * second},
    {Family::take_snapshots, second / 2, 10 * second},
    {Family::swing, second, 10 * second},
    {Family::joint_snapshot, 2 * second, 10 * second, 300 * millisecond, 8 * second},
    {Family::hollow_majority, 3 * second, 30 * second},
    {Family::foreign_disk, 3 * second, 30 * second},
    {Family::damage_state, 2 * second, 30 * second},
    {Family::firewall, second, 20 * second, 20 * millisecond, 5 * second},
});

// What clients may write while there are faults, as it stands in a state.
std::uint64_t written_bytes(const Plan& plan) {
  const WorkloadPlan& w = plan.workload;
  const std::uint64_t operations = w.clients * plan.horizon / w.think;
  return operations * (100 - w.read_percent) / 100 * (w.payload_bytes + row_bytes);
}

void draw_swarm(Plan& plan, const Prng& root) {
  Dice shape(root.split("shape"));
  constexpr std::array<std::uint8_t, 10> sizes{1, 2, 3, 3, 3, 3, 3, 4, 5, 5};
  plan.nodes = sizes[shape.below(sizes.size())];
  if (shape.percent(60))
    plan.spares = shape.between(1, std::min<std::size_t>(3, nodes_max - plan.nodes));
  plan.faults_from_start = shape.percent(20);
  plan.election_timeout = shape.log_uniform(150, 2000) * millisecond;
  plan.heartbeat = std::max(20 * millisecond, plan.election_timeout / shape.between(4, 12));
  plan.one_outside = plan.nodes >= 3 && shape.percent(40);
  Dice network(root.split("plan.network"));
  plan.network.delay_least = network.log_uniform(10, 500);
  plan.network.delay_most =
      plan.network.delay_least + network.log_uniform(10, plan.election_timeout / 50);
  plan.network.split_one_in = network.log_uniform(2, 64);
  plan.workload = draw_workload(root);
  plan.workload.client_delay = network.log_uniform(20, 5 * millisecond);
  Dice disk(root.split("plan.disk"));
  plan.disk.log_latency = disk.log_uniform(20, plan.election_timeout / 30);
  plan.disk.state_latency = disk.log_uniform(5, 5 * millisecond);
  plan.disk.read_latency = disk.log_uniform(10, 20 * millisecond);
  if (disk.percent(60)) plan.disk.flush_every = disk.log_uniform(20 * millisecond, 10 * second);
  Dice checkpoint(root.split("plan.checkpoint"));
  plan.disk.checkpoint_file_bytes = checkpoint.log_uniform(256, 64 * 1024);
  Dice room(root.split("plan.room"));
  if (room.percent(50)) plan.disk.long_logs = static_cast<std::uint32_t>(room.next());
  if (room.percent(20)) plan.disk.uncommitted_bytes_max = room.log_uniform(100, 20'000);
  // So many chunks in a second, as long as a state may get.
  if (checkpoint.percent(70)) {
    plan.disk.snapshot_bytes_per_second =
        checkpoint.log_uniform(8, 100) *
        std::max(plan.disk.checkpoint_file_bytes,
                 written_bytes(plan) / contract::checkpoint_files_max);
  }
  // A short log makes for members that need a snapshot.
  const std::uint64_t least_kib = plan.workload.payload_bytes > 500 ? 64 : 16;
  plan.disk.segment_bytes = disk.log_uniform(least_kib, disk.percent(70) ? 64 : 1024) * 1024;
  plan.disk.log_bytes_max = disk.percent(60) ? 1024 : plan.disk.segment_bytes * disk.between(1, 8);
  plan.draw_faults(root, fault_ranges, faults_of_family_max);
}

}  // namespace

Plan::Plan(const RunOptions& options) : sim::Plan(options) {
  workload.client_delay = 200;
  if (profile == Profile::calm) return;
  const Prng root = Prng(options.seed).split("plan");
  (profile == Profile::disk ? draw_small_disks : draw_swarm)(*this, root);
}

std::string describe(const Plan& plan) {
  const NetworkPlan& n = plan.network;
  const DiskPlan& d = plan.disk;
  return plan.describe(fmt::format(
      "  faults    from {}{}\n"
      "  raft      heartbeat {} us, proposals {} B\n"
      "  network   delay {} to {} us, 1 piece in {} is split\n"
      "  disk      log {} us, state {} us, reads {} us, flush every {} us, segments {} B\n"
      "  snapshots files of {} B, {} B/s; logs of {} B, long ones {:b}\n",
      plan.faults_from_start ? "the start" : "the first leader",
      plan.one_outside ? ", one node stays broken" : "", plan.heartbeat, d.uncommitted_bytes_max,
      n.delay_least, n.delay_most, n.split_one_in, d.log_latency, d.state_latency, d.read_latency,
      d.flush_every, d.segment_bytes, d.checkpoint_file_bytes, d.snapshot_bytes_per_second,
      d.log_bytes_max, d.long_logs & 0x7fU));
}

}  // namespace aspen::sim::node
