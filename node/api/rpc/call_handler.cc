#include "node/api/rpc/call_handler.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>

#include "node/base/text.h"
#include "node/net/http/buffers.h"

namespace aspen::rpc {
namespace {

constexpr Duration timeout_max = std::chrono::hours(24 * 365);

// What a call takes in its service and in the replica, and a lease renewal on a stream.
constexpr std::size_t call_bytes = 3 * 1024;
constexpr std::size_t renewal_bytes = 512;

constexpr Duration unit_of(char letter) noexcept {
  switch (letter) {
    case 'H':
      return std::chrono::hours(1);
    case 'M':
      return std::chrono::minutes(1);
    case 'S':
      return std::chrono::seconds(1);
    case 'm':
      return std::chrono::milliseconds(1);
    case 'u':
      return std::chrono::microseconds(1);
    case 'n':
      return std::chrono::nanoseconds(1);
    default:
      return Duration::zero();
  }
}

}  // namespace

std::optional<Duration> parse_timeout(std::string_view text) noexcept {
  constexpr std::size_t digits_max = 8;
  if (text.size() < 2 || text.size() > digits_max + 1) return std::nullopt;
  const Duration unit = unit_of(text.back());
  const auto count = parse_number<std::int64_t>(text.substr(0, text.size() - 1)).value_or(-1);
  if (unit == Duration::zero() || count < 0) return std::nullopt;
  return unit * std::min(count, timeout_max / unit);
}

bool CallHandler::read_timeout() {
  const std::optional<std::string_view> header = headers_.find("grpc-timeout");
  if (!header) return true;
  const std::optional<Duration> timeout = parse_timeout(*header);
  if (timeout) deadline_ = connection_.now + *timeout;
  return timeout.has_value();
}

void CallHandler::start_call(std::string_view request) {
  CallMetadata call;
  call.context.client = connection_.client;
  if (connection_.of_router == nullptr) connection_.of_router = std::make_shared<CallConnection>();
  call.connection = std::static_pointer_cast<CallConnection>(connection_.of_router);
  // etcd's clients send `token`; its JSON gateway passes on `authorization`.
  std::optional<std::string_view> token = metadata("token");
  if (!token) token = headers_.find("authorization");
  if (token) call.context.token.emplace(*token);
  if (deadline_ != Instant::never()) {
    call.timeout = std::max(deadline_ - connection_.now, Duration::zero());
  }
  call.requires_leader = metadata("hasleader") == "true";
  const pipeline::Operation& called = route_->operation;
  const auto from_go = [this] { return metadata("user-agent").value_or("").contains("grpc-go/"); };
  call.go_client =
      (called.effect == pipeline::Effect::any_member_write || called.method == "Authenticate") &&
      from_go();
  retries_only_resets_ = called.method == "RangeStream" && from_go();
  if (const auto* observer = route_->shared.observer; observer != nullptr && observer->traces()) {
    call.trace_parent = observability::parse_traceparent(headers_.find("traceparent").value_or(""));
  }
  call_ = &Call::start({*route_, *this, connection_.server.executor}, std::move(call), request);
  net::http::free_buffer(headers_);
}

void CallHandler::pass_request(std::string_view request) {
  wanted_ = false;
  if (route_->operation.service == pipeline::lease_service) ++unanswered_;
  call_->on_request(request);
}

std::size_t CallHandler::request_bytes() const noexcept {
  const std::size_t of_call = call_ != nullptr ? call_bytes + unanswered_ * renewal_bytes : 0;
  return overhead_bytes + headers_.size_bytes() + of_call;
}

// A connection can start many reads before their first response counts. Without this, it would use
// up the reserve for the small responses of all clients. Large ones have passed their own budget.
bool CallHandler::drops(MessageView response) const noexcept {
  if (!held_.over_budget() || route_->operation.effect != pipeline::Effect::read) return false;
  const std::size_t bytes = size_bytes(response);
  return bytes > MessageBudget::tiny_bytes && bytes <= limits::answer_small_bytes;
}

// A new client, such as etcdctl, may have no other connection yet, so its second attempt returns
// here. That one gets the status, which names the reason.
bool CallHandler::refuses_by_reset(const Status& status) {
  if (!retries_only_resets_ || status.code != StatusCode::unavailable) return false;
  return ++static_cast<CallConnection*>(connection_.of_router.get())->refused_streams != 2;
}

void CallHandler::detach() {
  if (call_ != nullptr) std::exchange(call_, nullptr)->on_detached();
}

void CallHandler::note_end(const Status& status) {
  ended_ = true;
  connection_.misdirected = connection_.misdirected || status.reason == Reason::not_primary;
  connection_.closing = connection_.closing || connection_.misdirected || is_shutdown(status);
}

Status CallHandler::out_of_memory() const {
  if (route_ != nullptr && route_->shared.observer != nullptr && connection_.client != nullptr) {
    route_->shared.observer->on_incident(Incident::overloaded, {"", connection_.client->address});
  }
  const Status status = etcd_status(Error{Code::overloaded});
  return is_watch() ? resumable(status) : status;
}

}  // namespace aspen::rpc
