// What the actors of a replica tell each other, and what the request pipeline asks of them.
//
//  pipeline --Propose, Read--> RaftActor --WriteLog--> LogWriter --LogDone--> RaftActor
//                              RaftActor --ApplyCommitted, ExecuteReads--> Applier --AppliedUpTo-->
//                              RaftActor --ReadLog--> LogReader --LogRead--> RaftActor
//                              Applier --ScanRead--> Reader
//
// Answers to the pipeline leave from where they arise: the Applier, the Reader, or the RaftActor
// for refusals.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/actors/wire/cluster_codec.h"
#include "node/base/entry.h"
#include "node/base/identity.h"
#include "node/base/ids.h"
#include "node/base/snapshot_progress.h"
#include "node/base/time.h"
#include "node/kv/auth_state.h"
#include "node/kv/command.h"
#include "node/kv/history.h"
#include "node/kv/request.h"
#include "node/kv/snapshot.h"
#include "node/port/client_wait.h"
#include "node/port/log_store.h"
#include "node/port/state_store.h"
#include "node/port/watch.h"
#include "node/raft/core.h"
#include "node/replica/driver/standing.h"
#include "node/replica/members/peer_formats.h"
#include "node/replica/state/lease_clock.h"
#include "node/storage/snapshot/message.h"
#include "node/wire/control_codec.h"
#include "node/wire/digest_codec.h"
#include "node/wire/forward_codec.h"

