#include "node/api/pipeline/gateway.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command.h"
#include "node/kv/errors.h"
#include "node/kv/validate.h"
#include "node/replica/snapshots/checkpoint.h"
#include "node/storage/snapshot/container.h"

namespace aspen::pipeline {

namespace {

// etcd's request timeout: 5 s, and time for two elections.
constexpr Duration request_timeout = std::chrono::seconds(5);

// A delete of any size is answered when it is done: a client with less patience goes by itself.
constexpr Duration erase_timeout = std::chrono::minutes(10);

class CheckpointReader final : public SnapshotReader {
 public:
  explicit CheckpointReader(std::shared_ptr<const replica::Checkpoint> checkpoint)
      : checkpoint_(std::move(checkpoint)),
        size_bytes_(snapshot::container_bytes(checkpoint_->manifest())),
        source_(checkpoint_->files(), checkpoint_->directory(), checkpoint_->manifest()) {}

  [[nodiscard]] std::uint64_t size_bytes() const override { return size_bytes_; }
  [[nodiscard]] Result<std::string> next() override { return source_.next(); }

 private:
  const std::shared_ptr<const replica::Checkpoint> checkpoint_;
  const std::uint64_t size_bytes_;
  snapshot::ContainerSource source_;
};

}  // namespace

Instant Gateway::latest_deadline() const {
  return parts_.clock.now() + request_timeout + 2 * options_.election_timeout;
}

template <class T>
void Gateway::propose(const kv::Request& request, const Caller& caller, Done<T> done) {
  if (const Result<void> valid = kv::validate(request); !valid) {
    return done(tl::unexpected<Error>(valid.error()));
  }
  if (const Result<void> valid = kv::validate_size(request); !valid) {
    return done(tl::unexpected<Error>(valid.error()));
  }
  const std::string encoded = kv::encode_request(request);
  // Very many tiny operations take more in a log entry than in etcd's encoding.
  if (encoded.size() + kv::command_header_bytes > limits::entry_bytes_max) {
    return done(tl::unexpected<Error>(kv::errors::request_too_large));
  }
  const auto* compact = std::get_if<kv::CompactRequest>(&request);
  replica::Propose propose{Bytes(encoded), caller.deadline,
                           compact != nullptr && compact->physical};
  parts_.raft.ask_from_outside(
      std::move(propose), [done = std::move(done)](Result<replica::CommandReply>&& reply) {
        if (!reply) return done(tl::unexpected<Error>(reply.error()));
        ASPEN_ASSERT(std::holds_alternative<T>(reply->response));
        done(Reply<T>{reply->header, std::get<T>(std::move(reply->response))});
      });
}

template <class T>
void Gateway::read(replica::ReadOperation operation, Consistency consistency, const Caller& caller,
                   Done<T> done) {
  auto finish = [done = std::move(done)](Result<replica::ReadReply>&& reply) {
    if (!reply) return done(tl::unexpected<Error>(reply.error()));
    ASPEN_ASSERT(std::holds_alternative<T>(reply->result));
    done(Reply<T>{reply->header, std::get<T>(std::move(reply->result))});
  };
  if (consistency == Consistency::serializable) {
    parts_.raft.ask_from_outside(replica::LocalRead{std::move(operation), caller.deadline},
                                 std::move(finish));
  } else {
    parts_.raft.ask_from_outside(replica::Read{std::move(operation), caller.deadline},
                                 std::move(finish));
  }
}

void Gateway::range(kv::RangeRequest request, Caller caller, Done<kv::RangeResponse> done) {
  if (const Result<void> valid = kv::validate(request); !valid) {
    return done(tl::unexpected<Error>(valid.error()));
  }
  if (request.range_end.empty()) return read_part(std::move(request), caller, std::move(done));
  read_whole(request, caller, std::move(done));
}

void Gateway::range_part(kv::RangeRequest request, Caller caller, Done<kv::RangeResponse> done) {
  if (const Result<void> valid = kv::validate(request); !valid) {
    return done(tl::unexpected<Error>(valid.error()));
  }
  read_part(std::move(request), caller, std::move(done));
}

void Gateway::read_whole(const kv::RangeRequest& request, const Caller& caller,
                         Done<kv::RangeResponse> done) {
  read_part(request, caller, [this, request, caller, done = std::move(done)](auto&& first) {
    if (!first || !rest_of(request, *first)) return done(std::move(first));
    const auto read = [this, caller](kv::RangeRequest rest, Done<kv::RangeResponse> on_part) {
      Caller now = caller;
      now.deadline = latest_deadline();  // each part has its own
      read_part(std::move(rest), now, std::move(on_part));
    };
    const auto finish = [this, request, caller, done](auto&& whole) {
      // Who asks for the newest is not told of a compaction that overtook him.
      const bool overtaken =
          !whole && whole.error().code == Code::compacted && request.revision <= 0;
      if (!overtaken || parts_.clock.now() >= caller.deadline) return done(std::move(whole));
      read_whole(request, caller, done);
    };
    std::make_shared<WholeRange>(large_answers_, read, finish)->follow(request, std::move(*first));
  });
}

void Gateway::read_part(kv::RangeRequest request, const Caller& caller,
                        Done<kv::RangeResponse> done) {
  const auto consistency =
      request.serializable ? Consistency::serializable : Consistency::linearizable;
  read<kv::RangeResponse>(std::move(request), consistency, caller, std::move(done));
}

void Gateway::put(kv::PutRequest request, Caller caller, Done<kv::PutResponse> done) {
  propose<kv::PutResponse>(std::move(request), caller, std::move(done));
}

void Gateway::delete_range(kv::DeleteRangeRequest request, Caller caller,
                           Done<kv::DeleteRangeResponse> done) {
  if (request.prev_kv) return propose<kv::DeleteRangeResponse>(request, caller, std::move(done));
  // One that is too large for a single step goes again as one of any size, if all members know it.
  const kv::EraseRequest erase{request.key, request.range_end};
  propose<kv::DeleteRangeResponse>(
      request, caller,
      [this, erase, caller,
       done = std::move(done)](Result<Reply<kv::DeleteRangeResponse>>&& reply) {
        if (reply || reply.error() != kv::errors::change_too_large) return done(std::move(reply));
        Caller patient = caller;
        patient.deadline = parts_.clock.now() + erase_timeout;
        propose<kv::DeleteRangeResponse>(
            erase, patient, [done](Result<Reply<kv::DeleteRangeResponse>>&& again) {
              const bool unknown = !again && again.error() == kv::errors::not_capable;
              if (unknown) again = tl::unexpected<Error>(kv::errors::change_too_large);
              done(std::move(again));
            });
      });
}

void Gateway::txn(kv::TxnRequest request, Caller caller, Done<kv::TxnResponse> done) {
  if (!kv::is_read_only(request)) {
    return propose<kv::TxnResponse>(std::move(request), caller, std::move(done));
  }
  if (const Result<void> valid = kv::validate(request); !valid) {
    return done(tl::unexpected<Error>(valid.error()));
  }
  const auto consistency =
      kv::is_serializable(request) ? Consistency::serializable : Consistency::linearizable;
  read<kv::TxnResponse>(std::move(request), consistency, caller, std::move(done));
}

void Gateway::compact(kv::CompactRequest request, Caller caller, Done<kv::CompactResponse> done) {
  propose<kv::CompactResponse>(request, caller, std::move(done));
}

void Gateway::hash_kv(std::int64_t revision, Caller caller, Done<kv::HashKvResponse> done) {
  read<kv::HashKvResponse>(replica::HashKvRead{revision}, Consistency::serializable, caller,
                           std::move(done));
}

void Gateway::hash(Caller caller, Done<kv::HashResponse> done) {
  read<kv::HashResponse>(replica::HashRead{}, Consistency::serializable, caller, std::move(done));
}

void Gateway::members(Consistency consistency, Caller caller, Done<Config> done) {
  // Cluster-service answers carry no revision.
  auto without_revision = [done = std::move(done)](Result<Reply<Config>>&& reply) {
    if (reply) reply->header.revision = 0;
    done(std::move(reply));
  };
  read<Config>(replica::MembersRead{}, consistency, caller, std::move(without_revision));
}

void Gateway::view(Caller, Done<NodeView> done) {
  parts_.node.ask_from_outside(replica::GetNode{}, [done = std::move(done)](
                                                       Result<replica::NodeState>&& state) {
    if (!state) return done(tl::unexpected<Error>(state.error()));
    NodeView view;
    view.phase = state->phase;
    view.cluster = state->identity.cluster;
    view.self = state->identity.self;
    view.name = state->identity.name;
    view.config = std::move(state->replica.config);
    view.raft = std::move(state->replica.raft);
    view.applied = state->replica.applied;
    view.db_bytes = state->replica.sizes.on_disk_bytes;
    view.db_in_use_bytes = state->replica.sizes.in_use_bytes;
    view.disk_full = state->replica.disk_full;
    view.quota_bytes = state->replica.quota_bytes;
    if (state->replica.standing != nullptr) {
      view.warning = state->replica.standing->warning;
      view.alarms = state->replica.standing->alarms;
    }
    view.errors = std::move(state->errors);
    const Header header{view.cluster, view.self.id, state->replica.revision, view.raft.soft.term};
    done(Reply<NodeView>{header, std::move(view)});
  });
}

void Gateway::init(InitRequest request, Caller caller, Done<InitResult> done) {
  replica::InitCluster init{request.cluster, std::move(request.members), caller.deadline};
  parts_.node.ask_from_outside(
      std::move(init), [done = std::move(done)](Result<Identity>&& identity) {
        if (!identity) return done(tl::unexpected<Error>(identity.error()));
        const Header header{identity->cluster, identity->self.id, 0, Term()};
        done(Reply<InitResult>{header, {identity->cluster, std::move(identity->bootstrap)}});
      });
}

template <class T>
void Gateway::control(decltype(replica::Control::what) what, const Caller& caller, Done<T> done) {
  parts_.raft.ask_from_outside(
      replica::Control{std::move(what), caller.deadline},
      [done = std::move(done)](Result<replica::ControlAnswer>&& answer) {
        if (!answer) return done(tl::unexpected<Error>(answer.error()));
        ASPEN_ASSERT(std::holds_alternative<T>(answer->result));
        done(Reply<T>{answer->header, std::get<T>(std::move(answer->result))});
      });
}

void Gateway::change_membership(membership::Change request, Caller caller,
                                Done<membership::Changed> done) {
  if (std::holds_alternative<membership::BindMember>(request.what)) {
    return done(
        fail(Code::invalid_argument, "only the leader can bind a member to a data directory"));
  }
  const auto* change = std::get_if<membership::ChangeVoters>(&request.what);
  if (change != nullptr && change->voters.size() > limits::members_max) {
    return done(tl::unexpected<Error>(raft::error_of(raft::Refusal::too_many_voters)));
  }
  control<membership::Changed>(std::move(request), caller, std::move(done));
}

void Gateway::transfer_leadership(NodeId to, Caller caller, Done<membership::TransferResult> done) {
  control<membership::TransferResult>(membership::TransferRequest{to}, caller, std::move(done));
}

// Bounded by the core's own time for a hand-over.
void Gateway::drain(Caller, Done<DrainResult> done) {
  parts_.raft.ask_from_outside(replica::HandOver{replica::AfterHandOver::lead_no_more},
                               [done = std::move(done)](Result<replica::HandedOver>&& answer) {
                                 if (!answer) return done(tl::unexpected<Error>(answer.error()));
                                 done(Reply<DrainResult>{answer->header, {}});
                               });
}

void Gateway::snapshot(Caller, Done<SnapshotResult> done) {
  parts_.raft.ask_from_outside(
      replica::TakeSnapshot{}, [done = std::move(done)](Result<replica::SnapshotTaken>&& taken) {
        if (!taken) return done(tl::unexpected<Error>(taken.error()));
        ASPEN_ASSERT(taken->checkpoint != nullptr);
        const snapshot::Manifest& manifest = taken->checkpoint->manifest();
        done(Reply<SnapshotResult>{
            taken->header,
            {manifest.id, manifest.size_bytes(),
             std::make_shared<CheckpointReader>(std::move(taken->checkpoint))}});
      });
}

void Gateway::watch(std::shared_ptr<WatchSink> sink, LeaderNeeded leader, Caller,
                    Done<std::shared_ptr<WatchStream>> done) {
  parts_.raft.ask_from_outside(
      replica::OpenWatches{std::move(sink), leader == LeaderNeeded::yes},
      [done = std::move(done)](Result<replica::WatchesOpened>&& opened) {
        if (!opened) return done(tl::unexpected<Error>(opened.error()));
        done(Reply<std::shared_ptr<WatchStream>>{opened->header, std::move(opened->stream)});
      });
}

// ---- leases

std::int64_t Gateway::lease_seconds_min() const {
  const auto floor = options_.election_timeout * 3 / 2;
  return std::chrono::ceil<std::chrono::seconds>(floor).count();
}

void Gateway::grant_lease(kv::LeaseGrantRequest request, Caller caller,
                          Done<kv::LeaseGrantResponse> done) {
  if (request.id == 0) request.id = static_cast<kv::LeaseId>(parts_.entropy.u64() >> 1U) | 1;
  request.ttl_s = std::max(request.ttl_s, lease_seconds_min());
  propose<kv::LeaseGrantResponse>(request, caller, std::move(done));
}

void Gateway::revoke_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRevokeResponse> done) {
  propose<kv::LeaseRevokeResponse>(kv::LeaseRevokeRequest{id}, caller, std::move(done));
}

