#include "node/api/pipeline/pipeline.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "node/api/pipeline/audit.h"
#include "node/api/pipeline/known_policy.h"
#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/rate_limit.h"
#include "node/api/pipeline/token.h"
#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/base/printable.h"
#include "node/kv/errors.h"

namespace aspen::pipeline {
namespace {

// A member that knows the policy, and cannot reach the leader in this time, decides by what it has.
constexpr Duration refresh_timeout = std::chrono::seconds(1);

RequestRef request_of(const PendingRequest& pending) {
  return std::visit([](const auto& each) { return RequestRef(&each.request); }, pending);
}

}  // namespace

Result<void> Pipeline::check(const RequestRef& request, RequestContext& context) const {
  context.request_limits = request_limits_;
  // Before the policy is read, which the replica publishes before it confirms it.
  context.policy_known = security_.policy == nullptr || knows_policy(security_, context.operation);
  const bool enabled = security_.policy != nullptr && security_.policy->enabled();
  context.policy = enabled ? security_.policy->current() : nullptr;
  if (enabled && !context.policy->enabled()) context.policy = nullptr;
  for (const Stage& stage : stages_) {
    if (Result<void> passed = stage(request, context); !passed) return passed;
  }
  return {};
}

bool Pipeline::is_provisional(const Error& error, const RequestContext& context) const {
  return security_.policy != nullptr && !context.refreshed &&
         (error == needs_refresh || error == certificate_required ||
          error == auth::errors::user_empty || error == auth::errors::permission_denied);
}

void Pipeline::refresh(RequestContext context, std::function<void(RequestContext&&)> done) const {
  context.refreshed = true;
  const auto catch_up = [this, done = std::move(done)](const RequestContext& checked) {
    // An election delays requests, and does not fail them.
    const bool waits =
        !knows_policy(security_, checked.operation) && !is_status_probe(checked.operation);
    const Instant by = waits ? latest_deadline() : security_.clock->now() + refresh_timeout;
    auto finish = [done, fresh = checked](Result<Reply<AuthView>>&& read) mutable {
      fresh.unconfirmed = read ? Error{} : read.error();
      done(std::move(fresh));
    };
    backend_.execute(Pending<ReadAuth>{{}, std::move(finish)}, {std::min(checked.deadline, by)});
  };
  if (!context.token) return catch_up(context);
  context.principal = {};
  const std::string_view token = without_bearer(*context.token);
  if (security_.identity_provider == nullptr || !is_jwt(token)) return catch_up(context);
  security_.identity_provider->verify(std::string(token),
                                      [catch_up, context](Result<Login>&& login) mutable {
                                        context.bearer = std::make_shared<Result<Login>>(login);
                                        catch_up(context);
                                      });
}

bool Pipeline::audits(const RequestContext& context) const noexcept {
  return security_.audit != nullptr && context.client != nullptr;
}

void Pipeline::audit(const RequestRef& request, const RequestContext& context,
                     const Result<void>& passed) const {
  if (!audits(context) || (!passed && is_provisional(passed.error(), context))) return;
  const Error outcome = passed ? Error{} : passed.error();
  if (!is_refusal(outcome) && !is_audited(request, context.operation, security_.audit_level))
    return;
  AuditRecord record = describe(request, context);
  record.outcome = outcome;
  security_.audit->record(std::move(record));
}

Result<void> Pipeline::start_call(RequestContext& context, ConnectionLogin* connection) const {
  const StartCall start;
  context.connection = connection;
  const Result<void> passed = check(&start, context);
  audit(&start, context, passed);
  const bool logged_in = passed && context.policy != nullptr && connection != nullptr &&
                         connection->unaudited != nullptr;
  if (logged_in && audits(context) &&
      auth::Rights::of(*context.policy, context.principal.caller.get())) {
    const char* const method = std::exchange(connection->unaudited, nullptr);
    security_.audit->record({std::string(context.principal.name()),
                             context.client->address,
                             "login",
                             {{"method", method}}});
  }
  context.principal.named = context.policy != nullptr;
  // The call keeps its context for all of its requests.
  context.connection = nullptr;
  context.policy = nullptr;
  if (!passed) return passed;
  context.refreshed = false;
  const bool more_requests =
      context.operation != nullptr && context.operation->shape == Shape::bidi;
  if (context.principal.named && !more_requests) context.token.reset();
  return {};
}

Result<void> Pipeline::would_admit(RequestContext context) const {
  const StartCall start;
  return check(&start, context);
}

Result<void> Pipeline::create_watch(WatchSession& session, WatchSpec spec,
                                    RequestContext context) const {
  CreateWatch request{std::move(spec)};
  const Result<void> passed = check(&request, context);
  if (!passed) {
    audit(&request, context, passed);
    return passed;
  }
  if (audits(context)) request.spec.on_verdict = audit_later(&request, context, security_);
  request.spec.caller = context.principal.caller;
  session.stream_->create(std::move(request.spec));
  return {};
}

void Pipeline::run(PendingRequest&& pending, RequestContext& context) {
  const RequestRef request = request_of(pending);
  const Result<void> passed = check(request, context);
  if (!passed && is_provisional(passed.error(), context)) {
    return refresh(context, [this, again = std::move(pending)](RequestContext&& fresh) mutable {
      run(std::move(again), fresh);
    });
  }
  if (!passed) {
    audit(request, context, passed);
    return std::visit([&passed](auto& each) { each.done(tl::unexpected(passed.error())); },
                      pending);
  }
  if (audits(context)) audit_when_done(pending, context);
  execute_within_rate(backend_, security_.rate_limiter, std::move(pending), context);
}

// The replica may still refuse it, and by then the request is gone.
void Pipeline::audit_when_done(PendingRequest& pending, const RequestContext& context) const {
  const auto finish = audit_later(request_of(pending), context, security_);
  const auto wrap = [&finish](auto& each) {
    each.done = [finish, done = std::move(each.done)](auto&& reply) {
      finish(reply ? Error{} : reply.error());
      done(std::forward<decltype(reply)>(reply));
    };
  };
  std::visit(wrap, pending);
}

std::string Pipeline::name_primary(const Error& refusal) const {
  const auto record =
      security_.policy != nullptr ? security_.policy->fencing().replication : nullptr;
  if (record == nullptr || record->source.empty()) return "";
  const std::string source = printable(record->source);
  if (refusal == kv::errors::is_demoted) return "; the next primary is at " + source;
  return "; the primary is cluster " + to_hex(record->timelines.back().cluster.value) +
         ", followed at " + source;
}

}  // namespace aspen::pipeline
