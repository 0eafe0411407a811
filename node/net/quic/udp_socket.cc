#include "node/net/quic/udp_socket.h"

#include <netinet/in.h>
#include <netinet/udp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net::quic {

namespace {

constexpr std::size_t arrivals_max = 8;
constexpr std::size_t arrival_bytes_max = 64 * 1024;
// The system gives less unless it is told to give more; what does not fit is lost.
constexpr int socket_buffer_bytes = 4 * 1024 * 1024;

// Which own address a datagram came to, or leaves from; and how a buffer is cut.
constexpr std::size_t control_bytes =
    CMSG_SPACE(sizeof(in6_pktinfo)) + CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(in_pktinfo));

}  // namespace

// Inbox::Memory has a member of this type, so it needs external linkage.
struct alignas(cmsghdr) Control {
  std::array<char, control_bytes> bytes{};
};

namespace {

void set(int file, int level, int option, int value) noexcept {
  // Without it the transport is slower, or finds a path's size later.
  static_cast<void>(::setsockopt(file, level, option, &value, sizeof(value)));
}

// Reads what the system says beside the datagrams.
void read_control(msghdr& message, Arrival& arrival) noexcept {
  for (cmsghdr* one = CMSG_FIRSTHDR(&message); one != nullptr; one = CMSG_NXTHDR(&message, one)) {
    const auto is = [one](int level, int type) {
      return one->cmsg_level == level && one->cmsg_type == type;
    };
    if (is(SOL_UDP, UDP_GRO)) {
      int size_bytes = 0;
      std::memcpy(&size_bytes, CMSG_DATA(one), sizeof(size_bytes));
      if (size_bytes > 0) arrival.datagram_bytes = static_cast<std::size_t>(size_bytes);
    } else if (is(IPPROTO_IP, IP_PKTINFO) && arrival.local.family() == AF_INET) {
      in_pktinfo to{};
      std::memcpy(&to, CMSG_DATA(one), sizeof(to));
      reinterpret_cast<sockaddr_in*>(arrival.local.get())->sin_addr = to.ipi_addr;
    } else if (is(IPPROTO_IPV6, IPV6_PKTINFO) && arrival.local.family() == AF_INET6) {
      in6_pktinfo to{};
      std::memcpy(&to, CMSG_DATA(one), sizeof(to));
      reinterpret_cast<sockaddr_in6*>(arrival.local.get())->sin6_addr = to.ipi6_addr;
    }
  }
}

// Appends one word of control data.
template <class T>
void add_control(msghdr& message, std::pair<int, int> kind, const T& value) noexcept {
  auto* one =
      reinterpret_cast<cmsghdr*>(static_cast<char*>(message.msg_control) + message.msg_controllen);
  one->cmsg_level = kind.first;
  one->cmsg_type = kind.second;
  one->cmsg_len = CMSG_LEN(sizeof(value));
  std::memcpy(CMSG_DATA(one), &value, sizeof(value));
  message.msg_controllen += CMSG_SPACE(sizeof(value));
}

// The answer leaves from the address that was asked, whatever route there is.
void add_source(msghdr& message, const ngtcp2_addr& local) noexcept {
  if (local.addr->sa_family == AF_INET6) {
    in6_pktinfo from{};
    from.ipi6_addr = reinterpret_cast<const sockaddr_in6*>(local.addr)->sin6_addr;
    add_control(message, {IPPROTO_IPV6, IPV6_PKTINFO}, from);
  } else {
    in_pktinfo from{};
    from.ipi_spec_dst = reinterpret_cast<const sockaddr_in*>(local.addr)->sin_addr;
    add_control(message, {IPPROTO_IP, IP_PKTINFO}, from);
  }
}

}  // namespace

// ---- receiving

struct Inbox::Memory {
  std::array<std::array<std::uint8_t, arrival_bytes_max>, arrivals_max> bytes;
  std::array<Control, arrivals_max> control;
  std::array<iovec, arrivals_max> vectors;
  std::array<mmsghdr, arrivals_max> messages;
  std::array<Arrival, arrivals_max> arrivals;
};

Inbox::Inbox() : memory_(std::make_unique_for_overwrite<Memory>()) {}
Inbox::~Inbox() = default;

