// What HTTP/2 asks of a head or of trailers (RFC 9113, 8.2 and 8.3), field by field. The name of
// the authority may be anything: etcd's clients choose one that is no host.
//
// Thread: one at a time.
#pragma once

#include <cstdint>
#include <string_view>

namespace aspen::net::http {

class HeaderRules {
 public:
  enum class Of : std::uint8_t { request, trailers };
  explicit HeaderRules(Of of) : of_(of) {}

  // The next field. False: the head is malformed.
  [[nodiscard]] bool allow(std::string_view name, std::string_view value);
  // Whether all that must be there was there.
  [[nodiscard]] bool complete() const noexcept;

 private:
  [[nodiscard]] bool allow_pseudo(std::string_view name, std::string_view value);

  Of of_;
  std::uint8_t seen_ = 0;  // pseudo-fields, a bit for each
  bool usual_ = false;     // a field that is none was seen
};

}  // namespace aspen::net::http
