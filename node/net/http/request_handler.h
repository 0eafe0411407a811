// The server's interface to the handler of one request. The same handler works over HTTP/1.1 and
// HTTP/2, and the server knows nothing of gRPC, JSON or pages. The server pulls the response body
// when the client can take it, so that a slow client costs no buffering.
//
// Thread: that of the request's connection.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/limits.h"
#include "node/base/time.h"
#include "node/net/http/executor.h"
#include "node/net/http/headers.h"
#include "node/platform/posix/background_thread.h"
#include "node/port/client_info.h"

namespace aspen::net::http {

class Router;

// api     HTTP/1.1 with keep-alive, and HTTP/2
// probes  for health checks and metrics: one HTTP/1.1 request per connection, short timeouts, and
//         few connections, of which the oldest makes way for a new one
enum class Mode : std::uint8_t { api, probes };

// What all connections on one thread of a server share.
struct ServerState {
  Router& router;
  Executor& executor;
  Mode mode = Mode::api;
  // The memory budget for connections, open requests and unsent output, of all threads together.
  std::size_t held_bytes_max = SIZE_MAX;
  std::shared_ptr<std::atomic<std::size_t>> held_bytes =
      std::make_shared<std::atomic<std::size_t>>();
  platform::posix::BackgroundThread worker{mode == Mode::api ? "clients-work" : "http-pages"};
  // This thread's part of `held_bytes`, without the responses that have a budget of their own.
  std::size_t own_bytes = 0;

  // Both are changes, modulo 2^64.
  void hold(std::size_t bytes, std::size_t of_responses = 0) noexcept {
    own_bytes += bytes - of_responses;
    if (bytes != 0) held_bytes->fetch_add(bytes, std::memory_order_relaxed);
  }
  [[nodiscard]] std::size_t held() const noexcept {
    return held_bytes->load(std::memory_order_relaxed);
  }
  // Output is then made only as it can be sent. This starts early, so that paused clients leave
  // memory for the requests of others.
  [[nodiscard]] bool saves_memory() const noexcept { return held() > held_bytes_max / 4; }
};

// What all requests of a connection share.
struct ConnectionState {
  ServerState& server;
  std::shared_ptr<const ClientInfo> client;
  std::function<void()> on_output;  // there is something to write
  Instant now{};
  std::size_t held_bytes = 0;         // its share of ServerState::held_bytes
  bool closing = false;               // set by a handler: the client should reconnect elsewhere
  std::shared_ptr<void> of_router{};  // whatever the router's handlers keep between requests
  bool over_tls = false;
  bool misdirected = false;  // with `closing`: its client needs another cluster

  // A connection that holds little is served beyond the budget, so that one client cannot lock out
  // the rest. "Little" shrinks as the excess grows, down to one small call for every connection.
  [[nodiscard]] bool over_budget() const noexcept {
    constexpr std::size_t one_call_bytes = 8 * 1024;
    if (held_bytes <= one_call_bytes) return false;
    const std::size_t total = server.held();
    const std::size_t most = server.held_bytes_max;
    if (total <= most) return false;
    if (total - most > most / 4) return true;
    return held_bytes > (total - most > most / 8 ? 2 * one_call_bytes : limits::answer_small_bytes);
  }
};

// A share of the server's memory budget.
class HeldBytes {
 public:
  explicit HeldBytes(ConnectionState& connection) : connection_(connection) {}
  ~HeldBytes() { set(0); }
  HeldBytes(const HeldBytes&) = delete;
  HeldBytes& operator=(const HeldBytes&) = delete;

  // `response_bytes` come on top, and are in the budget for responses already.
  void set(std::size_t bytes, std::size_t response_bytes = 0) noexcept {
    bytes += response_bytes;
    const std::size_t change = bytes - std::exchange(bytes_, bytes);  // modulo 2^64
    connection_.held_bytes += change;
    connection_.server.hold(change,
                            response_bytes - std::exchange(response_bytes_, response_bytes));
  }
  [[nodiscard]] bool over_budget() const noexcept { return connection_.over_budget(); }

