#include "node/net/tcp/bound_socket.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "node/net/tcp/resolver.h"

namespace aspen::net::tcp {

namespace {

tl::unexpected<Error> listen_error(int error, SocketKind kind) {
  const auto detail = static_cast<std::uint64_t>(error);
  switch (error) {
    case EADDRINUSE:
      return fail(Code::unavailable,
                  kind == SocketKind::stream ? "listen: the port is in use by another process"
                                             : "listen: the UDP port is in use by another process",
                  detail);
    case EADDRNOTAVAIL:
      return fail(Code::unavailable, "listen: this machine has no such address", detail);
    case EACCES:
      return fail(Code::unavailable, "listen: binding this port requires privileges", detail);
    default:
      return fail(Code::unavailable, "listen: the address cannot be used", detail);
  }
}

// [::] means IPv4 too, as in other servers.
bool is_any(const HostPort& address) {
  return address.host.empty() || address.host == "::";
}

// All addresses: one IPv6 socket that takes IPv4 too, or IPv4 alone where there is no IPv6.
std::vector<SocketAddress> addresses_of(const HostPort& address) {
  if (!is_any(address)) return resolve_blocking(address, AI_PASSIVE);
  const File probe(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return resolve_numeric({probe.open() ? "::" : "0.0.0.0", address.port});
}

// Empty with errno set.
File bound_socket(const SocketAddress& address, SocketKind kind, bool both_families) {
  const bool stream = kind == SocketKind::stream;
  const int type = stream ? SOCK_STREAM : SOCK_DGRAM;
  File file(::socket(address.family(), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!file.open()) return file;
  const int on = 1;
  const int only = both_families ? 0 : 1;
  // For datagrams it would mean that two processes may have the port.
  if (stream) {
    static_cast<void>(::setsockopt(file.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)));
  }
  if (address.family() == AF_INET6) {
    static_cast<void>(::setsockopt(file.get(), IPPROTO_IPV6, IPV6_V6ONLY, &only, sizeof(only)));
  }
  if (::bind(file.get(), address.get(), address.size_bytes) == 0 &&
      (!stream || ::listen(file.get(), listen_backlog) == 0)) {
    return file;
  }
  const int error = errno;
  file.reset();
  errno = error;
  return file;
}

}  // namespace

std::uint16_t bound_port(int file) noexcept {
  SocketAddress own;
  own.size_bytes = sizeof(own.storage);
  const bool known = ::getsockname(file, own.get(), &own.size_bytes) == 0;
  return known ? port_of(own) : std::uint16_t{0};
}

Result<std::vector<File>> bind_at(const HostPort& address, SocketKind kind) {
  std::vector<SocketAddress> addresses = addresses_of(address);
  if (addresses.empty()) return listen_error(EADDRNOTAVAIL, kind);
  std::vector<File> files;
  std::uint16_t port = port_of(addresses.front());
  int last_error = 0;
  for (SocketAddress& one : addresses) {
    set_port(one, port);
    File file = bound_socket(one, kind, is_any(address));
    if (!file.open()) {
      last_error = errno;
      // A host may have a name of a family that its network lacks; a port in use is final.
      if (last_error == EADDRINUSE) return listen_error(last_error, kind);
      continue;
    }
    port = bound_port(file.get());
    files.push_back(std::move(file));
  }
  if (files.empty()) return listen_error(last_error, kind);
  return files;
}

}  // namespace aspen::net::tcp
