// What a client request means, without its wire: the interface between the protocol adapters (gRPC,
// HTTP) and the node. Requests are validated, sent through the log or read at the right moment, and
// answered in domain types; Errors carry etcd's text where etcd has one (node/kv/errors.h).
//
// Owner: the assembly; it outlives the adapters. Thread: any thread may call anything. A `Done` is
// called exactly once, from any thread, perhaps from inside the call; it must not block. Bounds:
// limits::requests_pending_max requests at a time (overloaded beyond that).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/api/pipeline/caller.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/kv/request.h"
#include "node/membership/request.h"
#include "node/port/health.h"
#include "node/port/watch.h"
#include "node/raft/core.h"
#include "node/replica/messages.h"

namespace aspen::pipeline {

// etcd's ResponseHeader. The revision is the store's current one, and 0 where etcd sends none.
using Header = replica::ReplyHeader;

template <class T>
struct Reply {
  Header header;
  T body;
};

template <class T>
using Done = std::function<void(Result<Reply<T>>&&)>;

enum class LeaderNeeded : std::uint8_t { no, yes };
enum class Consistency : std::uint8_t { linearizable, serializable };

// ---- cluster

// uninitialised  no cluster yet: Init or a peer's Init is awaited
// starting       the log is being read
// draining       as before a stop: leads no more, and serves whoever still asks
// removed        the cluster removed this member; it does not come back under this identity
// identity_lost  its peers know this node with another data directory: replace this member
using Phase = replica::NodePhase;

// This node as it sees itself.
struct NodeView {
  Phase phase = Phase::uninitialised;
  ClusterId cluster;
  PeerId self;
  std::string name;
  Config config;       // in force; empty before Init; its place in the log is raft.config
  raft::Metrics raft;  // zero before Init
  Index applied;       // by the state machine
  std::uint64_t db_bytes = 0;
  std::uint64_t db_in_use_bytes = 0;
  bool disk_full = false;  // or the quota is exceeded
  std::uint64_t quota_bytes = 0;
  std::vector<kv::Alarm> alarms;
  std::string warning;              // for people; empty: nothing but what `errors` says
  std::vector<std::string> errors;  // for people: no leader, disk full, identity lost, ...
};

struct InitRequest {
  std::optional<ClusterId> cluster;          // random if absent
  std::vector<membership::Founder> members;  // 1 to limits::voters_max
};
struct InitResult {
  ClusterId cluster;
  Config config;
};

// ---- changes of the membership and of the leadership

struct DrainResult {};
struct DefragmentResult {};

// ---- snapshots

// The file of a snapshot (node/storage/snapshot/container.h), from front to back. One thread at a
// time; it may block on the disk for a moment, and keeps the snapshot on it until it is gone.
class SnapshotReader {
 public:
  virtual ~SnapshotReader() = default;
  [[nodiscard]] virtual std::uint64_t size_bytes() const = 0;
  // The next bytes, empty at the end. Possible errors: io_error, not_found, corrupt.
  [[nodiscard]] virtual Result<std::string> next() = 0;
};
struct SnapshotResult {
  LogId through;
  std::uint64_t state_bytes = 0;
  std::shared_ptr<SnapshotReader> reader;
};

class Service {
 public:
  virtual ~Service() = default;

  // For who asks now: no request waits longer than etcd's 5 s and two election timeouts.
  [[nodiscard]] virtual Instant latest_deadline() const = 0;

  virtual void range(kv::RangeRequest request, Caller caller, Done<kv::RangeResponse> done) = 0;
  virtual void put(kv::PutRequest request, Caller caller, Done<kv::PutResponse> done) = 0;
  virtual void delete_range(kv::DeleteRangeRequest request, Caller caller,
                            Done<kv::DeleteRangeResponse> done) = 0;
  virtual void txn(kv::TxnRequest request, Caller caller, Done<kv::TxnResponse> done) = 0;
  virtual void compact(kv::CompactRequest request, Caller caller,
                       Done<kv::CompactResponse> done) = 0;

  // revision 0: the current one. Local to this member.
  virtual void hash_kv(std::int64_t revision, Caller caller, Done<kv::HashKvResponse> done) = 0;
  virtual void hash(Caller caller, Done<kv::HashResponse> done) = 0;

  virtual void members(Consistency consistency, Caller caller, Done<Config> done) = 0;
  virtual void view(Caller caller, Done<NodeView> done) = 0;
  virtual void init(InitRequest request, Caller caller, Done<InitResult> done) = 0;

