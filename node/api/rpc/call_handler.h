// What the gRPC and the JSON handler share: each is an HTTP request on one side and the transport
// of a Call on the other.
//
// Owner: the HTTP stream or session. Thread: the server's.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "node/api/pipeline/pipeline.h"
#include "node/api/rpc/call.h"
#include "node/api/rpc/route.h"
#include "node/net/http/request_handler.h"

namespace aspen::rpc {

// A grpc-timeout header: up to eight digits and a unit, such as 250m. Empty if it is malformed.
[[nodiscard]] std::optional<Duration> parse_timeout(std::string_view text) noexcept;

class CallHandler : public net::http::RequestHandler, protected CallTransport {
 public:
  ~CallHandler() override { detach(); }

 protected:
  // `route`: null if the path has none.
  CallHandler(Route* route, net::http::ConnectionState& connection, Notify notify)
      : RequestHandler(connection, std::move(notify)), route_(route) {}

  // The call's metadata of that name, from the headers.
  [[nodiscard]] virtual std::optional<std::string_view> metadata(std::string_view name) const = 0;

  [[nodiscard]] bool bidirectional() const noexcept {
    return route_ != nullptr && route_->operation.shape == pipeline::Shape::bidi;
  }
  [[nodiscard]] bool is_watch() const noexcept {
    return route_ != nullptr && route_->operation.service == pipeline::watch_service;
  }
  [[nodiscard]] std::size_t message_bytes_max() const noexcept {
    if (route_ == nullptr) return limits::grpc_message_bytes_max;
    return route_->shared.pipeline.request_limits().request_bytes + limits::grpc_overhead_bytes;
  }
  // Sets the deadline. False if grpc-timeout is malformed.
  [[nodiscard]] bool read_timeout();
  void start_call(std::string_view request);
  // Of a bidirectional stream.
  void pass_request(std::string_view request);
  void detach();
  // What the request takes beside the buffers of its messages.
  [[nodiscard]] std::size_t request_bytes() const noexcept;
  // Whether the client of a stream asks for more answers than there is memory for.
  [[nodiscard]] bool asks_too_much() const noexcept {
    return unanswered_ > 0 && held_.over_budget();
  }
  // Whether to refuse a read although it has its response.
  [[nodiscard]] bool drops(MessageView response) const noexcept;
  // Whether a call that ends so before its first message gets REFUSED_STREAM instead.
  [[nodiscard]] bool refuses_by_reset(const Status& status);
  // A status that says that the node is stopping also closes the connection.
  void note_end(const Status& status);

  // Also records the refusal.
  [[nodiscard]] Status out_of_memory() const;
  [[nodiscard]] static Status stopping() {
    return {StatusCode::unavailable, "the node is stopping"};
  }

  Route* const route_;
  net::http::Headers headers_;
  Instant deadline_ = Instant::never();
  Call* call_ = nullptr;
  std::size_t unanswered_ = 0;  // lease renewals whose response is not being written yet
  bool wanted_ = false;         // the call waits for a request
  bool request_complete_ = false;
  // etcd's Go client retries no RangeStream, but grpc-go repeats a call once, at the next endpoint,
  // whose stream was refused.
  bool retries_only_resets_ = false;
  bool ended_ = false;  // the response has its end
};

}  // namespace aspen::rpc
