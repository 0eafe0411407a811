// One connection of the HTTP port: a request is read, answered, and the connection closed when the
// client has taken the answer. It never blocks.
//
//   reading -> waiting -> answering -> leaving -> over
//        \_________________/
//
// Owner: the HttpServer; its thread. Bounds: `http_request_time` for the request,
// `http_answer_time` for the rest.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "node/net/http/request_reader.h"
#include "node/net/tcp/file.h"

namespace aspen::net {

inline constexpr std::chrono::seconds http_request_time(5);
inline constexpr std::chrono::seconds http_answer_time(30);

class HttpConnection {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class State : std::uint8_t { reading, waiting, answering, leaving, over };

  HttpConnection(tcp::File file, Time now);

  [[nodiscard]] State state() const noexcept { return state_; }
  [[nodiscard]] int file() const noexcept { return file_.get(); }
  [[nodiscard]] Time deadline() const noexcept { return deadline_; }
  // What poll() should tell of.
  [[nodiscard]] short events() const noexcept;

  // poll() told of something. Afterwards the connection may be waiting for answer().
  void on_ready(Time now);
  void on_deadline(Time now);
  // Precondition: waiting.
  [[nodiscard]] HttpRequest request() const { return reader_.request(); }
  // Precondition: waiting, or reading and not to be listened to any longer.
  void answer(const HttpResponse& response, Time now);

 private:
  void read(Time now);
  void write(Time now);
  void discard();

  tcp::File file_;
  State state_ = State::reading;
  RequestReader reader_;
  std::string answer_;
  std::size_t sent_bytes_ = 0;
  Time deadline_;
};

}  // namespace aspen::net
