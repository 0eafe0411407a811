// Sockets that listen at one address, and the connections that come in. Out of files, the process
// turns the oldest caller away with a file that is kept for that, instead of being told of it again
// and again.
//
// Owner: the port. Thread: one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/net/tcp/address.h"
#include "node/net/tcp/admission.h"
#include "node/net/tcp/bound_socket.h"
#include "node/net/tcp/file.h"

namespace aspen::net::tcp {

struct Connection {
  File file;  // does not block
  SocketAddress peer;
};

class Acceptor {
 public:
  // `admission`: null if every connection may stay.
  Acceptor(File listening, Admission* admission);

  // The next connection that may stay; nothing if no more callers wait, or if many in a row were
  // turned away. Whoever is told of waiting callers by level (poll, epoll) comes back for the rest.
  [[nodiscard]] std::optional<Connection> next() noexcept;
  // TCP keepalive and TCP_NODELAY for the connections accepted from now on. Probes start after a
  // minute of silence, and 20 s without an acknowledgement close the connection.
  void detect_dead_clients() noexcept;
  [[nodiscard]] int file() const noexcept { return listening_.get(); }
  [[nodiscard]] std::uint16_t port() const noexcept { return bound_port(listening_.get()); }

 private:
  [[nodiscard]] bool shed() noexcept;

  File listening_;
  File spare_;
  Admission* admission_;
};

// As bind_at().
[[nodiscard]] Result<std::vector<Acceptor>> listen_at(const HostPort& address,
                                                      Admission* admission);
enum class SocketUsers : std::uint8_t { owner, by_umask };
// A unix socket; one that an earlier process left there is replaced.
// Possible errors: unavailable (detail: errno).
[[nodiscard]] Result<Acceptor> listen_at_path(const std::string& path, Admission* admission,
                                              SocketUsers users = SocketUsers::owner);

}  // namespace aspen::net::tcp
