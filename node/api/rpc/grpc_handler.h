// gRPC over one HTTP/2 stream: length-prefixed messages in the body, and the status in the
// trailers.
//
// Owner: the HTTP/2 stream. Thread: the server's. Bounds: one request up to its limit
// (message_reader.h), one window of requests that the call has not asked for, one outgoing message.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/rpc/call_handler.h"
#include "node/api/rpc/message_reader.h"

namespace aspen::rpc {

class GrpcHandler final : public CallHandler {
 public:
  GrpcHandler(Route* route, net::http::ConnectionState& connection, Notify notify)
      : CallHandler(route, connection, std::move(notify)) {}

  void on_headers(net::http::Headers&& headers) override;
  void on_body(std::string_view bytes) override;
  void on_request_end() override;
  void on_stop() override;
  void on_misdirected() override;

  [[nodiscard]] const net::http::Response* response() const noexcept override {
    return response_ ? &*response_ : nullptr;
  }
  [[nodiscard]] net::http::BodyChunk peek_body(std::size_t bytes_max) override;
  void take_body(std::string& output, std::size_t bytes) override;
  [[nodiscard]] bool wants_body() const noexcept override {
    return ended_ || call_ == nullptr || wanted_;
  }
  [[nodiscard]] Instant deadline() const noexcept override { return deadline_; }

 private:
  [[nodiscard]] bool streams_request() const noexcept override { return bidirectional(); }
  [[nodiscard]] std::optional<std::string_view> metadata(std::string_view name) const override {
    return headers_.find(name);
  }
  void read_next() override;
  void write(MessageView message) override;
  void write_part(MessageView part, std::size_t later_bytes) override;
  void finish(const Status& status, std::optional<MessageView> response) override;
  void abort(const Status& status) override { reject(status); }

  [[nodiscard]] std::optional<Status> check_headers();
  void start_with_request();
  void deliver();
  void reject(const Status& status);
  void begin_message(MessageView message, std::size_t later_bytes = 0);
  void set_trailers(const Status& status);
  void count_held();

  MessageReader reader_;
  std::optional<net::http::Response> response_;
  // What is left of the outgoing message: of its prefix, then of its parts.
  std::array<char, message_prefix_bytes> prefix_{};
  std::size_t prefix_sent_ = 0;
  MessageView parts_;
  std::size_t part_sent_ = 0;  // of the first
  std::size_t unsent_bytes_ = 0;
  std::size_t later_bytes_ = 0;  // that its prefix announces, and that are not here yet
};

}  // namespace aspen::rpc
