// Reads one HTTP request from the bytes of a connection, by Boost.Beast's parser. What follows the
// head, a body or another request, is ignored: each connection gets one answer.
//
// Owner: a connection; its thread. Bound: `http_request_bytes_max` for the head.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "node/net/http/pages.h"

namespace aspen::net {

inline constexpr std::size_t http_request_bytes_max = 16 * 1024;

class RequestReader {
 public:
  RequestReader();
  ~RequestReader();
  RequestReader(RequestReader&&) noexcept;
  RequestReader& operator=(RequestReader&&) noexcept;

  enum class State : std::uint8_t { incomplete, whole, refused };
  // Precondition: the state is incomplete.
  State take(std::string_view bytes);
  [[nodiscard]] bool empty() const noexcept { return received_ == 0; }

  // Precondition: whole. Views of what this object owns.
  [[nodiscard]] HttpRequest request() const;
  // Precondition: refused.
  [[nodiscard]] const HttpResponse& refusal() const noexcept { return refusal_; }

 private:
  struct Parser;
  State finish();
  State refuse(int status, std::string why);

  std::unique_ptr<Parser> parser_;
  std::string unread_;  // of the parser: the beginning of a line
  std::size_t received_ = 0;
  std::string method_;
  std::string path_;
  std::string query_;
  HttpResponse refusal_;
};

// What travels: the head with its reason phrase and, unless the method was HEAD, the body.
enum class BodySent : std::uint8_t { yes, no };
[[nodiscard]] std::string response_text(const HttpResponse& response, BodySent body);

}  // namespace aspen::net
