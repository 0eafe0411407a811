#include "node/client/http_proxy.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <initializer_list>

#include "node/base/text.h"

namespace aspen::client {
namespace {

// IPv4 is mapped into IPv6.
using IpAddress = std::array<unsigned char, 16>;

struct Variable {
  std::string name;
  std::string value;
};

Variable first_set(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* const value = std::getenv(name);
    if (value != nullptr && *value != '\0') return {name, value};
  }
  return {};
}

std::optional<IpAddress> ip_address_of(const std::string& host) {
  const std::string text = host.find(':') == std::string::npos ? "::ffff:" + host : host;
  IpAddress address{};
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) != 1) return std::nullopt;
  return address;
}

bool in_network(const IpAddress& address, const std::string& cidr) {
  const std::size_t slash = cidr.find('/');
  const auto network = ip_address_of(cidr.substr(0, slash));
  const auto length = parse_number<unsigned>(cidr.substr(slash + 1), 10);
  const unsigned mapped_bits = cidr.find(':') == std::string::npos ? 96 : 0;
  if (!network || !length || *length > 128 - mapped_bits) return false;
  for (unsigned bit = 0; bit < mapped_bits + *length; ++bit) {
    if (((address[bit / 8] ^ (*network)[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

// Whether an entry of NO_PROXY covers the address. A malformed entry covers nothing.
bool covers(std::string entry, const WrittenAddress& address) {
  if (entry == "*") return true;
  const auto ip = ip_address_of(address.host);
  if (entry.find('/') != std::string::npos) return ip && in_network(*ip, entry);
  if (!ip_address_of(entry) && entry.ends_with(":" + address.port)) entry.erase(entry.rfind(':'));
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (ip) return ip == ip_address_of(entry);
  if (entry.starts_with("*.")) entry.erase(0, 1);
  if (entry.starts_with('.')) return address.host.ends_with(entry);
  return address.host == entry || address.host.ends_with("." + entry);
}

bool bypasses_proxy(const WrittenAddress& address) {
  if (address.host == "localhost") return true;
  std::string list = "127.0.0.0/8,::1,";
  // Admission webhooks inject proxy variables into pods, and that proxy cannot reach a Service.
  if (!first_set({"KUBERNETES_SERVICE_HOST"}).value.empty()) list += ".svc,";
  list += lower_case(first_set({"no_grpc_proxy", "NO_PROXY", "no_proxy"}).value);
  return std::ranges::any_of(split_endpoints(list), [&address](const std::string& entry) {
    return covers(entry, address);
  });
}

// Nothing for a unix socket.
std::optional<WrittenAddress> destination_of(const Endpoint& endpoint) {
  std::string target = lower_case(endpoint.target());
  if (target.starts_with("unix")) return std::nullopt;
  target.erase(0, target.find(':') + 1);
  target.erase(0, target.rfind('/') + 1);
  Result<WrittenAddress> address = parse_written_address(target);
  if (!address) address = parse_written_address(target + ":443");  // gRPC's default port
  if (!address) return std::nullopt;
  return *address;
}

}  // namespace

std::optional<HttpProxy> http_proxy_for(const Endpoint& endpoint) {
  // gRPC-Go treats every endpoint as an https URL, so HTTP_PROXY never applies. http_proxy is the
  // last resort, as in gRPC's C++ library.
  auto [variable, url] = first_set({"grpc_proxy", "HTTPS_PROXY", "https_proxy", "http_proxy"});
  if (const std::size_t end = url.find("://"); end != std::string::npos) url.erase(0, end + 3);
  std::string credentials;
  if (const std::size_t end = url.rfind('@'); end != std::string::npos) {
    credentials = percent_decoded(url.substr(0, end)) + (url.find(':') < end ? "" : ":");
    url.erase(0, end + 1);
  }
  const std::string address = url.substr(0, url.find_first_of("/?#"));
  const auto destination = destination_of(endpoint);
  if (address.empty() || !destination || bypasses_proxy(*destination)) return std::nullopt;
  return HttpProxy{variable, address, credentials, destination->text()};
}

}  // namespace aspen::client
