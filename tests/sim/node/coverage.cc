#include "tests/sim/node/coverage.h"

namespace aspen::sim::node {

namespace {

constexpr std::array<const char*, sites> site_names{
    "write acknowledged",
    "write through a follower",
    "write refused",
    "write retried",
    "write unknown, applied",
    "write unknown, lost",
    "swap failed",
    "pair written",
    "key deleted",
    "read at a follower",
    "read local",
    "read local, stale",
    "read at a revision",
    "read compacted",
    "compacted",
    "answer late",
    "refused: no leader",
    "refused: overloaded",
    "refused: no space",
    "refused: stopping",
    "refused: stale",
    "leader elected",
    "leader crashed",
    "crash in Init",
    "crash of all",
    "crash by power",
    "hollow majority",
    "crash at io",
    "crash in turn",
    "crash, state lost",
    "crash while recovering",
    "crash of recovery",
    "stopped in order",
    "ended by io error",
    "ended by full disk",
    "ended by supervision",
    "replica restarted",
    "log purged",
    "actor killed",
    "paused",
    "partitioned",
    "link reset",
    "connections rejected",
    "bytes corrupted",
    "disk full and back",
    "disk full at start",
    "disk stalled",
    "one outside at the end",
    "member added",
    "member promoted",
    "voters changed",
    "member removed",
    "member replaced",
    "leadership transferred",
    "disk lost",
    "foreign disk",
    "change refused",
    "change unknown",
    "change with old expect",
    "joint configuration",
    "node sealed",
    "removed moved aside",
    "snapshot sent",
    "snapshot installed",
    "snapshot overtaken",
    "snapshot of many chunks",
    "snapshot struck",
    "snapshot resumed",
    "  after a break",
    "  after a restart",
    "  by another sender",
    "snapshot for a client",
    "end of a log lost",
    "snapshot in joint",
    "slow disk handed over",
    "tenant served",
    "tenant refused",
    "lease held",
    "lease renewed",
    "lease ended",
    "lease not renewed",
    "state damaged",
    "state repaired",
    "no sound member",
    "full leader replaced",
    "state replaced for space",
    "majority full",
    "filled by other files",
};

}  // namespace

const char* to_string(Site site) {
  return site_names[static_cast<std::size_t>(site)];
}

void Counters::add(const Counters& other) {
  simulated_us += other.simulated_us;
  healthy_us += other.healthy_us;
  faults += other.faults;
  boots += other.boots;
  changes += other.changes;
  writes_done += other.writes_done;
  reads_done += other.reads_done;
  refused += other.refused;
  unknown += other.unknown;
  bytes += other.bytes;
  disk_operations += other.disk_operations;
  wgl_steps += other.wgl_steps;
  wgl_undecided += other.wgl_undecided;
  for (std::size_t i = 0; i < sites; ++i) coverage.hits[i] += other.coverage.hits[i];
}

}  // namespace aspen::sim::node
