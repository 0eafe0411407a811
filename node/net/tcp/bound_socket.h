// Sockets at an address that people have written, for TCP and for UDP.
//
// Any thread; a host name blocks on the system's resolver.
#pragma once

#include <cstdint>
#include <vector>

#include "node/base/error.h"
#include "node/net/tcp/address.h"
#include "node/net/tcp/file.h"

namespace aspen::net::tcp {

inline constexpr int listen_backlog = 4096;  // the system cuts it to its own limit

// stream: listens already.
enum class SocketKind : std::uint8_t { stream, datagrams };

// "[::]:port" and ":port" take IPv4 and IPv6, port 0 any free one. A host name may stand for
// several addresses; all have one port. Possible errors: unavailable (no address, in use, not of
// this machine, privileged; detail: errno).
[[nodiscard]] Result<std::vector<File>> bind_at(const HostPort& address, SocketKind kind);

// 0 if it has none.
[[nodiscard]] std::uint16_t bound_port(int file) noexcept;

}  // namespace aspen::net::tcp
