// The plain HTTP port, for Prometheus and health probes: no TLS, no files, nothing that changes
// anything.
//
// Owner: the assembly. Thread: start and stop on one thread. One thread serves all connections and
// asks for the health; metrics, which may take long, are made on another. Bounds:
// `http_connections_max` connections, of which the oldest gives way to a new one; the size and the
// time of a request (request_reader.h, http_connection.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/net/http/pages.h"
#include "node/net/tcp/admission.h"

namespace aspen::net {

inline constexpr std::size_t http_connections_max = 64;

class HttpServer {
 public:
  // `listen`: host:port; "[::]:2381" and ":2381" listen on IPv4 and IPv6, port 0 on any free one.
  // `admission`: null if every connection may stay.
  // Possible errors: invalid_argument (no address, or a malformed one), unavailable (an address is
  // in use or not of this machine; or no files are left).
  [[nodiscard]] static Result<std::unique_ptr<HttpServer>> start(
      const std::vector<std::string>& listen, PageSources sources,
      tcp::Admission* admission = nullptr);
  // Closes all connections. Blocks until a page that is being made is done, a few milliseconds as a
  // rule.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // In the order of `listen`.
  [[nodiscard]] const std::vector<std::uint16_t>& listening_ports() const;

 private:
  class Loop;
  explicit HttpServer(std::unique_ptr<Loop> loop);

  std::unique_ptr<Loop> loop_;
};

}  // namespace aspen::net
