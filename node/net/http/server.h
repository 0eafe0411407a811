// The HTTP server: HTTP/1.1 and HTTP/2, plaintext or TLS. A connection stays on one of its threads.
// In each turn a thread reads all ready sockets, runs the tasks that other threads have posted, and
// then writes once per connection, so that many responses share one wake-up and one system call.
//
// A node runs two: the client port, and the probe port, which has its own thread so that a busy
// client port cannot fail a health check.
//
// Owner: the assembly. Thread: start and stop on one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/net/http/keepalive.h"
#include "node/net/http/request_handler.h"
#include "node/net/tcp/admission.h"
#include "node/port/certificates.h"
#include "node/port/clock.h"
#include "node/port/log.h"
#include "node/port/memory_budget.h"

namespace aspen::net::http {

inline constexpr std::size_t probe_connections_max = 64;

class Server {
 public:
  struct Options {
    // host:port; "[::]:2379" and ":2379" listen on IPv4 and IPv6, port 0 on any free port.
    // See listen_address.h for unix sockets, and for plaintext beside TLS.
    std::vector<std::string> listen;
    Mode mode = Mode::api;
    std::string control_socket{};           // a unix socket with mode 0600, never TLS; empty: none
    std::size_t held_bytes_max = SIZE_MAX;  // see ServerState
    // The first accepts, and gives each connection to the one that has the fewest.
    std::size_t threads = 1;
    bool certificate_optional = false;  // although there is a client CA
    Keepalive keepalive{};
  };
  // All outlive the server.
  struct Ports {
    Router& router;
    const Clock& clock;
    tcp::Admission* admission = nullptr;        // for `listen`; null: every connection is admitted
    CertificateSource* certificates = nullptr;  // null: plaintext
    LogSink* log = nullptr;                     // for failed TLS handshakes; may be null
    MemoryBudget* memory = nullptr;  // is charged with ServerState::own_bytes; may be null
  };

  // Possible errors: invalid_argument (no address; unusable certificates), unavailable (out of file
  // descriptors; an address is malformed, in use or not local, detail: its position in `listen`;
  // the control socket cannot be created, detail: the number of addresses).
  [[nodiscard]] static Result<std::unique_ptr<Server>> open(const Options& options,
                                                            const Ports& ports);
  // stop(0), unless it was stopped.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Until then connections wait in the listeners' backlog.
  void start();
  // Any thread. After the delay, existing connections are closed gracefully; new ones may stay.
  void drain_connections(Duration delay);
  // Closes the listeners, sends GOAWAY, serves what clients have sent for up to `grace`, and
  // cancels the rest. Blocks.
  void stop(Duration grace);

  // In the order of `listen`.
  [[nodiscard]] const std::vector<std::uint16_t>& listening_ports() const { return ports_; }

 private:
  class Loop;
  struct Common;
  Server();

  std::unique_ptr<Common> common_;
  std::vector<std::uint16_t> ports_;
};

}  // namespace aspen::net::http
