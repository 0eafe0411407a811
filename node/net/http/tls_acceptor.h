// The TLS configuration of a server: 1.2 and newer, HTTP/2 and HTTP/1.1 by ALPN, with the
// certificates that their source has at the time: new connections get what is current, existing
// ones go on unless they are revoked. Clients must show a certificate of the bundle's CAs if the
// source had a bundle at the start. Where that is optional, a certificate that is sent must still
// be valid.
//
// Owner: the server. Thread: any; renewals come on one of the source.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "node/base/error.h"
#include "node/net/tls/openssl.h"
#include "node/port/certificates.h"
#include "node/port/log.h"

namespace aspen::net::http {

class TlsAcceptor {
 public:
  // The source outlives it; `log` may be null. `renewed` is called on the source's thread. Possible
  // errors: invalid_argument (OpenSSL refuses the certificates; detail: its error).
  [[nodiscard]] static Result<std::unique_ptr<TlsAcceptor>> make(CertificateSource& source,
                                                                 LogSink* log,
                                                                 bool certificate_optional,
                                                                 std::function<void()> renewed);
  ~TlsAcceptor();
  TlsAcceptor(const TlsAcceptor&) = delete;
  TlsAcceptor& operator=(const TlsAcceptor&) = delete;

  // For a new connection.
  [[nodiscard]] tls::SslPtr accept();
  // Whether the current revocation lists name the client of this connection.
  [[nodiscard]] bool revokes(const SSL* connection);

 private:
  TlsAcceptor(CertificateSource& source, LogSink* log, bool certificate_optional);
  [[nodiscard]] Result<void> renew();

  CertificateSource& source_;
  LogSink* log_;
  const bool mutual_;
  const bool certificate_optional_;
  std::mutex renewal_mutex_;    // orders renewals; the event loop must not wait while one is made
  std::mutex mutex_;            // guards the rest
  tls::SslContextPtr context_;  // connections hold the one that they began with
};

// Why a handshake with a client failed, from OpenSSL's queue of errors, which is empty afterwards:
// in words for people, with what to do.
[[nodiscard]] std::string explain_handshake_failure(const SSL* ssl);

}  // namespace aspen::net::http
