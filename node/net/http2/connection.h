// A client's socket: what comes in goes through TLS, if the port speaks it, to the Conversation,
// and what that has to say goes back, in one write for each turn of the loop. The first bytes tell
// which HTTP the client speaks.
//
//   arriving (too few bytes to tell) -> served -> leaving (the client is to read the last words)
//
// Owner: the ServerLoop; its thread. Bounds: arriving_time, leaving_time; the Conversation's. What
// a client does not take stays there but for one buffer, and it is not listened to until it has
// taken that.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/net/http2/carried.h"
#include "node/net/http2/conversation.h"
#include "node/net/http2/methods.h"
#include "node/net/http2/refusal_log.h"
#include "node/net/http2/tls_filter.h"
#include "node/net/tcp/file.h"

namespace aspen::net::http2 {

class Connection;

// What the connections of one server share.
struct House {
  const Methods& methods;
  Calls& calls;
  RefusalLog* log = nullptr;              // null: nobody is told why a client was refused
  std::vector<Connection*> waiting = {};  // that have something to write
  // Of the one that writes.
  std::string plain = {};
  std::string sealed = {};
};

class Connection {
 public:
  // `ssl`: null for plaintext.
  Connection(tcp::File file, tls::SslPtr ssl, House& house, Instant now);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // The socket has something to read, which goes to `space` first.
  void on_readable(std::span<char> space, Instant now);
  // It joins House::waiting: there is something to write, or the socket has room again.
  void wait();
  // Writes what there is, in one go. Precondition: it has just left House::waiting.
  void flush(Instant now);
  // The client has said something.
  [[nodiscard]] bool speaks() const noexcept { return static_cast<bool>(session_); }
  void go_away();
  void cancel_all();

  [[nodiscard]] int file() const noexcept { return file_.get(); }
  // What epoll should tell of.
  [[nodiscard]] std::uint32_t events() const noexcept;
  [[nodiscard]] Instant due() const;
  void on_time(Instant now);
  // It can be destroyed.
  [[nodiscard]] bool over() const noexcept { return over_; }

  // The loop's own notes.
  struct Notes {
    std::uint32_t events = 0;
    Instant due = Instant::never();
  } notes;

 private:
  [[nodiscard]] bool listens() const noexcept;
  void take(std::string_view plain, Instant now);
  void acknowledge();
  [[nodiscard]] std::unique_ptr<Conversation> begin(Instant now);
  void take_sealed(std::string_view sealed, Instant now);
  [[nodiscard]] bool write(Instant now);
  void send(std::string_view bytes);
  void leave(Instant now);

  House& house_;
  tcp::File file_;
  std::unique_ptr<TlsFilter> tls_;
  std::string first_bytes_;                // until they tell
  std::unique_ptr<Conversation> session_;  // since then
  Instant last_change_;                    // of the state
  std::string unsent_;                     // the socket had no room for it
  bool waiting_ = false;
  bool leaving_ = false;
  bool over_ = false;
};

}  // namespace aspen::net::http2
