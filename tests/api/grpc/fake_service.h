// A gateway whose answers the test chooses: each method calls the function of its name, which by
// default refuses with `unsupported`.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>

#include "node/api/pipeline/service.h"
#include "node/port/clock.h"

namespace aspen::net {

class SteadyClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const noexcept override {
    return Instant{std::chrono::steady_clock::now().time_since_epoch() /
                   std::chrono::nanoseconds(1)};
  }
  [[nodiscard]] WallTime wall() const noexcept override {
    return WallTime{std::chrono::system_clock::now().time_since_epoch() /
                    std::chrono::nanoseconds(1)};
  }
};

inline pipeline::Header test_header() {
  return {ClusterId(0xc1), NodeId(0xa1), 42, Term(7)};
}

template <class T>
Result<pipeline::Reply<T>> reply(T body) {
  return pipeline::Reply<T>{test_header(), std::move(body)};
}
template <class T>
Result<pipeline::Reply<T>> refusal(Error error) {
  return tl::unexpected(error);
}

class FakeService final : public pipeline::Service {
 public:
  template <class Request, class Body>
  using Handler = std::function<void(Request, pipeline::Caller, pipeline::Done<Body>)>;

  explicit FakeService(const Clock& clock) : clock_(clock) {}

  Handler<kv::RangeRequest, kv::RangeResponse> on_range;
  Handler<kv::RangeRequest, kv::RangeResponse> on_range_part;
  Handler<kv::PutRequest, kv::PutResponse> on_put;
  Handler<kv::DeleteRangeRequest, kv::DeleteRangeResponse> on_delete_range;
  Handler<kv::TxnRequest, kv::TxnResponse> on_txn;
  Handler<kv::CompactRequest, kv::CompactResponse> on_compact;
  Handler<std::int64_t, kv::HashKvResponse> on_hash_kv;
  Handler<pipeline::Consistency, Config> on_members;
  Handler<pipeline::InitRequest, pipeline::InitResult> on_init;
  Handler<membership::Change, membership::Changed> on_change_membership;
  Handler<NodeId, membership::TransferResult> on_transfer_leadership;
  std::function<void(pipeline::Caller, pipeline::Done<pipeline::DrainResult>)> on_drain;
  std::function<void(pipeline::Done<pipeline::NodeView>)> on_view;
  std::function<void(pipeline::Done<pipeline::SnapshotResult>)> on_snapshot;
  std::function<void(std::shared_ptr<WatchSink>, pipeline::Done<std::shared_ptr<WatchStream>>)>
      on_watch;
  Handler<kv::LeaseGrantRequest, kv::LeaseGrantResponse> on_grant_lease;
  Handler<kv::LeaseId, kv::LeaseRevokeResponse> on_revoke_lease;
  Handler<kv::LeaseId, kv::LeaseRenewal> on_renew_lease;
  std::function<void(kv::LeaseId, bool with_keys, pipeline::Done<kv::LeaseView>)> on_lease;
  std::function<void(pipeline::Done<kv::LeaseList>)> on_leases;
  std::function<void(pipeline::Done<kv::AlarmsResponse>)> on_alarms;
  Handler<kv::AlarmRequest, kv::AlarmsResponse> on_set_alarm;
  kv::HashResponse hash_result;
  pipeline::NodeView node_view;
  Health node_health;

