// One address of a Server: host:port, or a URL that says whether the listener uses TLS. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aspen::net::http {

struct ListenAddress {
  std::string place;  // host:port, or the path of a unix socket
  bool unix_socket = false;
  bool plaintext = false;  // even if the server has certificates
  bool also_tls = false;   // beside plaintext: the first byte of a connection decides
};

// Takes host:port, and the schemes http, https, unix and unixs; http+tls and unix+tls serve both.
[[nodiscard]] inline ListenAddress listen_address_of(std::string_view text) {
  const std::size_t end = text.find("://");
  if (end == std::string_view::npos) return {std::string(text)};
  const std::string_view scheme = text.substr(0, end);
  const bool both = scheme.ends_with("+tls");
  return {std::string(text.substr(end + 3)), scheme.starts_with("unix"),
          both || !scheme.ends_with('s'), both};
}

}  // namespace aspen::net::http
