// The URL lists in etcd's flags. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"

namespace aspen::etcd {

struct Url {
  std::string scheme;
  std::string place;  // host:port, or the path of a unix socket

  [[nodiscard]] bool tls() const { return scheme.ends_with('s'); }
  [[nodiscard]] bool unix_socket() const { return scheme.starts_with("unix"); }
  [[nodiscard]] std::string text() const { return scheme + "://" + place; }
  friend bool operator==(const Url&, const Url&) = default;
};
using Urls = std::vector<Url>;

// Possible errors: invalid_argument.
[[nodiscard]] Result<Url> parse_url(std::string_view text);
[[nodiscard]] bool any_tls(const Urls& urls);
// Without wildcard addresses.
[[nodiscard]] std::vector<std::string> hosts_of(const Urls& urls);
// One URL for each socket to bind, with the schemes of node/net/http/listen_address.h.
[[nodiscard]] Urls listeners_of(const Urls& urls);

}  // namespace aspen::etcd
