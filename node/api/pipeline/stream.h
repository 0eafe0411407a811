// A stream between a client and a service of the node, without its wire: the server that carries it
// implements Stream, the service StreamHandler, and neither knows more of the other.
//
// Messages are encoded by the service. The server hands over one request at a time, when the
// service asks for it, and says when the client has taken a message. So the service bounds what a
// stream holds: by what it asks for, and by what it sends before the client has taken the rest.
//
// Owner: the server holds the handler until on_closed(). Whoever holds the Stream may call it at
// any time; when it has ended, that does nothing. Thread: any; different functions of a handler may
// run at the same time. Nothing here blocks.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "node/api/pipeline/caller.h"
#include "node/base/bytes.h"
#include "node/base/error.h"

namespace aspen::pipeline {

// Its parts follow each other on the wire: what many streams send is encoded once and shared.
using StreamMessage = std::vector<Bytes>;

[[nodiscard]] inline std::size_t size_bytes(const StreamMessage& message) noexcept {
  std::size_t bytes = 0;
  for (const Bytes& part : message) bytes += part.size();
  return bytes;
}

class Stream {
 public:
  virtual ~Stream() = default;
  // Who asks. The deadline is that of what is asked when the stream opens; the stream itself may
  // last for ever.
  [[nodiscard]] virtual const Caller& caller() const noexcept = 0;

  // Asks for the client's next request: on_request() or on_half_close() follows, unless the stream
  // ends before. Precondition: the one before has come.
  virtual void receive() = 0;
  // Behind what was sent before; on_sent() follows, unless the stream ends before. The only message
  // of a call with one answer goes with the end, without on_sent().
  virtual void send(StreamMessage message) = 0;
  // Code::ok: the stream ends well, when the client has taken all that was sent. An error: it ends
  // now, and only the message that is on its way arrives. The first call counts.
  virtual void end(const Error& error) = 0;
};

class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  // The first call.
  virtual void on_open() = 0;
  virtual void on_request(std::string_view /*message*/) {}
  // The client says no more, and may listen for long.
  virtual void on_half_close() {}
  // The client has taken the oldest message that it had not taken yet.
  virtual void on_sent(std::size_t /*size_bytes*/) {}
  // The server is about to stop. False: the stream ends now, with Code::shutting_down. True: the
  // service has something to say before, and ends it soon.
  virtual bool on_stop() { return false; }
  // The last call. `why` is the service's own end(), or Code::cancelled if the client has gone,
  // Code::shutting_down if the server stops, or another reason of the node.
  virtual void on_closed(const Error& /*why*/) {}
};

}  // namespace aspen::pipeline
