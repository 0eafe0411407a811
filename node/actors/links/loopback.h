// Whether only this machine can be at an address. Pure: a name other than localhost is not
// resolved.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::cluster {

// Of "host:port". An empty host means all addresses.
[[nodiscard]] inline bool is_loopback_address(std::string_view address) noexcept {
  const std::string_view host = address.substr(0, address.rfind(':'));
  const bool numeric = host.find_first_not_of("0123456789.") == std::string_view::npos;
  const bool ipv4 = numeric && std::ranges::count(host, '.') == 3;
  return host == "localhost" || host == "[::1]" || (ipv4 && host.starts_with("127."));
}

// Whether a node neither listens nor dials beyond loopback. An empty `listen_address`: it does not
// listen.
[[nodiscard]] inline bool stays_on_loopback(std::string_view listen_address,
                                            const std::vector<std::string>& peers) noexcept {
  return (listen_address.empty() || is_loopback_address(listen_address)) &&
         std::ranges::all_of(peers, is_loopback_address);
}

}  // namespace aspen::cluster
