// The pipeline's last step on a real node: it turns each typed request into a message to the
// replica's actors. Writes are encoded here, on the caller's thread, to spare the consensus thread.
//
// Owner: the assembly. Thread: any; it keeps no state but a memory budget.
#pragma once

#include <cstddef>

#include "node/actor/actor.h"
#include "node/api/pipeline/pipeline.h"
#include "node/api/pipeline/range_parts.h"
#include "node/base/limits.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/health.h"
#include "node/replica/members/node_protocol.h"
#include "node/replica/protocols.h"

namespace aspen::pipeline {

class ReplicaBackend final : public Backend {
 public:
  struct Parts {
    const Clock& clock;
    const HealthBoard& health;
    actor::Ref<replica::RaftProtocol> raft;
    actor::Ref<replica::NodeProtocol> node;
    Entropy& entropy;
  };
  struct Options {
    Duration election_timeout = std::chrono::seconds(1);
    // For all range responses that are being assembled from parts.
    std::size_t large_answers_bytes = limits::response_bytes_max;
  };
  ReplicaBackend(const Parts& parts, const Options& options)
      : parts_(parts), options_(options), large_answers_(options.large_answers_bytes) {}

  void execute(PendingRequest&& request, const RequestContext& context) override;
  // etcd's 5 s, and time for two elections.
  [[nodiscard]] Instant latest_deadline() const override;
  [[nodiscard]] Health health() const override;

 private:
  void dispatch(kv::Request&& request, Instant deadline, Done<kv::Response> done);
  void dispatch(const EncodedRange& request, Instant deadline, Done<EncodedRangeResponse> done);
  void dispatch(RangePart&& request, Instant deadline, Done<kv::RangeResponse> done);
  void dispatch(HashKv request, Instant deadline, Done<kv::HashKvResponse> done);
  void dispatch(Hash request, Instant deadline, Done<kv::HashResponse> done);
  void dispatch(OpenWatchSession&& request, Instant, Done<std::shared_ptr<WatchSession>> done);
  void dispatch(RenewLease request, Instant deadline, Done<kv::LeaseRenewal> done);
  void dispatch(GetLease request, Instant deadline, Done<kv::LeaseView> done);
  void dispatch(ListLeases request, Instant deadline, Done<kv::LeaseList> done);
  void dispatch(GetStatus request, Instant, Done<NodeView> done);
  void dispatch(ListMembers request, Instant deadline, Done<Config> done);
  void dispatch(InitRequest&& request, Instant deadline, Done<InitResult> done);
  void dispatch(ChangeMembers&& request, Instant deadline, Done<membership::Changed> done);
  void dispatch(TransferLeadership request, Instant deadline,
                Done<membership::TransferResult> done);
  void dispatch(Drain request, Instant, Done<DrainResult> done);
  void dispatch(ListAlarms request, Instant deadline, Done<kv::AlarmsResponse> done);
  void dispatch(Defragment request, Instant deadline, Done<DefragmentResult> done);
  void dispatch(TakeSnapshot request, Instant, Done<SnapshotResult> done);

  void propose(const kv::Request& request, Instant deadline, Done<kv::Response> done);
  void delete_range(const kv::Request& request, Instant deadline, Done<kv::Response> done);
  void read_whole(const kv::RangeRequest& request, WholeRange::Pairs pairs, Instant deadline,
                  Done<EncodedRangeResponse> done);
  // The replica answers with a T, which `done` takes as its Body.
  template <class T, class Body>
  void read(replica::ReadOperation operation, Consistency consistency, Instant deadline,
            Done<Body> done);
  template <class T>
  void control(decltype(replica::Control::what) what, Instant deadline, Done<T> done);

  Parts parts_;
  Options options_;
  AnswerRoom large_answers_;
};

}  // namespace aspen::pipeline
