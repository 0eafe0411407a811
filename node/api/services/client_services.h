// All services of the client port, behind one router for the HTTP server: etcd's, aspen.v1, gRPC's
// health checks and reflection.
//
// Owner: the ClientPort; it outlives the server. Thread: any. Bounds: the replica bounds requests
// in flight, Options::answers_bytes_max unread responses, limits::watch_streams_max streams.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/api/rpc/router.h"
#include "node/base/limits.h"
#include "node/port/certificates.h"
#include "node/port/clock.h"
#include "node/port/disk_space.h"
#include "node/port/peer_link.h"
#include "node/port/telemetry.h"

namespace aspen::services {

class Actors;
struct Diagnostics;
struct Environment;

enum class Reflection : std::uint8_t { off, on };

struct Options {
  std::string version;  // Aspen's own
  std::size_t answers_bytes_max = limits::answers_in_flight_bytes_max;
  Reflection reflection = Reflection::off;
  MemoryBudget* client_memory = nullptr;  // of which `answers_bytes_max` is a part
};

// All outlive the services.
struct Ports {
  pipeline::Pipeline& pipeline;
  Clock& clock;
  Telemetry& telemetry;
  Actors* actors = nullptr;  // null: aspen.v1.Actors is unsupported
  // Of the client port and the peer port; null: plaintext.
  const CertificateSource* certificates = nullptr;
  const CertificateSource* peer_certificates = nullptr;
  std::function<void()> on_drained = {};          // a client has drained the node
  std::function<DiskSpace()> disk = {};           // of the data directory; empty: unknown
  const net::http::PageSources* pages = nullptr;  // null: there are none
  Diagnostics* diagnostics = nullptr;             // null: aspen.v1.Diagnostics is unsupported
  // To the other members; empty: unknown.
  std::function<std::vector<PeerLink>()> links = {};
};

class ClientServices {
 public:
  ClientServices(const Options& options, const Ports& ports);
  ~ClientServices();
  ClientServices(const ClientServices&) = delete;
  ClientServices& operator=(const ClientServices&) = delete;

  [[nodiscard]] rpc::Router& router() noexcept { return router_; }

  // The server is about to stop: health checks fail and all streams end, so that their clients
  // reconnect elsewhere at once. Unary calls are still served.
  void stop();

 private:
  rpc::Router router_;
  std::unique_ptr<Environment> environment_;  // last: its thread ends before the routes
};

}  // namespace aspen::services