namespace aspen::replica {

class Checkpoint;  // checkpoint.h

// ---- asked by the request pipeline

struct ReplyHeader {
  ClusterId cluster;
  NodeId member;
  kv::Revision revision = 0;  // of the store
  Term term;
};

struct CommandReply {
  ReplyHeader header;
  kv::Response response;
};

// A write: `request` is an encoded kv::Request. Answered with a definite result, a certain refusal,
// or timed_out if it is not known at the deadline whether it will take effect.
struct Propose {
  using Reply = CommandReply;
  static constexpr actor::Priority priority = actor::Priority::low;
  Bytes request;
  Instant deadline;
  bool physical = false;  // of a compaction: answer when the space is given back
  // Of `request`. Without them the replica decodes it, and refuses a malformed one.
  std::optional<kv::CommandTraits> traits = {};
  // A client's request names its caller already, or is anonymous. Any other is the node's own.
  bool from_client = false;
};

// Answered when the lease lives for its whole time again; `ttl_s` 0: there is no such lease.
struct LeaseRenewed {
  ReplyHeader header;
  std::int64_t ttl_s = 0;
};
struct RenewLease {
  using Reply = LeaseRenewed;
  static constexpr actor::Priority priority = actor::Priority::normal;
  kv::LeaseId id = 0;
  Instant deadline;
  auth::CallerPtr caller{};
};

struct HashKvRead {
  kv::Revision revision = 0;
  bool history = false;  // kv::HashScope::history; added by the RaftActor
};
struct HashRead {};
// The membership in force; answered by the index it is read at alone.
struct MembersRead {};
struct LeaseRead {
  kv::LeaseId id = 0;
  bool with_keys = false;
  std::uint64_t now_ms = 0;  // by the lease clock; added by the RaftActor
};
struct LeasesRead {};
struct AlarmsRead {
  std::optional<NodeId> full{};  // this node, if it has no room; added by the RaftActor
};
struct AuthRead {
  bool with_usage = false;
};
struct DigestRead {
  kv::DigestRequest part;
};

using ReadOperation =
    std::variant<kv::RangeRequest, kv::TxnRequest, HashKvRead, HashRead, MembersRead, LeaseRead,
                 LeasesRead, AlarmsRead, DigestRead, AuthRead>;
using ReadResult =
    std::variant<kv::RangeResponse, kv::TxnResponse, kv::HashKvResponse, kv::HashResponse, Config,
                 kv::LeaseView, kv::LeaseList, kv::AlarmsResponse, kv::Digest, kv::AuthState>;

struct ReadReply {
  ReplyHeader header;
  ReadResult result;
};

// A linearizable read.
struct Read {
  using Reply = ReadReply;
  static constexpr actor::Priority priority = actor::Priority::normal;
  ReadOperation operation;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
};
// A read of what this node has applied.
struct LocalRead {
  using Reply = ReadReply;
  static constexpr actor::Priority priority = actor::Priority::normal;
  ReadOperation operation;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
};

// What the replica says of itself; zero before Init.
struct ReplicaView {
  bool running = false;
  bool disk_full = false;  // or the quota is exceeded
  raft::Metrics raft;
  Config config;  // in force
  Index applied;
  kv::Revision revision = 0;
  StateSizes sizes;
  std::uint64_t quota_bytes = 0;
  std::shared_ptr<const PeerFormats> formats = {};  // null unless running
  std::shared_ptr<const Standing> standing = {};    // null only before it was asked
  bool caught_up = false;  // `revision` is not behind what this member said before it started
};

// A change of the membership or a transfer of the leadership. It is sent on to the leader; while
// none is known, or one is new or busy with another change, it waits. Answered with what is
// committed, a certain refusal, or leader_lost or timed_out: the outcome is not known.
struct ControlAnswer {
  ReplyHeader header;
  std::variant<membership::Changed, membership::TransferResult> result;  // as asked
};
struct Control {
  using Reply = ControlAnswer;
  static constexpr actor::Priority priority = actor::Priority::normal;
  std::variant<membership::Change, membership::TransferRequest> what;
  Instant deadline;
  auth::CallerPtr caller{};
};
// The node hands over what it leads. Answered when it leads no more. Possible errors:
// failed_precondition (nobody can take over), unavailable (another hand-over goes on), timed_out:
// it goes on leading, and nothing changes.
struct HandedOver {
  ReplyHeader header;
};
enum class AfterHandOver : std::uint8_t { may_lead, lead_no_more };
struct HandOver {
  using Reply = HandedOver;
  static constexpr actor::Priority priority = actor::Priority::high;
  AfterHandOver after = AfterHandOver::may_lead;
};
// Answered when this member has given back the space of all compacted history, and its quota and
// disk checks have seen the result. The RaftActor hands it to the Applier. Possible errors:
// overloaded, shutting_down, and those of StateStore::reclaimed().
struct Defragmented {
  ReplyHeader header;
};
struct Defragment {
  using Reply = Defragmented;
  static constexpr actor::Priority priority = actor::Priority::normal;
};
struct GetView {
  using Reply = ReplicaView;
  static constexpr actor::Priority priority = actor::Priority::high;
};

// ---- to the RaftActor

struct PeerMessage {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  raft::Message message;
};
struct PeerLinkChanged {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId peer;
  bool up = false;
  std::uint8_t format = 1;  // the newest that both ends understand
  bool refused = false;     // there is no link, and the peer's address refuses connections
};
// A proposal that another node accepted, and the refusal of one that was sent to it.
struct ForwardReceived {
  static constexpr actor::Priority priority = actor::Priority::low;
  PeerId from;
  wire::Forward forward;
};
struct ForwardRefused {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::ForwardReply reply;
};
// A control request that another node accepted, and the answer to one that was sent to it.
struct ControlReceived {
  static constexpr actor::Priority priority = actor::Priority::normal;
  PeerId from;
  wire::Control control;
};
struct ControlAnswered {
  static constexpr actor::Priority priority = actor::Priority::high;
  PeerId from;
  wire::ControlReply reply;
};
// Who is at the address of a member to be added (`sequence`: the request), or of a member that is
// not bound or silent.
struct AddressProbed {
  std::uint64_t sequence = 0;
  Result<wire::ProbeReply> reply;
};
struct MemberFound {
  NodeId member;
  Result<wire::ProbeReply> reply;
};
struct MemberPlaced {
  NodeId member;
  Result<void> result;
};
// A node that leads, or wants to, says who the members are: this node's log may not know it yet.
struct Introduced {
  static constexpr actor::Priority priority = actor::Priority::high;
  raft::LoggedConfig members;
};
// A peer has applied a change of users or roles, which this node's log may lack.
struct UsersAnnounced {
  static constexpr actor::Priority priority = actor::Priority::high;
};
// The data directory has got its place in a cluster. `campaign`: this node executed Init.
struct Initialised {
  static constexpr actor::Priority priority = actor::Priority::high;
  bool campaign = false;
};

// Why the other members refuse this node, for people; empty: they do not.
struct IdentityDoubted {
  std::string reason;
};

// A peer says that it knows no such member as this node. Either may be behind.
struct MembershipDoubted {
  std::string reason;  // for people
};

// What the children tell carries the boot of the RaftActor that started them: its mailbox outlives
// a restart, and a former boot's completions mean nothing to the next.
struct LogDone {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  raft::IoId io;
};
// The log has no room for what waits to be written, or has room again.
struct LogStalled {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  bool stalled = false;
};
struct AppliedUpTo {
  static constexpr actor::Priority priority = actor::Priority::urgent;
  std::uint64_t boot = 0;
  Index applied;
  Index durable;
  kv::Revision revision = 0;
  std::optional<StateSizes> sizes;  // when they were measured anew
  LeaseNews leases{};
  std::vector<kv::Alarm> alarms{};
};

struct RaftTick {
  static constexpr actor::Priority priority = actor::Priority::high;
};

// There was no room for the log: it is tried again.
struct OpenAgain {};

// ---- snapshots: snapshot_exporter.h, snapshot_importer.h

// What a peer says in a transfer; the RaftActor adds how far the state is and hands it on.
struct SnapshotReceived {
  PeerId from;
  snapshot::Message message;
  Index applied = {};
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
// This node leads no more.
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

// To the SnapshotImporter: the end of what SnapshotArrived began.
struct ArrivalSettled {
  Result<void> result;
};
struct ImporterTick {};
struct CheckMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// ---- to the LogOpener

struct OpenedLog {
  std::shared_ptr<LogStore> log;
  bool has_users = false;  // the state or the log shows that the cluster has had users or roles
};
struct OpenLog {
  using Reply = OpenedLog;
  static constexpr actor::Priority reply_priority = actor::Priority::high;
  Identity identity;
};

// ---- to the LogWriter

struct WriteLog {
  raft::LogIo io;
};
struct PurgeLog {
  Index through;
};
struct RetryWrite {};

// ---- to the Applier

using CommandResponder = actor::Responder<CommandReply>;
using ReadResponder = actor::Responder<ReadReply>;

// Somebody waits for the result of the entry at `index`.
struct Waiting {
  Index index;
  CommandResponder responder;
  Instant deadline;
  bool physical = false;
};
struct ApplyCommitted {
  raft::CommitRange range;
  std::vector<Waiting> waiting;  // ascending
  Term term;                     // the replica's, for headers
};
struct PendingRead {
  ReadOperation operation;
  ReadResponder responder;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
};
// Reads to be served when `index` is applied; 0: at once.
struct ExecuteReads {
  Index index;
  std::vector<PendingRead> reads;
  Term term;
  std::shared_ptr<const Config> config;
};
// The state gives way to that in a directory, unless it is sound and as far already.
struct InstallState {
  std::string directory;
  LogId id;
};
// The damaged state frees its space for the snapshot that replaces it.
struct DiscardState {};
// Somebody watches: the WatchActor is told how far the state is, at once, and each change from now
// on. Until then the Applier keeps them to itself.
struct TellWatches {};
struct ApplierTick {};
// More is to be applied than one turn may hold.
struct ApplyMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};
struct CleanStep {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// ---- to the Reader: what may take long, on a state of its own

// Each scan holds a copy until it is done or dropped, so the use count is its reader's load.
using ScanToken = std::shared_ptr<const void>;

struct ScanRead {
  std::shared_ptr<const StateView> state;
  PendingRead read;
  ReplyHeader header;
  ScanToken token{};
  auth::PolicyPtr policy{};  // of that state; null: auth is disabled
  kv::HashProgress hashed{};
};

// ---- watches: watches/watch_actor.h

// A stream of watches for a client of this node. Possible errors: uninitialised, unavailable (this
// member has not caught up), no_leader (if it is needed), overloaded.
struct WatchesOpened {
  ReplyHeader header;
  std::shared_ptr<WatchStream> stream;
};
struct OpenWatches {
  using Reply = WatchesOpened;
  static constexpr actor::Priority priority = actor::Priority::normal;
  std::shared_ptr<WatchSink> sink;
  bool needs_leader = false;
  Term term{};  // added by the RaftActor
};

// To the WatchActor. Of the Applier: the changes of its last batch; empty: only how far it is.
struct StateChanged {
  kv::History history;
  kv::Revision revision = 0;
  kv::Revision compact_revision = 0;
  Instant applied_at{};
  auth::PolicyPtr policy{};              // after these changes; null: as before
  std::shared_ptr<const void> charge{};  // counts `history` until the message is handled
};
// Of a client, by way of its WatchStream.
struct CancelWatch {
  WatchId id = 0;
};
struct AskProgress {};
struct TakenBytes {
  std::size_t bytes = 0;
};
struct CloseStream {};
struct StreamRequest {
  std::uint64_t stream = 0;
  std::variant<WatchSpec, CancelWatch, AskProgress, TakenBytes, CloseStream> what;
};
// Of the RaftActor: this node cannot go on with the streams.
enum class WhichStreams : std::uint8_t { all, those_that_need_a_leader };
struct EndStreams {
  WhichStreams which = WhichStreams::all;
  Error why;
};
struct TermChanged {
  Term term;
};
struct WatchTick {};
struct CatchUpMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// To the HistoryReader: kv::read_history. Possible errors: compacted (detail: the floor), io_error,
// corrupt.
struct HistoryPage {
  kv::History history;
};
struct ReadHistory {
  using Reply = HistoryPage;
  kv::HistoryRange range;
};

// ---- to the ScrubActor: scrub/scrub_actor.h

// What another member says; by way of the RaftActor.
struct DigestReceived {
  PeerId from;
  wire::DigestMessage message;
};
struct ScrubTick {};

// ---- to the Auditor: scrub/auditor.h

struct AuditStep {};
// The next pass begins at once and does not rest.
struct AuditNow {};

// ---- to the LogReader

// Entries for a follower that lags behind what the core keeps in memory.
struct ReadLog {
  PeerId to;
  raft::AppendSpec spec;
};
struct LogRead {
  static constexpr actor::Priority priority = actor::Priority::high;
  std::uint64_t boot = 0;
  PeerId to;
  raft::AppendSpec spec;
  std::vector<Entry> entries;  // empty: they are gone
};

}  // namespace aspen::replica
