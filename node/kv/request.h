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
#include "node/base/replication.h"

namespace aspen::kv {

// etcd's revisions are signed. An empty store has revision 1, a store without compaction the floor
// -1; the first change gets revision 2.
using Revision = std::int64_t;
inline constexpr Revision revision_initial = 1;
inline constexpr Revision compact_revision_initial = -1;

using LeaseId = std::int64_t;  // 0: no lease

struct KeyValue {
  std::string key;
  Revision create_revision = 0;
  Revision mod_revision = 0;
  std::int64_t version = 0;
  std::string value;
  LeaseId lease = 0;
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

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
struct RequestOp {
  std::variant<std::monostate, RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest> request;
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

// What is wrong with a member, or with the room of all. The numbers are etcd's.
enum class AlarmKind : std::uint8_t { no_space = 1, corrupt = 2 };
struct Alarm {
  NodeId member;  // any number, as in etcd
  AlarmKind kind = AlarmKind::no_space;
  // The leader raised it, and ends it when its cause has gone; others end by a client's word alone.
  bool found = false;
  friend bool operator==(const Alarm&, const Alarm&) noexcept = default;
};
[[nodiscard]] constexpr bool is_known(AlarmKind kind) noexcept {
  return kind == AlarmKind::no_space || kind == AlarmKind::corrupt;
}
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
  friend bool operator==(const ReplayRequest&, const ReplayRequest&) = default;
};
// A large delete of the primary.
struct ReplayEraseRequest {
  using Response = struct DeleteRangeResponse;
  ReplayStep step;
  EraseRequest erase;
  friend bool operator==(const ReplayEraseRequest&, const ReplayEraseRequest&) = default;
};

// The newest format that a command has. A member announces one number, and with it claims every
// format up to that number, of commands and of the messages between nodes
// (node/actors/wire/frame.h). A new command therefore takes a number that no build has announced
// yet: one above replica::announced_format.
inline constexpr std::uint8_t newest_command_format = 8;

// The replicated commands. Each has a row in the table of command_table.cc.
using Request =
    std::variant<PutRequest, DeleteRangeRequest, TxnRequest, CompactRequest, RangeRequest,
                 LeaseGrantRequest, LeaseRevokeRequest, LeaseRenewRequest, LeaseClockRequest,
                 EraseRequest, AlarmRequest, AuthRequest, FenceRequest, FencedTxnRequest,
                 RoleRequest, ReplayRequest, ReplayEraseRequest>;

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

struct ResponseOp {
  std::variant<RangeResponse, PutResponse, DeleteRangeResponse, TxnResponse> response;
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

using Response =
    std::variant<PutResponse, DeleteRangeResponse, TxnResponse, CompactResponse, RangeResponse,
                 LeaseGrantResponse, LeaseRevokeResponse, LeaseRenewResponse, LeaseClockResponse,
                 AlarmsResponse, AuthResponse, FenceResponse, ReplicationResponse>;

// What a cluster that has a Replication record keeps beside it, and changes often.
struct StandbyState {
  ClusterRole role = ClusterRole::primary;
  std::uint64_t sequence = 0;    // of the follower's last command
  Revision source_revision = 0;  // the highest that the source is known to have
  std::int64_t synced_ms = 0;    // it has all that the primary had at this Unix time
  friend bool operator==(const StandbyState&, const StandbyState&) noexcept = default;
};
struct ReplicationStatus {
  Revision revision = 0;
  Revision compact_revision = 0;
  StandbyState standby{};
  Replication record{};  // it has at least one timeline
  std::uint64_t policy_version = 0;
};

// Asks the source of a standby for a ReplicationBatch.
struct PullRequest {
  Revision after = 0;
  std::uint64_t bytes_max = 0;  // of the changes, but for the last revision
  bool sync = false;            // also all leases, the fences and the lineage
  std::uint64_t follower = 0;   // not 0: the member delays the deletion of what it has to read
  ClusterId self{};             // of the source; added by its replica
};
struct PullResponse {
  std::string batch;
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

// A part of the keys as they were at a revision: from the first on, until one of the bounds is
// reached. What counts are keys and values, so that equal data gives equal parts.
struct DigestRequest {
  std::string from;  // the first key; empty: of all
  Revision revision = 0;
  std::uint64_t keys_max = 0;
  std::uint64_t bytes_max = 0;
  friend bool operator==(const DigestRequest&, const DigestRequest&) = default;
};
struct Digest {
  std::uint64_t sum = 0;
  std::uint64_t keys = 0;
  std::string next;  // where the next part begins; empty: this was the last
  friend bool operator==(const Digest&, const Digest&) = default;
};

// A lease that was renewed for `ttl_s`; 0: there is none.
struct LeaseRenewal {
  LeaseId id = 0;
  std::int64_t ttl_s = 0;
  friend bool operator==(const LeaseRenewal&, const LeaseRenewal&) = default;
};
struct LeaseView {
  LeaseId id = 0;
  std::int64_t left_s = -1;       // -1: there is no such lease
  std::int64_t granted_s = 0;     // when it was granted or last renewed
  std::vector<std::string> keys;  // attached to it, ascending; only if asked for
  friend bool operator==(const LeaseView&, const LeaseView&) = default;
};
struct LeaseList {
  std::vector<LeaseId> ids;
  friend bool operator==(const LeaseList&, const LeaseList&) = default;
};

inline bool operator==(const TxnRequest& a, const TxnRequest& b) {
  return a.compare == b.compare && a.success == b.success && a.failure == b.failure;
}
inline bool operator==(const TxnResponse& a, const TxnResponse& b) {
  return a.revision == b.revision && a.succeeded == b.succeeded && a.responses == b.responses;
}

}  // namespace aspen::kv
