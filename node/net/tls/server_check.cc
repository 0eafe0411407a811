#include "node/net/tls/server_check.h"

#include <openssl/err.h>

#include "node/base/assert.h"
#include "node/net/tls/chain_check.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"

namespace aspen::net::tls {
namespace {

long verify_server(const std::string& address, const std::string& ca_pem) {
  constexpr int timeout_s = 2;
  constexpr int poll_ms = 10;
  const SslContextPtr context(::SSL_CTX_new(::TLS_client_method()));
  ASPEN_ASSERT(context != nullptr);
  if (ca_pem.empty()) ::SSL_CTX_set_default_verify_paths(context.get());
  if (!add_trust_anchors(context.get(), parse_chain(ca_pem))) return X509_V_OK;
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  const BioPtr stream(::BIO_new_ssl_connect(context.get()));
  ASPEN_ASSERT(stream != nullptr);
  SSL* ssl = nullptr;
  std::string host = address;
  ::BIO_ctrl(stream.get(), BIO_C_GET_SSL, 0, &ssl);
  ::BIO_ctrl(stream.get(), BIO_C_SET_CONNECT, 0, host.data());
  host = host.substr(0, host.rfind(':'));
  ::SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data());
  ::BIO_do_connect_retry(stream.get(), timeout_s, poll_ms);
  return ::SSL_get_verify_result(ssl);
}

}  // namespace

std::string without_invalid_cas(const std::string& ca_pem) {
  Chain anchors = parse_chain(ca_pem);
  const auto invalid = [](const CertificatePtr& each) {
    return ::X509_check_ca(each.get()) != 0 && !may_issue(each.get());
  };
  return std::erase_if(anchors, invalid) == 0 ? ca_pem : pem_of(anchors);
}

std::string why_untrusted(const std::string& address, const std::string& ca_pem) {
  const long result = verify_server(address, ca_pem);
  ::ERR_clear_error();
  if (result == X509_V_OK) return {};
  return "the server certificate" + certificate_fault(result, "--cacert", "serverAuth");
}

}  // namespace aspen::net::tls
