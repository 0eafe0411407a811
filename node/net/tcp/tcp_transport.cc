#include "node/net/tcp/tcp_transport.h"

#include <utility>

#include "node/base/assert.h"
#include "node/net/tcp/tcp_listener.h"
#include "node/net/tcp/tcp_stream.h"

namespace aspen::net::tcp {

Result<std::unique_ptr<TcpTransport>> TcpTransport::create(Admission* admission) {
  Result<std::unique_ptr<EventLoop>> events = EventLoop::create();
  if (!events) return tl::unexpected(events.error());
  return std::unique_ptr<TcpTransport>(new TcpTransport(std::move(*events), admission));
}

TcpTransport::TcpTransport(std::unique_ptr<EventLoop> events, Admission* admission)
    : events_(std::move(events)), admission_(admission) {
  ASPEN_ASSERT(events_ != nullptr);
}

TcpTransport::~TcpTransport() = default;

Result<std::unique_ptr<Listener>> TcpTransport::listen(const std::string& address,
                                                       ListenerSink& sink) {
  const Result<HostPort> parts = split_address(address);
  if (!parts) return tl::unexpected(parts.error());
  return TcpListener::open(*this, *parts, sink);
}

Result<std::unique_ptr<Stream>> TcpTransport::connect(const std::string& address) {
  const Result<HostPort> parts = split_address(address);
  if (!parts) return tl::unexpected(parts.error());
  if (parts->host.empty() || parts->port == "0") {
    return fail(Code::invalid_argument, "address: expected a host and a port to connect to");
  }
  auto stream = std::make_unique<TcpStream>(*this, address);
  std::vector<SocketAddress> numeric = resolve_numeric(*parts);
  if (!numeric.empty()) {
    stream->dial(std::move(numeric));
    return stream;
  }
  const Result<void> started = events_->resolve(stream->key(), *parts);
  if (!started) return tl::unexpected(started.error());
  return stream;
}

}  // namespace aspen::net::tcp
