// Drives the consensus core of this node's replica. A turn drains its mailbox by priority (disk
// completions, Raft traffic, reads, proposals), steps the core for each message, and flushes it
// once: one log append, one message stream per peer, one commit range. It never waits: what waits
// is a slot in a bounded table with a deadline.
//
// It is the driver alone. What the replica does besides belongs to objects that know no actors:
// requests/ takes what clients ask for to the leader, members/ looks after the nodes around this
// one, disk/ and state/ judge disk and data. A handler says to which of them a message goes. There
// are more than twenty handlers because so many things happen to a replica, each with a priority of
// its own, and more than 25 members because each is one of those objects or a child.
//
// Owner: the replica's supervisor. A restart rebuilds everything from disk, under the same ref.
// Bounds: those of its objects; replica_mailbox_max messages.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/replica/disk/disk_budget.h"
#include "node/replica/disk/quorum_space.h"
#include "node/replica/driver/children.h"
#include "node/replica/driver/coalescer.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/driver/parked.h"
#include "node/replica/driver/replica_ports.h"
#include "node/replica/driver/serving.h"
#include "node/replica/log/log_lag.h"
#include "node/replica/log/log_reads.h"
#include "node/replica/members/control_service.h"
#include "node/replica/members/hand_overs.h"
#include "node/replica/members/leader_search.h"
#include "node/replica/members/place.h"
#include "node/replica/members/placement.h"
#include "node/replica/members/roster.h"
#include "node/replica/protocols.h"
#include "node/replica/repair/repair.h"
#include "node/replica/requests/admission.h"
#include "node/replica/requests/control_requests.h"
#include "node/replica/requests/proposals.h"
#include "node/replica/requests/reads.h"
#include "node/replica/requests/renewals.h"
#include "node/replica/snapshots/installation.h"
#include "node/replica/snapshots/log_retention.h"
#include "node/replica/state/commit_feed.h"
#include "node/replica/state/lease_clock.h"
#include "node/replica/state/quota.h"

namespace aspen::replica {

class RaftActor final : public actor::Actor<RaftActor, RaftProtocol> {
 public:
  using Context = actor::Context<RaftActor>;

  RaftActor(const ReplicaPorts& ports, const ReplicaOptions& options);
  ~RaftActor();

  Result<void> pre_start(Context& context) noexcept;
  void post_stop(Context& context) noexcept;
  void batch_end(Context& context) noexcept;
  void describe(actor::Description& of) const;

  // Requests of clients, and what other nodes send and answer on their behalf.
  void on(Propose&& message, CommandResponder&& responder, Context& context) noexcept;
  void on(Read&& message, ReadResponder&& responder, Context& context) noexcept;
  void on(LocalRead&& message, ReadResponder&& responder, Context& context) noexcept;
  void on(RenewLease&& message, Renewals::Responder&& responder, Context& context) noexcept;
  void on(Control&& message, actor::Responder<ControlAnswer>&& responder,
          Context& context) noexcept;
  void on(HandOver&& message, actor::Responder<HandedOver>&& responder, Context& context) noexcept;
  void on(OpenWatches&& message, actor::Responder<WatchesOpened>&& responder,
          Context& context) noexcept;
  void on(GetView&& message, actor::Responder<ReplicaView>&& responder, Context& context) noexcept;
  void on(Defragment&& message, actor::Responder<Defragmented>&& responder,
          Context& context) noexcept;
  void on(ForwardReceived&& message, Context& context) noexcept;
  void on(ForwardRefused&& message, Context& context) noexcept;
  void on(RenewalRelayed&& message, Context& context) noexcept;
  void on(ControlReceived&& message, Context& context) noexcept;
  void on(ControlAnswered&& message, Context& context) noexcept;

  // The other members.
  void on(PeerMessage&& message, Context& context) noexcept;
  void on(PeerLinkChanged&& message, Context& context) noexcept;
  void on(SpaceReported&& message, Context& context) noexcept;
  void on(Introduced&& message, Context& context) noexcept;
  void on(UsersAnnounced&& message, Context& context) noexcept;
  void on(IdentityDoubted&& message, Context& context) noexcept;
  void on(MembershipDoubted&& message, Context& context) noexcept;
  void on(AddressProbed&& message, Context& context) noexcept;
  void on(MemberFound&& message, Context& context) noexcept;
  void on(MemberPlaced&& message, Context& context) noexcept;
  void on(DigestReceived&& message, Context& context) noexcept;

