#include "node/net/tls/chain_check.h"

#include <openssl/err.h>

#include <utility>

#include "node/base/assert.h"
#include "node/net/tls/policy.h"
#include "node/net/tls/tls_context.h"

namespace aspen::net::tls {

Result<std::unique_ptr<ChainCheck>> ChainCheck::create(const Certificates& certificates) {
  Result<SslContextPtr> context = make_link_context(certificates);
  if (!context) return tl::unexpected(context.error());
  return std::unique_ptr<ChainCheck>(new ChainCheck(std::move(*context)));
}

// What OpenSSL does with the chain of a handshake (ssl_verify_cert_chain).
Result<CertificatePtr> ChainCheck::judge(std::span<const std::string_view> chain,
                                         ShownBy by) const {
  Chain shown;
  for (const std::string_view der : chain) {
    shown.push_back(decode_der<CertificatePtr, &::d2i_X509>(der));
    if (shown.back() == nullptr) {
      return tl::unexpected(chain_error(X509_V_ERR_UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY));
    }
  }
  if (shown.empty()) return tl::unexpected(chain_error(X509_V_ERR_UNSPECIFIED));
  const StackPtr between(sk_X509_new_null());
  const StoreContextPtr context(::X509_STORE_CTX_new());
  ASPEN_ASSERT(between != nullptr && context != nullptr);
  for (const CertificatePtr& one : shown) sk_X509_push(between.get(), one.get());
  if (::X509_STORE_CTX_init(context.get(), ::SSL_CTX_get_cert_store(context_.get()), shown[0].get(),
                            between.get()) != 1) {
    return tl::unexpected(chain_error(X509_V_ERR_UNSPECIFIED));
  }
  X509_VERIFY_PARAM* rules = ::X509_STORE_CTX_get0_param(context.get());
  ::X509_VERIFY_PARAM_set_auth_level(rules, ::SSL_CTX_get_security_level(context_.get()));
  ::X509_STORE_CTX_set_default(context.get(), by == ShownBy::client ? "ssl_client" : "ssl_server");
  ::X509_VERIFY_PARAM_set1(rules, ::SSL_CTX_get0_param(context_.get()));
  const bool good = ::X509_verify_cert(context.get()) == 1;
  const long why = ::X509_STORE_CTX_get_error(context.get());
  ::ERR_clear_error();
  if (good) return std::move(shown[0]);
  return tl::unexpected(chain_error(why == X509_V_OK ? X509_V_ERR_UNSPECIFIED : why));
}

bool ChainCheck::revokes(std::span<const std::string_view> chain) const {
  Chain shown;
  for (const std::string_view der : chain) {
    shown.push_back(decode_der<CertificatePtr, &::d2i_X509>(der));
    if (shown.back() == nullptr) return true;
  }
  return tls::revokes(context_.get(), shown);
}

std::uint8_t alert_for(long verify_result) noexcept {
  switch (verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return SSL_AD_CERTIFICATE_EXPIRED;
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return SSL_AD_UNKNOWN_CA;
    case X509_V_ERR_CERT_REVOKED:
      return SSL_AD_CERTIFICATE_REVOKED;
    default:
      return SSL_AD_BAD_CERTIFICATE;
  }
}

std::string certificate_fault(long verify_result, const std::string& ca_flag,
                              const std::string& usage) {
  if (verify_result == X509_V_ERR_CERT_SIGNATURE_FAILURE ||
      alert_for(verify_result) == SSL_AD_UNKNOWN_CA) {
    return " is not signed by a CA in " + ca_flag;
  }
  switch (verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return ", or its CA, has expired: renew it";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return ", or its CA, is not valid yet: check the clocks";
    case X509_V_ERR_CERT_REVOKED:
      return ", or its CA, is revoked";
    case X509_V_ERR_CERT_REJECTED:
      return " has no allowed host name";
    case X509_V_ERR_INVALID_CA:
      return " has an issuer that may not sign certificates: a CA needs CA:TRUE";
    case X509_V_ERR_INVALID_PURPOSE:
      return ", or its CA, has a key usage that does not allow " + usage;
    default:
      return std::string(" cannot be verified: ") + ::X509_verify_cert_error_string(verify_result);
  }
}

}  // namespace aspen::net::tls
