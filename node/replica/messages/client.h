// What the request pipeline asks of a replica. Answers leave from where they arise: the Applier,
// the Reader, or the RaftActor for refusals.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>

#include "node/actors/runtime/actor.h"
#include "node/base/out_of_line.h"
#include "node/base/time.h"
#include "node/kv/auth_state.h"
#include "node/kv/command.h"
#include "node/kv/request.h"
#include "node/kv/snapshot.h"
#include "node/port/client_wait.h"
#include "node/port/state_store.h"
#include "node/raft/core.h"
#include "node/replica/driver/standing.h"
#include "node/replica/members/peer_formats.h"
#include "node/wire/control_codec.h"

namespace aspen::replica {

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
  StageTimerRef stages{};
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
  std::vector<NodeId> full{};  // members without space; added by the RaftActor
};
struct AuthRead {
  bool with_usage = false;
};
struct ReplicationRead {};
struct DigestRead {
  kv::DigestRequest part;
};

using ReadOperationVariant =
    std::variant<kv::RangeRequest, kv::TxnRequest, HashKvRead, HashRead, MembersRead, LeaseRead,
                 LeasesRead, AlarmsRead, DigestRead, AuthRead, ReplicationRead, kv::PullRequest>;
using ReadOperation = OutOfLine<ReadOperationVariant>;
using ReadResultVariant =
    std::variant<kv::RangeResponse, kv::TxnResponse, kv::HashKvResponse, kv::HashResponse, Config,
                 kv::LeaseView, kv::LeaseList, kv::AlarmsResponse, kv::Digest, kv::AuthState,
                 kv::ReplicationStatus, kv::PullResponse>;
using ReadResult = OutOfLine<ReadResultVariant>;

struct ReadReply {
  ReplyHeader header;
  ReadResult result;
};

// The parts of one range share this, one after the other. A part reads the newest state and leaves
// it here, unless a compaction has passed the range's revision: then it reads the one that is here.
struct KeptSnapshot {
  std::shared_ptr<const StateView> state{};
  ReplyHeader header{};
  bool outdated = false;
};

// A linearizable read.
struct Read {
  using Reply = ReadReply;
  static constexpr actor::Priority priority = actor::Priority::normal;
  ReadOperation operation;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
  std::shared_ptr<KeptSnapshot> snapshot{};  // only for a range of keys
};
// A read of what this node has applied.
struct LocalRead {
  using Reply = ReadReply;
  static constexpr actor::Priority priority = actor::Priority::normal;
  ReadOperation operation;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
  std::shared_ptr<KeptSnapshot> snapshot{};  // only for a range of keys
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

}  // namespace aspen::replica

extern template struct aspen::OutOfLine<aspen::replica::ReadOperationVariant>;
extern template struct aspen::OutOfLine<aspen::replica::ReadResultVariant>;
