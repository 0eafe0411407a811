#include "node/net/tls/own_chain.h"

#include <openssl/err.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tls/pem.h"

namespace aspen::net::tls {

namespace {

bool fits(const CertificatePtr& certificate, const KeyPtr& key) {
  const bool same = ::X509_check_private_key(certificate.get(), key.get()) == 1;
  ::ERR_clear_error();
  return same;
}

bool expired(const CertificatePtr& certificate, WallTime now) {
  return is_past(::X509_get0_notAfter(certificate.get()), now);
}

// The one that the key belongs to; of several, such as an old one and its successor, the first that
// has not expired. `certificates.end()`: none.
Chain::iterator find_own(Chain& certificates, const KeyPtr& key, WallTime now) {
  const auto own = [&key](const CertificatePtr& each) { return fits(each, key); };
  const auto living = [&](const CertificatePtr& each) { return own(each) && !expired(each, now); };
  const auto found = std::ranges::find_if(certificates, living);
  return found != certificates.end() ? found : std::ranges::find_if(certificates, own);
}

bool has_issued(const CertificatePtr& above, const CertificatePtr& certificate) {
  const bool issued = ::X509_check_issued(above.get(), certificate.get()) == X509_V_OK &&
                      ::X509_verify(certificate.get(), ::X509_get0_pubkey(above.get())) == 1;
  ::ERR_clear_error();
  return issued;
}

bool holds(const Chain& chain, const CertificatePtr& certificate) {
  return std::ranges::any_of(chain, [&certificate](const CertificatePtr& each) {
    return ::X509_cmp(each.get(), certificate.get()) == 0;
  });
}

// Moves all that are above the chain's certificates out of `others`. An expired one is not needed
// at the top, where clients have their own CA; who has issued the own certificate is.
Checked<void> add_above(Chain& chain, Chain& others, const std::string& where, WallTime now) {
  ASPEN_ASSERT(chain.size() == 1);
  const CertificatePtr* expired_issuer = nullptr;
  for (std::size_t below = 0; below < chain.size(); ++below) {
    for (CertificatePtr& other : others) {
      if (other == nullptr || !has_issued(other, chain[below]) || holds(chain, other)) continue;
      if (!expired(other, now)) {
        chain.push_back(std::move(other));
      } else if (below == 0 && !has_issued(other, other)) {
        expired_issuer = &other;
      }
    }
    if (below == 0 && chain.size() == 1 && expired_issuer != nullptr) {
      const ASN1_TIME* end = ::X509_get0_notAfter(expired_issuer->get());
      return fault(
          Code::failed_precondition, where,
          "the issuing CA certificate expired at " + text_of(end) + ": install a renewed one");
    }
  }
  return {};
}

}  // namespace

tl::unexpected<CertificateFault> fault(Code code, const std::string& where,
                                       const std::string& what) {
  return tl::unexpected(CertificateFault{code, where + ": " + what});
}

bool is_past(const ASN1_TIME* at, WallTime now) {
  std::time_t seconds = now.ns / ns_per_second;
  return ::X509_cmp_time(at, &seconds) <= 0;
}

std::string text_of(const ASN1_TIME* at) {
  const BioPtr bio(::BIO_new(::BIO_s_mem()));
  if (bio == nullptr || ::ASN1_TIME_print(bio.get(), at) != 1) return "(malformed time)";
  return tls::text_of(bio.get());
}

Checked<OwnChain> pick_own_chain(const NamedContent& certificates, const NamedContent& key,
                                 WallTime now) {
  PemContent found = parse_pem(certificates.content);
  if (found.certificates.empty()) {
    return fault(Code::invalid_argument, certificates.name, found.no_certificates);
  }
  PemContent keys = parse_pem(key.content);
  if (keys.keys.empty()) return fault(Code::invalid_argument, key.name, keys.no_keys);
  for (KeyPtr& each : keys.keys) {
    const auto own = find_own(found.certificates, each, now);
    if (own == found.certificates.end()) continue;
    OwnChain picked;
    picked.chain.push_back(std::move(*own));
    picked.key = std::move(each);
    found.certificates.erase(own);
    const auto added = add_above(picked.chain, found.certificates, certificates.name, now);
    if (!added) return tl::unexpected(added.error());
    ASPEN_ASSERT(!picked.chain.empty() && picked.key != nullptr);
    return picked;
  }
  return fault(Code::invalid_argument, key.name + " and " + certificates.name,
               "the private key does not match the certificate");
}

}  // namespace aspen::net::tls
