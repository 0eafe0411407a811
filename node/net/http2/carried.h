// A call of the table between its service, which may speak on any thread, and its connection, which
// lives on the thread of the server. What the service says waits in `Deeds` until that thread gets
// to it.
//
// Owner: itself: it lasts until its connection and its service have both ended it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "node/api/pipeline/status.h"
#include "node/api/services/background.h"
#include "node/api/services/call_head.h"
#include "node/api/services/served_method.h"
#include "node/base/bytes.h"

namespace aspen::net::http2 {

class Carried;

// Of a message, one behind the other.
using Parts = std::span<const Bytes>;

// What a call wants of its connection. The words that belong to it are in the call.
struct Deed {
  enum class Kind : std::uint8_t {
    receive,  // the next request
    write,    // send a message
    finish,   // send the end
  };
  Carried* call = nullptr;
  Kind kind = Kind::receive;
};

// Thread: any. The server performs them in the order in which they were posted.
class Deeds {
 public:
  virtual void post(Deed deed) = 0;

 protected:
  ~Deeds() = default;
};

// What the calls of one server share. Thread: the server's, but for `deeds`.
struct Calls {
  Deeds& deeds;
  // What the calls of clients may take: requests that are not whole or not asked for yet, and
  // answers that are not read. Beyond it, connections that hold more than a little get no new
  // calls.
  std::size_t held_bytes_max = SIZE_MAX;
  std::size_t held_bytes = 0;
  std::size_t open = 0;  // each of them still posts or performs something
  // For what would hold up all clients. It looks at nothing.
  services::Background aside{std::chrono::hours(1)};
};

// The client's side of a call, as the call needs it; each way to speak with clients has its own.
//
// Owner: the connection; it calls Carried::on_gone() before it ends. Thread: the server's.
class ClientSide {
 public:
  [[nodiscard]] virtual Calls& calls() const noexcept = 0;
  virtual void attach(Carried& call) noexcept = 0;
  // Asks for the next request.
  virtual void receive() = 0;
  // The parts are valid until Carried::on_taken().
  virtual void write(Parts message) = 0;
  // Both are valid until Carried::on_gone().
  virtual void finish(const pipeline::Status& status, std::optional<Parts> last) = 0;

 protected:
  ~ClientSide() = default;
};

// Thread: the server's.
class Carried {
 public:
  // ---- from the connection
  virtual void on_request(std::string_view message) = 0;
  // The client says no more.
  virtual void on_half_close() = 0;
  // The client has room for the next message.
  virtual void on_taken() = 0;
  // The last: nothing reaches the client any more.
  virtual void on_gone() = 0;

  // ---- from the server
  virtual void perform(Deed::Kind kind) = 0;

 protected:
  explicit Carried(ClientSide& client) : calls_(client.calls()), client_(&client) { ++calls_.open; }
  ~Carried() = default;
  Carried(const Carried&) = delete;
  Carried& operator=(const Carried&) = delete;

  void post(Deed::Kind kind) { calls_.deeds.post({this, kind}); }
  // Posts nothing any more.
  void leave() { --calls_.open; }

  Calls& calls_;
  ClientSide* client_;  // null: it is gone
};

// Begins a call with one request, which is read before this returns. `head` is, too.
void carry_request(services::ServedMethod& method, const services::CallHead& head,
                   ClientSide& client, std::string_view request);
// Begins a call that asks for its requests. It lasts until on_gone().
void carry_stream(services::ServedMethod& method, const services::CallHead& head,
                  ClientSide& client);

}  // namespace aspen::net::http2
