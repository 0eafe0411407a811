// Applies committed entries to the key-value store, in order, and serves the reads that wait for
// them. Everything committed that is waiting becomes one batch; physical deletion behind the
// compaction floor and the pacing of flushes go on when nothing else is to do.
//
// Owner: the RaftActor, on a worker of its own. Bounds: replica_mailbox_max messages;
// apply_backlog_bytes_max of payloads and apply_backlog_entries_max entries, which the RaftActor
// keeps; requests_pending_max reads and physical_waits_max compactions. Whoever waits is answered
// at his deadline, even if the store refuses; only who waits for physical deletion, whose
// compaction has taken effect, hears when it is done. A store without room is tried again. Once
// the state is damaged it applies and reads nothing more, and only installs a snapshot.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/auth/policy_board.h"
#include "node/kv/store.h"
#include "node/port/clock.h"
#include "node/port/fatal.h"
#include "node/port/log_store.h"
#include "node/port/memory_budget.h"
#include "node/port/telemetry.h"
#include "node/replica/disk/disk_budget.h"
#include "node/replica/errors.h"
#include "node/replica/protocols.h"
#include "node/replica/state/applied_position.h"
#include "node/replica/state/compactions.h"
#include "node/replica/state/defragmenter.h"
#include "node/replica/state/flush_pace.h"
#include "node/replica/state/history_hold.h"
#include "node/replica/state/lease_metrics.h"
#include "node/replica/state/revocations.h"
#include "node/replica/state/role_metrics.h"
#include "node/replica/state/standby_metrics.h"

namespace aspen::replica {

class Applier final : public actor::Actor<Applier, ApplierProtocol> {
 public:
  using Context = actor::Context<Applier>;
  struct Parts {
    std::shared_ptr<LogStore> log;
    StateStore& state;
    actor::Ref<RaftProtocol> raft;
    std::uint64_t boot = 0;
    std::vector<actor::Ref<ReaderProtocol>> readers;
    actor::Ref<WatchProtocol> watches;
    const Clock& clock;
    Fatal& fatal;
    Telemetry& telemetry;
    std::shared_ptr<DiskBudget> disk;
    ClusterId cluster;
    NodeId self;
    std::size_t recent_keys_bytes = kv::RecentKeys::bytes_default;
    std::shared_ptr<auth::PolicyBoard> policy = std::make_shared<auth::PolicyBoard>();
    std::shared_ptr<AppliedPosition> position = std::make_shared<AppliedPosition>();
  };
  explicit Applier(Parts parts);

  Result<void> pre_start(Context& context) noexcept;
  void on(ApplyCommitted&& message, Context& context) noexcept;
  void on(ExecuteReads&& message, Context& context) noexcept;
  void on(ApplierTick&& message, Context& context) noexcept;
  void on(ApplyMore&& message, Context& context) noexcept;
  void on(CleanStep&& message, Context& context) noexcept;
  void on(TellWatches&& message, Context& context) noexcept;
  void on(InstallState&& message, Context& context) noexcept;
  void on(Defragment&& message, actor::Responder<Defragmented>&& responder,
          Context& context) noexcept;
  void on(DiscardState&& message, Context& context) noexcept;
  void batch_end(Context& context) noexcept;
  void post_stop(Context& context) noexcept;
  void describe(actor::Description& of) const;

 private:
  struct Told {
    kv::Revision revision = 0;
    kv::Revision compacted = 0;
    auth::PolicyPtr policy{};
    auth::Fencing fencing{};
    friend bool operator==(const Told&, const Told&) noexcept = default;
  };
  // To the RaftActor.
  struct Reported {
    Index applied;
    Index durable;
    Instant at;
    std::vector<kv::Alarm> alarms{};
  };

  [[nodiscard]] std::uint64_t backlog() const noexcept;
  void pace_ticks(Context& context) noexcept;
  void apply_backlog(Context& context) noexcept;
  [[nodiscard]] bool load_more() noexcept;
  [[nodiscard]] bool apply_once(Context& context) noexcept;
  void tell_watches(kv::History&& history) noexcept;
  void publish_policy() noexcept;
  void publish_position() noexcept;
  void answer(std::vector<kv::CommandResult>& results) noexcept;
  void answer_one(Waiting&& waiting, kv::CommandResult& result) noexcept;
  void answer_compactions() noexcept;
  void expire(Instant now) noexcept;
  void serve_reads(Context& context) noexcept;
  void serve_one(PendingRead&& read, const ExecuteReads& asked) noexcept;
  void delegate(PendingRead&& read, Term term) noexcept;
  [[nodiscard]] bool compaction_needs_flush() const noexcept;
  void maybe_flush(Context& context) noexcept;
  void report(Context& context) noexcept;
  void report_before_first_answer(Context& context) noexcept;
  void defragment(Context& context) noexcept;
  void schedule_clean(Context& context) noexcept;
  [[nodiscard]] ReplyHeader header(Term term) const noexcept;
  // False if the process ends.
  [[nodiscard]] bool install(const InstallState& message, StateInstalled& done) noexcept;
  void replace_damaged(const InstallState& message) noexcept;
  void skip_to_installed() noexcept;
  void tell_installed() noexcept;
  // True if the operation is to be tried again; otherwise the state is damaged or the process ends.
  [[nodiscard]] bool retry_later(const Error& error) noexcept;
  void stop_applying(const Error& for_reads = error_corrupt) noexcept;

  Parts parts_;
  Histogram& apply_seconds_;
  LeaseMetrics lease_metrics_;
  RoleMetrics role_metrics_;
  StandbyMetrics standby_metrics_;
  HistoryHold history_hold_;
  std::shared_ptr<MemoryBudget> untold_;  // changes in the WatchActor's mailbox
  auth::PolicyPtr published_;
  auth::Fencing published_fencing_;
  std::optional<kv::Store> store_;  // absent: the state was damaged at the start
  Index committed_;                 // may be applied up to here
  std::deque<Entry> entries_;       // contiguous, the next ones after what is applied, if loaded
  std::deque<Waiting> waiting_;     // ascending
  std::deque<ExecuteReads> reads_;  // in order of arrival
  std::size_t reads_waiting_ = 0;   // in reads_
  Compactions compactions_;
  Index compacted_at_;            // the end of the last batch with a compaction
  std::vector<ScanToken> scans_;  // one for each reader
  Term term_;
  FlushPace flush_pace_;
  Defragmenter defragmenter_;
  Revocations revocations_;
  bool answered_ = false;  // a write or a linearizable read
  Reported reported_;
  Index durable_;
  std::optional<StateSizes> sizes_;
  bool tells_ = false;  // somebody watches, or did
  Told told_;           // to the watches
  std::uint64_t lease_commands_ = 0;
  std::uint64_t ticks_ = 0;
  std::uint64_t busy_at_tick_ = 0;
  bool idle_ = false;  // ticks come rarely
  bool clean_scheduled_ = false;
  bool more_scheduled_ = false;
  bool stalled_ = false;  // the store has no room; until the next tick
  bool ended_ = false;
  bool damaged_ = false;                     // the reason why it has ended
  std::optional<StateInstalled> installed_;  // not taken by the RaftActor's mailbox yet
  actor::TimerHandle tick_;
};

}  // namespace aspen::replica
