#include "node/api/client_port.h"

#include <chrono>
#include <utility>

namespace aspen::api {
namespace {

// From the drain of the node until its connections are closed. By then load balancers have seen
// /readyz fail, so the clients reconnect to other members.
constexpr Duration drain_delay = std::chrono::seconds(10);

}  // namespace

ClientPort::ClientPort(const Options& options, const Parts& parts)
    : services_(
          {options.version, options.answers_bytes_max, options.reflection, options.client_memory},
          {parts.pipeline, parts.clock, parts.telemetry, parts.actors, parts.certificates,
           parts.peer_certificates, [this] { server_->drain_connections(drain_delay); }, parts.disk,
           parts.pages, parts.diagnostics, parts.links}) {}

Result<std::unique_ptr<ClientPort>> ClientPort::start(const Options& options, const Parts& parts) {
  auto port = std::make_unique<ClientPort>(options, parts);
  port->services_.router().restrict_http(options.http_access);
  auto server = net::http::Server::open(
      {options.listen, net::http::Mode::api, options.control_socket, options.memory_bytes,
       options.threads, options.certificate_optional, options.keepalive},
      {port->services_.router(), parts.clock, parts.admission, parts.certificates, parts.log,
       options.client_memory});
  if (!server) return tl::unexpected(server.error());
  port->server_ = std::move(*server);
  port->server_->start();
  return port;
}

void ClientPort::stop(Duration grace) {
  if (server_ == nullptr) return;
  services_.stop();
  server_->stop(grace);
}

}  // namespace aspen::api
