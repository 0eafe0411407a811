// For tests that make their sockets themselves.
#pragma once

#include <netinet/in.h>

#include <cstdint>

namespace aspen::support {

// That port of 127.0.0.1; to bind(), 0 is any free one.
[[nodiscard]] inline sockaddr_in on_loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

}  // namespace aspen::support
