// What a client asks of the key-value store and what it answers: etcd's KV messages as values. The
// fields have etcd's meaning, `range_end` included: empty is one key, a single zero byte is every
// key >= `key`, anything else is [key, range_end). Enumerations are open: a number from outside
// that names nothing is kept and refused by validate().
//
// A response carries the store's revision for its header; cluster, member and term are added by
// whoever answers the client.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/auth/types.h"
#include "node/base/bytes.h"
#include "node/base/ids.h"
#include "node/base/out_of_line.h"
#include "node/base/replication.h"
#include "node/kv/types.h"

namespace aspen::kv {

// ---- requests

enum class SortOrder : std::int32_t { none = 0, ascend = 1, descend = 2 };
enum class SortTarget : std::int32_t { key = 0, version = 1, create = 2, mod = 3, value = 4 };

struct RangeRequest {
  using Response = struct RangeResponse;
  std::string key;
  std::string range_end;
  std::int64_t limit = 0;  // <= 0: no limit
  Revision revision = 0;   // <= 0: the newest
  SortOrder sort_order = SortOrder::none;
  SortTarget sort_target = SortTarget::key;
  bool serializable = false;  // means nothing to the store: its reader chose the state
  bool keys_only = false;
  bool count_only = false;
  Revision min_mod_revision = 0;  // 0: no filter
  Revision max_mod_revision = 0;
  Revision min_create_revision = 0;
  Revision max_create_revision = 0;
  std::uint64_t fence_token = 0;  // reads that fence's incomplete copy; not in the log
  friend bool operator==(const RangeRequest&, const RangeRequest&) = default;
};

struct PutRequest {
  using Response = struct PutResponse;
  std::string key;
  std::string value;
  LeaseId lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
  // In place of `value`, where the request was decoded with Values::shared.
  Bytes shared_value{};

