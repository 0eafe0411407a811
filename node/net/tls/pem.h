// Certificates, private keys and revocation lists out of PEM or DER files, as OpenSSL reads them.
//
// Any thread; nothing blocks.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/net/tls/openssl.h"

namespace aspen::net::tls {

using CrlPtr = std::unique_ptr<X509_CRL, FreedBy<&::X509_CRL_free>>;

struct PemContent {
  Chain certificates;  // in the file's order; empty if one of them is damaged
  std::vector<KeyPtr> keys;
  // Why there are no certificates, or no keys, with what is accepted. Empty if there are some.
  std::string no_certificates;
  std::string no_keys;
};

[[nodiscard]] PemContent parse_pem(std::string_view content);

// As OpenSSL writes them, so that whoever reads them sees nothing unusual.
[[nodiscard]] std::string pem_of(const Chain& certificates);
// The caller clears it (OPENSSL_cleanse). Empty for a key that cannot be written.
[[nodiscard]] std::string pem_of(const EVP_PKEY* key);

// The certificates in `content`; empty if there is none or one is damaged.
[[nodiscard]] Chain parse_chain(std::string_view content);
// The first key in it. Null if there is none. An encrypted key is none.
[[nodiscard]] KeyPtr parse_key(std::string_view content);
// Why its blocks cannot be read, whatever they hold: its encoding, line ends or marks.
[[nodiscard]] Result<void> check_pem_blocks(std::string_view content);
// The certificate revocation lists in it; empty if there is none or one is damaged.
[[nodiscard]] std::vector<CrlPtr> parse_crls(std::string_view content);

struct AlternativeName {
  int kind = 0;      // GEN_DNS, GEN_IPADD, GEN_URI or GEN_EMAIL
  std::string text;  // empty for a malformed IP address
};
// The SANs of these kinds.
[[nodiscard]] std::vector<AlternativeName> alternative_names(const X509* certificate);

}  // namespace aspen::net::tls
