#include "node/client/endpoint.h"

#include <algorithm>
#include <array>

#include "node/base/membership.h"
#include "node/base/text.h"

namespace aspen::client {
namespace {

constexpr std::array<std::string_view, 5> grpc_schemes{
    "dns:", "ipv4:", "ipv6:", "unix:", "unix-abstract:"};

// A host may be called as one of the schemes: dns:2379 is a host and its port.
bool is_grpc_name(std::string_view text) {
  const bool named = std::ranges::any_of(
      grpc_schemes, [text](std::string_view scheme) { return text.starts_with(scheme); });
  return named && !valid_address(text);
}

// HTTP://h:1 is http://h:1.
std::string with_small_scheme(std::string_view text) {
  const std::size_t end = text.find("://");
  if (end == std::string_view::npos) return std::string(text);
  return lower_case(text.substr(0, end)).append(text.substr(end));
}

}  // namespace

std::string Endpoint::text() const {
  if (scheme == Scheme::none) return name;
  return (scheme == Scheme::http ? "http://" : "https://") + name;
}

std::string Endpoint::target() const {
  if (is_grpc_name(name)) return name;
  // In full, since gRPC takes a host called "unix" or "dns" for a scheme.
  return "dns:///" + name;
}

tl::expected<Endpoint, std::string> parse_endpoint(std::string_view text) {
  text = trimmed(text);
  if (is_grpc_name(text)) return Endpoint{Scheme::none, std::string(text)};
  const auto wrong = [text](const std::string& what) {
    return tl::unexpected("'" + std::string(text) + "' is not a valid endpoint: " + what);
  };
  Result<WrittenAddress> address = parse_written_address(with_small_scheme(text));
  if (!address) return wrong(address.error().what);
  if (address->host.empty()) address->host = "localhost";
  if (!valid_address(address->text())) return wrong("expected a port from 1 to 65535");
  return Endpoint{address->scheme, address->text()};
}

std::vector<std::string> split_endpoints(std::string_view list) {
  return split_list(list, ",\n");
}

tl::expected<std::vector<std::string>, std::string> read_endpoints(std::string_view list) {
  std::vector<Endpoint> parsed;
  for (const std::string& part : split_endpoints(list)) {
    auto endpoint = parse_endpoint(part);
    if (!endpoint) return tl::unexpected(endpoint.error());
    parsed.push_back(std::move(*endpoint));
  }
  // Beside an https:// endpoint, plaintext needs an explicit http://.
  const bool tls = std::ranges::count(parsed, Scheme::https, &Endpoint::scheme) > 0;
  std::vector<std::string> endpoints;
  for (Endpoint& endpoint : parsed) {
    if (tls && endpoint.scheme == Scheme::none && !is_grpc_name(endpoint.name)) {
      endpoint.scheme = Scheme::https;
    }
    std::string text = endpoint.text();
    if (std::ranges::find(endpoints, text) == endpoints.end()) endpoints.push_back(std::move(text));
  }
  if (endpoints.empty()) return tl::unexpected<std::string>("expected at least one endpoint");
  return endpoints;
}

}  // namespace aspen::client
