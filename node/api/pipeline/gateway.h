// The Service of a real node: validates, encodes, and asks the replica's actor. It keeps no state
// but references, so any thread may call it; what waits, waits in the replica's bounded tables.
#pragma once

#include "node/actor/actor.h"
#include "node/api/pipeline/range_parts.h"
#include "node/api/pipeline/service.h"
#include "node/base/limits.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/health.h"
#include "node/replica/members/node_protocol.h"
#include "node/replica/protocols.h"

namespace aspen::pipeline {

struct GatewayOptions {
  Duration election_timeout = std::chrono::seconds(1);
  // What the answers of ranges may take together that are read in parts.
  std::size_t large_answers_bytes = limits::response_bytes_max;
};

class Gateway final : public Service {
 public:
  struct Parts {
    const Clock& clock;
    const HealthBoard& health;
    actor::Ref<replica::RaftProtocol> raft;
    actor::Ref<replica::NodeProtocol> node;
    Entropy& entropy;
  };
  Gateway(const Parts& parts, const GatewayOptions& options)
      : parts_(parts), options_(options), large_answers_(options.large_answers_bytes) {}

  [[nodiscard]] Instant latest_deadline() const override;

  void range(kv::RangeRequest request, Caller caller, Done<kv::RangeResponse> done) override;
  void range_part(kv::RangeRequest request, Caller caller, Done<kv::RangeResponse> done) override;
  void put(kv::PutRequest request, Caller caller, Done<kv::PutResponse> done) override;
  void delete_range(kv::DeleteRangeRequest request, Caller caller,
                    Done<kv::DeleteRangeResponse> done) override;
  void txn(kv::TxnRequest request, Caller caller, Done<kv::TxnResponse> done) override;
  void compact(kv::CompactRequest request, Caller caller, Done<kv::CompactResponse> done) override;
  void hash_kv(std::int64_t revision, Caller caller, Done<kv::HashKvResponse> done) override;
  void hash(Caller caller, Done<kv::HashResponse> done) override;
  void members(Consistency consistency, Caller caller, Done<Config> done) override;
  void view(Caller caller, Done<NodeView> done) override;
  void init(InitRequest request, Caller caller, Done<InitResult> done) override;
  void change_membership(membership::Change request, Caller caller,
                         Done<membership::Changed> done) override;
  void transfer_leadership(NodeId to, Caller caller,
                           Done<membership::TransferResult> done) override;
  void drain(Caller caller, Done<DrainResult> done) override;
  void snapshot(Caller caller, Done<SnapshotResult> done) override;
  void watch(std::shared_ptr<WatchSink> sink, LeaderNeeded leader, Caller caller,
             Done<std::shared_ptr<WatchStream>> done) override;
  void grant_lease(kv::LeaseGrantRequest request, Caller caller,
                   Done<kv::LeaseGrantResponse> done) override;
  void revoke_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRevokeResponse> done) override;
  void renew_lease(kv::LeaseId id, Caller caller, Done<kv::LeaseRenewal> done) override;
  void lease(kv::LeaseId id, bool with_keys, Caller caller, Done<kv::LeaseView> done) override;
  void leases(Caller caller, Done<kv::LeaseList> done) override;
  void alarms(Caller caller, Done<kv::AlarmsResponse> done) override;
  void set_alarm(kv::AlarmRequest request, Caller caller, Done<kv::AlarmsResponse> done) override;
  void defragment(Caller caller, Done<DefragmentResult> done) override;
  [[nodiscard]] Health health(Caller caller) const override;

 private:
  // The shortest that a lease lives: its holder has time to renew it through an election.
  [[nodiscard]] std::int64_t lease_seconds_min() const;
  template <class T>
  void propose(const kv::Request& request, const Caller& caller, Done<T> done);
  template <class T>
  void control(decltype(replica::Control::what) what, const Caller& caller, Done<T> done);
  template <class T>
  void read(replica::ReadOperation operation, Consistency consistency, const Caller& caller,
            Done<T> done);

  void read_part(kv::RangeRequest request, const Caller& caller, Done<kv::RangeResponse> done);
  void read_whole(const kv::RangeRequest& request, const Caller& caller,
                  Done<kv::RangeResponse> done);

  Parts parts_;
  GatewayOptions options_;
  AnswerRoom large_answers_;
};

}  // namespace aspen::pipeline