void Gateway::renew_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRenewal> done) {
  parts_.raft.ask_from_outside(
      replica::RenewLease{id, caller.deadline},
      [id, done = std::move(done)](Result<replica::LeaseRenewed>&& renewed) {
        if (!renewed) return done(tl::unexpected<Error>(renewed.error()));
        done(Reply<kv::LeaseRenewal>{renewed->header, {id, renewed->ttl_s}});
      });
}

void Gateway::lease(kv::LeaseId id, bool with_keys, Caller caller, Done<kv::LeaseView> done) {
  read<kv::LeaseView>(replica::LeaseRead{id, with_keys}, Consistency::linearizable, caller,
                      std::move(done));
}

void Gateway::leases(Caller caller, Done<kv::LeaseList> done) {
  read<kv::LeaseList>(replica::LeasesRead{}, Consistency::linearizable, caller, std::move(done));
}

// ---- alarms

void Gateway::alarms(Caller caller, Done<kv::AlarmsResponse> done) {
  read<kv::AlarmsResponse>(replica::AlarmsRead{}, Consistency::linearizable, caller,
                           std::move(done));
}

void Gateway::set_alarm(kv::AlarmRequest request, Caller caller, Done<kv::AlarmsResponse> done) {
  propose<kv::AlarmsResponse>(request, caller, std::move(done));
}

// A follower may not have applied the compaction that its client has just seen: a linearizable read
// waits for that. Without a quorum the member defragments what it has.
void Gateway::defragment(Caller caller, Done<DefragmentResult> done) {
  auto start = [raft = parts_.raft, done = std::move(done)] {
    raft.ask_from_outside(replica::Defragment{}, [done](Result<replica::Defragmented>&& answer) {
      if (!answer) return done(tl::unexpected<Error>(answer.error()));
      done(Reply<DefragmentResult>{answer->header, {}});
    });
  };
  if (!health(caller).member.linearizable) return start();
  read<Config>(replica::MembersRead{}, Consistency::linearizable, caller,
               [start = std::move(start)](Result<Reply<Config>>&&) { start(); });
}

Health Gateway::health(Caller) const {
  return parts_.health.current(parts_.clock.now());
}

}  // namespace aspen::pipeline
