// HTTP requests to S3 and to credential endpoints, sent with libcurl. Transient errors are retried
// with exponential backoff and jitter, as the AWS SDKs do.
//
// Thread: one; calls block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/backup/s3/access.h"

namespace aspen::backup::s3 {

struct Credentials;

struct Request {
  std::string method = "GET";
  std::string url;
  std::string query{};                 // encoded, its parameters in ascending order
  std::vector<std::string> headers{};  // "name: value"; a PUT or POST needs a Content-Type
  std::string_view body{};
  std::size_t answer_bytes_max = std::size_t{16} * 1024 * 1024;
  bool direct = false;  // ignores the proxy variables
};

struct Answer {
  int status = 0;  // HTTP's; 0: there was none
  std::string body;
  std::string etag;
  std::uint64_t length_bytes = 0;  // of the object, also where only its head was asked for
  std::string trouble;             // what the way there or the server said; empty: all is well
  std::string word;                // the server's code, such as NoSuchBucket
  std::chrono::seconds retry_after{0};
  bool network_error = false;  // there is no status, and another attempt may get one
};

[[nodiscard]] bool is_transient(const Answer& answer) noexcept;
// The key is expired, revoked or wrong, as opposed to lacking a permission.
[[nodiscard]] bool rejects_credentials(const Answer& answer) noexcept;
// The pause after the failed attempt number `attempt`, counted from 1. `jitter` is in [0, 1].
[[nodiscard]] std::chrono::milliseconds retry_pause(const Answer& answer, int attempt,
                                                    double jitter) noexcept;

class Exchange {
 public:
  explicit Exchange(Access access);
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  [[nodiscard]] const Access& access() const noexcept { return access_; }
  // May be sent more than once.
  [[nodiscard]] Answer send(const Request& request);

 private:
  struct Transfer;

  [[nodiscard]] Answer send_signed(const Request& request);
  // `credentials`: null for an unsigned request.
  [[nodiscard]] Answer send_once(const Request& request, const Credentials* credentials);

  const Access access_;
  const std::unique_ptr<Transfer> transfer_;
};

}  // namespace aspen::backup::s3
