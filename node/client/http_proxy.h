// Which HTTP proxy the environment selects for an endpoint. The rules are those of Go's
// http.ProxyFromEnvironment as gRPC-Go calls it, so that a connection takes the route of etcdctl's.
//
// Thread: any, while no thread changes the environment.
#pragma once

#include <optional>
#include <string>

#include "node/client/endpoint.h"

namespace aspen::client {

struct HttpProxy {
  std::string variable;     // that names the proxy
  std::string address;      // host[:port]
  std::string credentials;  // user:password, or empty
  std::string destination;  // host:port, for CONNECT
};

// Nothing: connect directly.
[[nodiscard]] std::optional<HttpProxy> http_proxy_for(const Endpoint& endpoint);

}  // namespace aspen::client
