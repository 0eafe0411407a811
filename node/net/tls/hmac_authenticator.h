// HMAC-SHA256 with the secret that all nodes of a cluster share, by OpenSSL. The secret is read
// from a file once, so that it never stands on a command line.
//
// Owner: the assembly. Any thread; nothing blocks after load().
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/port/authenticator.h"

namespace aspen::net::tls {

inline constexpr std::size_t secret_bytes_min = 16;
inline constexpr std::size_t secret_bytes_max = 4096;

class HmacAuthenticator final : public Authenticator {
 public:
  // An empty secret is one that everybody knows.
  explicit HmacAuthenticator(std::string secret);
  ~HmacAuthenticator() override;
  HmacAuthenticator(const HmacAuthenticator&) = delete;
  HmacAuthenticator& operator=(const HmacAuthenticator&) = delete;

  struct Loaded {
    std::unique_ptr<HmacAuthenticator> authenticator;
    // What is wrong with the file's permissions, or why nodes may not agree on the secret.
    std::vector<std::string> warnings;
  };
  // The file's text without blanks and line ends behind it, in any encoding of base/written_text;
  // random bytes as they are. Blocks on the file. Possible errors: those of
  // platform::posix::read_written_bytes(), invalid_argument (blank, shorter than secret_bytes_min
  // or longer than secret_bytes_max).
  [[nodiscard]] static Result<Loaded> load(const std::string& path);

  [[nodiscard]] Digest mac(std::string_view message) const override;
  [[nodiscard]] bool equal(const Digest& a, const Digest& b) const override;
  [[nodiscard]] bool secret() const override { return !is_blank_secret(secret_); }

 private:
  std::string secret_;
};

}  // namespace aspen::net::tls
