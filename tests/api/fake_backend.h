// A pipeline whose backend the test scripts: each request calls the function of its name, which by
// default fails with `unsupported`.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <variant>

#include "node/api/pipeline/pipeline.h"
#include "node/auth/errors.h"
#include "node/port/clock.h"
#include "node/wire/event_codec.h"
#include "tests/contract/clocks.h"

namespace aspen::net {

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

class FakeBackend final : public pipeline::Backend {
 public:
  using Context = pipeline::RequestContext;
  template <class Request, class Body>
  using Handler = std::function<void(Request, pipeline::RequestContext, pipeline::Done<Body>)>;

  explicit FakeBackend(const Clock& clock) : clock_(clock) {}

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
  std::function<void(pipeline::RequestContext, pipeline::Done<pipeline::DrainResult>)> on_drain;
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

  // Key-value requests are not validated, so that tests of the transport can send empty ones.
  pipeline::Pipeline pipeline{
      *this,
      {pipeline::authenticate(),
       [this](const pipeline::RequestRef& request, pipeline::RequestContext& context) {
         note(context);
         const bool skipped = pipeline::request_as<kv::Request>(request) != nullptr;
         return skipped ? Result<void>() : pipeline::validate(request, context);
       },
       pipeline::admit,
       [this](const pipeline::RequestRef& request, pipeline::RequestContext& context) {
         return extra_stage ? extra_stage(request, context) : Result<void>();
       }}};
  pipeline::Stage extra_stage;

  [[nodiscard]] Instant latest_deadline() const override {
    return clock_.now() + std::chrono::seconds(7);
  }
  [[nodiscard]] Health health() const override { return node_health; }
  void execute(pipeline::PendingRequest&& request, const Context& context) override {
    std::visit([&](auto& pending) { run(pending.request, context, std::move(pending.done)); },
               request);
  }

  // Once a stream reads the view from threads of its own.
  template <class Change>
  void change_view(Change change) {
    const std::lock_guard lock(mutex_);
    change(node_view);
  }
  // For logins, and for handlers whose error changes while the server runs.
  void set_error(const Error& error) {
    const std::lock_guard lock(mutex_);
    error_ = error;
  }
  [[nodiscard]] Error error() const {
    const std::lock_guard lock(mutex_);
    return error_;
  }
  // Of the last request. Precondition: there was one.
  [[nodiscard]] Context last_context() const {
    const std::lock_guard lock(mutex_);
    return last_context_.value();
  }

 private:
  template <class T>
  using Done = pipeline::Done<T>;

  // The callback is the last argument.
  template <class Script, class Body, class... Arguments>
  static void pass(const Script& script, Done<Body> done, Arguments... arguments) {
    if (!script) return done(refusal<Body>(Error{Code::unsupported, "not set by the test"}));
    script(std::move(arguments)..., std::move(done));
  }
  template <class Request, class Body>
  static void pass_command(const Handler<Request, Body>& script, Request request,
                           const Context& context, const Done<kv::Response>& done) {
    const Done<Body> typed = [done](Result<pipeline::Reply<Body>>&& result) {
      if (!result) return done(refusal<kv::Response>(result.error()));
      done(pipeline::Reply<kv::Response>{result->header, std::move(result->body)});
    };
    pass(script, typed, std::move(request), context);
  }

