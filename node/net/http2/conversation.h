// What a client and the port say to each other over one connection, as a value: bytes in, bytes
// out. Each version of HTTP has its own.
//
// Owner: the Connection. Thread: the server's.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/time.h"

namespace aspen::net::http2 {

class Conversation {
 public:
  // Every call hears that its client has gone.
  virtual ~Conversation() = default;

  virtual void receive(std::string_view bytes, Instant now) = 0;
  // False: what the client says should wait in its socket.
  [[nodiscard]] virtual bool listens() const { return true; }
  // A request has begun whose rest the client may hold back until it knows that this much came.
  [[nodiscard]] virtual bool expects_rest() const { return false; }
  // Appends what is to be written, until `output` has `bytes_max` or a little more. True: there is
  // more.
  [[nodiscard]] virtual bool produce(std::string& output, std::size_t bytes_max) = 0;
  // Nothing is to be read or written any more.
  [[nodiscard]] virtual bool over() const = 0;

  // The client is told to go elsewhere. What it has sent until it hears of it is served.
  virtual void go_away() = 0;
  // The calls that there are end soon, whatever their services do.
  virtual void cancel_all() = 0;

  // When to call on_time() at the latest.
  [[nodiscard]] virtual Instant due() const = 0;
  virtual void on_time(Instant now) = 0;
};

}  // namespace aspen::net::http2
