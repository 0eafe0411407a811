// Owners of GnuTLS's objects, and its views of bytes.
#pragma once

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <type_traits>

#include "node/net/tls/openssl.h"

namespace aspen::net::quic {

using SessionPtr =
    std::unique_ptr<std::remove_pointer_t<gnutls_session_t>, tls::FreedBy<&::gnutls_deinit>>;
using CertificateCredentialsPtr =
    std::unique_ptr<std::remove_pointer_t<gnutls_certificate_credentials_t>,
                    tls::FreedBy<&::gnutls_certificate_free_credentials>>;
using PrivateKeyPtr = std::unique_ptr<std::remove_pointer_t<gnutls_privkey_t>,
                                      tls::FreedBy<&::gnutls_privkey_deinit>>;
using PublicKeyPtr =
    std::unique_ptr<std::remove_pointer_t<gnutls_pubkey_t>, tls::FreedBy<&::gnutls_pubkey_deinit>>;

// GnuTLS only reads it.
[[nodiscard]] inline gnutls_datum_t datum(const void* bytes, std::size_t size_bytes) noexcept {
  return {static_cast<unsigned char*>(const_cast<void*>(bytes)),
          static_cast<unsigned int>(size_bytes)};
}
[[nodiscard]] inline gnutls_datum_t datum(std::string_view text) noexcept {
  return datum(text.data(), text.size());
}
[[nodiscard]] inline std::string_view view(const gnutls_datum_t& bytes) noexcept {
  return {reinterpret_cast<const char*>(bytes.data), bytes.size};
}

}  // namespace aspen::net::quic