  // Log and state.
  void on(Initialised&& message, Context& context) noexcept;
  void on(OpenAgain&& message, Context& context) noexcept;
  void on(LogDone&& message, Context& context) noexcept;
  void on(LogStalled&& message, Context& context) noexcept;
  void on(LogRead&& message, Context& context) noexcept;
  void on(AppliedUpTo&& message, Context& context) noexcept;
  void on(RaftTick&& message, Context& context) noexcept;
  void on(BatchDue&& message, Context& context) noexcept;

  // Snapshots.
  void on(TakeSnapshot&& message, actor::Responder<SnapshotTaken>&& responder,
          Context& context) noexcept;
  void on(SnapshotReceived&& message, Context& context) noexcept;
  void on(SnapshotEnded&& message, Context& context) noexcept;
  void on(SnapshotArrived&& message, Context& context) noexcept;
  void on(SnapshotRoom&& message, Context& context) noexcept;
  void on(SnapshotProgressed&& message, Context& context) noexcept;
  void on(StateInstalled&& message, Context& context) noexcept;

 private:
  static constexpr std::uint64_t ticks_per_publication = 10;

  struct Gauges;
  // While the log is being opened.
  struct Opening {
    bool campaign = false;        // once it is open: this node executed Init
    bool waits_for_room = false;  // for the log
    std::uint32_t held = 0;       // refused because the log before was not released
    actor::TimerHandle again;
  };

  // Something of the leader that this follower had no space for.
  struct Stall {
    Term term;
    Instant until;  // unless it happens again
    bool puts = false;
  };

  // ---- raft_actor_boot.cc
  // The log is opened elsewhere; meanwhile requests wait in their tables.
  void boot(Context& context) noexcept;
  void open_log(Context& context) noexcept;
  void open_when_released(Context& context) noexcept;
  void on_opened(Result<OpenedLog>&& opened, Context& context) noexcept;
  void start(Context& context) noexcept;
  // Who is at the address of a member, or of one that is to be added (`sequence`: the request).
  void probe(const Member& member) noexcept;
  void probe(std::uint64_t sequence, const std::string& address, Duration within) noexcept;
  void assign(const Member& member, const wire::Assign& place) noexcept;

  // ---- raft_actor_requests.cc
  void update_serving() noexcept;
  // As far as this member knows. Precondition: the log is open.
  [[nodiscard]] Index committed() const noexcept;
  void check_log_lag() noexcept;
  [[nodiscard]] std::optional<Error> refusal(RequestClass request, Instant deadline) const noexcept;
  void complete(const raft::Completion& completion) noexcept;
  void deliver(ControlService::Answer&& answer) noexcept;
  void route_waiting() noexcept;
  void execute(ExecuteReads&& reads) noexcept;
  void expire_requests() noexcept;
  void fail_waiting(const Error& error) noexcept;
  // `certain`: for those that certainly have no effect.
  void fail_requests(const Error& certain) noexcept;

  void compact_history() noexcept;
  // Lets the log hear the time that leases live by.
  void say_lease_time() noexcept;

  // ---- raft_actor.cc: a turn, and what is said of this node
  // Whether a child of this boot says so; counts the others.
  [[nodiscard]] bool is_current(std::uint64_t boot) noexcept;
  void dispatch(raft::Effects&& effects) noexcept;
  void log_rollback(const raft::Rollback& rollback) noexcept;
  void send(raft::Send&& send) noexcept;
  void write(raft::LogIo&& io) noexcept;
  void feed(raft::CommitRange&& range) noexcept;
  void apply_and_read(const std::vector<raft::ReadGrant>& grants) noexcept;
  void flush_casts() noexcept;
  void schedule_held(Context& context) noexcept;
  void on_peer_down(NodeId peer) noexcept;
  void on_config(const Config& config) noexcept;
  void on_soft(const raft::SoftState& soft) noexcept;
  void every_tenth_tick() noexcept;
  void record_incidents() noexcept;
  void publish_health() noexcept;
  void publish_policy_status() noexcept;
  void announce_users() noexcept;
  [[nodiscard]] Standing standing() const noexcept;
  [[nodiscard]] ReplicaView view() const noexcept;
  // The cluster removed this member.
  void seal() noexcept;

