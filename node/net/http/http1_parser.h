// Parses one HTTP/1.1 request from the bytes of a connection, with Boost.Beast: first the headers,
// then the body in the pieces in which it arrives.
//
// Owner: an Http1Session. Thread: one at a time. Bound: headers_bytes_max; the owner bounds the
// body.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/net/http/headers.h"

namespace aspen::net::http {

class Http1Parser {
 public:
  Http1Parser();
  ~Http1Parser();
  Http1Parser(Http1Parser&&) noexcept;
  Http1Parser& operator=(Http1Parser&&) noexcept;

  enum class State : std::uint8_t { in_head, in_body, whole, refused };
  // Takes away from the front of `bytes` what belongs to the request and can be read by now.
  // Precondition: the state is neither whole nor refused.
  State read(std::string& bytes);

  // ---- once the head is read
  // With the names `:method` and `:path`, and all others in lower case.
  [[nodiscard]] Headers take_headers();
  // What came of it since the last time.
  [[nodiscard]] std::string take_body();
  [[nodiscard]] bool expects_continue() const;
  [[nodiscard]] bool keeps_alive() const;
  [[nodiscard]] bool supports_chunks() const;

  // Why it was refused: the status, and words for people.
  struct Refusal {
    int status = 400;
    std::string text;
  };
  [[nodiscard]] const Refusal& refusal() const noexcept { return refusal_; }

 private:
  struct Parser;

  [[nodiscard]] State state() const;

  std::unique_ptr<Parser> parser_;
  bool awaits_more_ = false;  // than the bytes that it was given last
  Refusal refusal_;
};

// Such as "Not Found".
[[nodiscard]] std::string reason_phrase(int status);

}  // namespace aspen::net::http