std::span<Arrival> Inbox::receive(int file, const tcp::SocketAddress& local) noexcept {
  Memory& memory = *memory_;
  for (std::size_t i = 0; i < arrivals_max; ++i) {
    Arrival& arrival = memory.arrivals[i];
    memory.vectors[i] = {memory.bytes[i].data(), memory.bytes[i].size()};
    msghdr& message = memory.messages[i].msg_hdr;
    message = {};
    message.msg_name = arrival.remote.get();
    message.msg_namelen = sizeof(arrival.remote.storage);
    message.msg_iov = &memory.vectors[i];
    message.msg_iovlen = 1;
    message.msg_control = memory.control[i].bytes.data();
    message.msg_controllen = control_bytes;
  }
  const int count = ::recvmmsg(file, memory.messages.data(), arrivals_max, MSG_DONTWAIT, nullptr);
  full_ = count == static_cast<int>(arrivals_max);
  if (count <= 0) return {};
  const auto arrived = static_cast<std::size_t>(count);
  for (std::size_t i = 0; i < arrived; ++i) {
    Arrival& arrival = memory.arrivals[i];
    arrival.bytes = std::span(memory.bytes[i]).first(memory.messages[i].msg_len);
    arrival.datagram_bytes = arrival.bytes.size();
    arrival.remote.size_bytes = memory.messages[i].msg_hdr.msg_namelen;
    arrival.local = local;
    read_control(memory.messages[i].msg_hdr, arrival);
  }
  return std::span(memory.arrivals).first(arrived);
}

// ---- the socket

UdpSocket::UdpSocket(tcp::File bound) : file_(std::move(bound)) {
  ASPEN_ASSERT(file_.open());
  prepare();
}

UdpSocket UdpSocket::connected_to(const tcp::SocketAddress& remote) {
  UdpSocket made;
  made.file_.reset(::socket(remote.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!made.open()) return made;
  if (::connect(made.file(), remote.get(), remote.size_bytes) != 0) {
    const int error = errno;
    made.close();
    errno = error;
    return made;
  }
  made.connected_ = true;
  made.prepare();
  return made;
}

void UdpSocket::prepare() noexcept {
  local_.size_bytes = sizeof(local_.storage);
  const int known = ::getsockname(file(), local_.get(), &local_.size_bytes);
  ASPEN_ASSERT(known == 0);
  set(file(), SOL_UDP, UDP_GRO, 1);
  set(file(), SOL_SOCKET, SO_RCVBUF, socket_buffer_bytes);
  set(file(), SOL_SOCKET, SO_SNDBUF, socket_buffer_bytes);
  // Datagrams are never cut on the way: that is how the size that the path takes is found.
  set(file(), IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
  if (local_.family() == AF_INET6) {
    set(file(), IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
  }
  if (connected_) return;
  if (local_.family() == AF_INET6) {
    set(file(), IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
  } else {
    set(file(), IPPROTO_IP, IP_PKTINFO, 1);
  }
}

int UdpSocket::send_together(const Departure& departure, const ngtcp2_path& path) noexcept {
  iovec vector{const_cast<std::uint8_t*>(departure.bytes.data()), departure.bytes.size()};
  Control control;
  msghdr message{};
  message.msg_iov = &vector;
  message.msg_iovlen = 1;
  message.msg_control = control.bytes.data();
  if (!connected_) {
    message.msg_name = path.remote.addr;
    message.msg_namelen = path.remote.addrlen;
    add_source(message, path.local);
  }
  if (departure.bytes.size() > departure.datagram_bytes) {
    add_control(message, {SOL_UDP, UDP_SEGMENT},
                static_cast<std::uint16_t>(departure.datagram_bytes));
  }
  if (message.msg_controllen == 0) message.msg_control = nullptr;
  const ssize_t sent = TEMP_FAILURE_RETRY(::sendmsg(file(), &message, MSG_NOSIGNAL | MSG_DONTWAIT));
  return sent < 0 ? errno : 0;
}

int UdpSocket::send(const Departure& departure, const ngtcp2_path& path) noexcept {
  ASPEN_ASSERT(!departure.bytes.empty() && departure.datagram_bytes > 0);
  const bool many = departure.bytes.size() > departure.datagram_bytes;
  const int error = cuts_ || !many ? send_together(departure, path) : EIO;
  if (error == 0 || error == EAGAIN || error == ENOBUFS || error == ECONNREFUSED) {
    return error == ENOBUFS ? EAGAIN : error;
  }
  // Larger than the path takes, or no way there: lost, as on any network.
  if (!many) return 0;
  if (error == EIO || error == EOPNOTSUPP) cuts_ = false;
  for (std::size_t from = 0; from < departure.bytes.size(); from += departure.datagram_bytes) {
    const std::size_t here = std::min(departure.datagram_bytes, departure.bytes.size() - from);
    // What the socket has no room for is lost: rare, and found by QUIC.
    const int one = send_together({departure.bytes.subspan(from, here), here}, path);
    if (one == ECONNREFUSED) return one;
  }
  return 0;
}

}  // namespace aspen::net::quic
