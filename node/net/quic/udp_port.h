// A UDP socket that listens: it finds the connection of a datagram by its id, begins one for a
// caller, and answers those who have none.
//
//   a caller            a connection, if fewer than handshakes_max are being made; from
//                       handshakes_unproved_max on, only after it has shown that it receives what
//                       is sent to its address (Retry)
//   another version     the versions that are spoken here
//   an unknown id       a reset, which ends the other side's connection at once: this node was
//                       restarted. Nobody gets more bytes than it has sent.
//
// Owner: QuicTransport; it lives while somebody listens or a connection of it goes on. Thread: that
// of the transport.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/net/quic/engine.h"
#include "node/net/quic/udp_socket.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

class Connection;
class QuicTransport;

class UdpPort final : public tcp::Source {
 public:
  // `address`: as its listener calls it, with the port.
  UdpPort(QuicTransport& transport, UdpSocket socket, std::string address);
  ~UdpPort() override;
  UdpPort(const UdpPort&) = delete;
  UdpPort& operator=(const UdpPort&) = delete;

  // False with errno set.
  [[nodiscard]] bool watch() noexcept;
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  // Null: nobody listens.
  void set_sink(ListenerSink* sink) noexcept { sink_ = sink; }
  [[nodiscard]] ListenerSink* sink() const noexcept { return sink_; }
  [[nodiscard]] bool used() const noexcept { return sink_ != nullptr || !ids_.empty(); }

  // ---- for its connections
  [[nodiscard]] int send(const UdpSocket::Departure& departure, const ngtcp2_path& path) noexcept {
    return socket_.send(departure, path);
  }
  // Once, when the socket takes more again.
  void tell_of_room(Connection& connection);
  void add_id(std::string_view id, Connection& connection);
  void remove_id(std::string_view id);
  void forget(Connection& connection);

  void on_events(std::uint32_t events) override;

 private:
  void read();
  void take(std::span<const std::uint8_t> datagram, const ngtcp2_path& path);
  void on_stranger(std::span<const std::uint8_t> datagram, const ngtcp2_path& path);
  void on_caller(std::span<const std::uint8_t> datagram, const ngtcp2_path& path);
  void begin(const Caller& caller, std::span<const std::uint8_t> datagram, const ngtcp2_path& path);
  void ask_for_proof(const ngtcp2_pkt_hd& header, const ngtcp2_path& path);
  void refuse(const ngtcp2_pkt_hd& header, std::uint64_t why, const ngtcp2_path& path);
  void name_versions(const ngtcp2_version_cid& header, const ngtcp2_path& path);
  void reset(std::span<const std::uint8_t> datagram, const ngtcp2_path& path);
  void answer(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) noexcept;

  QuicTransport& transport_;
  tcp::EventLoop& events_;
  const std::uint64_t key_;
  UdpSocket socket_;
  const std::string address_;
  ListenerSink* sink_ = nullptr;
  std::map<std::string, Connection*, std::less<>> ids_;
  std::vector<Connection*> touched_;  // by what is being read
  std::vector<Connection*> waiting_;  // for room in the socket
  Instant now_;
};

}  // namespace aspen::net::quic
