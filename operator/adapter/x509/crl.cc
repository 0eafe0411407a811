#include "operator/adapter/x509/crl.h"

#include <openssl/bn.h>

#include "node/base/assert.h"
#include "node/base/base64.h"

namespace aspen::adapter::x509 {
namespace {

using NumberPtr = std::unique_ptr<BIGNUM, net::tls::FreedBy<&::BN_free>>;
using IntegerPtr = std::unique_ptr<ASN1_INTEGER, net::tls::FreedBy<&::ASN1_INTEGER_free>>;
using TimePtr = std::unique_ptr<ASN1_TIME, net::tls::FreedBy<&::ASN1_TIME_free>>;
using IssuerNamePtr = std::unique_ptr<X509_NAME, net::tls::FreedBy<&::X509_NAME_free>>;

void add_entry(X509_CRL* list, const std::string& serial, ASN1_TIME* at) {
  BIGNUM* parsed = nullptr;
  const int digits = ::BN_hex2bn(&parsed, serial.c_str());
  const NumberPtr number(parsed);
  if (digits == 0 || static_cast<std::size_t>(digits) != serial.size()) return;
  const IntegerPtr integer(::BN_to_ASN1_INTEGER(number.get(), nullptr));
  X509_REVOKED* const entry = ::X509_REVOKED_new();
  ASPEN_ASSERT(integer != nullptr && entry != nullptr);
  ASPEN_ASSERT(::X509_REVOKED_set_serialNumber(entry, integer.get()) == 1);
  ASPEN_ASSERT(::X509_REVOKED_set_revocationDate(entry, at) == 1);
  ASPEN_ASSERT(::X509_CRL_add0_revoked(list, entry) == 1);
}

}  // namespace

std::string serial_of(const X509* certificate) {
  const NumberPtr number(::ASN1_INTEGER_to_BN(::X509_get0_serialNumber(certificate), nullptr));
  ASPEN_ASSERT(number != nullptr);
  char* const digits = ::BN_bn2hex(number.get());
  ASPEN_ASSERT(digits != nullptr);
  std::string serial = digits;
  ::OPENSSL_free(digits);
  return serial;
}

std::string encode_name(const X509_NAME* name) {
  const unsigned char* der = nullptr;
  std::size_t size_bytes = 0;
  ASPEN_ASSERT(::X509_NAME_get0_der(name, &der, &size_bytes) == 1);
  return encode_base64({reinterpret_cast<const char*>(der), size_bytes});
}

net::tls::CrlPtr make_crl(const std::string& issuer, const std::vector<std::string>& serials,
                          std::int64_t from, std::int64_t until) {
  const auto name = net::tls::decode_der<IssuerNamePtr, &::d2i_X509_NAME>(
      decode_base64(issuer).value_or(std::string()));
  if (name == nullptr) return nullptr;
  net::tls::CrlPtr list(::X509_CRL_new());
  const TimePtr begin(::ASN1_TIME_set(nullptr, from));
  const TimePtr end(::ASN1_TIME_set(nullptr, until));
  ASPEN_ASSERT(list != nullptr && begin != nullptr && end != nullptr);
  ASPEN_ASSERT(::X509_CRL_set_issuer_name(list.get(), name.get()) == 1);
  ASPEN_ASSERT(::X509_CRL_set1_lastUpdate(list.get(), begin.get()) == 1);
  ASPEN_ASSERT(::X509_CRL_set1_nextUpdate(list.get(), end.get()) == 1);
  for (const std::string& serial : serials) add_entry(list.get(), serial, begin.get());
  return list;
}

}  // namespace aspen::adapter::x509