  [[nodiscard]] Instant latest_deadline() const override {
    return clock_.now() + std::chrono::seconds(7);
  }
  void range(kv::RangeRequest request, pipeline::Caller caller,
             pipeline::Done<kv::RangeResponse> done) override {
    pass(on_range, std::move(request), std::move(caller), std::move(done));
  }
  void range_part(kv::RangeRequest request, pipeline::Caller caller,
                  pipeline::Done<kv::RangeResponse> done) override {
    pass(on_range_part, std::move(request), std::move(caller), std::move(done));
  }
  void put(kv::PutRequest request, pipeline::Caller caller,
           pipeline::Done<kv::PutResponse> done) override {
    pass(on_put, std::move(request), std::move(caller), std::move(done));
  }
  void delete_range(kv::DeleteRangeRequest request, pipeline::Caller caller,
                    pipeline::Done<kv::DeleteRangeResponse> done) override {
    pass(on_delete_range, std::move(request), std::move(caller), std::move(done));
  }
  void txn(kv::TxnRequest request, pipeline::Caller caller,
           pipeline::Done<kv::TxnResponse> done) override {
    pass(on_txn, std::move(request), std::move(caller), std::move(done));
  }
  void compact(kv::CompactRequest request, pipeline::Caller caller,
               pipeline::Done<kv::CompactResponse> done) override {
    pass(on_compact, request, std::move(caller), std::move(done));
  }
  void hash_kv(std::int64_t revision, pipeline::Caller caller,
               pipeline::Done<kv::HashKvResponse> done) override {
    pass(on_hash_kv, revision, std::move(caller), std::move(done));
  }
  void hash(pipeline::Caller caller, pipeline::Done<kv::HashResponse> done) override {
    note(std::move(caller));
    done(reply(hash_result));
  }
  void members(pipeline::Consistency consistency, pipeline::Caller caller,
               pipeline::Done<Config> done) override {
    pass(on_members, consistency, std::move(caller), std::move(done));
  }
  void view(pipeline::Caller caller, pipeline::Done<pipeline::NodeView> done) override {
    note(std::move(caller));
    if (on_view) return on_view(std::move(done));
    pipeline::NodeView view;
    {
      const std::lock_guard lock(mutex_);
      view = node_view;
    }
    done(reply(std::move(view)));
  }
  // Once a stream looks at the view from threads of its own.
  template <class Change>
  void change_view(Change change) {
    const std::lock_guard lock(mutex_);
    change(node_view);
  }
  void init(pipeline::InitRequest request, pipeline::Caller caller,
            pipeline::Done<pipeline::InitResult> done) override {
    pass(on_init, std::move(request), std::move(caller), std::move(done));
  }
  void change_membership(membership::Change request, pipeline::Caller caller,
                         pipeline::Done<membership::Changed> done) override {
    pass(on_change_membership, std::move(request), std::move(caller), std::move(done));
  }
  void transfer_leadership(NodeId to, pipeline::Caller caller,
                           pipeline::Done<membership::TransferResult> done) override {
    pass(on_transfer_leadership, to, std::move(caller), std::move(done));
  }
  void drain(pipeline::Caller caller, pipeline::Done<pipeline::DrainResult> done) override {
    note(caller);
    if (on_drain) return on_drain(std::move(caller), std::move(done));
    done(refusal<pipeline::DrainResult>(Error{Code::unsupported, "not set by the test"}));
  }
  void snapshot(pipeline::Caller caller, pipeline::Done<pipeline::SnapshotResult> done) override {
    note(std::move(caller));
    if (on_snapshot) return on_snapshot(std::move(done));
    done(refusal<pipeline::SnapshotResult>(Error{Code::unsupported, "not set by the test"}));
  }
  void watch(std::shared_ptr<WatchSink> sink, pipeline::LeaderNeeded, pipeline::Caller caller,
             pipeline::Done<std::shared_ptr<WatchStream>> done) override {
    note(std::move(caller));
    if (on_watch) return on_watch(std::move(sink), std::move(done));
    done(refusal<std::shared_ptr<WatchStream>>(Error{Code::unsupported, "not set by the test"}));
  }
  void grant_lease(kv::LeaseGrantRequest request, pipeline::Caller caller,
                   pipeline::Done<kv::LeaseGrantResponse> done) override {
    pass(on_grant_lease, request, std::move(caller), std::move(done));
  }
  void revoke_lease(kv::LeaseId id, pipeline::Caller caller,
                    pipeline::Done<kv::LeaseRevokeResponse> done) override {
    pass(on_revoke_lease, id, std::move(caller), std::move(done));
  }
  void renew_lease(kv::LeaseId id, pipeline::Caller caller,
                   pipeline::Done<kv::LeaseRenewal> done) override {
    pass(on_renew_lease, id, std::move(caller), std::move(done));
  }
  void lease(kv::LeaseId id, bool with_keys, pipeline::Caller caller,
             pipeline::Done<kv::LeaseView> done) override {
    note(std::move(caller));
    if (on_lease) return on_lease(id, with_keys, std::move(done));
    done(refusal<kv::LeaseView>(Error{Code::unsupported, "not set by the test"}));
  }
  void leases(pipeline::Caller caller, pipeline::Done<kv::LeaseList> done) override {
    note(std::move(caller));
    if (on_leases) return on_leases(std::move(done));
    done(refusal<kv::LeaseList>(Error{Code::unsupported, "not set by the test"}));
  }
  void alarms(pipeline::Caller caller, pipeline::Done<kv::AlarmsResponse> done) override {
    note(std::move(caller));
    if (on_alarms) return on_alarms(std::move(done));
    done(reply(kv::AlarmsResponse{}));
  }
  void set_alarm(kv::AlarmRequest request, pipeline::Caller caller,
                 pipeline::Done<kv::AlarmsResponse> done) override {
    pass(on_set_alarm, request, std::move(caller), std::move(done));
  }
  void defragment(pipeline::Caller caller,
                  pipeline::Done<pipeline::DefragmentResult> done) override {
    note(std::move(caller));
    done(reply(pipeline::DefragmentResult{}));
  }
  [[nodiscard]] Health health(pipeline::Caller caller) const override {
    note(std::move(caller));
    return node_health;
  }
  // Of the operation that was asked for last. Precondition: there was one.
  [[nodiscard]] pipeline::Caller last_caller() const {
    const std::lock_guard lock(mutex_);
    return last_caller_.value();
  }

 private:
  template <class Request, class Body>
  void pass(const Handler<Request, Body>& handler, Request request, pipeline::Caller caller,
            pipeline::Done<Body> done) {
    note(caller);
    if (handler) {
      handler(std::move(request), std::move(caller), std::move(done));
    } else {
      done(refusal<Body>(Error{Code::unsupported, "not set by the test"}));
    }
  }

  void note(pipeline::Caller caller) const {
    const std::lock_guard lock(mutex_);
    last_caller_ = std::move(caller);
  }

  const Clock& clock_;
  mutable std::mutex mutex_;
  mutable std::optional<pipeline::Caller> last_caller_;
};

}  // namespace aspen::net
