#include "node/net/quic/quic_transport.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tcp/bound_socket.h"
#include "node/net/tcp/resolver.h"

namespace aspen::net::quic {

namespace {

struct Dialled {
  tcp::HostPort address;
  std::optional<PublicKey> key;
};

Result<Dialled> take_apart(std::string_view address) {
  Dialled dialled;
  const std::size_t at = address.find('@');
  if (at != std::string_view::npos) {
    const Result<PublicKey> key = parse_public_key(address.substr(0, at));
    if (!key) return tl::unexpected(key.error());
    dialled.key = *key;
    address.remove_prefix(at + 1);
  }
  Result<tcp::HostPort> parts = tcp::split_address(address);
  if (!parts) return tl::unexpected(parts.error());
  if (parts->host.empty() || parts->port == "0") {
    return fail(Code::invalid_argument, "address: expected a host and a port to connect to");
  }
  dialled.address = std::move(*parts);
  return dialled;
}

}  // namespace

class QuicTransport::QuicListener final : public Listener {
 public:
  QuicListener(QuicTransport& transport, Ports ports, ListenerSink& sink)
      : transport_(transport), ports_(std::move(ports)), address_(ports_.front()->address()) {
    for (UdpPort* port : ports_) port->set_sink(&sink);
  }
  ~QuicListener() override {
    for (UdpPort* port : ports_) port->set_sink(nullptr);
    // A port may be the caller of this.
    transport_.events().call_later(transport_.event_key_);
  }
  QuicListener(const QuicListener&) = delete;
  QuicListener& operator=(const QuicListener&) = delete;
  [[nodiscard]] std::string address() const override { return address_; }

 private:
  QuicTransport& transport_;
  Ports ports_;
  std::string address_;
};

// ---- life

QuicTransport::QuicTransport(const Parts& parts, QuicOptions options)
    : parts_(parts),
      options_(options),
      event_key_(parts.events.add(*this)),
      reset_secret_(parts.key.derive("aspen quic reset")),
      address_secret_(parts.key.derive("aspen quic address")) {}

QuicTransport::~QuicTransport() {
  // Those who still listen for the last words hear that there are no more.
  while (!connections_.empty()) {
    if (connections_.back()->phase() == Connection::Phase::over) {
      connections_.pop_back();
    } else {
      connections_.back()->close();
    }
  }
  buried_.clear();
  ports_.clear();
  parts_.events.remove(event_key_);
}

Result<std::unique_ptr<QuicTransport>> QuicTransport::create(const Parts& parts,
                                                             QuicOptions options) {
  std::unique_ptr<QuicTransport> transport(new QuicTransport(parts, options));
  if (const Result<void> made = transport->refresh(); !made) return tl::unexpected(made.error());
  return transport;
}

Result<void> QuicTransport::refresh() {
  if (parts_.certificates == nullptr) {
    if (credentials_ == nullptr) credentials_ = Credentials::of_key(parts_.key);
    return {};
  }
  std::shared_ptr<const Certificates> current = parts_.certificates->current();
  ASPEN_ASSERT(current != nullptr);
  if (current == made_of_) return {};
  made_of_ = std::move(current);  // unusable ones are tried once
  Result<std::shared_ptr<const Credentials>> made = Credentials::of_certificates(*made_of_);
  if (!made) return tl::unexpected(made.error());
  credentials_ = std::move(*made);
  return {};
}

const std::shared_ptr<const Credentials>& QuicTransport::credentials() {
  // Certificates that cannot be used leave the last ones that could.
  ASPEN_MAYBE(refresh().has_value());
  ASPEN_ASSERT(credentials_ != nullptr);
  return credentials_;
}

Engine::Parts QuicTransport::parts_for(Connection& connection) {
  return {connection, credentials(), reset_secret_, options_, tcp::EventLoop::now()};
}

void QuicTransport::bury(Connection& connection) {
  const auto found = std::ranges::find_if(
      connections_, [&connection](const auto& one) { return one.get() == &connection; });
  ASPEN_ASSERT(found != connections_.end());
  if (buried_.empty()) parts_.events.call_later(event_key_);
  buried_.push_back(std::move(*found));
  connections_.erase(found);
}

void QuicTransport::on_later() {
  buried_.clear();
  drop_unused_ports();
}

void QuicTransport::drop_unused_ports() {
  std::erase_if(ports_, [](const auto& port) { return !port->used(); });
}

// ---- callers

std::size_t QuicTransport::handshakes() const noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(connections_, [](const auto& one) {
    return one->called() && one->phase() == Connection::Phase::shaking;
  }));
}

