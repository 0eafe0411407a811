// Restrictions on the requests of the client port that are not gRPC.
//
// Thread: that of the request's connection.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/net/http/request_handler.h"

namespace aspen::rpc {

struct HttpAccess {
  bool json_gateway = true;
  // Against DNS rebinding: the hosts that a request without TLS may name. Empty: any.
  std::vector<std::string> hosts{};

  [[nodiscard]] bool allows_host(const net::http::Headers& headers) const;
};

// Responds with 421 Misdirected Request.
[[nodiscard]] std::unique_ptr<net::http::RequestHandler> reject_host(
    net::http::ConnectionState& connection, net::http::RequestHandler::Notify notify);
// Responds with 429 Too Many Requests, at once and without a body: HTTP/2's flow control cannot
// hold that back, so the stream is freed whatever its client does.
[[nodiscard]] std::unique_ptr<net::http::RequestHandler> reject_overload(
    net::http::ConnectionState& connection, net::http::RequestHandler::Notify notify);

}  // namespace aspen::rpc
