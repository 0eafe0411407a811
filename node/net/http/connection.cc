#include "node/net/http/connection.h"

#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "node/net/http/client_info.h"
#include "node/net/http/http1_session.h"
#include "node/net/http/http2_session.h"
#include "node/net/http/tls_acceptor.h"

namespace aspen::net::http {
namespace {

// For a client that connects and sends nothing.
constexpr Duration first_bytes_time = std::chrono::seconds(20);
// Closing a socket with unread input resets it, which would discard the last response.
constexpr Duration linger_time = std::chrono::seconds(1);
// For a client that takes nothing of the end of the last response.
constexpr Duration last_output_time = std::chrono::seconds(30);

constexpr std::size_t write_bytes_max = 128 * 1024;
constexpr std::size_t write_bytes_min = 4 * 1024;
// While the memory budget is exceeded. A read can hold hundreds of requests for each KiB, and each
// takes memory until its refusal is sent.
constexpr std::size_t short_read_bytes = 4 * 1024;

// Measured resident memory of a connection, and what HTTP/2 and TLS add to it.
constexpr std::size_t idle_connection_bytes = 4 * 1024;
constexpr std::size_t idle_http2_bytes = 16 * 1024;
constexpr std::size_t idle_tls_bytes = 26 * 1024;

// The start of HTTP/2's connection preface; no method of HTTP/1.1 begins like this.
constexpr std::string_view preface = "PRI";
constexpr char tls_handshake_record = 0x16;

// What the socket will probably take at once. Its buffer also holds the kernel's bookkeeping.
std::size_t writable_bytes(int socket) {
  std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size_bytes = sizeof(memory);
  static_cast<void>(::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, memory.data(), &size_bytes));
  const std::size_t size = memory[SK_MEMINFO_SNDBUF];
  const std::size_t used = std::max(memory[SK_MEMINFO_WMEM_QUEUED], memory[SK_MEMINFO_WMEM_ALLOC]);
  return std::clamp((size - std::min(size, used)) / 2, write_bytes_min, write_bytes_max);
}

}  // namespace

Connection::Connection(tcp::File file, tls::SslPtr ssl, Shared& shared, Instant now)
    : shared_(shared), file_(std::move(file)), last_change_(now) {
  if (ssl != nullptr) tls_ = std::make_unique<TlsFilter>(std::move(ssl));
}

