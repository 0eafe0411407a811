#include "node/net/tcp/tcp_stream.h"

#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::net::tcp {

namespace {

constexpr std::uint32_t stream_events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;

void send_at_once(int fd) {
  const int on = 1;
  // Without it the link is slower, not wrong.
  static_cast<void>(::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)));
}

static_assert(EAGAIN == EWOULDBLOCK);

// A port of the ephemeral range that nobody listens on may be connected to itself by the kernel.
bool connected_to_itself(int fd) {
  SocketAddress own;
  SocketAddress peer;
  own.size_bytes = peer.size_bytes = sizeof(sockaddr_storage);
  if (::getsockname(fd, own.get(), &own.size_bytes) != 0) return false;
  if (::getpeername(fd, peer.get(), &peer.size_bytes) != 0) return false;
  return to_text(own) == to_text(peer);
}

}  // namespace

TcpStream::TcpStream(TcpTransport& transport, int fd, const SocketAddress& peer)
    : transport_(transport),
      key_(transport.events().add(*this)),
      file_(fd),
      state_(State::connected),
      peer_address_(to_text(peer)) {
  ASPEN_ASSERT(fd >= 0);
  send_at_once(file_.get());
  if (!transport_.events().watch(file_.get(), stream_events, key_)) {
    break_off(Code::unavailable, "tcp: cannot poll the socket", errno);
  }
}

TcpStream::TcpStream(TcpTransport& transport, std::string address)
    : transport_(transport),
      key_(transport.events().add(*this)),
      peer_address_(std::move(address)) {}

TcpStream::~TcpStream() {
  file_.reset();
  transport_.events().remove(key_);
}

void TcpStream::dial(std::vector<SocketAddress> addresses) {
  ASPEN_ASSERT(state_ == State::resolving);
  addresses_ = std::move(addresses);
  std::reverse(addresses_.begin(), addresses_.end());
  dial_next(EHOSTUNREACH);
}

bool TcpStream::dial_one(const SocketAddress& address, int& error) {
  ASPEN_ASSERT(!file_.open());
  file_.reset(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!file_.open()) {
    error = errno;
    return false;
  }
  send_at_once(file_.get());
  const int connected = ::connect(file_.get(), address.get(), address.size_bytes);
  error = connected == 0 ? 0 : errno;
  if ((connected == 0 || error == EINPROGRESS) &&
      transport_.events().watch(file_.get(), stream_events, key_)) {
    return true;
  }
  if (connected == 0 || error == EINPROGRESS) error = errno;
  file_.reset();
  return false;
}

void TcpStream::dial_next(int last_error) {
  state_ = State::connecting;
  while (!addresses_.empty()) {
    const SocketAddress address = addresses_.back();
    addresses_.pop_back();
    // epoll tells of the result, also of one that is there already.
    if (dial_one(address, last_error)) return;
  }
  break_off(Code::unavailable, "tcp: cannot connect", last_error);
}

void TcpStream::finish_connect() {
  ASPEN_ASSERT(state_ == State::connecting);
  int error = 0;
  socklen_t size_bytes = sizeof(error);
  if (::getsockopt(file_.get(), SOL_SOCKET, SO_ERROR, &error, &size_bytes) != 0) error = errno;
  if (error == 0 && connected_to_itself(file_.get())) error = ECONNREFUSED;
  if (error != 0) {
    file_.reset();
    return dial_next(error);
  }
  state_ = State::connected;
  addresses_.clear();
  transport_.names_.answered(peer_address_, began_);
  tell();
}

void TcpStream::break_off(Code code, const char* what, int error) {
  ASPEN_ASSERT(state_ != State::broken);
  file_.reset();
  state_ = State::broken;
  error_ = Error{code, what, static_cast<std::uint64_t>(error)};
  transport_.events().call_later(key_);
}

tl::unexpected<Error> TcpStream::lose(const char* what, int error) noexcept {
  file_.reset();
  state_ = State::broken;
  error_ = Error{Code::connection_lost, what, static_cast<std::uint64_t>(error)};
  return broken();
}

void TcpStream::tell() {
  if (sink_ != nullptr) sink_->on_ready();
}

void TcpStream::set_sink(StreamSink* sink) {
  sink_ = sink;
  if (sink != nullptr) transport_.events().call_later(key_);
}

void TcpStream::on_later() {
  tell();
}

void TcpStream::on_resolved(std::vector<SocketAddress> addresses) {
  ASPEN_ASSERT(state_ == State::resolving);
  if (addresses.empty())
    return break_off(Code::unavailable, "tcp: cannot resolve the host name", 0);
  began_ = transport_.names_.begin(peer_address_, addresses);
  dial(std::move(addresses));
}

void TcpStream::on_events(std::uint32_t events) {
  if (state_ == State::connecting && (events & (EPOLLOUT | EPOLLERR | EPOLLHUP)) != 0) {
    return finish_connect();
  }
  if (state_ != State::connected) return;
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) hung_up_ = true;
  tell();
}

Result<std::size_t> TcpStream::read(std::span<char> space) {
  ASPEN_ASSERT(!space.empty());
  if (state_ == State::broken) return broken();
  if (state_ != State::connected) return std::size_t{0};
  const ssize_t n = TEMP_FAILURE_RETRY(::recv(file_.get(), space.data(), space.size(), 0));
  if (n > 0) {
    const auto bytes = static_cast<std::size_t>(n);
    // The end came together with the last bytes and is not told again.
    if (bytes < space.size() && hung_up_) transport_.events().call_later(key_);
    return bytes;
  }
  if (n < 0 && errno == EAGAIN) return std::size_t{0};
  if (n == 0) return lose("tcp: connection closed by the peer", 0);
  return lose("tcp: connection lost", errno);
}

Result<std::size_t> TcpStream::write(std::span<const std::string_view> parts) {
  if (state_ == State::broken) return broken();
  if (state_ != State::connected || parts.empty()) return std::size_t{0};
  std::array<iovec, limits::link_write_parts_max> vectors;
  const std::size_t count = std::min(parts.size(), vectors.size());
  for (std::size_t i = 0; i < count; ++i) {
    vectors[i] = {const_cast<char*>(parts[i].data()), parts[i].size()};
  }
  msghdr message{};
  message.msg_iov = vectors.data();
  message.msg_iovlen = count;
  const ssize_t n = TEMP_FAILURE_RETRY(::sendmsg(file_.get(), &message, MSG_NOSIGNAL));
  if (n >= 0) return static_cast<std::size_t>(n);
  if (errno == EAGAIN) return std::size_t{0};
  // What the other side sent before it closed can still be read: read() will find the end.
  const int error = errno;
  if (error == EPIPE || error == ECONNRESET) {
    return fail(Code::connection_lost, "tcp: connection closed by the peer",
                static_cast<std::uint64_t>(error));
  }
  return lose("tcp: connection lost", error);
}

}  // namespace aspen::net::tcp
