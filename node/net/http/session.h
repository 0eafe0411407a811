// One version of HTTP on one connection, as a state machine: bytes in, bytes out.
//
// Owner: the Connection. Thread: the server's.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/time.h"

namespace aspen::net::http {

class Session {
 public:
  // Destroys the handlers of all open requests.
  virtual ~Session() = default;

  virtual void receive(std::string_view bytes, Instant now) = 0;
  // False applies back-pressure: the client's bytes stay in its socket.
  [[nodiscard]] virtual bool listens() const { return true; }
  // A request is incomplete, and the client may hold back the rest until its bytes are
  // acknowledged.
  [[nodiscard]] virtual bool expects_rest() const { return false; }
  // Appends to `output` until it has `bytes_max`, or a little more. True if there is more.
  [[nodiscard]] virtual bool produce(std::string& output, std::size_t bytes_max) = 0;
  // Nothing is left to read or write.
  [[nodiscard]] virtual bool over() const = 0;

  // Graceful shutdown: requests that the client sent before it learns of this are still served.
  virtual void go_away() = 0;
  // Ends all open requests, whatever their handlers wait for.
  virtual void cancel_requests() = 0;

  // When to call on_time() at the latest.
  [[nodiscard]] virtual Instant due() const = 0;
  virtual void on_time(Instant now) = 0;
  // The socket is full, so no bytes move here, but the client reads: it has not stalled.
  virtual void on_slow_reader(Instant now) = 0;
};

}  // namespace aspen::net::http
