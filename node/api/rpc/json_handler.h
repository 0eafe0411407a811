// etcd's JSON gateway over HTTP/1.1 or HTTP/2. It transcodes to and from protobuf's wire format, so
// that services serve both without knowing. A stream has one JSON value per message.
//
// Owner: the HTTP stream or session. Thread: the server's. Bounds: json_request_bytes_max for input
// that the call has not asked for; one outgoing message, and a part of its text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/json/json_reader.h"
#include "node/api/json/json_writer.h"
#include "node/api/rpc/call_handler.h"
#include "node/base/limits.h"

namespace aspen::rpc {

// The largest message in base64, and its field names.
constexpr std::size_t json_request_bytes_max(std::size_t message_bytes_max) {
  return message_bytes_max / 3 * 4 + std::size_t{64} * 1024;
}

class JsonHandler final : public CallHandler {
 public:
  JsonHandler(Route* route, net::http::ConnectionState& connection, Notify notify)
      : CallHandler(route, connection, std::move(notify)) {}

  void on_headers(net::http::Headers&& headers) override;
  void on_body(std::string_view bytes) override;
  void on_request_end() override;
  void on_stop() override;

  [[nodiscard]] const net::http::Response* response() const noexcept override;
  [[nodiscard]] net::http::BodyChunk peek_body(std::size_t bytes_max) override;
  void take_body(std::string& output, std::size_t bytes) override;

 private:
  [[nodiscard]] std::optional<std::string_view> metadata(std::string_view name) const override {
    return headers_.find("grpc-metadata-" + std::string(name));
  }
  void read_next() override;
  void write(MessageView message) override;
  void write_part(MessageView part, std::size_t later_bytes) override;
  void finish(const Status& status, std::optional<MessageView> response) override;
  void abort(const Status& status) override { reject(status); }

  [[nodiscard]] bool streams() const noexcept {
    return route_ != nullptr && route_->operation.streams();
  }
  [[nodiscard]] std::optional<Status> check_headers();
  void discard(std::size_t bytes);
  void parse_request();
  void start_with_request(const tl::expected<std::string, std::string>& message);
  void deliver();
  void start_response(int status);
  void begin_message(MessageView message);
  [[nodiscard]] std::size_t rendered_ahead_bytes() const noexcept;
  void render(std::size_t bytes_max);
  void end_response(const Status& status);
  void reject(const Status& status);
  void reject_early(const Status& status);
  void count_held();

  std::string input_;
  std::size_t parsed_bytes_ = 0;  // of `input_`
  api::json::JsonEnd value_end_;  // of what follows them
  std::size_t discarded_bytes_ = 0;

  std::optional<net::http::Response> response_;
  std::string output_;
  std::size_t sent_bytes_ = 0;                   // of `output_`
  std::optional<api::json::JsonWriter> writer_;  // renders what follows `output_`
  std::size_t response_bytes_ = 0;               // of a large unary response
  bool respond_early_ = false;                   // although the request is incomplete
};

}  // namespace aspen::rpc
