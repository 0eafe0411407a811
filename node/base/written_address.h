// Addresses as people write them: host:port, or etcd's URLs. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "node/base/error.h"

namespace aspen {

enum class Scheme : std::uint8_t { none, http, https };

struct WrittenAddress {
  Scheme scheme = Scheme::none;
  std::string host;  // without the brackets of an IPv6 address; empty: every address
  std::string port;  // decimal, at most 65535

  // host:port, with brackets where they are needed.
  [[nodiscard]] std::string text() const;
  // It means every address of the machine, which is no place to connect to.
  [[nodiscard]] bool everywhere() const {
    return host.empty() || host == "0.0.0.0" || host == "::";
  }
  // Only this machine can reach it. Names other than localhost are not resolved, and do not count.
  [[nodiscard]] bool loopback() const;
};

// Also :port, http://host:port/, [ipv6]:port, and ipv6:port where no address without a port reads
// the same. Possible errors: invalid_argument, with words that go behind the value: no port, a
// path, several addresses, a unix socket, an IPv6 address that needs brackets, anything else.
[[nodiscard]] Result<WrittenAddress> parse_written_address(std::string_view text);

// Whether other machines may reach a host:port. False for anything else, such as a unix socket.
[[nodiscard]] bool is_beyond_loopback(std::string_view address);

// 2001:DB8::0:1 is 2001:db8::1. Empty if `host` is no IP address.
[[nodiscard]] std::string canonical_ip_address(const std::string& host);

struct PortSpeech {
  bool tls = false;
  // The refusal of https:// where the port speaks no TLS.
  const char* no_tls = "this port has no TLS support: expected host:port";
};

// The address of a port as host:port. A scheme may say what the port speaks, and nothing else.
// Possible errors: those of parse_written_address, and invalid_argument for another scheme.
[[nodiscard]] Result<std::string> parse_port_address(std::string_view text,
                                                     const PortSpeech& speech = {});

}  // namespace aspen
