// Takes snapshots from peers: pulls their chunks into a directory of its own, checks them, and
// hands the whole to the RaftActor, which has it installed and the log go on behind it. Only when
// that is durable the sender is told (rule P8).
// What has arrived survives a restart of this process. If the disk keeps failing, the process ends.
//
// Owner: the RaftActor, on a worker that the disk may block. Bounds: those of SnapshotReceiver; one
// snapshot at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/base/snapshot_progress.h"
#include "node/port/fatal.h"
#include "node/port/file_system.h"
#include "node/port/log.h"
#include "node/port/state_store.h"
#include "node/port/telemetry.h"
#include "node/replica/disk/disk_budget.h"
#include "node/replica/peers.h"
#include "node/replica/protocols.h"
#include "node/replica/snapshots/import_failures.h"
#include "node/replica/snapshots/snapshot_metrics.h"
#include "node/storage/snapshot/part_directory.h"
#include "node/storage/snapshot/receiver.h"

namespace aspen::replica {

class SnapshotImporter final : public actor::Actor<SnapshotImporter, SnapshotImporterProtocol> {
 public:
  using Context = actor::Context<SnapshotImporter>;
  struct Parts {
    FileSystem& files;
    std::string root;  // on the state's file system
    StateStore& state;
    Peers& peers;
    actor::Ref<RaftProtocol> raft;
    std::uint64_t boot = 0;
    ClusterId cluster;
    NodeId self;
    std::shared_ptr<DiskBudget> disk;
    LogSink& log;
    Telemetry& telemetry;
    Fatal& fatal;
  };
  explicit SnapshotImporter(Parts parts);

  Result<void> pre_start(Context& context) noexcept;
  void batch_end(Context& context) noexcept;
  void on(SnapshotReceived&& message, Context& context) noexcept;
  void on(PeerLinkChanged&& message, Context& context) noexcept;
  void on(ArrivalSettled&& message, Context& context) noexcept;
  void on(FreeDiskSpace&& message, Context& context) noexcept;
  void on(ImporterTick&& message, Context& context) noexcept;
  void on(CheckMore&& message, Context& context) noexcept;

 private:
  // Reads what is there, chunk by chunk, for OpenPart or for FinishPart.
  struct Checking {
    enum class For : std::uint8_t { opening, finishing } purpose = For::opening;
    std::vector<bool> there;
    std::size_t next = 0;
  };

  void work(Instant now);
  void perform(Instant now, const snapshot::OpenPart& work);
  void perform(Instant now, const snapshot::KeepManifest& work);
  void perform(Instant now, const snapshot::WriteChunk& work);
  void perform(Instant now, const snapshot::FinishPart& work);
  void perform(Instant now, const snapshot::InstallPart& work);
  void loaded(Instant now, const Result<bool>& found);
  // `missing_bytes` more are to be written: whether there is room for them.
  [[nodiscard]] bool has_room(std::uint64_t missing_bytes);
  void note_room(std::string missing);
  void count_failure(Instant now, const Error& error);
  void check(Checking::For purpose);
  void checked(Instant now);
  [[nodiscard]] Result<void> check_content();
  void finished(Instant now, const Result<void>& result);
  [[nodiscard]] Result<SnapshotArrived> arrival() const;
  [[nodiscard]] Result<void> keep_disputed_state();
  // False if the RaftActor's mailbox is full.
  [[nodiscard]] bool report_progress(Instant now);
  void schedule(Context& context);

  Parts parts_;
  SnapshotMetrics metrics_;
  snapshot::SnapshotReceiver receiver_;
  std::deque<snapshot::ReceiverWork> work_;
  std::unique_ptr<snapshot::PartDirectory> part_;
  std::optional<Checking> checking_;
  bool arrived_ = false;              // the RaftActor has it
  Instant begun_;                     // at the offer
  std::optional<Instant> active_at_;  // absent: no partial snapshot is left
  bool check_on_way_ = false;         // a CheckMore
  std::string no_room_;               // as it was said last
  std::optional<SnapshotProgress> reported_;
  ImportFailures failures_;
  std::uint64_t missing_bytes_ = UINT64_MAX;  // of the snapshot that was opened last
  actor::TimerHandle timer_;
};

}  // namespace aspen::replica
