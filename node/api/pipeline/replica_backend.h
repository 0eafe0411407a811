// The pipeline's last step on a real node: it turns each typed request into a message to the
// replica's actors. Writes are encoded here, on the caller's thread, to spare the consensus thread.
//
// Owner: the assembly. Thread: any; it keeps no state but a memory budget and a flag.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>

#include "node/actors/runtime/actor.h"
#include "node/api/pipeline/pipeline.h"
#include "node/api/pipeline/range_parts.h"
#include "node/base/limits.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/health.h"
#include "node/replica/members/node_protocol.h"
#include "node/replica/protocols.h"
#include "node/replica/snapshots/checkpoint.h"

namespace aspen::pipeline {

class ReplicaBackend final : public Backend {
 public:
  struct Parts {
    const Clock& clock;
    const HealthBoard& health;
    actor::Ref<replica::RaftProtocol> raft;
    actor::Ref<replica::NodeProtocol> node;
    Entropy& entropy;
    PasswordHasher* passwords = nullptr;
    const TokenKeys* token_keys = nullptr;  // needed with `passwords`
  };
  using MakeReader =
      std::function<std::shared_ptr<SnapshotReader>(std::shared_ptr<const replica::Checkpoint>)>;
  struct Options {
    Duration election_timeout = std::chrono::seconds(1);
    // For all range responses that are being assembled from parts.
    std::size_t large_answers_bytes = limits::response_bytes_max;
    Duration token_ttl = Security().token_ttl;
    MakeReader etcd_reader{};               // empty: snapshots have only Aspen's format
    bool joins_by_itself = false;           // while blank, the node does not wait for Init
    MemoryBudget* client_memory = nullptr;  // of which `large_answers_bytes` is a part
  };
  ReplicaBackend(const Parts& parts, const Options& options)
      : parts_(parts),
        options_(options),
        large_answers_(options.large_answers_bytes, options.client_memory) {}

  void execute(PendingRequest&& request, const RequestContext& context) override;
  // etcd's 5 s, and time for two elections.
  [[nodiscard]] Instant latest_deadline() const override;
  [[nodiscard]] Health health() const override;

 private:
  static constexpr Error no_hasher{Code::unsupported, "this node has no password hasher"};

  void dispatch(kv::Request&& request, const RequestContext& context, Done<kv::Response> done);
  void dispatch(const EncodedRange& request, const RequestContext& context,
                Done<EncodedRangeResponse> done);
  void dispatch(RangePart&& request, const RequestContext& context, Done<kv::RangeResponse> done);
  void dispatch(OpenWatchSession&& request, const RequestContext&,
                Done<std::shared_ptr<WatchSession>> done);
  void dispatch(RenewLease request, const RequestContext& context, Done<kv::LeaseRenewal> done);
  void dispatch(GetStatus request, const RequestContext&, Done<NodeView> done);
  void dispatch(ListMembers request, const RequestContext& context, Done<Config> done);
  void dispatch(InitRequest&& request, const RequestContext& context, Done<InitResult> done);
  void dispatch(ChangeMembers&& request, const RequestContext& context,
                Done<membership::Changed> done);
  void dispatch(TransferLeadership request, const RequestContext& context,
                Done<membership::TransferResult> done);
  void dispatch(Drain request, const RequestContext&, Done<DrainResult> done);
  void dispatch(ListAlarms request, const RequestContext& context, Done<kv::AlarmsResponse> done);
  void dispatch(Defragment request, const RequestContext& context, Done<DefragmentResult> done);
  void dispatch(TakeSnapshot request, const RequestContext&, Done<SnapshotResult> done);
  void dispatch(LogIn&& request, const RequestContext& context, Done<Token> done);
  void dispatch(ReadAuth&& request, const RequestContext& context, const Done<AuthView>& done);
  void dispatch(ChangeAuth&& request, const RequestContext& context, Done<AuthChanged> done);

  void propose_auth(auth::Change&& change, const RequestContext& context,
                    const Done<AuthChanged>& done);
  void propose(const kv::Request& request, const RequestContext& context, Done<kv::Response> done);
  void delete_range(const kv::Request& request, const RequestContext& context,
                    Done<kv::Response> done);
  void disarm_no_space(const kv::AlarmRequest& request, const RequestContext& context,
                       Done<kv::Response> done);
  void read_whole(const kv::RangeRequest& request, WholeRange::Pairs pairs,
                  const RequestContext& context, Done<EncodedRangeResponse> done);
  // The replica answers with a T, which `done` takes as its Body.
  template <class T, class Body>
  void read(replica::ReadOperation operation, Consistency consistency,
            const RequestContext& context, Done<Body> done);
  template <class T>
  void control(decltype(replica::Control::what) what, const RequestContext& context, Done<T> done);

  Parts parts_;
  Options options_;
  MemoryBudget large_answers_;
  // The NOSPACE alarm of a full member is not stored. As in etcd, a client can disarm it, and the
  // next write that is refused raises it again.
  std::atomic<bool> own_alarm_disarmed_{false};
};

}  // namespace aspen::pipeline
