#include "node/api/rpc/call.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/api/pipeline/pipeline.h"
#include "node/api/rpc/open_streams.h"
#include "node/api/rpc/route.h"
#include "node/base/assert.h"
#include "node/wire/etcd_names.h"

namespace aspen::rpc {

using pipeline::Effect;

Call::Call(const Parts& parts, CallMetadata&& metadata)
    : route_(parts.route),
      pipeline_(route_.shared.pipeline),
      executor_(parts.executor),
      unary_(route_.operation.shape == pipeline::Shape::unary),
      started_(route_.shared.clock.now()),
      metadata_(std::move(metadata)),
      transport_(&parts.transport) {
  pipeline::RequestContext& context = metadata_.context;
  context.operation = &route_.operation;
  context.deadline = pipeline_.latest_deadline();
  if (metadata_.timeout)
    context.deadline = std::min(context.deadline, started_ + *metadata_.timeout);
}

// ---- the start

Call& Call::start(const Parts& parts, CallMetadata&& metadata, std::string_view request) {
  const auto call = std::make_shared<Call>(parts, std::move(metadata));
  call->self_ = call;
  parts.executor.hold();
  call->begin(request);
  return *call;
}

void Call::begin(std::string_view request) {
  route_.metrics.on_started();
  route_.metrics.on_received(request.size());
  if (const Result<void> admitted = pipeline_.start_call(metadata_.context); !admitted) {
    return end(admitted.error());
  }
  if (!unary_) {
    const auto leader =
        metadata_.requires_leader ? pipeline::LeaderNeeded::yes : pipeline::LeaderNeeded::no;
    if (const auto rejected = route_.shared.streams.add(self_, leader)) return end(*rejected);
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
    const bool read = route_.operation.effect == Effect::read;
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

void Call::send(Message message) {
  const std::lock_guard lock(mutex_);
  if (end_) return;
  ASPEN_ASSERT(route_.operation.streams());
  messages_.push_back(std::move(message));
  if (messages_.size() == 1) write_next();
}

void Call::write_next() {
  executor_.post([this, message = &messages_.front()] {
    if (transport_ == nullptr) return written(false);
    writing_ = true;
    transport_->write(*message);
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
    messages_.pop_front();
    if (!ok) messages_.clear();
    if (!messages_.empty()) {
      write_next();
    } else if (end_) {
      finish();
    }
  }
  if (!ok) return;
  route_.metrics.on_sent(bytes);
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
  ASPEN_ASSERT(error.code != Code::ok || route_.operation.streams());
  end_ = error;
  if (error.code != Code::ok) {
    std::optional<Status> elsewhere;
    if (metadata_.go_client) elsewhere = elsewhere_status(error);
    status_ = elsewhere ? *elsewhere : (status_of ? status_of : route_.status_of)(error);
    if (messages_.size() > 1) messages_.resize(1);
  }
  if (messages_.empty()) finish();
}

void Call::finish() {
  // A status alone does not tell Aspen's own clients whether the request may have taken effect.
  if (!unary_ || !response_) {
    status_.metadata.emplace_back(wire::code_metadata, to_string(end_->code));
  }
  route_.metrics.on_handled(status_.code, route_.shared.clock.now() - started_);
  executor_.post([this] {
    finished_ = true;
    if (transport_ == nullptr) return close();
    transport_->finish(status_, response_ ? std::optional(MessageView(*response_)) : std::nullopt);
  });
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
  transport_ = nullptr;
  if (finished_) return close();
  end(Error{Code::cancelled}, unary_ ? StatusOf(etcd_status) : StatusOf());
  if (std::exchange(writing_, false)) written(false);
}

void Call::close() {
  const std::shared_ptr<Call> last = std::move(self_);
  executor_.release();
  if (response_) route_.shared.responses.give_back(size_bytes(*response_));
  response_.reset();
  if (unary_) return;
  route_.shared.streams.remove(*this);
  std::shared_ptr<StreamHandler> handler;
  {
    const std::lock_guard lock(mutex_);
    handler = std::move(handler_);
  }
  if (handler != nullptr) handler->on_closed(*end_);
}

}  // namespace aspen::rpc