 private:
  ConnectionState& connection_;
  std::size_t bytes_ = 0;
  std::size_t response_bytes_ = 0;  // of them
};

struct Response {
  int status = 200;
  std::string_view content_type;
  std::optional<std::size_t> content_length = std::nullopt;
  bool has_body = true;
  bool streaming = false;  // the body is a sequence of messages, and may pause for any time
  // HTTP/2 only. Trailers end the response. A streaming one sets them when its body has been taken.
  std::vector<std::pair<std::string, std::string>> trailers{};
  bool aborted = false;  // HTTP/2 only: the body breaks off, and the stream is reset
  bool refused = false;  // HTTP/2 only: a reset tells the client that the request had no effect
};

// The next bytes of a response body. None, and not the last: the handler notifies when there are.
struct BodyChunk {
  std::size_t bytes = 0;
  bool last = false;
};

class RequestHandler {
 public:
  // Tells the server that response(), peek_body() or wants_body() may have changed.
  using Notify = std::function<void()>;

  // The response is complete, or the client has gone.
  virtual ~RequestHandler() = default;
  RequestHandler(const RequestHandler&) = delete;
  RequestHandler& operator=(const RequestHandler&) = delete;

  virtual void on_headers(Headers&& headers) = 0;
  virtual void on_body(std::string_view bytes) = 0;
  virtual void on_request_end() = 0;
  // The server stops: the response should end now.
  virtual void on_stop() {}
  // HTTP/2 only. A misdirected connection takes no more requests: one that waits for events should
  // end.
  virtual void on_misdirected() {}

  // Null until the server may start to send it.
  [[nodiscard]] virtual const Response* response() const noexcept = 0;
  // At most `bytes_max`; take_body() follows unless there are none. Precondition: has_body.
  [[nodiscard]] virtual BodyChunk peek_body(std::size_t bytes_max) = 0;
  virtual void take_body(std::string& output, std::size_t bytes) = 0;

  // HTTP/2 only. False closes the stream's flow control window.
  [[nodiscard]] virtual bool wants_body() const noexcept { return true; }
  // HTTP/2 only. The stream is reset shortly after it.
  [[nodiscard]] virtual Instant deadline() const noexcept { return Instant::never(); }

  // Whether the client owes the next bytes, so that a pause is a stall. A stream may be silent for
  // long, and so may a handler that works on a complete request.
  [[nodiscard]] bool awaits_client(bool request_complete) const noexcept {
    const Response* started = response();
    if (started != nullptr) return started->has_body && !started->streaming;
    return !request_complete && !streams_request();
  }

 protected:
  // What a request costs beside its bytes, here and in nghttp2.
  static constexpr std::size_t overhead_bytes = 2048;

  RequestHandler(ConnectionState& connection, Notify notify)
      : connection_(connection), notify_(std::move(notify)), held_(connection) {}

  [[nodiscard]] virtual bool streams_request() const noexcept { return false; }

  // For work that would hold up all other clients. `work` runs on the worker thread and must not
  // touch the handler; `then` follows on the server's thread. Both are skipped once the handler is
  // gone.
  void offload(std::function<void()> work, std::function<void()> then) {
    if (alive_ == nullptr) alive_ = std::make_shared<bool>();
    Executor& executor = connection_.server.executor;
    executor.hold();
    connection_.server.worker.run(
        [&executor, alive = std::weak_ptr(alive_), work = std::move(work), then = std::move(then)] {
          if (!alive.expired()) work();
          executor.post([&executor, alive, then] {
            if (!alive.expired()) then();
            executor.release();
          });
        });
  }

  ConnectionState& connection_;
  const Notify notify_;
  HeldBytes held_;

 private:
  std::shared_ptr<bool> alive_;
};

enum class Version : std::uint8_t { http1, http2 };

// Chooses the handler of each request.
class Router {
 public:
  // The server passes the headers to the handler next.
  [[nodiscard]] virtual std::unique_ptr<RequestHandler> route(const Headers& headers,
                                                              Version version,
                                                              ConnectionState& connection,
                                                              RequestHandler::Notify notify) = 0;

 protected:
  ~Router() = default;
};

}  // namespace aspen::net::http
