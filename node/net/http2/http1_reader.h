// Reads one request of HTTP/1.1 from the bytes of a connection, by Boost.Beast's parser: its head,
// then its body in the pieces in which it comes.
//
// Owner: a Http1Session. Thread: one at a time. Bound: request_head_bytes_max for the head; of the
// body, what its owner takes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/net/http2/request_head.h"

namespace aspen::net::http2 {

class Http1Reader {
 public:
  Http1Reader();
  ~Http1Reader();
  Http1Reader(Http1Reader&&) noexcept;
  Http1Reader& operator=(Http1Reader&&) noexcept;

  enum class State : std::uint8_t { in_head, in_body, whole, refused };
  // Takes away from the front of `bytes` what belongs to the request and can be read by now.
  // Precondition: the state is neither whole nor refused.
  State read(std::string& bytes);

  // ---- once the head is read
  // With the names `:method` and `:path`, and all others in small letters.
  [[nodiscard]] RequestHead take_head();
  // What came of it since the last time.
  [[nodiscard]] std::string take_body();
  // The client waits for a word before it sends the body.
  [[nodiscard]] bool hesitates() const;
  // Other requests may follow, and an answer may come in chunks.
  [[nodiscard]] bool keeps_alive() const;
  [[nodiscard]] bool knows_chunks() const;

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

}  // namespace aspen::net::http2
