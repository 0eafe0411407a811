// Who stands above a certificate: the line from it up to a root.
//
// Any thread; nothing blocks. Errors that OpenSSL keeps for the thread are the caller's to clear.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/net/tls/openssl.h"

namespace aspen::adapter::x509 {

// `above` is a CA, and its key signed the certificate.
[[nodiscard]] bool has_issued(X509* above, X509* certificate);

// The certificate itself, then who signed it, and so on, as far as the bundle holds them; ends with
// the root if it is there. Bound: line_max. They live as long as the arguments.
[[nodiscard]] std::vector<X509*> line_of(X509* certificate, const net::tls::Chain& bundle);
inline constexpr std::size_t line_max = 9;

// Why a server and client of this certificate is not accepted by those who trust the last of `line`
// alone, in OpenSSL's words; null: it is. `at`: Unix seconds. Precondition: there is a line.
[[nodiscard]] const char* rejection_of(X509* leaf, const std::vector<X509*>& line, std::int64_t at);

}  // namespace aspen::adapter::x509
