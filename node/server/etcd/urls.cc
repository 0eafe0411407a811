#include "node/server/etcd/urls.h"

#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/server/etcd/flags.h"

namespace aspen::etcd {

namespace {

// etcd binds only 127.0.0.1 for localhost, and overlapping addresses with --socket-reuse-port.
std::string place_to_bind(const Url& url, const Urls& all) {
  const Result<WrittenAddress> own = parse_written_address(url.place);
  if (url.unix_socket() || !own || own->everywhere() || own->port == "0") return url.place;
  std::string place = url.place;
  for (const Url& each : all) {
    const Result<WrittenAddress> other = parse_written_address(each.place);
    if (each.unix_socket() || !other || other->port != own->port) continue;
    if (other->everywhere() && each.scheme == url.scheme) return each.place;
    const bool loopback = other->host == "::1" || other->host == "127.0.0.1";
    if (own->host == "localhost" && loopback) place = "127.0.0.1:" + own->port;
  }
  return place;
}

}  // namespace

Result<Url> parse_url(std::string_view text) {
  const std::size_t colon = text.find(":/");
  Url url{lower_case(std::string(text.substr(0, colon))), {}};
  text.remove_prefix(colon == std::string_view::npos ? text.size() : colon + 1);
  if (text.starts_with("//")) text.remove_prefix(2);
  const bool known = url.scheme == "http" || url.scheme == "https" || url.scheme == "unix" ||
                     url.scheme == "unixs";
  if (!known || text.empty()) {
    return fail(Code::invalid_argument,
                "expected http, https, unix or unixs URLs, such as http://HOST:PORT");
  }
  url.place = text;
  if (url.unix_socket()) return url;
  text = text.substr(0, text.find_first_of("?#"));
  url.place = text.substr(text.rfind('@') + 1);
  const Result<WrittenAddress> address = parse_written_address(url.text());
  if (!address) return tl::unexpected(address.error());
  url.place = address->text();
  return url;
}

bool any_tls(const Urls& urls) {
  return std::ranges::any_of(urls, &Url::tls);
}

std::vector<std::string> hosts_of(const Urls& urls) {
  std::vector<std::string> hosts;
  for (const Url& url : urls) {
    const Result<WrittenAddress> address = parse_written_address(url.place);
    if (address && !address->everywhere()) hosts.push_back(address->host);
  }
  return hosts;
}

Urls listeners_of(const Urls& urls) {
  Urls listeners;
  for (const Url& written : urls) {
    Url url{written.scheme, place_to_bind(written, urls)};
    const auto same = std::ranges::find_if(listeners, [&url](const Url& other) {
      return other.place == url.place && other.unix_socket() == url.unix_socket();
    });
    if (same == listeners.end()) {
      listeners.push_back(std::move(url));
    } else if (same->scheme != url.scheme) {
      same->scheme = url.unix_socket() ? "unix+tls" : "http+tls";
    }
  }
  return listeners;
}

}  // namespace aspen::etcd
