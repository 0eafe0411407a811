// The client port: the HTTP server with the client services behind it, plaintext or TLS.
//
// Owner: the assembly. Thread: start and stop on one thread. Bounds: the pipeline's request limit
// per message, limits::grpc_streams_per_connection_max calls per connection, and those of the
// options.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/api/services/client_services.h"
#include "node/base/limits.h"
#include "node/net/http/server.h"

namespace aspen::api {

class ClientPort {
 public:
  struct Options {
    std::vector<std::string> listen;  // see net::http::Server
    services::Reflection reflection = services::Reflection::off;
    std::string version;                                                  // Aspen's own
    std::size_t memory_bytes = SIZE_MAX;                                  // for requests in flight
    std::size_t answers_bytes_max = limits::answers_in_flight_bytes_max;  // for unread responses
    std::string control_socket = {};                                      // empty: none
    std::size_t threads = 1;                                              // that serve connections
    bool certificate_optional = false;
    rpc::HttpAccess http_access{};
    net::http::Keepalive keepalive{};
    MemoryBudget* client_memory = nullptr;  // of which `answers_bytes_max` is a part
  };
  // All outlive the port. What is null or empty is described in services::Ports and
  // net::http::Server::Ports.
  struct Parts {
    pipeline::Pipeline& pipeline;
    Clock& clock;
    Telemetry& telemetry;
    CertificateSource* certificates = nullptr;
    LogSink* log = nullptr;
    services::Actors* actors = nullptr;
    const CertificateSource* peer_certificates = nullptr;
    net::tcp::Admission* admission = nullptr;
    const net::http::PageSources* pages = nullptr;
    std::function<DiskSpace()> disk = {};
    services::Diagnostics* diagnostics = nullptr;
    std::function<std::vector<PeerLink>()> links = {};
  };

  // Possible errors: those of net::http::Server::open().
  [[nodiscard]] static Result<std::unique_ptr<ClientPort>> start(const Options& options,
                                                                 const Parts& parts);
  // Use start().
  ClientPort(const Options& options, const Parts& parts);
  ~ClientPort() { stop(Duration::zero()); }
  ClientPort(const ClientPort&) = delete;
  ClientPort& operator=(const ClientPort&) = delete;

  // Ends the streams, then stops the server with this grace period. Blocks. The result of a call
  // that was cancelled is dropped whenever it arrives.
  void stop(Duration grace);

  [[nodiscard]] const std::vector<std::uint16_t>& listening_ports() const {
    return server_->listening_ports();
  }

 private:
  services::ClientServices services_;
  std::unique_ptr<net::http::Server> server_;  // last: its threads use the services
};

}  // namespace aspen::api
