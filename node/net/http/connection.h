// A client's socket. What arrives goes through TLS, if the listener has it, to the Session; what
// the Session produces goes back in one write per turn of the loop. The first bytes tell which
// version of HTTP the client speaks.
//
//   new (too few bytes to tell) -> open -> lingering (the client may still read the last response)
//
// Owner and thread: the Server's. Bounds: a timeout while new and while lingering, else the
// Session's. One buffer of output waits here, in the server's memory budget, and nothing is read
// until the client has taken it.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/net/http/keepalive.h"
#include "node/net/http/rejection_log.h"
#include "node/net/http/request_handler.h"
#include "node/net/http/send_monitor.h"
#include "node/net/http/session.h"
#include "node/net/http/tls_filter.h"
#include "node/net/tcp/file.h"

namespace aspen::net::http {

class TlsAcceptor;

class Connection {
 public:
  // What the connections of a server share.
  struct Shared {
    ServerState& server;
    RejectionLog* log = nullptr;          // may be null
    std::vector<Connection*> to_flush{};  // they have output
    std::deque<Connection*> bulk{};       // they have more output than one write takes
    std::string plaintext{};              // buffers for the connection that is being flushed
    std::string ciphertext{};
    std::string control_socket{};  // its path; empty: none
    Keepalive keepalive{};
    TlsAcceptor* tls = nullptr;  // null: there are no revocation lists
  };

  // `ssl`: null for plaintext.
  Connection(tcp::File file, tls::SslPtr ssl, Shared& shared, Instant now);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Before the first read: a client that starts no TLS handshake is served in plaintext.
  void allow_plaintext() noexcept { detects_tls_ = true; }
  void on_readable(std::span<char> buffer, Instant now);
  // Joins Shared::to_flush or Shared::bulk: there is output, or the socket is writable again.
  void request_flush();
  // Precondition: it has just been taken from one of them.
  void flush(Instant now);
  [[nodiscard]] bool has_session() const noexcept { return session_ != nullptr; }
  void go_away();
  void cancel_requests();
  // Without a last response: a revoked client gets no further byte.
  void end_if_revoked();

  [[nodiscard]] int file() const noexcept { return file_.get(); }
  // What epoll should report.
  [[nodiscard]] std::uint32_t events() const noexcept;
  [[nodiscard]] Instant due() const;
  void on_time(Instant now);
  // It can be destroyed.
  [[nodiscard]] bool over() const noexcept { return over_; }

 private:
  [[nodiscard]] bool listens() const noexcept;
  void receive(std::string_view plaintext, Instant now);
  void acknowledge();
  [[nodiscard]] std::unique_ptr<Session> make_session(Instant now);
  void decrypt(std::string_view ciphertext, Instant now);
  [[nodiscard]] bool write(Instant now);
  void send(std::string_view bytes, Instant now);
  void count_held() noexcept;
  void check_delivery(Instant now);
  [[nodiscard]] Instant state_due() const;
  void linger(Instant now);

  Shared& shared_;
  tcp::File file_;
  std::unique_ptr<TlsFilter> tls_;
  std::string first_bytes_;           // until they tell the version
  std::unique_ptr<Session> session_;  // from then on
  Instant last_change_;               // of the state
  std::string unsent_;                // the socket's buffer was full
  std::size_t session_bytes_ = 0;     // what the session takes when it is idle
  std::size_t held_bytes_ = 0;        // of both, in the server's memory budget
  SendMonitor monitor_;
  bool detects_tls_ = false;
  bool flush_requested_ = false;
  bool bulk_ = false;  // the last write left output in the session
  bool lingering_ = false;
  bool over_ = false;
};

}  // namespace aspen::net::http
