#include "node/api/pipeline/replica_backend.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "node/api/pipeline/operations.h"
#include "node/base/assert.h"
#include "node/kv/command.h"
#include "node/kv/errors.h"
#include "node/kv/validate.h"
#include "node/replica/errors.h"
#include "node/replica/snapshots/checkpoint.h"
#include "node/storage/snapshot/container.h"

namespace aspen::pipeline {
namespace {

constexpr Duration request_timeout = std::chrono::seconds(5);
// A delete of any size is answered when it is done; a client with a shorter timeout just leaves.
constexpr Duration erase_timeout = std::chrono::minutes(10);

class CheckpointReader final : public SnapshotReader {
 public:
  CheckpointReader(std::shared_ptr<const replica::Checkpoint> checkpoint,
                   ReplicaBackend::MakeReader etcd_reader)
      : checkpoint_(std::move(checkpoint)),
        etcd_reader_(std::move(etcd_reader)),
        size_bytes_(snapshot::container_bytes(checkpoint_->manifest())),
        source_(checkpoint_->files(), checkpoint_->directory(), checkpoint_->manifest()) {}

  [[nodiscard]] std::uint64_t size_bytes() const override { return size_bytes_; }
  [[nodiscard]] Result<std::string> next() override { return source_.next(); }
  [[nodiscard]] std::shared_ptr<SnapshotReader> for_etcd() const override {
    return etcd_reader_ ? etcd_reader_(checkpoint_) : nullptr;
  }

