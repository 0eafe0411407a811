// The messages of the SnapshotExporter and the SnapshotImporter.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/base/snapshot_progress.h"
#include "node/replica/disk/disk_policy.h"
#include "node/replica/messages/raft.h"
#include "node/storage/snapshot/message.h"

namespace aspen::replica {

class Checkpoint;

// What a peer says in a transfer; the RaftActor adds what it knows and hands it on.
struct SnapshotReceived {
  PeerId from;
  snapshot::Message message;
  Index applied = {};
  bool needed = true;  // the log cannot bring this node up to date
};
// To the RaftActor: how a transfer that it asked for has ended.
struct SnapshotEnded {
  static constexpr actor::Priority priority = actor::Priority::high;
  std::uint64_t boot = 0;
  PeerId to;
  raft::Epoch epoch;
  LogId id;
  raft::SnapshotResult result = raft::SnapshotResult::failed;
};
// To the RaftActor: a snapshot of a peer is whole, checked and durable in a directory.
struct SnapshotArrived {
  static constexpr actor::Priority priority = actor::Priority::high;
  std::uint64_t boot = 0;
  raft::SnapshotMeta meta;
  std::string directory;
};
// To the RaftActor: what a snapshot lacks on this disk, for people; empty: there is room.
struct SnapshotRoom {
  std::uint64_t boot = 0;
  std::string missing;
  std::uint64_t snapshot_bytes = 0;  // of the whole snapshot that does not fit
  LogId snapshot_id{};
};
// To the RaftActor; absent: no snapshot is being received.
struct SnapshotProgressed {
  std::uint64_t boot = 0;
  std::optional<SnapshotProgress> progress;
};
// To the RaftActor, of the Applier: the state is that of the snapshot, durable, or was beyond it.
struct StateInstalled {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  Result<void> result;
  Index applied;
  kv::Revision revision = 0;
  bool replaced_damaged = false;
};

// To the SnapshotExporter. Each with an epoch is the core's, and is answered with SnapshotEnded.
// One without is that of a damaged member, which repeats it.
struct SendSnapshot {
  PeerId to;
  raft::Epoch epoch;
  Index at_least;
  Term term;
};
// This node's state is damaged.
struct StopSending {};
// A snapshot for a client of this node. Possible errors: overloaded, no_space, io_error,
// failed_precondition (nothing was applied yet).
struct SnapshotTaken {
  ReplyHeader header;
  std::shared_ptr<const Checkpoint> checkpoint;
};
struct TakeSnapshot {
  using Reply = SnapshotTaken;
  static constexpr actor::Priority priority = actor::Priority::normal;
  Index at_least;
};
struct ExporterTick {};
struct DescribeMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// To both, again and again while the disk is short of space.
struct FreeDiskSpace {
  DropCheckpoints which = DropCheckpoints::idle;
};

// To the SnapshotImporter: the end of what SnapshotArrived began.
struct ArrivalSettled {
  Result<void> result;
};
struct ImporterTick {};
struct CheckMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};

using SnapshotExporterProtocol =
    actor::Protocol<SendSnapshot, StopSending, TakeSnapshot, SnapshotReceived, ExporterTick,
                    DescribeMore, FreeDiskSpace>;
using SnapshotImporterProtocol = actor::Protocol<SnapshotReceived, PeerLinkChanged, ArrivalSettled,
                                                 ImporterTick, CheckMore, FreeDiskSpace>;

}  // namespace aspen::replica
