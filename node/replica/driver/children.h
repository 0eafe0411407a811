// The actors that work for the RaftActor. One that ends takes the replica with it: all are rebuilt
// from disk together; but those that keep nothing between two messages are started again alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/base/limits.h"
#include "node/replica/driver/replica_ports.h"
#include "node/replica/protocols.h"

namespace aspen::replica {

struct Children {
  actor::Ref<LogOpenerProtocol> log_opener;
  actor::Ref<LogWriterProtocol> log_writer;
  actor::Ref<LogReaderProtocol> log_reader;
  std::vector<actor::Ref<ReaderProtocol>> readers;
  actor::Ref<ApplierProtocol> applier;
  actor::Ref<HistoryReaderProtocol> history;
  actor::Ref<WatchProtocol> watches;
  actor::Ref<SnapshotExporterProtocol> exporter;  // empty: no snapshots
  actor::Ref<SnapshotImporterProtocol> importer;
  actor::Ref<ScrubProtocol> scrub;
  actor::Ref<AuditorProtocol> auditor;
};

// What the children of a replica whose log is open are built on.
struct ChildrenParts {
  const ReplicaPorts& ports;
  const ReplicaOptions& options;
  const Identity& identity;
  const std::shared_ptr<LogStore>& log;
  std::uint64_t boot = 0;
  std::shared_ptr<DiskBudget> disk;
};
class RaftActor;
// Starts all but the LogOpener, as children of the actor that `context` is of.
void spawn(Children& children, actor::Context<RaftActor>& context, const ChildrenParts& parts);

[[nodiscard]] inline actor::ChildOptions child(const char* name, std::size_t worker,
                                               std::size_t mailbox = limits::replica_mailbox_max) {
  actor::ChildOptions options;
  options.name = name;
  options.restart = actor::Restart::permanent;
  options.restarts_max = 0;
  options.mailbox_capacity = mailbox;
  options.worker = worker;
  return options;
}

// One that reads or writes whole files and ranges in one go.
[[nodiscard]] inline actor::ChildOptions with_long_work(actor::ChildOptions options,
                                                        Duration work_max) {
  ASPEN_ASSERT(work_max > Duration::zero());
  options.hang_after = work_max;
  return options;
}

// One that keeps nothing between two messages: no leadership is lost for its restart.
[[nodiscard]] inline actor::ChildOptions child_alone(const char* name, std::size_t worker) {
  actor::ChildOptions options = child(name, worker);
  options.restarts_max = actor::ChildOptions{}.restarts_max;
  return options;
}

}  // namespace aspen::replica
