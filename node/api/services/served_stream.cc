#include "node/api/services/served_stream.h"

#include <utility>
#include <variant>

#include "node/api/services/open_streams.h"
#include "node/api/services/status.h"
#include "node/base/assert.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {

ServedStream::ServedStream(ServedMethod& method, const CallHead& head)
    : method_(method),
      started_(method.shared.clock.now()),
      caller_(caller_of(head, {started_, method.shared.service.latest_deadline()})),
      leader_(requires_leader(head) ? pipeline::LeaderNeeded::yes : pipeline::LeaderNeeded::no) {
  ASPEN_ASSERT(!std::holds_alternative<pipeline::ServeCall>(method.method.serve));
}

// ---- from the server

void ServedStream::begin(std::string_view request) {
  self_ = shared_from_this();
  method_.metrics.on_started();
  method_.metrics.on_received(request.size());
  const auto* make = std::get_if<pipeline::MakeStreamHandler>(&method_.method.serve);
  if (make == nullptr) return refuse_unserved();
  if (const std::optional<Error> refused = method_.shared.streams.add(self_, leader_)) {
    return end(*refused);
  }
  auto handler = (*make)(self_, request);
  ASPEN_ASSERT(handler != nullptr);
  handler_ = handler;
  handler->on_open();
  const std::lock_guard lock(mutex_);
  open_ = true;
}

void ServedStream::refuse_unserved() {
  const std::lock_guard lock(mutex_);
  end_ = Error{Code::unsupported};
  const pipeline::Status status{pipeline::StatusCode::unimplemented, ""};
  method_.metrics.on_handled(status.code, method_.shared.clock.now() - started_);
  finish(status);
}

void ServedStream::received(std::string_view request) {
  method_.metrics.on_received(request.size());
  handler_->on_request(request);
}

void ServedStream::half_closed() {
  handler_->on_half_close();
}

void ServedStream::written(bool ok) {
  std::size_t bytes = 0;
  {
    const std::lock_guard lock(mutex_);
    ASPEN_ASSERT(!messages_.empty());
    bytes = pipeline::size_bytes(messages_.front());
    messages_.pop_front();
    if (!ok) {
      messages_.clear();
      if (!end_) end_ = Error{Code::cancelled};
    }
    if (!messages_.empty()) {
      write_next();
    } else if (end_) {
      finish_with(*end_);
    }
  }
  if (!ok) return;
  method_.metrics.on_sent(bytes);
  handler_->on_sent(bytes);
}

void ServedStream::closed() {
  method_.shared.streams.remove(*this);
  std::shared_ptr<pipeline::StreamHandler> handler;
  {
    const std::lock_guard lock(mutex_);
    ASPEN_ASSERT(end_.has_value());
    handler = std::exchange(handler_, nullptr);
  }
  if (handler != nullptr) handler->on_closed(*end_);
  const std::shared_ptr<ServedStream> last = std::move(self_);
}

void ServedStream::stop() {
  std::shared_ptr<pipeline::StreamHandler> handler;
  {
    const std::lock_guard lock(mutex_);
    if (open_) handler = handler_;
  }
  if (handler != nullptr && handler->on_stop()) return;
  end({Code::shutting_down, "the node is stopping"});
}

// ---- from the service

void ServedStream::receive() {
  const std::lock_guard lock(mutex_);
  if (!end_) start_read();
}

void ServedStream::send(pipeline::StreamMessage message) {
  const std::lock_guard lock(mutex_);
  if (end_) return;
  messages_.push_back(std::move(message));
  if (messages_.size() == 1) write_next();
}

void ServedStream::end(const Error& error) {
  const std::lock_guard lock(mutex_);
  if (end_) return;
  end_ = error;
  if (error.code != Code::ok && messages_.size() > 1) messages_.resize(1);
  if (messages_.empty()) finish_with(error);
}

// ---- to the server

void ServedStream::write_next() {
  if (!start_write(messages_.front())) messages_.pop_front();
}

void ServedStream::finish_with(const Error& error) {
  pipeline::Status status;
  if (error.code != Code::ok) status = method_.method.status_of(error);
  status.metadata.emplace_back(wire::code_metadata, to_string(error.code));
  method_.metrics.on_handled(status.code, method_.shared.clock.now() - started_);
  finish(status);
}

}  // namespace aspen::services
