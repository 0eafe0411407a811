#include "node/net/http2/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "node/net/http2/http1_session.h"
#include "node/net/http2/peer.h"
#include "node/net/http2/session.h"
#include "node/net/http2/tls_door.h"

namespace aspen::net::http2 {
namespace {

// Who connects and says nothing gives its place back.
constexpr Duration arriving_time = std::chrono::seconds(20);
// A socket that is closed with something unread takes back what was sent last.
constexpr Duration leaving_time = std::chrono::seconds(1);

constexpr std::size_t write_bytes_max = 128 * 1024;

// What a client of HTTP/2 says first begins like this; no method of HTTP/1.1 does.
constexpr std::string_view preface = "PRI";

}  // namespace

Connection::Connection(tcp::File file, tls::SslPtr ssl, House& house, Instant now)
    : house_(house), file_(std::move(file)), last_change_(now) {
  if (ssl != nullptr) tls_ = std::make_unique<TlsFilter>(std::move(ssl));
}

std::uint32_t Connection::events() const noexcept {
  if (!unsent_.empty()) return EPOLLOUT;
  return listens() ? EPOLLIN : EPOLLRDHUP;
}

bool Connection::listens() const noexcept {
  return session_ == nullptr || session_->listens();
}

void Connection::on_readable(std::span<char> space, Instant now) {
  if (!listens()) {
    over_ = true;  // all that it is told then
    return;
  }
  const ssize_t read = ::recv(file_.get(), space.data(), space.size(), 0);
  if (read < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (read <= 0) {
    over_ = true;
    return;
  }
  const std::string_view bytes(space.data(), static_cast<std::size_t>(read));
  if (leaving_) return;
  if (tls_ != nullptr) return take_sealed(bytes, now);
  take(bytes, now);
}

void Connection::take(std::string_view plain, Instant now) {
  if (session_ == nullptr) {
    first_bytes_.append(plain);
    if (first_bytes_.size() < preface.size() && preface.starts_with(first_bytes_)) return;
    session_ = begin(now);
    session_->receive(std::exchange(first_bytes_, {}), now);
  } else {
    session_->receive(plain, now);
  }
  if (session_->expects_rest()) acknowledge();
  wait();
}

// At once. Left to itself the kernel lets the client wait for 40 ms.
void Connection::acknowledge() {
  constexpr int on = 1;
  static_cast<void>(::setsockopt(file_.get(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on)));
}

std::unique_ptr<Conversation> Connection::begin(Instant now) {
  const SSL* ssl = tls_ == nullptr ? nullptr : tls_->ssl();
  Home home{house_.methods, house_.calls, peer_of(file_.get(), ssl), [this] { wait(); }};
  last_change_ = now;
  if (first_bytes_.starts_with(preface)) return std::make_unique<Session>(std::move(home), now);
  return std::make_unique<Http1Session>(std::move(home), now);
}

void Connection::take_sealed(std::string_view sealed, Instant now) {
  const bool shaken = tls_->shaken();
  std::string& answer = unsent_;  // of TLS itself: all of a handshake, and little afterwards
  if (tls_->open(sealed, answer, [this, now](std::string_view plain) { take(plain, now); })) {
    if (!answer.empty()) wait();
    return;
  }
  const std::string why = explain_refusal();
  if (!shaken && house_.log != nullptr) {
    house_.log->write(why, peer_of(file_.get(), nullptr)->address());
  }
  // The client should be able to read the alert.
  if (!answer.empty()) send(std::exchange(answer, {}));
  leave(now);
}

void Connection::wait() {
  if (std::exchange(waiting_, true)) return;
  house_.waiting.push_back(this);
}

void Connection::flush(Instant now) {
  const bool more = write(now);
  waiting_ = false;
  if (more) wait();
}

// True: the socket has room, and there is more.
bool Connection::write(Instant now) {
  if (!unsent_.empty()) send(std::exchange(unsent_, {}));
  if (!unsent_.empty() || over_ || !session_) return false;
  house_.plain.clear();
  const bool more = session_->produce(house_.plain, write_bytes_max);
  std::string* output = &house_.plain;
  if (tls_ != nullptr) {
    output = &house_.sealed;
    output->clear();
    over_ = !tls_->seal(house_.plain, *output);
  }
  if (!output->empty()) send(*output);
  if (!session_->over()) return more && unsent_.empty();
  leave(now);
  return false;
}

void Connection::leave(Instant now) {
  leaving_ = true;
  last_change_ = now;
  session_.reset();
  if (!unsent_.empty()) return;
  int unread_bytes = 0;
  over_ = over_ || (::ioctl(file_.get(), FIONREAD, &unread_bytes) == 0 && unread_bytes == 0);
  if (!over_) ::shutdown(file_.get(), SHUT_WR);
}

void Connection::send(std::string_view bytes) {
  const ssize_t sent = ::send(file_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) {
    over_ = true;
    return;
  }
  if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
  unsent_.assign(bytes);
  if (unsent_.empty() && leaving_) ::shutdown(file_.get(), SHUT_WR);
}

void Connection::go_away() {
  if (session_) return session_->go_away();
  over_ = over_ || !leaving_;
}

void Connection::cancel_all() {
  if (session_) session_->cancel_all();
}

Instant Connection::due() const {
  if (session_) return session_->due();
  return last_change_ + (leaving_ ? leaving_time : arriving_time);
}

void Connection::on_time(Instant now) {
  if (!session_) {
    over_ = over_ || now >= due();
    return;
  }
  session_->on_time(now);
  wait();
}

}  // namespace aspen::net::http2
