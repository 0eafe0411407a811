// A UDP socket that moves datagrams in batches: the system cuts one large buffer into datagrams
// (GSO) and hands out those that came together as one (GRO).
//
// Owner: a connection that was dialled, or a UdpPort. Thread: that of the transport.
#pragma once

#include <ngtcp2/ngtcp2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "node/net/tcp/address.h"
#include "node/net/tcp/file.h"

namespace aspen::net::quic {

// Datagrams of one sender that came together, all of `datagram_bytes` but for the last.
struct Arrival {
  std::span<const std::uint8_t> bytes;
  std::size_t datagram_bytes = 0;
  // Where they came from, and the own address that they came to.
  tcp::SocketAddress remote;
  tcp::SocketAddress local;

  [[nodiscard]] ngtcp2_path path() noexcept {
    return {{local.get(), local.size_bytes}, {remote.get(), remote.size_bytes}, nullptr};
  }
};

template <class Take>
void for_each_datagram(const Arrival& arrival, Take take) {
  for (std::size_t from = 0; from < arrival.bytes.size(); from += arrival.datagram_bytes) {
    take(
        arrival.bytes.subspan(from, std::min(arrival.datagram_bytes, arrival.bytes.size() - from)));
  }
}

// Memory for what one call receives: one a transport.
class Inbox {
 public:
  Inbox();
  ~Inbox();
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  // What waits at the socket, as much as there is memory for; valid until the next call. `local`:
  // the socket's address; of one that is bound to all addresses, each arrival has its own.
  // Empty with errno set: EAGAIN, or what the network says about former datagrams.
  [[nodiscard]] std::span<Arrival> receive(int file, const tcp::SocketAddress& local) noexcept;
  // Whether the last call may have left something.
  [[nodiscard]] bool full() const noexcept { return full_; }

 private:
  struct Memory;
  std::unique_ptr<Memory> memory_;
  bool full_ = false;
};

class UdpSocket {
 public:
  UdpSocket() = default;
  // One that is bound and takes from everybody.
  explicit UdpSocket(tcp::File bound);
  // Not open, with errno set, if the address cannot be reached from here.
  [[nodiscard]] static UdpSocket connected_to(const tcp::SocketAddress& remote);

  [[nodiscard]] bool open() const noexcept { return file_.open(); }
  [[nodiscard]] int file() const noexcept { return file_.get(); }
  [[nodiscard]] const tcp::SocketAddress& local() const noexcept { return local_; }
  void close() noexcept { file_.reset(); }

  struct Departure {
    std::span<const std::uint8_t> bytes;
    std::size_t datagram_bytes = 0;  // of each but the last
  };
  // 0: they are gone, or lost on the way. EAGAIN: the socket takes none now. ECONNREFUSED: nobody
  // listens there any more (a connected socket alone).
  [[nodiscard]] int send(const Departure& departure, const ngtcp2_path& path) noexcept;

 private:
  void prepare() noexcept;
  [[nodiscard]] int send_together(const Departure& departure, const ngtcp2_path& path) noexcept;

  tcp::File file_;
  tcp::SocketAddress local_;
  bool connected_ = false;
  bool cuts_ = true;  // the system knows GSO, and so does the device
};

}  // namespace aspen::net::quic
