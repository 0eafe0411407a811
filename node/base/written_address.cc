#include "node/base/written_address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/text.h"

namespace aspen {

namespace {

constexpr const char* expected = "expected host:port, such as 10.0.0.1:2379";

tl::unexpected<Error> refused(const char* why) {
  return fail(Code::invalid_argument, why);
}

bool is_ipv6(std::string_view text) {
  std::array<unsigned char, 16> bytes{};
  // A zone may follow: fe80::1%eth0.
  const std::string address(text.substr(0, text.find('%')));
  return ::inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1;
}

bool is_port(std::string_view text) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  if (text.empty() || text.size() > 5 || !std::ranges::all_of(text, digit)) return false;
  unsigned number = 0;
  for (const char c : text) number = number * 10 + static_cast<unsigned>(c - '0');
  return number <= 65'535;
}

Scheme take_scheme(std::string_view& text) {
  for (const auto& [prefix, scheme] : {std::pair<std::string_view, Scheme>("http://", Scheme::http),
                                       {"https://", Scheme::https}}) {
    if (!text.starts_with(prefix)) continue;
    text.remove_prefix(prefix.size());
    while (text.ends_with('/')) text.remove_suffix(1);
    return scheme;
  }
  return Scheme::none;
}

// What is wrong with all of it, before it is taken apart; null: nothing.
const char* wrong_with(std::string_view text) {
  if (text.starts_with("unix:") || text.starts_with("unixs:") || text.starts_with('/')) {
    return "unix sockets are not supported: expected host:port, such as 127.0.0.1:2379 (local "
           "clients can use control.sock in the data directory)";
  }
  if (text.find(',') != std::string_view::npos) {
    return "expected one address, not a list; to listen on all addresses, omit the host (:2379)";
  }
  if (text.size() > limits::address_bytes_max) return "the address is too long";
  return nullptr;
}

}  // namespace

std::string canonical_ip_address(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  for (const int family : {AF_INET, AF_INET6}) {
    if (::inet_pton(family, host.c_str(), bytes.data()) != 1) continue;
    if (::inet_ntop(family, bytes.data(), text.data(), INET6_ADDRSTRLEN)) return text.data();
  }
  return {};
}

std::string WrittenAddress::text() const {
  const bool brackets = host.find(':') != std::string::npos;
  return (brackets ? "[" + host + "]" : host) + ":" + port;
}

Result<WrittenAddress> parse_written_address(std::string_view text) {
  if (const char* wrong = wrong_with(text)) return refused(wrong);
  WrittenAddress address;
  address.scheme = take_scheme(text);
  if (text.find('/') != std::string_view::npos) {
    return refused(
        "only the schemes http and https are supported, without a path: expected host:port");
  }
  const bool bracketed = text.starts_with('[');
  if (is_ipv6(text) || (bracketed && text.ends_with(']'))) {
    return refused("an IPv6 address needs brackets and a port: expected [::1]:2379");
  }
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) {
    return refused(is_port(text) ? "a port needs a colon: expected host:port, or :2379"
                                 : "the port is missing: expected host:port, such as "
                                   "10.0.0.1:2379");
  }
  std::string_view host = text.substr(0, colon);
  address.port = text.substr(colon + 1);
  if (!is_port(address.port)) return refused(expected);
  if (bracketed && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const bool ipv6 = bracketed || host.find(':') != std::string_view::npos;
  const bool odd = std::ranges::any_of(host, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || c == '[' || c == ']' || c == '"' || c == '\'';
  });
  if (odd || (ipv6 && !is_ipv6(host))) return refused(expected);
  address.host = host;
  ASPEN_ASSERT(!address.port.empty());
  return address;
}

bool WrittenAddress::loopback() const {
  const std::string ip = canonical_ip_address(host);
  return lower_case(host) == "localhost" || ip.starts_with("127.") || ip == "::1";
}

bool is_beyond_loopback(std::string_view address) {
  const Result<WrittenAddress> parsed = parse_written_address(address);
  return parsed && !parsed->loopback();
}

Result<std::string> parse_port_address(std::string_view text, const PortSpeech& speech) {
  const Result<WrittenAddress> address = parse_written_address(text);
  if (!address) return tl::unexpected<Error>(address.error());
  if (address->scheme == Scheme::http && speech.tls) {
    return refused(
        "this port uses TLS because a certificate is set: expected https://, or host:port without "
        "a scheme");
  }
  if (address->scheme == Scheme::https && !speech.tls) return refused(speech.no_tls);
  return address->text();
}

}  // namespace aspen
