#include "node/net/http/header_rules.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>

namespace aspen::net::http {
namespace {

constexpr std::uint8_t must_be_there = 0b0111;  // of the following, from the first on
constexpr std::array<std::string_view, 4> pseudo_fields{":method", ":scheme", ":path",
                                                        ":authority"};
// They are about a connection of HTTP/1.1.
constexpr std::array<std::string_view, 5> foreign_fields{
    "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"};

const std::uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

}  // namespace

bool HeaderRules::allow(std::string_view name, std::string_view value) {
  // Large letters are refused, too.
  if (::nghttp2_check_header_name(bytes_of(name), name.size()) == 0) return false;
  if (name.front() == ':') return allow_pseudo(name, value);
  usual_ = true;
  if (name == "te") return value == "trailers";
  return ::nghttp2_check_header_value(bytes_of(value), value.size()) != 0 &&
         std::ranges::find(foreign_fields, name) == foreign_fields.end();
}

bool HeaderRules::allow_pseudo(std::string_view name, std::string_view value) {
  const auto found = std::ranges::find(pseudo_fields, name);
  if (found == pseudo_fields.end() || usual_ || of_ == Of::trailers) return false;
  const unsigned bit = 1U << static_cast<unsigned>(found - pseudo_fields.begin());
  const bool again = (seen_ & bit) != 0;
  seen_ = static_cast<std::uint8_t>(seen_ | bit);
  return !again && (!value.empty() || (bit & must_be_there) == 0);
}

bool HeaderRules::complete() const noexcept {
  return of_ == Of::trailers || (seen_ & must_be_there) == must_be_there;
}

}  // namespace aspen::net::http
