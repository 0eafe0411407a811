// QUIC between nodes, served by the same poller as TCP. A stream that is dialled is a connection of
// its own: a shared one would share its fate. A caller may open many streams in one connection;
// each is accepted as a stream.
//
// What is checked where is as in net/tls: here that the other side holds what it shows, and,
// with certificates, that a CA of the bundle issued it; above, by cluster/handshake, whose it is.
//
// An address that is dialled may begin with the only key that the other side may have:
// "<64 hex digits>@host:port".
//
// Owner: the assembly; it outlives all streams and listeners made of it. Thread: that of the event
// loop. Bounds: options.h.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/net/quic/connection.h"
#include "node/net/quic/credentials.h"
#include "node/net/quic/node_key.h"
#include "node/net/quic/options.h"
#include "node/net/quic/outbox.h"
#include "node/net/quic/udp_port.h"
#include "node/net/quic/udp_socket.h"
#include "node/net/tcp/dialled_names.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/certificates.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

class QuicTransport final : public Transport, private tcp::Source {
 public:
  // They outlive it.
  struct Parts {
    tcp::EventLoop& events;
    const NodeKey& key;
    const CertificateSource* certificates = nullptr;  // null: keys are shown
  };
  // Possible errors: invalid_argument (unusable certificates).
  [[nodiscard]] static Result<std::unique_ptr<QuicTransport>> create(const Parts& parts,
                                                                     QuicOptions options = {});
  ~QuicTransport() override;
  QuicTransport(const QuicTransport&) = delete;
  QuicTransport& operator=(const QuicTransport&) = delete;

  [[nodiscard]] Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                                         ListenerSink& sink) override;
  [[nodiscard]] Result<std::unique_ptr<Stream>> connect(const std::string& address) override;

  // ---- for its connections and ports
  [[nodiscard]] tcp::EventLoop& events() noexcept { return parts_.events; }
  [[nodiscard]] tcp::DialledNames& names() noexcept { return names_; }
  [[nodiscard]] Inbox& inbox() noexcept { return inbox_; }
  [[nodiscard]] Outbox& outbox() noexcept { return outbox_; }
  [[nodiscard]] const Digest& reset_secret() const noexcept { return reset_secret_; }
  [[nodiscard]] const Digest& address_secret() const noexcept { return address_secret_; }
  // As they are now, after any renewal.
  [[nodiscard]] const std::shared_ptr<const Credentials>& credentials();
  [[nodiscard]] Engine::Parts parts_for(Connection& connection);
  // Whether many handshakes of callers are under way.
  [[nodiscard]] bool address_proof_needed() const noexcept;
  // For a caller; null if there are too many.
  [[nodiscard]] Connection* admit(UdpPort& port, const ngtcp2_path& path);
  // It is destroyed when nobody is in it any more.
  void bury(Connection& connection);

 private:
  class QuicListener;
  using Ports = std::vector<UdpPort*>;

  QuicTransport(const Parts& parts, QuicOptions options);
  [[nodiscard]] Result<void> refresh();
  [[nodiscard]] Ports ports_at(const std::string& address) const;
  [[nodiscard]] Result<Ports> bind(const tcp::HostPort& address);
  void drop_unused_ports();
  [[nodiscard]] std::size_t handshakes() const noexcept;
  void on_later() override;

  const Parts parts_;
  const QuicOptions options_;
  const std::uint64_t event_key_;
  const Digest reset_secret_;
  const Digest address_secret_;
  std::shared_ptr<const Certificates> made_of_;
  std::shared_ptr<const Credentials> credentials_;
  tcp::DialledNames names_;
  Inbox inbox_;
  Outbox outbox_;
  std::vector<std::unique_ptr<UdpPort>> ports_;
  std::vector<std::unique_ptr<Connection>> connections_;  // the oldest first
  std::vector<std::unique_ptr<Connection>> buried_;
};

}  // namespace aspen::net::quic
