#include "node/api/rpc/call.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "node/api/pipeline/pipeline.h"
#include "node/api/rpc/failures.h"
#include "node/api/rpc/open_streams.h"
#include "node/api/rpc/route.h"
#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/wire/etcd_names.h"

namespace aspen::rpc {

using pipeline::Effect;

Call::Call(const Parts& parts, CallMetadata&& metadata)
    : route_(parts.route),
      pipeline_(route_.shared.pipeline),
      executor_(parts.executor),
      observer_(route_.shared.observer),
      unary_(route_.operation.shape == pipeline::Shape::unary),
      started_(route_.shared.clock.now()),
      stages_(started_),
      metadata_(std::move(metadata)),
      transport_(&parts.transport) {
  pipeline::RequestContext& context = metadata_.context;
  context.operation = &route_.operation;
  context.client_wait.deadline =
      metadata_.timeout ? started_ + *metadata_.timeout : Instant::never();
  context.deadline = std::min(pipeline_.latest_deadline(), context.client_wait.deadline);
}

// ---- the start

Call& Call::start(const Parts& parts, CallMetadata&& metadata, std::string_view request) {
  const auto call = std::make_shared<Call>(parts, std::move(metadata));
  call->self_ = call;
  call->metadata_.context.client_wait.gone =
      std::shared_ptr<const std::atomic<bool>>(call, &call->detached_);
  call->metadata_.context.client_wait.stages = std::shared_ptr<StageTimer>(call, &call->stages_);
  parts.executor.hold();
  call->begin(request);
  return *call;
}

void Call::begin(std::string_view request) {
  route_.metrics.on_started();
  route_.metrics.on_received(request.size());
  received_bytes_ = request.size();
  if (!route_.shared.requests.take(request.size())) {
    return end(Error{Code::overloaded}, etcd_status);
  }
  request_bytes_ = request.size();
  if (metadata_.connection == nullptr) metadata_.connection = std::make_shared<CallConnection>();
  admit(request);
}

void Call::admit(std::string_view request) {
  const auto admitted = pipeline_.start_call(metadata_.context, &metadata_.connection->login);
  if (!admitted && pipeline_.is_provisional(admitted.error(), metadata_.context)) {
    return admit_later(request);
  }
  find_flow(*std::exchange(metadata_.connection, nullptr));
  flow_->add(Flow::Total::requests, 1);
  flow_->add(Flow::Total::received_bytes, request.size());
  if (!admitted) return end(admitted.error());
  route_.operation.queues() ? take_turn(request) : serve(request);
}

void Call::admit_later(std::string_view request) {
  if (metadata_.requires_leader && pipeline_.health().member.leaderless) {
    return end(Error{Code::no_leader}, etcd_status);
  }
  auto again = [self = self_, copy = std::string(request)](pipeline::RequestContext&& fresh) {
    self->unless_ended([&] {
      self->executor_.post([self, copy, fresh] {
        if (self->ended()) return;
        self->metadata_.context = fresh;
        self->admit(copy);
      });
    });
  };
  pipeline_.refresh(metadata_.context, std::move(again));
}

void Call::find_flow(CallConnection& connection) {
  const pipeline::RequestContext& context = metadata_.context;
  const pipeline::Principal& principal = context.principal;
  const bool named = principal.named && principal.caller != nullptr && !principal.name().empty();
  const auth::Caller* caller = named ? principal.caller.get() : nullptr;
  if (connection.flow == nullptr || connection.flow_of.get() != caller) {
    FairQueue& queue = route_.shared.queue;
    const std::string address = context.client == nullptr ? "" : context.client->address;
    connection.flow = named ? queue.flow(FairQueue::Of::principal, caller->name, started_)
                            : queue.flow(FairQueue::Of::connection, address, started_);
    connection.flow_of = named ? principal.caller : nullptr;
  }
  flow_ = connection.flow;
}

void Call::take_turn(std::string_view request) {
  FairQueue& queue = route_.shared.queue;
  // A transaction that only reads counts as a write: it is not decoded yet.
  ticket_ = {flow_.get(), route_.operation.effect == Effect::read ? Lane::read : Lane::write,
             request.size(), started_};
  has_turn_ = queue.enter(ticket_);
  if (has_turn_) return serve(request);
  // What is posted before the end runs before finish() leaves the queue.
  auto start = [self = self_, copy = std::string(request)]() mutable {
    bool posted = false;
    self->unless_ended([&] {
      self->executor_.post([self, text = std::move(copy)] {
        self->has_turn_ = true;
        self->held_for_ = self->route_.shared.clock.now() - self->started_;
        if (!self->ended()) self->serve(text);
      });
      posted = true;
    });
    return posted;
  };
  if (!queue.wait(ticket_, std::move(start))) end(Error{Code::overloaded}, etcd_status);
}

void Call::serve(std::string_view request) {
  // Other operations execute without entering stages of their own.
  if (!route_.operation.queues()) stages_.enter(RequestStage::apply, route_.shared.clock.now());
  if (!unary_) {
    const auto leader =
        metadata_.requires_leader ? pipeline::LeaderNeeded::yes : pipeline::LeaderNeeded::no;
    if (const auto rejected = route_.shared.streams.add(self_, leader)) return end(*rejected);
    holds_stream_ = observer_ != nullptr;
    if (holds_stream_) observer_->on_held(Incident::stream_limit, requester(), 1);
  } else if (metadata_.requires_leader) {
    return begin_with_leader(request);
  }
  route_.handler(self_, request);
}

void Call::begin_with_leader(std::string_view request) {
  auto run = [self = self_, copy = std::string(request)](const auto& status) {
    // The routes may be gone once the call has ended.
    if (self->ended()) return;
    if (!status) return self->end(status.error(), etcd_status);
    if (!status->body.raft.soft.leader) return self->end(Error{Code::no_leader}, etcd_status);
    self->route_.handler(self, copy);
  };
  pipeline_.submit(pipeline::GetStatus{}, {metadata_.context.deadline}, std::move(run));
}

void Call::attach(const std::shared_ptr<StreamHandler>& handler) {
  ASPEN_ASSERT(!unary_ && handler_ == nullptr);
  handler_ = handler;  // other threads read it only when it is open
  handler->on_open();
  const std::lock_guard lock(mutex_);
  open_ = true;
}

pipeline::RequestContext Call::context() const {
  pipeline::RequestContext context = metadata_.context;
  if (!unary_) context.deadline = pipeline_.latest_deadline();
  return context;
}

bool Call::renews_leases() const noexcept {
  return !unary_ && route_.operation.service == pipeline::lease_service;
}

observability::Requester Call::requester() const noexcept {
  const pipeline::RequestContext& context = metadata_.context;
  return {context.principal.name(), context.client ? context.client->address : std::string_view()};
}

void Call::note_keys(std::vector<observability::KeyAccess> keys) {
  const std::lock_guard lock(mutex_);
  if (!end_) keys_ = std::move(keys);
}

// ---- requests

void Call::receive() {
  const std::lock_guard lock(mutex_);
  if (end_) return;
  executor_.post([this] {
    if (transport_ != nullptr) transport_->read_next();
  });
}

void Call::on_request(std::string_view message) {
  route_.metrics.on_received(message.size());
  flow_->add(Flow::Total::received_bytes, message.size());
  handler_->on_request(message);
}

void Call::on_half_close() {
  handler_->on_half_close();
}

// ---- responses

void Call::respond(std::size_t response_bytes, const std::function<Message()>& encode) {
  std::unique_lock lock(mutex_);
  if (end_) return;
  ASPEN_ASSERT(!route_.operation.streams());
  if (!route_.shared.responses.take(response_bytes)) {
    const bool read = read_only_ || route_.operation.effect == Effect::read;
    if (!read && observer_ != nullptr) observer_->on_incident(Incident::overloaded, requester());
    lock.unlock();
    return end(Error{read ? Code::overloaded : Code::timed_out}, etcd_status);
  }
  end_ = Error{Code::ok};
  // A large response is encoded without the lock, for which the server's thread may be waiting.
  lock.unlock();
  response_ = encode();
  ASPEN_ASSERT(size_bytes(*response_) == response_bytes);
  route_.metrics.on_sent(response_bytes);
  finish();
}

// The memory is reserved now, because a refusal in the middle would break the response off.
void Call::respond_in_parts(const std::shared_ptr<StreamHandler>& handler,
                            std::size_t response_bytes, std::size_t held_bytes) {
  std::unique_lock lock(mutex_);
  if (end_) return;
  ASPEN_ASSERT(unary_ && held_bytes > 0);
  if (!route_.shared.responses.take(held_bytes)) {
    lock.unlock();
    return end(Error{Code::overloaded}, etcd_status);
  }
  route_.metrics.on_sent(response_bytes);
  parts_budget_bytes_ = held_bytes;
  unwritten_bytes_ = response_bytes;
  handler_ = handler;
  lock.unlock();
  handler->on_open();
}

bool Call::budgets_each_message() const noexcept {
  return !unary_ && route_.operation.service == pipeline::kv_service;
}

void Call::send(Message message) {
  std::unique_lock lock(mutex_);
  if (end_) return;
  ASPEN_ASSERT(route_.operation.streams() || parts_budget_bytes_ > 0);
  if (budgets_each_message() && !route_.shared.responses.take(size_bytes(message))) {
    lock.unlock();
    return end(Error{Code::overloaded}, etcd_status);
  }
  if (route_.operation.service == pipeline::kv_service)
    stages_.enter(RequestStage::send, route_.shared.clock.now());
  messages_.push_back(std::move(message));
  if (messages_.size() == 1) write_next();
}

void Call::drop_message(std::list<Message>::iterator message) {
  if (budgets_each_message()) route_.shared.responses.give_back(size_bytes(*message));
  messages_.erase(message);
}

void Call::write_next() {
  if (unary_) unwritten_bytes_ -= size_bytes(messages_.front());
  executor_.post([this, message = &messages_.front()] {
    if (transport_ == nullptr) return written(false);
    writing_ = true;
    // A slow reader of a response must not keep large requests of others out.
    if (unary_) route_.shared.requests.give_back(std::exchange(request_bytes_, 0));
    unary_ ? transport_->write_part(*message, unwritten_bytes_) : transport_->write(*message);
  });
}

void Call::on_written() {
  writing_ = false;
  written(true);
}

void Call::written(bool ok) {
  std::size_t bytes = 0;
  {
    const std::lock_guard lock(mutex_);
    ASPEN_ASSERT(!messages_.empty() && (ok || end_));
    bytes = size_bytes(messages_.front());
    drop_message(messages_.begin());
    while (!ok && !messages_.empty()) drop_message(messages_.begin());
    if (!messages_.empty()) {
      write_next();
    } else if (end_) {
      finish();
    }
  }
  if (!ok) return;
  if (!unary_) route_.metrics.on_sent(bytes);
  flow_->add(Flow::Total::sent_bytes, bytes);
  streamed_bytes_ += bytes;
  handler_->on_sent();
}

// ---- the end

bool Call::ended() const {
  const std::lock_guard lock(mutex_);
  return end_.has_value();
}

void Call::unless_ended(const std::function<void()>& action) {
  const std::lock_guard lock(mutex_);
  if (!end_) action();
}

void Call::end(const Error& error, const StatusOf& status_of) {
  const std::lock_guard lock(mutex_);
  if (end_) return;
  ASPEN_ASSERT(error.code != Code::ok || route_.operation.streams() || parts_budget_bytes_ > 0);
  end_ = error;
  if (error.code != Code::ok) {
    const auto elsewhere = metadata_.go_client ? elsewhere_status(error) : std::nullopt;
    status_ = elsewhere ? *elsewhere : (status_of ? status_of : route_.status_of)(error);
    if (route_.operation.service == pipeline::watch_service && error.code == Code::overloaded &&
        !auth::errors::is_limit(error))
      status_ = resumable(std::move(status_));
    if (reason_of(error) == Reason::not_primary) status_.text += pipeline_.name_primary(error);
    while (messages_.size() > 1) drop_message(std::prev(messages_.end()));
  }
  if (messages_.empty()) finish();
}

void Call::abort(const Error& error) {
  unless_ended([&] {
    executor_.post([self = shared_from_this(), error] {
      self->end(error);
      if (self->transport_ != nullptr && self->writing_) self->transport_->abort(self->status_);
    });
  });
}

void Call::finish() {
  // A status alone does not tell Aspen's own clients whether the request may have taken effect.
  if (!unary_ || !response_) {
    status_.metadata.emplace_back(wire::code_metadata, to_string(end_->code));
    const Reason reason = status_.reason != Reason::none ? status_.reason : reason_of(*end_);
    status_.reason = reason;
    if (reason != Reason::none)
      status_.metadata.emplace_back(wire::reason_metadata, to_string(reason));
  }
  const Instant now = route_.shared.clock.now();
  stages_.enter(RequestStage::send, now);
  if (status_.code == StatusCode::resource_exhausted && auth::errors::is_limit(*end_))
    route_.metrics.on_limited();
  route_.metrics.on_handled(status_.code, now - started_);
  executor_.post([this, now] {
    finished_ = true;
    const std::optional<Incident> incident = incident_of(route_.operation, *end_, now - started_);
    if (incident && observer_ != nullptr) observer_->on_incident(*incident, requester());
    leave_queue(now);
    if (transport_ == nullptr) return close();
    transport_->finish(status_, response_ ? std::optional(MessageView(*response_)) : std::nullopt);
  });
}

void Call::leave_queue(Instant now) {
  if (request_bytes_ > 0) route_.shared.requests.give_back(request_bytes_);
  if (flow_ == nullptr) return;
  const std::size_t response_bytes = response_ ? size_bytes(*response_) : 0;
  flow_->add(Flow::Total::sent_bytes, response_bytes);
  if (auth::errors::is_denial(*end_) || auth::errors::is_limit(*end_)) {
    flow_->add(Flow::Total::refused, 1);
  }
  if (!has_turn_) return;
  const auto time_in = [stages = stages_.finish(now)](RequestStage stage) {
    return stages[std::to_underlying(stage)];
  };
  Duration queued = time_in(RequestStage::queue) - held_for_;
  // A write queues for the applier. A read waits there for entries, and so for a sync.
  if (ticket_.lane == Lane::write) queued += time_in(RequestStage::apply);
  const Duration disk = time_in(RequestStage::disk);
  const bool committed = end_->code == Code::ok && disk > Duration::zero();
  route_.shared.queue.leave(
      ticket_, {now, std::max(now - started_ - held_for_, Duration::zero()),
                std::max(queued, Duration::zero()), response_bytes + streamed_bytes_,
                committed ? disk + time_in(RequestStage::consensus) : Duration::zero()});
}

void Call::stop() {
  std::shared_ptr<StreamHandler> handler;
  {
    const std::lock_guard lock(mutex_);
    if (open_) handler = handler_;
  }
  if (handler != nullptr && handler->on_stop()) return;
  end({Code::shutting_down, "the node is stopping"});
}

void Call::on_detached() {
  detached_ = true;
  transport_ = nullptr;
  if (finished_) return close();
  end(Error{Code::cancelled}, unary_ ? StatusOf(etcd_status) : StatusOf());
  if (std::exchange(writing_, false)) written(false);
}

// Other streams, long polls and Actors.Top last as long as their clients want.
void Call::report() {
  const pipeline::Operation& operation = route_.operation;
  const bool bounded =
      (unary_ || operation.queues()) && operation.service != pipeline::actors_service;
  if (observer_ == nullptr || !bounded) return;
  const Instant now = route_.shared.clock.now();
  observer_->on_finished(
      {.service = operation.service,
       .method = operation.method,
       .requester = requester(),
       .keys = keys_,
       .request_bytes = received_bytes_,
       .response_bytes = streamed_bytes_ + (response_ ? size_bytes(*response_) : 0),
       .status_code = static_cast<std::uint32_t>(status_.code),
       .status = code_name(status_.code),
       .denied = auth::errors::is_denial(*end_),
       .start = started_,
       .end = now,
       .stages = stages_.finish(now),
       .parent = metadata_.trace_parent});
}

void Call::close() {
  const std::shared_ptr<Call> last = std::move(self_);
  report();
  executor_.release();
  if (response_) route_.shared.responses.give_back(size_bytes(*response_));
  response_.reset();
  flow_.reset();
  if (parts_budget_bytes_ > 0) route_.shared.responses.give_back(parts_budget_bytes_);
  if (unary_ && parts_budget_bytes_ == 0) return;
  if (!unary_) route_.shared.streams.remove(*this);
  if (holds_stream_) observer_->on_held(Incident::stream_limit, requester(), -1);
  std::shared_ptr<StreamHandler> handler;
  {
    const std::lock_guard lock(mutex_);
    handler = std::move(handler_);
  }
  if (handler != nullptr) handler->on_closed(*end_);
}

}  // namespace aspen::rpc
