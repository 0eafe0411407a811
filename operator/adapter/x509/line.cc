#include "operator/adapter/x509/line.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::adapter::x509 {

namespace {

// As Debian's OpenSSL asks of a handshake: no RSA below 2048 bits, no SHA-1.
constexpr int security_level = 2;

}  // namespace

bool has_issued(X509* above, X509* certificate) {
  return ::X509_check_ca(above) == 1 && ::X509_check_issued(above, certificate) == X509_V_OK &&
         ::X509_verify(certificate, ::X509_get0_pubkey(above)) == 1;
}

// Not by X509_verify_cert: of two CAs of one name, as they are while one is exchanged, it takes the
// first.
std::vector<X509*> line_of(X509* certificate, const net::tls::Chain& bundle) {
  ASPEN_ASSERT(certificate != nullptr);
  std::vector<X509*> line{certificate};
  while (line.size() < line_max && !has_issued(line.back(), line.back())) {
    const auto above = std::ranges::find_if(bundle, [&line](const net::tls::CertificatePtr& each) {
      return has_issued(each.get(), line.back());
    });
    if (above == bundle.end()) break;
    line.push_back(above->get());
  }
  ASPEN_ASSERT(line.size() <= line_max);
  return line;
}

const char* rejection_of(X509* leaf, const std::vector<X509*>& line, std::int64_t at) {
  ASPEN_ASSERT(leaf != nullptr && !line.empty());
  const net::tls::StackPtr trusted(sk_X509_new_null());
  const net::tls::StackPtr shown(sk_X509_new_null());
  ASPEN_ASSERT(trusted != nullptr && shown != nullptr);
  for (X509* const each : line) {
    const net::tls::StackPtr& stack = each == line.back() ? trusted : shown;
    ASPEN_ASSERT(sk_X509_push(stack.get(), each) > 0);
  }
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const net::tls::StoreContextPtr check(::X509_STORE_CTX_new());
    ASPEN_ASSERT(check != nullptr);
    ASPEN_ASSERT(::X509_STORE_CTX_init(check.get(), nullptr, leaf, shown.get()) == 1);
    ::X509_STORE_CTX_set0_trusted_stack(check.get(), trusted.get());
    ::X509_VERIFY_PARAM_set_auth_level(::X509_STORE_CTX_get0_param(check.get()), security_level);
    ::X509_STORE_CTX_set_time(check.get(), 0, at);
    ASPEN_ASSERT(::X509_STORE_CTX_set_purpose(check.get(), purpose) == 1);
    if (::X509_verify_cert(check.get()) != 1) {
      return ::X509_verify_cert_error_string(::X509_STORE_CTX_get_error(check.get()));
    }
  }
  return nullptr;
}

}  // namespace aspen::adapter::x509
