// TLS between the bytes of a socket and those of HTTP/2: values in, values out.
//
// Owner: a Connection. Thread: the server's. Bound: OpenSSL's, one record that is not whole.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "node/net/tls/openssl.h"

namespace aspen::net::http {

class TlsFilter {
 public:
  explicit TlsFilter(tls::SslPtr ssl);
  TlsFilter(const TlsFilter&) = delete;
  TlsFilter& operator=(const TlsFilter&) = delete;

  // What came from the socket. `take` is called with what it says, perhaps never; what TLS itself
  // has to say is appended to `output`. False: the other side closed, or TLS failed, and OpenSSL's
  // queue of errors says why.
  using Take = std::function<void(std::string_view plain)>;
  [[nodiscard]] bool open(std::string_view sealed, std::string& output, const Take& take);
  // Appends `plain` to `output` as the socket gets it. Precondition: shaken().
  [[nodiscard]] bool seal(std::string_view plain, std::string& output);
  // Appends close_notify, once, unless the handshake is incomplete or TLS has failed.
  void close(std::string& output);
  [[nodiscard]] bool shaken() const noexcept;
  [[nodiscard]] const SSL* ssl() const noexcept { return ssl_.get(); }

  // For tls::attach_wire().
  [[nodiscard]] int give_encrypted(std::span<char> space, BIO* bio);
  [[nodiscard]] int take_encrypted(std::string_view bytes);

 private:
  tls::SslPtr ssl_;
  std::string_view input_;         // during open()
  std::string* output_ = nullptr;  // during a call
};

}  // namespace aspen::net::http
