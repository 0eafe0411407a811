// The one entry for client requests: authenticate, validate, admit, dispatch. Services hold the
// pipeline and never the backend, so that no request can skip a stage.
//
// Owner: the assembly; it outlives the client port. Thread: any. It keeps no state: requests wait
// in the replica's bounded tables (limits::requests_pending_max).
#pragma once

#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/api/pipeline/requests.h"
#include "node/api/pipeline/stages.h"
#include "node/base/assert.h"
#include "node/port/health.h"

namespace aspen::pipeline {

// Executes requests that have passed all stages. Thread: any.
class Backend {
 public:
  virtual ~Backend() = default;
  virtual void execute(PendingRequest&& request, const RequestContext& context) = 0;
  // The latest deadline of a request that starts now.
  [[nodiscard]] virtual Instant latest_deadline() const = 0;
  // What the actors published last; it asks none of them.
  [[nodiscard]] virtual Health health() const = 0;
};

class Pipeline {
 public:
  // The backend outlives the pipeline.
  explicit Pipeline(Backend& backend, std::vector<Stage> stages = standard_stages())
      : backend_(backend), stages_(std::move(stages)) {}
  Pipeline(Backend& backend, const Security& security, const RequestLimits& request_limits = {})
      : backend_(backend),
        security_(security),
        request_limits_(request_limits),
        stages_(standard_stages(security)) {
    ASPEN_ASSERT(request_limits.request_bytes <= limits::request_bytes_ceiling);
    ASPEN_ASSERT(request_limits.txn_operations <= limits::txn_operations_ceiling);
  }

  // `done` is a Done<R::Response>.
  template <class R, class Callback>
  void submit(R request, RequestContext context, Callback done) {
    using Response = typename R::Response;
    if constexpr (std::is_constructible_v<kv::Request, R>) {
      auto unwrap = [done = std::move(done)](Result<Reply<kv::Response>>&& reply) mutable {
        if (!reply) return done(Result<Reply<Response>>(tl::unexpect, reply.error()));
        auto* body = std::get_if<Response>(&reply->body);
        ASPEN_ASSERT(body != nullptr);
        done(Result<Reply<Response>>(Reply<Response>{reply->header, std::move(*body)}));
      };
      run(Pending<kv::Request>{std::move(request), std::move(unwrap)}, context);
    } else {
      run(Pending<R>{std::move(request), std::move(done)}, context);
    }
  }

  // If it fails, the call's handler must not run.
  [[nodiscard]] Result<void> start_call(RequestContext& context,
                                        ConnectionLogin* connection = nullptr) const;

  // What start_call() would answer, without an audit record.
  [[nodiscard]] Result<void> would_admit(RequestContext context) const;

  // An error is a stage's. What the replica makes of the watch arrives at the session's sink.
  [[nodiscard]] Result<void> create_watch(WatchSession& session, WatchSpec spec,
                                          RequestContext context) const;

  // This member may not have applied a grant or a login that another one has acknowledged. So a
  // refusal by start_call() or create_watch() may be provisional: try once more with the context
  // that refresh() gives, from any thread. submit() does that by itself.
  [[nodiscard]] bool is_provisional(const Error& error, const RequestContext& context) const;
  void refresh(RequestContext context, std::function<void(RequestContext&&)> done) const;

  [[nodiscard]] Instant latest_deadline() const { return backend_.latest_deadline(); }
  // For a command that its service refuses without submitting it.
  void audit_refusal(const kv::Request& command, const RequestContext& context,
                     const Error& why) const {
    audit(&command, context, tl::unexpected(why));
  }
  [[nodiscard]] Health health() const { return backend_.health(); }
  // What a refusal by a standby or a demoted cluster adds to its text.
  [[nodiscard]] std::string name_primary(const Error& refusal) const;
  [[nodiscard]] const RequestLimits& request_limits() const noexcept { return request_limits_; }

 private:
  [[nodiscard]] Result<void> check(const RequestRef& request, RequestContext& context) const;
  void run(PendingRequest&& pending, RequestContext& context);
  [[nodiscard]] bool audits(const RequestContext& context) const noexcept;
  void audit(const RequestRef& request, const RequestContext& context,
             const Result<void>& passed) const;
  void audit_when_done(PendingRequest& pending, const RequestContext& context) const;

  Backend& backend_;
  const Security security_{};
  const RequestLimits request_limits_{};
  const std::vector<Stage> stages_;
};

}  // namespace aspen::pipeline
