// One connection that carries gRPC calls for next to nothing, so that a load leaves the machine to
// the servers. It knows no deadlines, TLS or compression. It sends $ASPEN_TOKEN as its login.
//
// Thread: one. The caller waits for its descriptor, and reads and flushes when he hears of it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "node/base/time.h"

namespace aspen::bench {

// What came of a call.
struct CallEnd {
  static constexpr int connection_lost = -1;
  int status = connection_lost;  // gRPC's code
  std::string text;              // that of the status
  std::string_view message;      // of the answer, valid while it is told
};

class Caller {
 public:
  virtual ~Caller() = default;
  // It may call again at once.
  virtual void on_answer(const CallEnd& end) = 0;
  // A message of a stream. Returning false cancels the stream, which then ends with status 0.
  virtual bool on_message(std::string_view) { return true; }
};

// Each sends one request; only `stream` keeps its side open. The responses of both kinds of stream
// go to Caller::on_message().
enum class CallKind { unary, server_stream, stream };

class LoadConnection {
  struct Session;

 public:
  // host:port. Fails with a text for people.
  [[nodiscard]] static tl::expected<std::unique_ptr<LoadConnection>, std::string> open(
      const std::string& endpoint);
  explicit LoadConnection(std::unique_ptr<Session> session);  // for open()
  ~LoadConnection();
  LoadConnection(const LoadConnection&) = delete;
  LoadConnection& operator=(const LoadConnection&) = delete;

  [[nodiscard]] int descriptor() const noexcept;
  // Whoever calls on a connection that is lost hears so from here.
  void call(const char* path, std::string_view request, Caller& caller, CallKind kind);
  // Tells callers their answers; if the connection is lost, all of them.
  void read();
  void flush();
  [[nodiscard]] bool has_unsent() const noexcept;
  [[nodiscard]] bool lost() const noexcept;

 private:
  std::unique_ptr<Session> session_;
};

// The event loop of a load: connections to the endpoints in turn, and timers.
class ConnectionPool {
 public:
  explicit ConnectionPool(std::vector<std::string> endpoints);
  ~ConnectionPool();
  ConnectionPool(const ConnectionPool&) = delete;
  ConnectionPool& operator=(const ConnectionPool&) = delete;

  [[nodiscard]] tl::expected<void, std::string> open(std::size_t count);
  // The connection of a client. Reconnects if it was lost, so do not call this while a lost
  // connection reports to its callers; retry with after().
  [[nodiscard]] LoadConnection& of(std::size_t client);
  void at(std::chrono::steady_clock::time_point time, std::function<void()> task);
  void after(Duration delay, std::function<void()> task);
  // Sends the requests, waits up to 100 ms, delivers the responses and runs the due timers.
  void poll();

 private:
  [[nodiscard]] tl::expected<void, std::string> open_one(std::size_t index);
  void set_alarm();

  std::vector<std::string> endpoints_;
  int epoll_;
  int alarm_;  // a timerfd: the timeout of epoll has coarse steps and fires late by the timer slack
  std::chrono::steady_clock::time_point alarm_time_;
  std::vector<std::unique_ptr<LoadConnection>> connections_;
  std::multimap<std::chrono::steady_clock::time_point, std::function<void()>> timers_;
};

}  // namespace aspen::bench
