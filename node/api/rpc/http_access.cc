#include "node/api/rpc/http_access.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "node/base/written_address.h"

namespace aspen::rpc {
namespace {

constexpr int misdirected_request = 421;
constexpr int too_many_requests = 429;

class Rejection final : public net::http::RequestHandler {
 public:
  Rejection(int status, net::http::ConnectionState& connection, Notify notify)
      : RequestHandler(connection, std::move(notify)),
        response_{status, "text/plain", 0, false},
        responds_(status == too_many_requests) {}

  void on_headers(net::http::Headers&&) override { held_.set(overhead_bytes); }
  // A client that is still sending may not be reading yet.
  void on_body(std::string_view bytes) override {
    discarded_bytes_ += bytes.size();
    if (discarded_bytes_ > limits::grpc_message_bytes_max) on_request_end();
  }
  void on_request_end() override {
    if (!std::exchange(responds_, true)) notify_();
  }

  [[nodiscard]] const net::http::Response* response() const noexcept override {
    return responds_ ? &response_ : nullptr;
  }
  [[nodiscard]] net::http::BodyChunk peek_body(std::size_t) override { return {0, true}; }
  void take_body(std::string&, std::size_t) override {}

 private:
  const net::http::Response response_;
  std::size_t discarded_bytes_ = 0;
  bool responds_;
};

}  // namespace

bool HttpAccess::allows_host(const net::http::Headers& headers) const {
  if (hosts.empty()) return true;
  std::string_view host = headers.find(":authority").value_or(headers.find("host").value_or(""));
  const Result<WrittenAddress> with_port = parse_written_address(host);
  if (with_port) host = with_port->host;
  return std::ranges::find(hosts, host) != hosts.end();
}

std::unique_ptr<net::http::RequestHandler> reject_host(net::http::ConnectionState& connection,
                                                       net::http::RequestHandler::Notify notify) {
  return std::make_unique<Rejection>(misdirected_request, connection, std::move(notify));
}

std::unique_ptr<net::http::RequestHandler> reject_overload(
    net::http::ConnectionState& connection, net::http::RequestHandler::Notify notify) {
  return std::make_unique<Rejection>(too_many_requests, connection, std::move(notify));
}

}  // namespace aspen::rpc
