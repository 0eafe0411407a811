// All that clients can call at the client port: etcd's services, aspen.v1.Cluster and Actors, and
// grpc.health.v1, over pipeline::Service, for a server to carry.
//
// Owner: who starts the server; it outlives the server. Thread: any. Bounds: requests in progress
// are the gateway's to bound, answers that are not read yet Options::answers_bytes_max, streams
// limits::watch_streams_max.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/api/pipeline/actors.h"
#include "node/api/pipeline/service.h"
#include "node/api/services/served_method.h"
#include "node/base/limits.h"
#include "node/port/certificates.h"
#include "node/port/clock.h"
#include "node/port/disk_space.h"
#include "node/port/telemetry.h"

namespace aspen::services {

enum class Reflection : std::uint8_t { off, on };

struct Options {
  std::string version;  // Aspen's own
  // What answers may occupy until their clients have read them.
  std::size_t answers_bytes_max = limits::answers_in_flight_bytes_max;
  Reflection reflection = Reflection::off;  // grpc.reflection is served, too
};

// What the services stand on. All of it outlives them.
struct Ports {
  pipeline::Service& service;
  Clock& clock;
  Telemetry& telemetry;
  pipeline::Actors* actors = nullptr;  // null: aspen.v1.Actors refuses
  // Of the client port and the peer port, to tell of them; null: plaintext.
  const CertificateSource* certificates = nullptr;
  const CertificateSource* peer_certificates = nullptr;
  std::function<void()> on_drained = {};  // a client had the node drained
  std::function<DiskSpace()> disk = {};   // of the data directory; empty: not known
};

class ClientServices {
 public:
  ClientServices(const Options& options, Ports ports);
  ~ClientServices();
  ClientServices(const ClientServices&) = delete;
  ClientServices& operator=(const ClientServices&) = delete;

  // Every method that one of the services declares. The addresses stay.
  [[nodiscard]] const std::vector<std::unique_ptr<ServedMethod>>& methods() const noexcept;

  // The server is about to stop: health says so, and all streams end, so that their clients go
  // elsewhere at once. Calls are served on.
  void stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace aspen::services
