// The one thread of the client port. Each turn it reads all sockets that are ready, hands on what
// came, takes the answers that were posted meanwhile, and writes once for each connection. Answers
// come from any thread; many of them wake it once.
//
// Owner: the Http2Server. Thread: as said with each function.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "node/base/error.h"
#include "node/net/http2/connection.h"
#include "node/net/http2/tls_door.h"
#include "node/net/tcp/file.h"
#include "node/port/clock.h"

namespace aspen::net::http2 {

class ServerLoop final : public Deeds {
 public:
  struct Parts {
    const Methods& methods;
    Clock& clock;
    TlsDoor* tls = nullptr;     // null: plaintext
    RefusalLog* log = nullptr;  // may be null
    std::size_t held_bytes_max = SIZE_MAX;
  };
  // Possible errors: unavailable (out of files; detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<ServerLoop>> start(const Parts& parts);
  // stop(0) if it was not stopped before.
  ~ServerLoop();
  ServerLoop(const ServerLoop&) = delete;
  ServerLoop& operator=(const ServerLoop&) = delete;

  // Any thread.
  void post(Deed deed) override;
  enum class Wire : std::uint8_t { plain, as_port };  // as the port: TLS if that speaks it
  void serve(tcp::File connection, Wire wire);
  // Who is connected by then is told to go elsewhere, and served on. Who comes later may stay.
  void dismiss_all(Duration after);
  // One thread. As ClientPort::stop().
  void stop(Duration drain);

 private:
  struct Newcomer {
    tcp::File file;
    Wire wire = Wire::plain;
  };
  // What came from other threads.
  struct Mail {
    std::vector<Deed> deeds;
    std::vector<Newcomer> newcomers;
    std::optional<Instant> dismiss_at;
    std::optional<Instant> stop_at;

    [[nodiscard]] bool empty() const noexcept {
      return deeds.empty() && newcomers.empty() && !dismiss_at;
    }
  };

  ServerLoop(const Parts& parts, tcp::File epoll, tcp::File event);
  template <class Put>
  void put(const Put& put);
  void run();
  [[nodiscard]] bool done() const noexcept;
  void wait_and_read();
  [[nodiscard]] int sleep_ms();
  void take_mail();
  void welcome(Newcomer&& newcomer);
  void write_all();
  void look_at_time();
  void dismiss_all();
  void settle(Connection& connection);

  const Parts parts_;
  tcp::File epoll_;
  tcp::File event_;

  std::mutex mutex_;  // of the next two
  Mail mail_;
  bool asleep_ = false;

  // The thread's own.
  Calls calls_;
  House house_;
  Instant now_;
  std::unordered_map<Connection*, std::unique_ptr<Connection>> connections_;
  std::set<std::pair<Instant, Connection*>> times_;
  std::vector<char> space_;
  Mail taken_;
  std::vector<Connection*> writing_;
  std::optional<Instant> dismiss_at_;
  std::optional<Instant> stop_at_;  // its calls are cancelled then
  bool cancelled_ = false;

  std::thread thread_;  // last: it uses the others
};

}  // namespace aspen::net::http2
