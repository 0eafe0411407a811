// Datagrams on their way into a socket, put together so that one call sends many: those that follow
// each other, go the same way and are of one size, but for the last.
//
// Owner: QuicTransport has one; it is empty between two calls of Connection::flush().
#pragma once

#include <ngtcp2/ngtcp2.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "node/net/quic/options.h"
#include "node/net/quic/udp_socket.h"

namespace aspen::net::quic {

class Outbox {
 public:
  // Valid until the next datagram is written.
  struct Batch {
    UdpSocket::Departure departure;
    const ngtcp2_path* path = nullptr;
  };

  // For one datagram.
  [[nodiscard]] std::span<std::uint8_t> space() noexcept {
    return std::span(bytes_).subspan(end_, datagram_bytes_max);
  }
  // One was written there. Gives what has to leave now: all there is, or what this one cannot join.
  [[nodiscard]] std::optional<Batch> add(std::size_t bytes, const ngtcp2_path& path) noexcept;
  // The rest.
  [[nodiscard]] std::optional<Batch> take() noexcept;

 private:
  void begin_at(std::size_t from, std::size_t bytes, const ngtcp2_path& path) noexcept;

  std::array<std::uint8_t, batch_bytes_max + 2 * datagram_bytes_max> bytes_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t datagram_bytes_ = 0;
  // Of this batch and of the last one.
  std::array<ngtcp2_path_storage, 2> paths_{};
  std::size_t path_ = 0;
};

}  // namespace aspen::net::quic