  [[nodiscard]] std::string_view value_view() const noexcept {
    return shared_value.empty() ? std::string_view(value) : shared_value.view();
  }
  friend bool operator==(const PutRequest&, const PutRequest&) = default;
};

struct DeleteRangeRequest {
  using Response = struct DeleteRangeResponse;
  std::string key;
  std::string range_end;
  bool prev_kv = false;
  friend bool operator==(const DeleteRangeRequest&, const DeleteRangeRequest&) = default;
};

enum class CompareResult : std::int32_t { equal = 0, greater = 1, less = 2, not_equal = 3 };
enum class CompareTarget : std::int32_t { version = 0, create = 1, mod = 2, value = 3, lease = 4 };

// The operand is `number`, or `value` if the target is the value. If the sender set an operand of
// another target than `target`, it counts as absent: 0 or empty.
struct Compare {
  CompareResult result = CompareResult::equal;
  CompareTarget target = CompareTarget::version;
  std::string key;
  std::string range_end;
  std::int64_t number = 0;
  std::string value;
  friend bool operator==(const Compare&, const Compare&) = default;
};

struct RequestOp;

struct TxnRequest {
  using Response = struct TxnResponse;
  std::vector<Compare> compare;
  std::vector<RequestOp> success;
  std::vector<RequestOp> failure;
};
bool operator==(const TxnRequest& a, const TxnRequest& b);

// An operation that names nothing (monostate) is refused by validate().
using RequestOpVariant =
    std::variant<std::monostate, RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest>;
struct RequestOp {
  OutOfLine<RequestOpVariant> request;
  friend bool operator==(const RequestOp&, const RequestOp&) = default;
};

struct CompactRequest {
  using Response = struct CompactResponse;
  Revision revision = 0;
  bool physical = false;  // the answer waits until Store::cleaned() has reached `revision`
  friend bool operator==(const CompactRequest&, const CompactRequest&) = default;
};

// Seconds; one that is too short for leases to be kept is raised.
struct LeaseGrantRequest {
  using Response = struct LeaseGrantResponse;
  LeaseId id = 0;  // 0: chosen before it is proposed
  std::int64_t ttl_s = 0;
  friend bool operator==(const LeaseGrantRequest&, const LeaseGrantRequest&) = default;
};

// A DeleteRangeRequest without a bound for what it changes, and without the former pairs. Answered
// with a DeleteRangeResponse.
struct EraseRequest {
  using Response = struct DeleteRangeResponse;
  std::string key;
  std::string range_end;
  friend bool operator==(const EraseRequest&, const EraseRequest&) = default;
};

struct LeaseRevokeRequest {
  using Response = struct LeaseRevokeResponse;
  LeaseId id = 0;
  friend bool operator==(const LeaseRevokeRequest&, const LeaseRevokeRequest&) = default;
};
struct LeaseRenewRequest {
  using Response = struct LeaseRenewResponse;
  std::vector<LeaseId> ids;  // at most limits::lease_renewals_max
  friend bool operator==(const LeaseRenewRequest&, const LeaseRenewRequest&) = default;
};
// The leader's own: time has passed, and what has ended by now is removed.
struct LeaseClockRequest {
  using Response = struct LeaseClockResponse;
  friend bool operator==(const LeaseClockRequest&, const LeaseClockRequest&) = default;
};

// Raises an alarm, or ends it. `alarm.found`: the leader asks, not a client.
struct AlarmRequest {
  using Response = struct AlarmsResponse;
  bool raise = false;
  Alarm alarm;
  friend bool operator==(const AlarmRequest&, const AlarmRequest&) noexcept = default;
};

// Changes users and roles.
struct AuthRequest {
  using Response = struct AuthResponse;
  auth::Change change;
  friend bool operator==(const AuthRequest&, const AuthRequest&) = default;
};

// Sets or lifts the fence of a key prefix; see auth::Fences::set().
struct FenceRequest {
  using Response = struct FenceResponse;
  auth::Fence fence;
  Revision revision_min = 0;   // the revision jumps up to this, if it is lower
  bool require_empty = false;  // unless an interrupted restore has left its fence
  friend bool operator==(const FenceRequest&, const FenceRequest&) = default;
};
// The writes of a restore, which pass its own fence.
struct FencedTxnRequest {
  using Response = struct TxnResponse;
  std::string prefix;
  std::uint64_t token = 0;
  TxnRequest txn;
  friend bool operator==(const FencedTxnRequest&, const FencedTxnRequest&) = default;
};

// Changes the cluster's role; see check_role_change() in replication.h.
struct RoleRequest {
  using Response = struct ReplicationResponse;
  // The numbers are part of the log's format.
  enum class Action : std::uint8_t {
    follow,     // nonce: the follower's session; source
    demote,     // nonce: of the token
    promote,    // token
    fail_over,  // revision_bump
  };
  Action action = Action::follow;
  ClusterId self{};
  std::uint64_t timeline = 0;  // that the sender saw, so that a delayed request changes nothing
  std::uint64_t nonce = 0;
  std::int64_t unix_ms = 0;
  std::string source{};
  DemotionToken token{};
  Revision revision_bump = 0;
  friend bool operator==(const RoleRequest&, const RoleRequest&) = default;
};
// A follower numbers its commands from 1. One that repeats an earlier number changes nothing.
struct ReplayStep {
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  friend bool operator==(const ReplayStep&, const ReplayStep&) noexcept = default;
};
// A part of an encoded ReplicationBatch. The last part applies the batch.
struct ReplayRequest {
  using Response = struct ReplicationResponse;
  ReplayStep step;
  std::uint32_t part = 0;
  bool more = false;
  bool frees_space = false;  // the batch adds no keys
  std::string data;
  bool changes_users = false;  // for the audit log; not in the Raft log
  bool rotates_key = false;    // the source has a new token key, so the standby takes the batch's
  friend bool operator==(const ReplayRequest&, const ReplayRequest&) = default;
};
// A large delete of the primary.
struct ReplayEraseRequest {
  using Response = struct DeleteRangeResponse;
  ReplayStep step;
  EraseRequest erase;
  friend bool operator==(const ReplayEraseRequest&, const ReplayEraseRequest&) = default;
};

// ---- responses

struct RangeResponse {
  Revision revision = 0;
  std::vector<KeyValue> kvs;
  bool more = false;
  std::int64_t count = 0;  // keys of the whole range, whatever limit and filters
  friend bool operator==(const RangeResponse&, const RangeResponse&) = default;
};

struct PutResponse {
  Revision revision = 0;
  std::optional<KeyValue> prev_kv;
  friend bool operator==(const PutResponse&, const PutResponse&) = default;
};

struct DeleteRangeResponse {
  Revision revision = 0;
  std::int64_t deleted = 0;
  std::vector<KeyValue> prev_kvs;
  friend bool operator==(const DeleteRangeResponse&, const DeleteRangeResponse&) = default;
};

struct ResponseOp;

// A nested transaction's own `revision` is 0, as etcd leaves it.
struct TxnResponse {
  Revision revision = 0;
  bool succeeded = false;
  std::vector<ResponseOp> responses;
};
bool operator==(const TxnResponse& a, const TxnResponse& b);

using ResponseOpVariant =
    std::variant<RangeResponse, PutResponse, DeleteRangeResponse, TxnResponse>;
struct ResponseOp {
  OutOfLine<ResponseOpVariant> response;
  friend bool operator==(const ResponseOp&, const ResponseOp&) = default;
};

struct CompactResponse {
  Revision revision = 0;
  friend bool operator==(const CompactResponse&, const CompactResponse&) = default;
};

struct LeaseGrantResponse {
  Revision revision = 0;
  LeaseId id = 0;
  std::int64_t ttl_s = 0;
  friend bool operator==(const LeaseGrantResponse&, const LeaseGrantResponse&) = default;
};
struct LeaseRevokeResponse {
  Revision revision = 0;
  friend bool operator==(const LeaseRevokeResponse&, const LeaseRevokeResponse&) = default;
};

struct LeaseRenewResponse {
  static constexpr std::int64_t denied = -1;  // the caller may not write all keys of the lease
  Revision revision = 0;
  std::vector<std::int64_t> ttls_s;  // of the leases asked for, in their order; 0: there is none
  friend bool operator==(const LeaseRenewResponse&, const LeaseRenewResponse&) = default;
};
struct LeaseClockResponse {
  Revision revision = 0;
  std::int64_t ended = 0;  // leases
  friend bool operator==(const LeaseClockResponse&, const LeaseClockResponse&) = default;
};

// The alarm that was raised or ended, if there was one to end; or all that there are.
struct AlarmsResponse {
  Revision revision = 0;
  std::vector<Alarm> alarms;
  friend bool operator==(const AlarmsResponse&, const AlarmsResponse&) = default;
};

struct AuthResponse {
  Revision revision = 0;
  friend bool operator==(const AuthResponse&, const AuthResponse&) = default;
};

struct FenceResponse {
  Revision revision = 0;
  friend bool operator==(const FenceResponse&, const FenceResponse&) = default;
};

struct ReplicationResponse {
  Revision revision = 0;
  friend bool operator==(const ReplicationResponse&, const ReplicationResponse&) = default;
};

struct ReplicationStatus {
  Revision revision = 0;
  Revision compact_revision = 0;
  StandbyState standby{};
  Replication record{};  // it has at least one timeline
  std::uint64_t policy_version = 0;
};

// See journal.h.
struct JournalPosition {
  std::uint64_t index = 0;
  Revision revision = 0;
};
struct JournalPage {
  std::uint64_t index = 0;  // it has the entries up to here
  bool complete = false;    // false: the member lacks some, and gives none
  bool has_users = false;
  std::string entries{};
};

// Asks the source of a standby for a ReplicationBatch.
struct PullRequest {
  Revision after = 0;
  std::uint64_t bytes_max = 0;      // of the changes, but for the last revision
  bool sync = false;                // also all leases, the fences and the lineage
  std::uint64_t follower = 0;       // not 0: the member delays the deletion of what it has to read
  ClusterId self{};                 // of the source; added by its replica
  JournalPosition journal_after{};  // revision 0: no journal is wanted
  JournalPage journal{};            // added by the replica
};
struct PullResponse {
  std::string batch;
  JournalPage journal{};
};

struct HashKvResponse {
  Revision revision = 0;  // the store's
  std::uint32_t hash = 0;
  Revision compact_revision = 0;
  Revision hash_revision = 0;  // the revision that was hashed
  friend bool operator==(const HashKvResponse&, const HashKvResponse&) = default;
};

struct HashResponse {
  Revision revision = 0;
  std::uint32_t hash = 0;
  friend bool operator==(const HashResponse&, const HashResponse&) = default;
};

}  // namespace aspen::kv

extern template struct aspen::OutOfLine<aspen::kv::RequestOpVariant>;
extern template struct aspen::OutOfLine<aspen::kv::ResponseOpVariant>;
