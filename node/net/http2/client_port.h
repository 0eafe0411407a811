// The client port, plaintext or TLS: all that node/api/services has, over pipeline::Service. What
// is not served answers UNIMPLEMENTED.
//
// Owner: the assembly. Thread: start and stop on one thread; calls run on the server's threads.
// Bounds: limits::grpc_message_bytes_max a message, limits::grpc_streams_per_connection_max calls a
// connection; requests in progress are the gateway's to bound, answers that are not read yet
// ClientPortOptions::answers_bytes_max; connections ClientPortParts::admission.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "node/api/pipeline/actors.h"
#include "node/api/pipeline/service.h"
#include "node/api/services/client_services.h"
#include "node/base/limits.h"
#include "node/base/time.h"
#include "node/net/http/pages.h"
#include "node/net/tcp/admission.h"
#include "node/port/certificates.h"
#include "node/port/clock.h"
#include "node/port/disk_space.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"

namespace aspen::net {

using services::Reflection;

struct ClientPortOptions {
  // host:port; "[::]:2379" and ":2379" listen on IPv4 and IPv6, port 0 on any free one.
  std::vector<std::string> listen;
  Reflection reflection = Reflection::off;
  std::string version;  // Aspen's own
  // What connections and requests may occupy in the server; 0: no bound.
  std::uint64_t memory_bytes = 0;
  // What answers may occupy until their clients have read them.
  std::size_t answers_bytes_max = limits::answers_in_flight_bytes_max;
  // A unix socket beside `listen`, in plaintext, for whoever owns the file (mode 0600); empty:
  // none.
  std::string control_socket = {};
};

// What the server stands on. All of it outlives the server.
struct ClientPortParts {
  pipeline::Service& service;
  Clock& clock;
  Telemetry& telemetry;
  CertificateSource* certificates = nullptr;  // null: plaintext
  LogSink* log = nullptr;                     // of clients that were refused; null: nobody is told
  pipeline::Actors* actors = nullptr;         // null: aspen.v1.Actors refuses
  // Of the peer port, to tell of them; null: plaintext.
  const CertificateSource* peer_certificates = nullptr;
  // Of connections to `listen`; null: each may stay.
  tcp::Admission* admission = nullptr;
  // What the port shows beside its methods; null: nothing.
  const PageSources* pages = nullptr;
  std::function<DiskSpace()> disk = {};  // of the data directory; empty: not known
};

class ClientPort {
 public:
  // stop(0) if it was not stopped before.
  virtual ~ClientPort() = default;

  // Accepts no more connections and tells the clients of those that there are to go elsewhere
  // (GOAWAY), serves what they have sent until then for up to `drain`, and cancels the rest.
  // Blocks. A call that was cancelled ends at once for its client; the gateway's answer to it is
  // dropped whenever it comes, as long as the parts live.
  virtual void stop(Duration drain) = 0;

  // In the order of `listen`.
  [[nodiscard]] virtual const std::vector<std::uint16_t>& listening_ports() const = 0;
};

}  // namespace aspen::net