bool QuicTransport::address_proof_needed() const noexcept {
  return handshakes() >= options_.handshakes_unproved_max;
}

Connection* QuicTransport::admit(UdpPort& port, const ngtcp2_path& path) {
  const auto shaking = [](const auto& one) {
    return one->called() && one->phase() == Connection::Phase::shaking;
  };
  // Those who call and do not go on give way to newer ones: a real peer is done in milliseconds.
  if (handshakes() >= handshakes_max) (*std::ranges::find_if(connections_, shaking))->close();
  const auto callers = static_cast<std::size_t>(
      std::ranges::count_if(connections_, [](const auto& one) { return one->called(); }));
  if (callers >= callers_max) return nullptr;
  connections_.push_back(std::make_unique<Connection>(*this, port, path));
  return connections_.back().get();
}

// ---- as a transport

QuicTransport::Ports QuicTransport::ports_at(const std::string& address) const {
  Ports ports;
  for (const std::unique_ptr<UdpPort>& port : ports_) {
    if (port->sink() == nullptr && port->address() == address) ports.push_back(port.get());
  }
  return ports;
}

Result<QuicTransport::Ports> QuicTransport::bind(const tcp::HostPort& address) {
  Result<std::vector<tcp::File>> files = tcp::bind_at(address, tcp::SocketKind::datagrams);
  if (!files) return tl::unexpected(files.error());
  const std::string name =
      tcp::join_address({address.host, std::to_string(tcp::bound_port(files->front().get()))});
  Ports ports;
  for (tcp::File& file : *files) {
    ports_.push_back(std::make_unique<UdpPort>(*this, UdpSocket(std::move(file)), name));
    ports.push_back(ports_.back().get());
    if (ports.back()->watch()) continue;
    const auto error = static_cast<std::uint64_t>(errno);
    drop_unused_ports();
    return fail(Code::unavailable, "listen: cannot add the socket to epoll", error);
  }
  return ports;
}

Result<std::unique_ptr<Listener>> QuicTransport::listen(const std::string& address,
                                                        ListenerSink& sink) {
  const Result<tcp::HostPort> parts = tcp::split_address(address);
  if (!parts) return tl::unexpected(parts.error());
  // Connections that go on keep the port of a listener that is gone: its successor takes it over.
  Ports ports = ports_at(tcp::join_address(*parts));
  if (ports.empty()) {
    Result<Ports> bound = bind(*parts);
    if (!bound) return tl::unexpected(bound.error());
    ports = std::move(*bound);
  }
  return std::make_unique<QuicListener>(*this, std::move(ports), sink);
}

Result<std::unique_ptr<Stream>> QuicTransport::connect(const std::string& address) {
  const Result<Dialled> dialled = take_apart(address);
  if (!dialled) return tl::unexpected(dialled.error());
  connections_.push_back(std::make_unique<Connection>(*this, address, dialled->key));
  Connection& connection = *connections_.back();
  std::unique_ptr<Stream> stream = connection.stream();
  std::vector<tcp::SocketAddress> numeric = tcp::resolve_numeric(dialled->address);
  if (!numeric.empty()) {
    connection.dial(std::move(numeric));
    return stream;
  }
  const Result<void> started = parts_.events.resolve(connection.key(), dialled->address);
  if (!started) return tl::unexpected(started.error());
  return stream;
}

}  // namespace aspen::net::quic