  // Any node takes it and asks the leader. Answered when the final configuration is committed, by
  // then a joint one was left. The leader starts from the configuration in force; with `expect`
  // only if that is the one in force.
  //   AddMember      bound: the node at the address must answer and be empty; it gets its place
  //                  after the commit, from this leader or a later one. Again for a member with the
  //                  same address and directory: succeeds with what is in force. A bound voter is
  //                  refused: add a learner, then promote it. Binding::later never asks the
  //                  address; as a voter it counts at once.
  //   ChangeVoters   all of them are members; new voters have caught up. The same set again
  //                  succeeds.
  //   RemoveMember   unknown_member if there is none.
  //   PromoteMember  refused with the core's text while the learner has not caught up.
  // Errors: those of membership::error_of(Objection) and of raft::error_of(Refusal), whose `detail`
  // is the Refusal: `stale_expect` is failed_precondition with detail raft::Refusal::stale_expect;
  // not_found for an id that is no member; unavailable, overloaded, no_leader, uninitialised,
  // shutting_down: nothing took effect; leader_lost, timed_out: read view() before trying again.
  virtual void change_membership(membership::Change request, Caller caller,
                                 Done<membership::Changed> done) = 0;
  // `to` 0: the voter whose log is the longest. Answered when the new leader is known to lead. If
  // `to` leads already it succeeds. Errors: failed_precondition with detail
  // raft::Refusal::no_target; timed_out: the target did not take over in time; as above.
  virtual void transfer_leadership(NodeId to, Caller caller,
                                   Done<membership::TransferResult> done) = 0;
  // This node hands over what it leads and is not ready from then on, until it is started again, so
  // that new clients are sent elsewhere; those that it has are served. Answered when it does not
  // lead; alone, or if nobody can take over, it is refused (failed_precondition) and nothing
  // changes. Again: succeeds.
  virtual void drain(Caller caller, Done<DrainResult> done) = 0;

  // Of what this node has applied, itself: the newest one there is, or one made now. Possible
  // errors: uninitialised, overloaded, no_space, io_error, shutting_down.
  virtual void snapshot(Caller caller, Done<SnapshotResult> done) = 0;

  // Opens a stream of watches on what this node has applied; `sink` is told what happens. If a
  // leader is needed, it ends when this node knows none. Possible errors: uninitialised,
  // unavailable (this member has not caught up), no_leader, overloaded, shutting_down.
  virtual void watch(std::shared_ptr<WatchSink> sink, LeaderNeeded leader, Caller caller,
                     Done<std::shared_ptr<WatchStream>> done) = 0;

  // Leases, at any member. A lease lives at least as long as it was granted or last renewed for,
  // and ends with the keys that are attached to it.
  //   grant    id 0: the node chooses one. The answer says what was granted. Errors:
  //   already_exists,
  //            future_revision (a longer time than a lease may have).
  //   revoke   Errors: not_found.
  //   renew    for its whole time again; time 0 in the answer: there is no such lease.
  //   lease    time -1 in the answer: there is no such lease.
  // Errors of all: failed_precondition, while a member is of a release that knows no leases.
  virtual void grant_lease(kv::LeaseGrantRequest request, Caller caller,
                           Done<kv::LeaseGrantResponse> done) = 0;
  virtual void revoke_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRevokeResponse> done) = 0;
  virtual void renew_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRenewal> done) = 0;
  virtual void lease(kv::LeaseId id, bool with_keys, Caller caller, Done<kv::LeaseView> done) = 0;
  virtual void leases(Caller caller, Done<kv::LeaseList> done) = 0;

  // Alarms of the cluster, and the one that this node raises by itself while it has no room.
  //   set_alarm  raises one of any member, or ends it. While NO_SPACE is raised, nobody writes
  //              (no_space) other than to make room; a member that CORRUPT names answers no client
  //              (corrupt). The answer has the alarm; none: there was none to end. Errors:
  //              overloaded (too many), failed_precondition (a member of an old release).
  virtual void alarms(Caller caller, Done<kv::AlarmsResponse> done) = 0;
  virtual void set_alarm(kv::AlarmRequest request, Caller caller,
                         Done<kv::AlarmsResponse> done) = 0;

  // Gives back the space of compacted history on this member, and answers when that is done; the
  // member serves meanwhile. Possible errors: overloaded, shutting_down.
  virtual void defragment(Caller caller, Done<DefragmentResult> done) = 0;

  // Of /livez, /readyz and grpc.health.v1. Cheap: what the actors published last.
  [[nodiscard]] virtual Health health(Caller caller) const = 0;

  // As range(), but of a large one only the beginning: rest_of() (range_parts.h) asks for more.
  virtual void range_part(kv::RangeRequest request, Caller caller,
                          Done<kv::RangeResponse> done) = 0;
};

}  // namespace aspen::pipeline