// For the ends that do not pass through linger(), such as a timeout or the server's stop.
Connection::~Connection() {
  shared_.server.hold(-held_bytes_);
  if (tls_ == nullptr || !unsent_.empty()) return;
  tls_->close(unsent_);
  if (!unsent_.empty()) ::send(file_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
}

std::uint32_t Connection::events() const noexcept {
  if (!unsent_.empty()) return EPOLLOUT;
  if (listens()) return EPOLLIN;
  // A script may close its side after its request for a page, and still read the response.
  return shared_.server.mode == Mode::probes ? EPOLLHUP : EPOLLRDHUP;
}

bool Connection::listens() const noexcept {
  return session_ == nullptr || session_->listens();
}

void Connection::on_readable(std::span<char> buffer, Instant now) {
  if (!listens()) {
    over_ = true;  // all that it is told then
    return;
  }
  if (shared_.server.held() > shared_.server.held_bytes_max) {
    buffer = buffer.first(std::min(buffer.size(), short_read_bytes));
  }
  const ssize_t read = ::recv(file_.get(), buffer.data(), buffer.size(), 0);
  if (read < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (read <= 0) {
    over_ = true;
    return;
  }
  const std::string_view bytes(buffer.data(), static_cast<std::size_t>(read));
  if (lingering_) return;
  if (std::exchange(detects_tls_, false) && bytes.front() != tls_handshake_record) tls_.reset();
  if (tls_ != nullptr) return decrypt(bytes, now);
  receive(bytes, now);
}

void Connection::receive(std::string_view plaintext, Instant now) {
  if (session_ == nullptr) {
    end_if_revoked();  // the handshake may have begun before the revocation
    if (over_) return;
    first_bytes_.append(plaintext);
    if (first_bytes_.size() < preface.size() && preface.starts_with(first_bytes_)) return;
    session_ = make_session(now);
    count_held();
    session_->receive(std::exchange(first_bytes_, {}), now);
  } else {
    session_->receive(plaintext, now);
  }
  if (session_->expects_rest()) acknowledge();
  request_flush();
}

// At once. Left to itself the kernel lets the client wait for 40 ms.
void Connection::acknowledge() {
  constexpr int on = 1;
  static_cast<void>(::setsockopt(file_.get(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof(on)));
}

std::unique_ptr<Session> Connection::make_session(Instant now) {
  const SSL* ssl = tls_ == nullptr ? nullptr : tls_->ssl();
  ConnectionState state{
      shared_.server,
      std::make_shared<ClientInfo>(client_info(file_.get(), ssl, shared_.control_socket)),
      [this] { request_flush(); }};
  state.over_tls = ssl != nullptr;
  last_change_ = now;
  session_bytes_ = idle_connection_bytes + (tls_ != nullptr ? idle_tls_bytes : 0);
  if (shared_.server.mode == Mode::api && first_bytes_.starts_with(preface)) {
    session_bytes_ += idle_http2_bytes;
    Keepalive keepalive = shared_.keepalive;
    // etcd serves TLS through Go's HTTP server, which does not limit pings. Clients rely on that.
    if (tls_ != nullptr) keepalive.min_time = Duration::zero();
    return std::make_unique<Http2Session>(std::move(state), now, keepalive);
  }
  return std::make_unique<Http1Session>(std::move(state), now);
}

void Connection::decrypt(std::string_view ciphertext, Instant now) {
  const bool shaken = tls_->shaken();
  std::string& answer = unsent_;  // of TLS itself: all of a handshake, and little afterwards
  if (tls_->open(ciphertext, answer,
                 [this, now](std::string_view plaintext) { receive(plaintext, now); })) {
    if (!answer.empty()) request_flush();
    return;
  }
  const std::string why = explain_handshake_failure(tls_->ssl());
  if (!shaken && shared_.log != nullptr) {
    shared_.log->write(why, client_info(file_.get(), nullptr, {}).address);
  }
  linger(now);  // the client should be able to read the alert
}

void Connection::request_flush() {
  if (std::exchange(flush_requested_, true)) return;
  bulk_ ? shared_.bulk.push_back(this) : shared_.to_flush.push_back(this);
}

void Connection::flush(Instant now) {
  const bool more = write(now);
  flush_requested_ = false;
  if (more) request_flush();
}

// True if the socket is still writable and more output is pending.
bool Connection::write(Instant now) {
  if (!unsent_.empty()) send(std::exchange(unsent_, {}), now);
  if (lingering_) last_change_ = now;
  if (!unsent_.empty() || over_ || !session_) return false;
  shared_.plaintext.clear();
  const bool saves = shared_.server.saves_memory();
  bulk_ = session_->produce(shared_.plaintext, saves ? write_bytes_min : write_bytes_max);
  // Most writes are small, and need no system call for this. A kernel that is short of TCP memory
  // takes less than the socket's buffer promises, so the budget bounds what relies on that.
  const bool may_estimate = shared_.server.held() <= shared_.server.held_bytes_max / 2;
  if (saves && bulk_ && may_estimate)
    bulk_ = session_->produce(shared_.plaintext, writable_bytes(file_.get()));
  std::string* output = &shared_.plaintext;
  if (tls_ != nullptr) {
    output = &shared_.ciphertext;
    output->clear();
    over_ = !tls_->seal(shared_.plaintext, *output);
  }
  if (!output->empty()) send(*output, now);
  if (!session_->over()) return bulk_ && unsent_.empty();
  linger(now);
  return false;
}

void Connection::linger(Instant now) {
  lingering_ = true;
  last_change_ = now;
  session_.reset();
  count_held();
  if (tls_ != nullptr) tls_->close(unsent_);
  if (!unsent_.empty()) send(std::exchange(unsent_, {}), now);
  if (!unsent_.empty()) return;
  int unread_bytes = 0;
  over_ = over_ || (::ioctl(file_.get(), FIONREAD, &unread_bytes) == 0 && unread_bytes == 0);
  if (!over_) ::shutdown(file_.get(), SHUT_WR);
}

void Connection::send(std::string_view bytes, Instant now) {
  const ssize_t sent = ::send(file_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0 && errno != EAGAIN && errno != EINTR) {
    over_ = true;
    return;
  }
  const std::size_t taken = sent > 0 ? static_cast<std::size_t>(sent) : 0;
  monitor_.on_sent(taken, now);
  unsent_.assign(bytes.substr(taken));
  count_held();
  if (unsent_.empty() && lingering_) ::shutdown(file_.get(), SHUT_WR);
}

void Connection::count_held() noexcept {
  const std::size_t bytes = (session_ != nullptr ? session_bytes_ : 0) + unsent_.size();
  shared_.server.hold(bytes - std::exchange(held_bytes_, bytes));
}

void Connection::go_away() {
  if (session_) return session_->go_away();
  over_ = over_ || !lingering_;
}

void Connection::cancel_requests() {
  if (session_) session_->cancel_requests();
}

void Connection::end_if_revoked() {
  if (tls_ == nullptr || shared_.tls == nullptr || !shared_.tls->revokes(tls_->ssl())) return;
  over_ = true;
  if (shared_.log == nullptr) return;
  shared_.log->write("a client was disconnected: its certificate is revoked",
                     client_info(file_.get(), nullptr, {}).address);
}

Instant Connection::due() const {
  return std::min(state_due(), monitor_.due());
}

Instant Connection::state_due() const {
  if (session_) return session_->due();
  if (lingering_) return last_change_ + (unsent_.empty() ? linger_time : last_output_time);
  return last_change_ + (shared_.server.mode == Mode::api ? first_bytes_time : probe_request_time);
}

void Connection::check_delivery(Instant now) {
  const SendMonitor::Peer peer = monitor_.check(send_queue_of(file_.get()), now);
  if (peer == SendMonitor::Peer::dead) {
    // Otherwise the kernel would keep the output after the close, and retransmit it.
    constexpr ::linger reset{1, 0};
    static_cast<void>(::setsockopt(file_.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)));
    over_ = true;
  } else if (peer == SendMonitor::Peer::reading && !unsent_.empty()) {
    if (lingering_) last_change_ = now;
    if (session_) session_->on_slow_reader(now);
  }
}

void Connection::on_time(Instant now) {
  if (monitor_.due() != Instant::never()) check_delivery(now);
  if (!session_) {
    over_ = over_ || now >= state_due();
    return;
  }
  session_->on_time(now);
  if (!unsent_.empty() && session_->over()) return linger(now);  // no flush would get that far
  request_flush();
}

}  // namespace aspen::net::http