  void run(kv::Request& request, const Context& context, const Done<kv::Response>& done) {
    const auto offer = [&]<class Request, class Body>(const Handler<Request, Body>& script) {
      if (auto* typed = std::get_if<Request>(&request)) pass_command(script, *typed, context, done);
    };
    offer(on_range);
    offer(on_put);
    offer(on_delete_range);
    offer(on_txn);
    offer(on_compact);
    offer(on_grant_lease);
    offer(on_set_alarm);
    if (const auto* revoke = std::get_if<kv::LeaseRevokeRequest>(&request)) {
      pass_command(on_revoke_lease, revoke->id, context, done);
    }
  }
  void run(pipeline::RangePart& part, const Context& context, Done<kv::RangeResponse> done) {
    pass(on_range_part, std::move(done), part.range, context);
  }
  void run(pipeline::EncodedRange& whole, const Context& context,
           const Done<pipeline::EncodedRangeResponse>& done) {
    const Done<kv::RangeResponse> encode =
        [done](Result<pipeline::Reply<kv::RangeResponse>>&& read) {
          if (!read) return done(refusal<pipeline::EncodedRangeResponse>(read.error()));
          pipeline::EncodedRangeResponse response{{}, std::move(read->body)};
          response.kvs = wire::encode_range_pairs(std::exchange(response.rest.kvs, {}));
          done(pipeline::Reply<pipeline::EncodedRangeResponse>{read->header, std::move(response)});
        };
    pass(on_range, encode, whole.range, context);
  }
  void run(pipeline::HashKv hash, const Context& context, Done<kv::HashKvResponse> done) {
    pass(on_hash_kv, std::move(done), hash.revision, context);
  }
  void run(const pipeline::LogIn&, const Context&, const Done<pipeline::Token>& done) {
    done(refusal<pipeline::Token>(error()));
  }
  void run(const pipeline::ReadAuth&, const Context&, const Done<pipeline::AuthView>& done) {
    done(reply(pipeline::AuthView{std::make_shared<auth::Policy>()}));
  }
  void run(const pipeline::ChangeAuth&, const Context&, const Done<pipeline::AuthChanged>& done) {
    done(reply(pipeline::AuthChanged{}));
  }
  void run(pipeline::Hash, const Context&, const Done<kv::HashResponse>& done) {
    done(reply(hash_result));
  }
  void run(pipeline::ListMembers list, const Context& context, Done<Config> done) {
    pass(on_members, std::move(done), list.consistency, context);
  }
  void run(pipeline::GetStatus, const Context&, Done<pipeline::NodeView> done) {
    if (on_view) return on_view(std::move(done));
    pipeline::NodeView view;
    change_view([&view](const pipeline::NodeView& current) { view = current; });
    done(reply(std::move(view)));
  }
  void run(pipeline::InitRequest& init, const Context& context, Done<pipeline::InitResult> done) {
    pass(on_init, std::move(done), init, context);
  }
  void run(pipeline::ChangeMembers& change, const Context& context,
           Done<membership::Changed> done) {
    pass(on_change_membership, std::move(done), change.change, context);
  }
  void run(pipeline::TransferLeadership transfer, const Context& context,
           Done<membership::TransferResult> done) {
    pass(on_transfer_leadership, std::move(done), transfer.to, context);
  }
  void run(pipeline::Drain, const Context& context, Done<pipeline::DrainResult> done) {
    pass(on_drain, std::move(done), context);
  }
  void run(pipeline::TakeSnapshot, const Context&, Done<pipeline::SnapshotResult> done) {
    pass(on_snapshot, std::move(done));
  }
  void run(pipeline::OpenWatchSession& open, const Context&,
           const Done<std::shared_ptr<pipeline::WatchSession>>& done) {
    const Done<std::shared_ptr<WatchStream>> wrap = [done](auto&& opened) {
      if (!opened) return done(tl::unexpected(opened.error()));
      done(pipeline::Reply<std::shared_ptr<pipeline::WatchSession>>{
          opened->header, std::make_shared<pipeline::WatchSession>(std::move(opened->body))});
    };
    pass(on_watch, wrap, open.sink);
  }
  void run(pipeline::RenewLease renew, const Context& context, Done<kv::LeaseRenewal> done) {
    pass(on_renew_lease, std::move(done), renew.id, context);
  }
  void run(pipeline::GetLease get, const Context&, Done<kv::LeaseView> done) {
    pass(on_lease, std::move(done), get.id, get.with_keys);
  }
  void run(pipeline::ListLeases, const Context&, Done<kv::LeaseList> done) {
    pass(on_leases, std::move(done));
  }
  void run(pipeline::GetReplication, const Context&, const Done<kv::ReplicationStatus>& done) {
    done(reply(kv::ReplicationStatus{.record = {{{ClusterId(1)}}}}));
  }
  void run(const pipeline::Pull&, const Context&, const Done<kv::PullResponse>& done) {
    done(reply(kv::PullResponse{}));
  }
  void run(pipeline::ListAlarms, const Context&, Done<kv::AlarmsResponse> done) {
    on_alarms ? on_alarms(std::move(done)) : done(reply(kv::AlarmsResponse{}));
  }
  static void run(pipeline::Defragment, const Context&,
                  const Done<pipeline::DefragmentResult>& done) {
    done(reply(pipeline::DefragmentResult{}));
  }

  void note(const Context& context) {
    const std::lock_guard lock(mutex_);
    last_context_ = context;
  }

  const Clock& clock_;
  mutable std::mutex mutex_;
  Error error_ = auth::errors::not_enabled;
  std::optional<Context> last_context_;
};

}  // namespace aspen::net
