// The typed requests of the client API, independent of gRPC and JSON. The key-value store's are in
// node/kv/messages.h; the others are here. Each names its response. Errors carry etcd's text where
// etcd has one (node/kv/errors.h).
//
// Thread: values.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/api/pipeline/watch_session.h"
#include "node/auth/fences.h"
#include "node/auth/policy.h"
#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/out_of_line.h"
#include "node/base/snapshot_progress.h"
#include "node/kv/request.h"
#include "node/membership/request.h"
#include "node/raft/status.h"
#include "node/replica/driver/standing.h"

namespace aspen::pipeline {

using Header = replica::ReplyHeader;

template <class T>
struct Reply {
  Header header;
  T body;
};

// Called exactly once, from any thread, perhaps before submit() returns. It must not block.
template <class T>
using Done = std::function<void(Result<Reply<T>>&&)>;

enum class LeaderNeeded : std::uint8_t { no, yes };
enum class Consistency : std::uint8_t { linearizable, serializable };

// ---- keys

// Like kv::RangeRequest, but a large range is cut short; rest_of() (range_parts.h) continues it.
struct RangePart {
  using Response = kv::RangeResponse;
  kv::RangeRequest range;
  bool continues = false;  // the audit log has the first part
};

// Like kv::RangeRequest, for a service that sends the pairs on. They are encoded part by part as
// they are read, so a large response is in memory once. One that would not fit is only measured,
// and read again at the same revision as its client takes it.
struct UnreadPairs {
  std::size_t size_bytes = 0;
  std::size_t part_bytes_max = 0;
  // Reads the next part. Precondition: the previous call is done, and bytes are left.
  std::function<void(Done<std::vector<Bytes>>)> read_part{};
};
struct EncodedRangeResponse {
  std::vector<Bytes> kvs;               // the field of etcd's RangeResponse
  kv::RangeResponse rest;               // the other fields
  std::optional<UnreadPairs> unread{};  // in place of `kvs`
};
struct EncodedRange {
  using Response = EncodedRangeResponse;
  kv::RangeRequest range;
};

// Both hash this member's own data.
struct HashKv {
  using Response = kv::HashKvResponse;
  kv::Revision revision = 0;  // 0: the current one
};
struct Hash {
  using Response = kv::HashResponse;
};

// ---- watches

// Opens a session on what this member has applied. It ends when the member falls behind, and with
// LeaderNeeded::yes when the member loses its leader. Possible errors: uninitialised, unavailable
// (the member has not caught up), no_leader, overloaded, shutting_down.
struct OpenWatchSession {
  using Response = std::shared_ptr<WatchSession>;
  std::shared_ptr<WatchSink> sink;
  LeaderNeeded leader = LeaderNeeded::no;
};
// Submitted by Pipeline::create_watch(). The response arrives at the session's sink.
struct CreateWatch {
  WatchSpec spec;
};

// ---- leases. All fail with failed_precondition while a member's release has no leases.

// Restarts the lease's TTL. A TTL of 0 in the response means that there is no such lease.
struct RenewLease {
  using Response = kv::LeaseRenewal;
  kv::LeaseId id = 0;
};
struct GetLease {
  using Response = kv::LeaseView;
  kv::LeaseId id = 0;
  bool with_keys = false;
};
struct ListLeases {
  using Response = kv::LeaseList;
};

// ---- the cluster

// uninitialised  there is no cluster yet: the node waits for an Init, here or at a peer
// starting       the log is being read
// draining       the node gave up leadership before a stop, and still serves its clients
// removed        the cluster removed this member; it does not come back under this identity
// identity_lost  the peers know this member with another data directory: replace it
using Phase = replica::NodePhase;

// This node as it sees itself.
struct NodeView {
  Phase phase = Phase::uninitialised;
  ClusterId cluster;
  PeerId self;
  std::string name;
  Config config;       // the current one; empty before Init; its log position is raft.config
  raft::Metrics raft;  // zero before Init
  Index applied;       // by the state machine
  std::uint64_t db_bytes = 0;
  std::uint64_t db_in_use_bytes = 0;
  bool disk_full = false;  // or the quota is exceeded
  std::uint64_t quota_bytes = 0;
  std::vector<kv::Alarm> alarms;
  std::string warning;                       // for people; empty if `errors` says it all
  std::vector<std::string> errors;           // for people: no leader, disk full, identity lost, ...
  std::optional<SnapshotProgress> snapshot;  // that this node is receiving
};
struct GetStatus {
  using Response = NodeView;
};

struct ListMembers {
  using Response = Config;
  Consistency consistency = Consistency::linearizable;
};

struct InitResult {
  ClusterId cluster;
  Config config;
};
struct InitRequest {
  using Response = InitResult;
  std::optional<ClusterId> cluster;          // random if absent
  std::vector<membership::Founder> members;  // 1 to limits::voters_max
  bool standby = false;
};

// Any member accepts it and forwards it to the leader. It is answered when the final configuration
// is committed, after any joint one. With `expect`, the change applies only to that configuration.
//   AddMember      Binding::at_once: the node at the address must answer and be empty; this leader
//                  or a later one assigns its identity after the commit. Repeating the request
//                  succeeds. A bound voter is rejected: add a learner, then promote it.
//                  Binding::later never contacts the address; such a voter counts at once.
//   ChangeVoters   all are members, and new voters have caught up. Repeating it succeeds.
//   RemoveMember   unknown_member if there is none.
//   PromoteMember  rejected until the learner has caught up.
// Possible errors: those of membership::error_of(Objection) and raft::error_of(Refusal), with the
// Refusal as their detail; not_found for an id that is no member. After unavailable, overloaded,
// no_leader, uninitialised and shutting_down nothing has changed. After leader_lost and timed_out
// the outcome is unknown: read the status before retrying.
struct ChangeMembers {
  using Response = membership::Changed;
  membership::Change change;
};

// Answered when the new leader is known; succeeds if `to` leads already. Possible errors:
// failed_precondition (detail: raft::Refusal::no_target), timed_out, and those of ChangeMembers.
struct TransferLeadership {
  using Response = membership::TransferResult;
  NodeId to;  // 0: the voter with the longest log
};

// The node transfers its leadership and reports not ready until it restarts, so that new clients go
// elsewhere. Idempotent. Possible errors: failed_precondition (no other member can lead).
struct DrainResult {};
struct Drain {
  using Response = DrainResult;
};

// ---- maintenance

// The cluster's alarms, and the NOSPACE alarm that this member reports while its disk is full.
struct ListAlarms {
  using Response = kv::AlarmsResponse;
};

// Reclaims the space of compacted history on this member, which keeps serving meanwhile. Possible
// errors: overloaded, shutting_down.
struct DefragmentResult {};
struct Defragment {
  using Response = DefragmentResult;
};

// Reads a snapshot file (node/storage/snapshot/container.h) from front to back, and keeps the
// snapshot on disk while it exists. One thread at a time; it may block on the disk.
class SnapshotReader {
 public:
  virtual ~SnapshotReader() = default;
  [[nodiscard]] virtual std::uint64_t size_bytes() const = 0;
  // The next bytes, empty at the end. Possible errors: io_error, not_found, corrupt.
  [[nodiscard]] virtual Result<std::string> next() = 0;
  // Precedes both: call it until it returns true. Possible errors: as next().
  [[nodiscard]] virtual Result<bool> prepare() { return true; }
  // The same state in etcd's format; null unless the node serves that format.
  [[nodiscard]] virtual std::shared_ptr<SnapshotReader> for_etcd() const { return nullptr; }
};
struct SnapshotResult {
  LogId through;
  std::uint64_t state_bytes = 0;
  std::shared_ptr<SnapshotReader> reader;
};
// Of what this member has applied. Possible errors: uninitialised, overloaded, no_space, io_error,
// shutting_down.
struct TakeSnapshot {
  using Response = SnapshotResult;
};

// ---- users and roles

struct Token {
  std::string text;
};
// Writes nothing to the log. Possible errors: not_enabled, login_failed (node/auth/errors.h),
// overloaded.
struct LogIn {
  using Response = Token;
  std::string user;
  std::string password;
};

struct AuthView {
  auth::PolicyPtr policy;  // all of it: the handler shows only what the scope allows
  std::map<auth::RoleId, auth::Usage> usage{};
  auth::FencesPtr fences{};
};
// Linearizable. With the scope `status`, a member that is far behind gives up early. Possible
// errors of that scope: those of known_policy.h, uninitialised, shutting_down, overloaded.
struct ReadAuth {
  using Response = AuthView;
  enum class Scope : std::uint8_t { status, user, role, all };
  Scope scope = Scope::status;
  std::string name{};  // of the user or role
  bool with_usage = false;
  bool with_hashes = false;  // the handler returns the password hashes, which is always audited
  std::optional<std::string> counted_prefix{};  // the handler counts these keys; for the audit log
};

// Possible errors: those of auth::Policy::plan(); failed_precondition while a member's release has
// no users.
struct AuthChanged {};
struct ChangeAuth {
  using Response = AuthChanged;
  auth::Change change;
  std::optional<std::string> password{};  // its hash becomes the change's secret
};

// ---- standby clusters. Both are linearizable within this cluster.

struct GetReplication {
  using Response = kv::ReplicationStatus;
};
struct Pull {
  using Response = kv::PullResponse;
  kv::PullRequest request;
};

// ---- all of them

// The start of any call. Stages see it before the handler runs, so that they also cover operations
// that never reach the backend, such as health checks and actor inspection.
struct StartCall {};

template <class R>
struct ResponseOf {
  using Type = typename R::Response;
};
template <>
struct ResponseOf<kv::Request> {
  using Type = kv::Response;
};

template <class R>
struct Pending {
  R request;
  Done<typename ResponseOf<R>::Type> done;
};

template <class... R>
struct RequestTypes {
  using Ref = std::variant<const StartCall*, const CreateWatch*, const R*...>;
  using AnyPending = std::variant<Pending<R>...>;
};
using Requests = RequestTypes<kv::Request, RangePart, EncodedRange, HashKv, Hash, OpenWatchSession,
                              RenewLease, GetLease, ListLeases, GetStatus, ListMembers, InitRequest,
                              ChangeMembers, TransferLeadership, Drain, ListAlarms, Defragment,
                              TakeSnapshot, LogIn, ReadAuth, ChangeAuth, GetReplication, Pull>;
// Stages see a request by reference; the backend takes it over, with its callback.
using RequestRef = Requests::Ref;
using PendingRequestVariant = Requests::AnyPending;
using PendingRequest = OutOfLine<PendingRequestVariant>;

// Null if the request has another type. Requests of the key-value store have the type kv::Request.
template <class R>
[[nodiscard]] const R* request_as(const RequestRef& request) noexcept {
  const auto* found = std::get_if<const R*>(&request);
  return found == nullptr ? nullptr : *found;
}

}  // namespace aspen::pipeline

extern template struct aspen::OutOfLine<aspen::pipeline::PendingRequestVariant>;
