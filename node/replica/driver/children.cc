#include "node/replica/driver/children.h"

#include <functional>
#include <string>

#include "node/base/assert.h"
#include "node/replica/driver/raft_actor.h"
#include "node/replica/log/log_reader.h"
#include "node/replica/log/log_writer.h"
#include "node/replica/scrub/auditor.h"
#include "node/replica/scrub/scrub_actor.h"
#include "node/replica/snapshots/snapshot_exporter.h"
#include "node/replica/snapshots/snapshot_importer.h"
#include "node/replica/state/applier.h"
#include "node/replica/state/reader.h"
#include "node/replica/watches/watch_actor.h"

namespace aspen::replica {

namespace {

void spawn_snapshots(Children& children, RaftActor::Context& context, const ChildrenParts& parts) {
  const ReplicaPorts& ports = parts.ports;
  const ReplicaOptions& options = parts.options;
  if (ports.files == nullptr) return;
  ASPEN_ASSERT(!ports.snapshot_directory.empty());
  const std::size_t mailbox = actor::ChildOptions{}.mailbox_capacity;
  children.exporter = context.spawn<SnapshotExporter>(
      with_long_work(child("snapshot-exporter", options.snapshot_worker, mailbox),
                     options.long_work_max),
      SnapshotExporter::Parts{*ports.files, ports.snapshot_directory, ports.state, ports.peers,
                              context.self(), parts.boot, parts.identity.cluster,
                              parts.identity.self.id, options.snapshot_bytes_per_second, ports.log,
                              ports.telemetry, ports.clock, parts.disk});
  children.importer = context.spawn<SnapshotImporter>(
      with_long_work(child("snapshot-importer", options.snapshot_worker, mailbox),
                     options.long_work_max),
      SnapshotImporter::Parts{*ports.files, ports.snapshot_directory, ports.state, ports.peers,
                              context.self(), parts.boot, parts.identity.cluster,
                              parts.identity.self.id, parts.disk, ports.log, ports.telemetry,
                              ports.fatal});
}

}  // namespace

void spawn(Children& children, RaftActor::Context& context, const ChildrenParts& parts) {
  const ReplicaPorts& ports = parts.ports;
  const ReplicaOptions& options = parts.options;
  const Identity& identity = parts.identity;
  children.log_writer =
      context.spawn<LogWriter>(child("log-writer", options.log_worker),
                               LogWriter::Parts{parts.log, context.self(), parts.boot, ports.clock,
                                                ports.fatal, ports.telemetry});
  children.log_reader = context.spawn<LogReader>(
      with_long_work(child_alone("log-reader", options.log_read_worker), options.long_work_max),
      LogReader::Parts{parts.log, context.self(), parts.boot, ports.fatal});
  children.readers.clear();
  for (std::size_t i = 0; i < options.readers; ++i) {
    const std::string name = i == 0 ? "reader" : "reader-" + std::to_string(i + 1);
    const std::size_t worker = i == 0 ? options.read_worker : options.more_read_workers + i - 1;
    children.readers.push_back(context.spawn<Reader>(
        with_long_work(child_alone(name.c_str(), worker), options.long_work_max),
        Reader::Parts{ports.state, ports.clock, ports.telemetry, options.client_memory,
                      options.long_work_max / 2}));
  }
  children.history = context.spawn<HistoryReader>(
      with_long_work(child_alone("history-reader", options.log_read_worker), options.long_work_max),
      std::cref(ports.state));
  children.watches = context.spawn<WatchActor>(
      child_alone("watches", options.watch_worker),
      WatchActor::Parts{ports.state, children.history, ports.clock, ports.fatal, ports.telemetry,
                        identity.cluster, identity.self.id, options.watch, options.client_memory});
  children.applier = context.spawn<Applier>(
      with_long_work(child("applier", options.state_worker), options.long_work_max),
      Applier::Parts{parts.log, ports.state, context.self(), parts.boot, children.readers,
                     children.watches, ports.clock, ports.fatal, ports.telemetry, parts.disk,
                     identity.cluster, identity.self.id, options.recent_keys_bytes, ports.policy,
                     ports.memory->position});
  children.scrub = context.spawn<ScrubActor>(
      child_alone("scrub", options.read_worker),
      ScrubActor::Parts{context.self(), ports.state, ports.peers, ports.clock, ports.log,
                        ports.telemetry, identity.self.id, parts.boot});
  children.auditor = context.spawn<Auditor>(
      with_long_work(child_alone("auditor", options.snapshot_worker), options.long_work_max),
      Auditor::Parts{ports.state, ports.clock, ports.telemetry, ports.files,
                     ports.snapshot_directory});
  spawn_snapshots(children, context, parts);
}

}  // namespace aspen::replica
