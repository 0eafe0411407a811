// Judges the certificates that the other end of a link shows where another library than OpenSSL
// carries TLS, as QUIC's does: by the rules of tls_context, and in its words.
//
// Owner: who makes the links. Any thread; nothing blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/error.h"
#include "node/net/tls/openssl.h"
#include "node/port/certificates.h"

namespace aspen::net::tls {

class ChainCheck {
 public:
  // Possible errors: those of make_link_context().
  [[nodiscard]] static Result<std::unique_ptr<ChainCheck>> create(const Certificates& certificates);

  enum class ShownBy : std::uint8_t { client, server };
  // `chain` in DER, the certificate itself first; gives that one. Possible errors: unauthenticated
  // (detail: X509_V_ERR_*).
  [[nodiscard]] Result<CertificatePtr> judge(std::span<const std::string_view> chain,
                                             ShownBy by) const;
  // Whether the revocation lists refuse a chain that an earlier check has accepted.
  [[nodiscard]] bool revokes(std::span<const std::string_view> chain) const;

 private:
  explicit ChainCheck(SslContextPtr context) : context_(std::move(context)) {}
  SslContextPtr context_;
};

// The alert of TLS that tells the other side of this result (X509_V_ERR_*).
[[nodiscard]] std::uint8_t alert_for(long verify_result) noexcept;
// The result as the end of a sentence that begins with "the certificate".
[[nodiscard]] std::string certificate_fault(long verify_result, const std::string& ca_flag,
                                            const std::string& usage);

}  // namespace aspen::net::tls