 private:
  const std::shared_ptr<const replica::Checkpoint> checkpoint_;
  const ReplicaBackend::MakeReader etcd_reader_;
  const std::uint64_t size_bytes_;
  snapshot::ContainerSource source_;
};

Consistency consistency_of(bool serializable) {
  return serializable ? Consistency::serializable : Consistency::linearizable;
}

// The callback for an actor's answer that has a header: `body_of(answer)` makes the reply's body.
template <class T, class BodyOf>
auto replying(Done<T> done, BodyOf body_of) {
  return [done = std::move(done), body_of](auto&& answer) {
    if (!answer) return done(tl::unexpected<Error>(answer.error()));
    done(Reply<T>{answer->header, body_of(*answer)});
  };
}

template <class T, class Variant>
T take(Variant& result) {
  ASPEN_ASSERT(std::holds_alternative<T>(result));
  return std::get<T>(std::move(result));
}

// The requests that are one read of the replica, whose result is their response.
struct PlainRead {
  replica::ReadOperation operation;
  Consistency consistency;
};
PlainRead plain_read(const HashKv& request) {
  return {replica::HashKvRead{request.revision}, Consistency::serializable};
}
PlainRead plain_read(const Hash&) {
  return {replica::HashRead{}, Consistency::serializable};
}
PlainRead plain_read(const GetLease& request) {
  return {replica::LeaseRead{request.id, request.with_keys}, Consistency::linearizable};
}
PlainRead plain_read(const ListLeases&) {
  return {replica::LeasesRead{}, Consistency::linearizable};
}
PlainRead plain_read(const GetReplication&) {
  return {replica::ReplicationRead{}, Consistency::linearizable};
}
PlainRead plain_read(const Pull& request) {
  return {request.request, Consistency::linearizable};
}

NodeView view_of(replica::NodeState&& state) {
  NodeView view;
  view.phase = state.phase;
  view.cluster = state.identity.cluster;
  view.self = state.identity.self;
  view.name = state.identity.name;
  view.config = std::move(state.replica.config);
  view.raft = std::move(state.replica.raft);
  view.applied = state.replica.applied;
  view.db_bytes = std::max(state.replica.sizes.on_disk_bytes, state.replica.sizes.in_use_bytes);
  view.db_in_use_bytes = state.replica.sizes.live_bytes();
  view.disk_full = state.replica.disk_full;
  view.quota_bytes = state.replica.quota_bytes;
  if (state.replica.standing != nullptr) {
    view.warning = state.replica.standing->warning;
    view.alarms = state.replica.standing->alarms;
    view.snapshot = state.replica.standing->snapshot;
  }
  view.errors = std::move(state.errors);
  return view;
}

}  // namespace

void ReplicaBackend::execute(PendingRequest&& request, const RequestContext& context) {
  const auto run = [this, &context]<class R>(Pending<R>& pending) {
    if constexpr (requires { plain_read(pending.request); }) {
      PlainRead plain = plain_read(pending.request);
      read<typename R::Response>(std::move(plain.operation), plain.consistency, context,
                                 std::move(pending.done));
    } else {
      dispatch(std::move(pending.request), context, std::move(pending.done));
    }
  };
  std::visit(run, request);
}

Instant ReplicaBackend::latest_deadline() const {
  return parts_.clock.now() + request_timeout + 2 * options_.election_timeout;
}

Health ReplicaBackend::health() const {
  return parts_.health.current(parts_.clock.now());
}

template <class T, class Body>
void ReplicaBackend::read(replica::ReadOperation operation, Consistency consistency,
                          const RequestContext& context, Done<Body> done) {
  auto finish = replying(std::move(done),
                         [](replica::ReadReply& reply) -> Body { return take<T>(reply.result); });
  if (consistency == Consistency::serializable) {
    parts_.raft.ask_from_outside(replica::LocalRead{std::move(operation), context.deadline,
                                                    context.principal.caller, context.client_wait},
                                 std::move(finish));
  } else {
    parts_.raft.ask_from_outside(replica::Read{std::move(operation), context.deadline,
                                               context.principal.caller, context.client_wait},
                                 std::move(finish));
  }
}

// ---- the key-value store

// Whatever needs no preparation is proposed as it is, so a new command needs no line here.
void ReplicaBackend::dispatch(kv::Request&& request, const RequestContext& context,
                              Done<kv::Response> done) {
  if (auto* range = std::get_if<kv::RangeRequest>(&request)) {
    if (range->range_end.empty()) {
      const Consistency consistency = consistency_of(range->serializable);
      return read<kv::RangeResponse>(std::move(*range), consistency, context, std::move(done));
    }
    return read_whole(*range, WholeRange::Pairs::typed, context,
                      [done = std::move(done)](auto&& whole) {
                        if (!whole) return done(tl::unexpected<Error>(whole.error()));
                        done(Reply<kv::Response>{whole->header, std::move(whole->body.rest)});
                      });
  }
  if (auto* txn = std::get_if<kv::TxnRequest>(&request); txn != nullptr && kv::is_read_only(*txn)) {
    const Consistency consistency = consistency_of(kv::is_serializable(*txn));
    return read<kv::TxnResponse>(std::move(*txn), consistency, context, std::move(done));
  }
  if (std::holds_alternative<kv::DeleteRangeRequest>(request)) {
    return delete_range(request, context, std::move(done));
  }
  const auto* alarm = std::get_if<kv::AlarmRequest>(&request);
  if (alarm != nullptr && !alarm->raise && alarm->alarm.kind == kv::AlarmKind::no_space) {
    return disarm_no_space(*alarm, context, std::move(done));
  }
  if (std::holds_alternative<kv::ReplayEraseRequest>(request)) {
    RequestContext patient = context;
    patient.deadline = parts_.clock.now() + erase_timeout;
    return propose(request, patient, std::move(done));
  }
  if (auto* grant = std::get_if<kv::LeaseGrantRequest>(&request)) {
    if (grant->id == 0) grant->id = static_cast<kv::LeaseId>(parts_.entropy.u64() >> 1U) | 1;
    // The holder must have time to renew it across an election.
    const auto ttl_min = std::chrono::ceil<std::chrono::seconds>(options_.election_timeout * 3 / 2);
    grant->ttl_s = std::max<std::int64_t>(grant->ttl_s, ttl_min.count());
  }
  propose(request, context, std::move(done));
}

void ReplicaBackend::propose(const kv::Request& request, const RequestContext& context,
                             Done<kv::Response> done) {
  static const auth::Caller node{.trusted = true};
  kv::CommandTraits traits = kv::traits_of(request);
  const auth::Caller* caller = nullptr;
  if (context.policy != nullptr) {
    caller = context.principal.caller != nullptr ? context.principal.caller.get() : &node;
  }
  Bytes encoded = Bytes::adopt(kv::encode_request(request, caller));
  // Very many tiny operations take more space in a log entry than in etcd's encoding.
  const std::size_t bytes_max =
      context.request_limits.request_bytes + limits::entry_header_bytes_max;
  if (encoded.size() + kv::command_header_bytes > bytes_max) {
    return done(tl::unexpected<Error>(kv::errors::request_too_large));
  }
  traits.format = kv::command_format_of(encoded.view());
  const auto* compact = std::get_if<kv::CompactRequest>(&request);
  const bool physical = compact != nullptr && compact->physical;
  parts_.raft.ask_from_outside(replica::Propose{std::move(encoded), context.deadline, physical,
                                                traits, true, context.client_wait.stages},
                               [this, finish = replying(std::move(done), [](auto& reply) {
                                        return std::move(reply.response);
                                      })](auto&& reply) {
                                 if (!reply && reply.error().code == Code::no_space)
                                   own_alarm_disarmed_ = false;
                                 finish(reply);
                               });
}

void ReplicaBackend::disarm_no_space(const kv::AlarmRequest& request, const RequestContext& context,
                                     Done<kv::Response> done) {
  auto disarm = [this, request, context,
                 done = std::move(done)](Result<Reply<kv::AlarmsResponse>>&& listed) {
    const kv::Alarm own{request.alarm.member, kv::AlarmKind::no_space, true};
    const bool is_own = listed && listed->header.member == own.member &&
                        std::ranges::count(listed->body.alarms, own) > 0;
    propose(request, context, [this, own, is_own, done](Result<Reply<kv::Response>>&& reply) {
      if (reply && is_own) {
        own_alarm_disarmed_ = true;
        std::get<kv::AlarmsResponse>(reply->body).alarms = {own};
      }
      done(std::move(reply));
    });
  };
  dispatch(ListAlarms{}, context, std::move(disarm));
}

// A delete that is too large for one step is proposed again as an EraseRequest, which has no size
// limit and returns no previous values.
void ReplicaBackend::delete_range(const kv::Request& request, const RequestContext& context,
                                  Done<kv::Response> done) {
  const auto& range = std::get<kv::DeleteRangeRequest>(request);
  if (range.prev_kv) return propose(request, context, std::move(done));
  auto retry = [this, sender = context, erase = kv::EraseRequest{range.key, range.range_end},
                done = std::move(done)](Result<Reply<kv::Response>>&& reply) mutable {
    if (reply || reply.error() != kv::errors::change_too_large) return done(std::move(reply));
    sender.deadline = parts_.clock.now() + erase_timeout;
    if (sender.client_wait.deadline != Instant::never()) {
      sender.deadline = std::max(sender.deadline, sender.client_wait.deadline);
    }
    propose(erase, sender, std::move(done));
  };
  propose(request, context, std::move(retry));
}

void ReplicaBackend::dispatch(const EncodedRange& request, const RequestContext& context,
                              Done<EncodedRangeResponse> done) {
  read_whole(request.range, WholeRange::Pairs::encoded, context, std::move(done));
}

void ReplicaBackend::read_whole(const kv::RangeRequest& request, WholeRange::Pairs pairs,
                                const RequestContext& context, Done<EncodedRangeResponse> done) {
  const auto snapshot = std::make_shared<replica::KeptSnapshot>();
  const auto part_of = [](replica::ReadReply& reply) {
    return take<kv::RangeResponse>(reply.result);
  };
  const auth::CallerPtr& caller = context.principal.caller;
  // Each part has a deadline of its own.
  const auto read_local = [this, caller, wait = context.client_wait, snapshot, part_of](
                              kv::RangeRequest range, Done<kv::RangeResponse> on_part) {
    parts_.raft.ask_from_outside(
        replica::LocalRead{std::move(range), latest_deadline(), caller, wait, snapshot},
        replying(std::move(on_part), part_of));
  };
  Done<kv::RangeResponse> follow = [this, request, pairs, read_local, done = std::move(done)](
                                       Result<Reply<kv::RangeResponse>>&& first) {
    if (!first) return done(tl::unexpected<Error>(first.error()));
    std::make_shared<WholeRange>(large_answers_, pairs, read_local, done)
        ->follow(request, std::move(*first));
  };
  if (request.serializable) return read_local(request, std::move(follow));
  parts_.raft.ask_from_outside(
      replica::Read{request, context.deadline, caller, context.client_wait, snapshot},
      replying(std::move(follow), part_of));
}

void ReplicaBackend::dispatch(RangePart&& request, const RequestContext& context,
                              Done<kv::RangeResponse> done) {
  const Consistency consistency = consistency_of(request.range.serializable);
  read<kv::RangeResponse>(std::move(request.range), consistency, context, std::move(done));
}

void ReplicaBackend::dispatch(OpenWatchSession&& request, const RequestContext&,
                              Done<std::shared_ptr<WatchSession>> done) {
  const auto session_of = [](replica::WatchesOpened& opened) {
    return std::make_shared<WatchSession>(std::move(opened.stream));
  };
  parts_.raft.ask_from_outside(
      replica::OpenWatches{std::move(request.sink), request.leader == LeaderNeeded::yes},
      replying(std::move(done), session_of));
}

// ---- leases

void ReplicaBackend::dispatch(RenewLease request, const RequestContext& context,
                              Done<kv::LeaseRenewal> done) {
  const auto renewal_of = [request](const replica::LeaseRenewed& renewed) {
    return kv::LeaseRenewal{request.id, renewed.ttl_s};
  };
  parts_.raft.ask_from_outside(
      replica::RenewLease{request.id, context.deadline, context.principal.caller},
      replying(std::move(done), renewal_of));
}

// ---- the cluster

// Clients of etcd rely on the revision of its Status never going back. Aspen's own calls also
// describe a member that has not caught up.
void ReplicaBackend::dispatch(GetStatus, const RequestContext& context, Done<NodeView> done) {
  const bool monotonic = context.operation != nullptr && context.operation->method == "Status";
  auto finish = [this, monotonic, done = std::move(done)](Result<replica::NodeState>&& state) {
    if (!state) return done(tl::unexpected<Error>(state.error()));
    const Header header{state->identity.cluster, state->identity.self.id, state->replica.revision,
                        state->replica.raft.soft.term};
    // A node that waits for Init is no member, and has no revision that could go back.
    const bool awaits_init = state->phase == Phase::uninitialised && !options_.joins_by_itself;
    const bool caught_up = state->replica.caught_up;
    const bool leaderless = state->replica.running && !state->replica.raft.soft.leader;
    Reply<NodeView> status{header, view_of(std::move(*state))};
    if (monotonic && !awaits_init && !caught_up) {
      return done(tl::unexpected<Error>(leaderless ? replica::error_stale_without_leader
                                                   : replica::error_stale));
    }
    done(std::move(status));
  };
  parts_.node.ask_from_outside(replica::GetNode{}, std::move(finish));
}

// etcd publishes its client URLs before it serves. This node serves sooner, so it lists those that
// it is publishing: a client that syncs its endpoints would otherwise keep a dead one.
void ReplicaBackend::dispatch(ListMembers request, const RequestContext& context,
                              Done<Config> done) {
  using Addresses = replica::ClientAddresses;
  auto list = [this, request, context, done = std::move(done)](Result<Addresses>&& unpublished) {
    const auto amend = [done,
                        own = unpublished.value_or(Addresses())](Result<Reply<Config>>&& reply) {
      if (!reply) return done(std::move(reply));
      for (Member& member : reply->body.members) {
        if (member.peer.id == reply->header.member && !own.published_in(member))
          member.client_addresses = own.all;
      }
      done(std::move(reply));
    };
    read<Config>(replica::MembersRead{}, request.consistency, context, Done<Config>(amend));
  };
  parts_.node.ask_from_outside(replica::GetUnpublishedAddresses{}, std::move(list));
}

void ReplicaBackend::dispatch(InitRequest&& request, const RequestContext& context,
                              Done<InitResult> done) {
  auto finish = [done = std::move(done)](Result<Identity>&& identity) {
    if (!identity) return done(tl::unexpected<Error>(identity.error()));
    const Header header{identity->cluster, identity->self.id, 0, Term()};
    done(Reply<InitResult>{header, {identity->cluster, std::move(identity->bootstrap)}});
  };
  parts_.node.ask_from_outside(replica::InitCluster{request.cluster, std::move(request.members),
                                                    context.deadline, request.standby},
                               std::move(finish));
}

template <class T>
void ReplicaBackend::control(decltype(replica::Control::what) what, const RequestContext& context,
                             Done<T> done) {
  parts_.raft.ask_from_outside(
      replica::Control{std::move(what), context.deadline, context.principal.caller},
      replying(std::move(done), [](auto& answer) { return take<T>(answer.result); }));
}

void ReplicaBackend::dispatch(ChangeMembers&& request, const RequestContext& context,
                              Done<membership::Changed> done) {
  control(std::move(request.change), context, std::move(done));
}

void ReplicaBackend::dispatch(TransferLeadership request, const RequestContext& context,
                              Done<membership::TransferResult> done) {
  control(membership::TransferRequest{request.to}, context, std::move(done));
}

// The Raft core bounds the time of a leadership transfer.
void ReplicaBackend::dispatch(Drain, const RequestContext&, Done<DrainResult> done) {
  parts_.raft.ask_from_outside(replica::HandOver{replica::AfterHandOver::lead_no_more},
                               replying(std::move(done), [](auto&) { return DrainResult{}; }));
}

// ---- maintenance

void ReplicaBackend::dispatch(ListAlarms, const RequestContext& context,
                              Done<kv::AlarmsResponse> done) {
  Done<kv::AlarmsResponse> finish =
      [this, done = std::move(done)](Result<Reply<kv::AlarmsResponse>>&& listed) {
        if (listed && own_alarm_disarmed_) {
          const kv::Alarm own{listed->header.member, kv::AlarmKind::no_space, true};
          if (std::erase(listed->body.alarms, own) == 0) own_alarm_disarmed_ = false;
        }
        done(std::move(listed));
      };
  read<kv::AlarmsResponse>(replica::AlarmsRead{}, Consistency::linearizable, context,
                           std::move(finish));
}

// A follower may not have applied the compaction that its client has just seen: a linearizable read
// waits for that. Without a quorum the member defragments what it has.
void ReplicaBackend::dispatch(Defragment, const RequestContext& context,
                              Done<DefragmentResult> done) {
  auto start = [raft = parts_.raft, done = std::move(done)] {
    raft.ask_from_outside(replica::Defragment{},
                          replying(done, [](auto&) { return DefragmentResult{}; }));
  };
  if (!health().member.linearizable) return start();
  dispatch(ListMembers{}, context,
           [start = std::move(start)](Result<Reply<Config>>&&) { start(); });
}

void ReplicaBackend::dispatch(TakeSnapshot, const RequestContext&, Done<SnapshotResult> done) {
  const auto result_of = [etcd_reader = options_.etcd_reader](replica::SnapshotTaken& taken) {
    ASPEN_ASSERT(taken.checkpoint != nullptr);
    const snapshot::Manifest& manifest = taken.checkpoint->manifest();
    return SnapshotResult{manifest.id, manifest.size_bytes(),
                          std::make_shared<CheckpointReader>(taken.checkpoint, etcd_reader)};
  };
  parts_.raft.ask_from_outside(replica::TakeSnapshot{}, replying(std::move(done), result_of));
}

}  // namespace aspen::pipeline