  // ---- raft_actor_disk.cc
  void measure_disk() noexcept;
  void free_disk_space() noexcept;
  // Whether a peer's message is dropped for lack of space. An append may lose its end instead.
  [[nodiscard]] bool drops(PeerMessage& message) noexcept;
  // This follower drops its leader's entries.
  [[nodiscard]] bool stalled() const noexcept;
  // It cannot acknowledge the leader's next put: it has no space for that, or for a snapshot.
  [[nodiscard]] bool blocks_puts() const noexcept;
  [[nodiscard]] bool lasts(const Stall& stall) const noexcept;
  void ask_for_smaller_state() noexcept;
  void purge_for_snapshot() noexcept;
  [[nodiscard]] bool may_replace_state(const SnapshotRoom& offer) const noexcept;
  [[nodiscard]] bool full() const noexcept { return disk_->decision().full || quota_.exceeded(); }
  // This node if it is full, and the voters for whose disks the cluster refuses puts.
  [[nodiscard]] std::vector<NodeId> without_space() const;
  // Empty if nobody lacks space.
  [[nodiscard]] std::string space_warning() const;

  // ---- raft_actor_snapshots.cc
  void request_snapshots(const std::vector<raft::SnapshotRequest>& requests) noexcept;
  void permit_purge() noexcept;
  void settle_installation(const Result<void>& result) noexcept;

  // ---- raft_actor_repair.cc
  // Notices damage and moves the repair on.
  void look_after_state() noexcept;
  void begin_repair(std::string damage) noexcept;
  // Deletes a sound state, so that a snapshot fits.
  void begin_replacement() noexcept;
  void stop_serving(const Error& error) noexcept;
  void give_up_repair() noexcept;
  void finish_repair(Context& context) noexcept;
  void serve_repair(const PeerId& to, Index at_least) noexcept;
  // False unless the state is being repaired and the read needs none.
  [[nodiscard]] bool answer_without_state(const ReadOperation& operation,
                                          ReadResponder& responder) noexcept;

  const ReplicaPorts ports_;
  const ReplicaOptions options_;
  const std::uint32_t ticks_together_;
  std::unique_ptr<Gauges> gauges_;
  actor::Ref<RaftProtocol> self_;
  actor::TimerHandle tick_;
  std::uint64_t ticks_ = 0;
  Opening opening_;
  Children children_;
  Term watch_term_;    // the WatchActor was told of it
  Term applied_term_;  // of the last applied entry

  bool users_announced_ = false;  // on all links that are up

  Place place_;
  Consensus consensus_;
  Serving serving_;

  std::shared_ptr<LogStore> log_;
  std::shared_ptr<DiskBudget> disk_;
  QuorumSpace space_;
  Stall dropped_;  // an append
  Stall refused_snapshot_;
  Instant next_overtaken_log_;
  Instant next_free_space_at_;
  LogLag log_lag_;
  raft::IoId hard_state_write_;  // the newest of a term or vote; 0 once it is durable
  LogReads log_reads_;
  ParkedMessages parked_;
  Coalescer coalescer_;
  Throttle applies_;  // of entries that no client of this node waits for
  Index read_index_;  // the highest that a read waits for
  Instant held_until_ = Instant::never();
  actor::TimerHandle held_timer_;
  std::deque<WriteLog> writes_;  // not accepted by the log writer's mailbox yet
  CommitFeed feed_;
  LeaseClock lease_clock_;
  Quota quota_;
  AutoCompaction auto_compaction_;
  std::optional<Installation> installation_;
  SnapshotRoom snapshot_room_;
  std::optional<SnapshotProgress> snapshot_progress_;
  LogRetention retention_;
  bool needs_snapshot_ = true;  // false from an accepted append or an installation to a refusal
  Repair repair_;

  NodeId last_leader_;  // 0: none was known yet
  std::optional<Instant> last_tick_at_;
  LeaderSearch search_;
  Roster roster_;
  ControlService service_;
  Placement placement_;
  Instant next_join_refusal_log_;
  HandOvers hand_overs_;

  Admission admission_;
  Proposals proposals_;
  Renewals renewals_;
  Reads reads_;
  ControlRequests controls_;
};

}  // namespace aspen::replica
