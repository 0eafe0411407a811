#include "node/net/tls/certificate_check.h"

#include <openssl/err.h>

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/limits.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"
#include "node/net/tls/tls_stream.h"
#include "node/net/tls/trial.h"
#include "node/platform/posix/written_file.h"

namespace aspen::net::tls {

namespace {

WallTime time_of(const ASN1_TIME* at) {
  std::tm parts{};
  if (::ASN1_TIME_to_tm(at, &parts) != 1) return {};
  // Certificates may last longer than nanoseconds can count.
  return WallTime{std::min<std::int64_t>(::timegm(&parts), INT64_MAX / ns_per_second) *
                  ns_per_second};
}

Checked<Expiry> check_times(const Chain& chain, const std::string& where, WallTime now) {
  ASPEN_ASSERT(!chain.empty());
  Expiry first;
  for (const CertificatePtr& certificate : chain) {
    const ASN1_TIME* end = ::X509_get0_notAfter(certificate.get());
    const ASN1_TIME* begin = ::X509_get0_notBefore(certificate.get());
    if (is_past(end, now)) {
      return fault(Code::failed_precondition, where,
                   "the certificate expired at " + text_of(end) + ": install a renewed one");
    }
    if (!is_past(begin, now)) {
      return fault(
          Code::failed_precondition, where,
          "a certificate is not valid before " + text_of(begin) + ": check this machine's clock");
    }
    if (first.text.empty() || time_of(end) < first.at) first = {time_of(end), text_of(end)};
  }
  return first;
}

// An old CA may stay in the bundle beside its successor; with nothing else nobody is trusted.
bool all_expired(const Chain& authorities, WallTime now) {
  return std::ranges::all_of(authorities, [now](const CertificatePtr& authority) {
    return is_past(::X509_get0_notAfter(authority.get()), now);
  });
}

// The chain is trusted until the last of its issuers in the bundle expires. A bundle without one
// is for the other side's certificates, and serves until all of it has expired.
Expiry end_of_trust(const Chain& chain, const Chain& authorities) {
  const auto issued_chain = [&chain](const CertificatePtr& authority) {
    return std::ranges::any_of(chain, [&authority](const CertificatePtr& each) {
      return ::X509_check_issued(authority.get(), each.get()) == X509_V_OK;
    });
  };
  const bool has_issuer = std::ranges::any_of(authorities, issued_chain);
  Expiry last;
  for (const CertificatePtr& authority : authorities) {
    const ASN1_TIME* end = ::X509_get0_notAfter(authority.get());
    if ((!has_issuer || issued_chain(authority)) && last.at < time_of(end))
      last = {time_of(end), text_of(end)};
  }
  return last;
}

// X509_V_OK or why the chain does not lead to one of the authorities.
int verify(const Chain& chain, const Chain& authorities, WallTime now) {
  ASPEN_ASSERT(!chain.empty());
  const SslContextPtr trust(::SSL_CTX_new(::TLS_method()));
  const StackPtr between(sk_X509_new_null());
  const StoreContextPtr context(::X509_STORE_CTX_new());
  ASPEN_ASSERT(trust != nullptr && between != nullptr && context != nullptr);
  if (!add_trust_anchors(trust.get(), authorities)) return X509_V_ERR_UNSPECIFIED;
  for (std::size_t i = 1; i < chain.size(); ++i) sk_X509_push(between.get(), chain[i].get());
  if (::X509_STORE_CTX_init(context.get(), ::SSL_CTX_get_cert_store(trust.get()), chain[0].get(),
                            between.get()) != 1) {
    return X509_V_ERR_UNSPECIFIED;
  }
  ::X509_VERIFY_PARAM_set1(::X509_STORE_CTX_get0_param(context.get()),
                           ::SSL_CTX_get0_param(trust.get()));
  ::X509_STORE_CTX_set_time(context.get(), 0, now.ns / ns_per_second);
  if (::X509_verify_cert(context.get()) == 1) return X509_V_OK;
  return ::X509_STORE_CTX_get_error(context.get());
}

// What is wrong with the own certificate for this use; null: nothing.
const char* unfit_for(X509* certificate, CertificateUse use) {
  const bool peer = use == CertificateUse::peer;
  const std::uint32_t extended = ::X509_get_extended_key_usage(certificate);
  const bool serves = (extended & XKU_SSL_SERVER) != 0;
  const bool asks = (extended & XKU_SSL_CLIENT) != 0;
  if (use == CertificateUse::peer_client) {
    return asks ? nullptr : "the certificate's extended key usage must allow clientAuth";
  }
  if (peer && !(serves && asks)) {
    return "the certificate's extended key usage must allow both serverAuth and clientAuth";
  }
  if (!serves) return "the certificate's extended key usage must allow serverAuth";
  const bool fits = ::X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1 &&
                    (!peer || ::X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) == 1);
  if (!fits) return "the certificate's key usage must allow digitalSignature";
  if (names_a_host(certificate)) return nullptr;
  return peer ? "the certificate has no DNS or IP subject alternative name (SAN): add this node's "
                "peer host or its --name; the common name is ignored"
              : "the certificate has no DNS or IP subject alternative name (SAN): add the host "
                "that clients connect to; the common name is ignored";
}

Checked<Chain> check_authorities(const NamedContent& bundle, WallTime now) {
  PemContent found = parse_pem(bundle.content);
  if (found.certificates.empty()) {
    return fault(Code::invalid_argument, bundle.name, found.no_certificates);
  }
  if (all_expired(found.certificates, now)) {
    return fault(Code::failed_precondition, bundle.name,
                 "all CA certificates in the file have expired");
  }
  return std::move(found.certificates);
}

// Everything but a trial by OpenSSL, and what only the other side minds.
Checked<AcceptedCertificates> parse_files(const Certificates& files, const CertificatePaths& paths,
                                          CertificateUse use, WallTime now) {
  const NamedContent cert_file{flag_of(use, "cert") + " " + paths.cert, files.chain};
  const NamedContent key_file{flag_of(use, "key") + " " + paths.key, files.key};
  const Checked<OwnChain> own = pick_own_chain(cert_file, key_file, now);
  if (!own) return tl::unexpected(own.error());
  const Checked<Expiry> expiry = check_times(own->chain, cert_file.name, now);
  if (!expiry) return tl::unexpected(expiry.error());
  AcceptedCertificates accepted;
  accepted.expiry = *expiry;
  Certificates& certificates = accepted.certificates;
  certificates.chain = pem_of(own->chain);
  certificates.key = pem_of(own->key.get());
  certificates.chain_file = checksum64(files.chain);
  if (!paths.ca.empty()) {
    const NamedContent bundle{flag_of(use, "ca") + " " + paths.ca, files.ca};
    const Checked<Chain> trusted = check_authorities(bundle, now);
    if (!trusted) return tl::unexpected(trusted.error());
    if (Expiry trust = end_of_trust(own->chain, *trusted); trust.at < expiry->at)
      accepted.expiry = std::move(trust);
    certificates.ca = pem_of(*trusted);
    certificates.ca_file = checksum64(files.ca);
  }
  // The rest of the policy concerns the other side.
  certificates.policy.unverified = files.policy.unverified;
  return accepted;
}

// Why the other side would reject the own certificate; empty if it would not.
std::string rejection_of(const Certificates& certificates, const CertificatePaths& paths,
                         CertificateUse use, WallTime now) {
  const Chain own = parse_chain(certificates.chain);
  ASPEN_ASSERT(!own.empty());
  if (const char* wrong = unfit_for(own[0].get(), use)) return wrong;
  // The client port's own issuer may be another one.
  const bool any_issuer = use == CertificateUse::client_port || paths.ca.empty();
  const int verified = any_issuer ? X509_V_OK : verify(own, parse_chain(certificates.ca), now);
  if (verified != X509_V_OK) {
    return "not issued by a CA in " + flag_of(use, "ca") + " " + paths.ca + " (" +
           ::X509_verify_cert_error_string(verified) +
           "): the bundle must contain the CA of every node's certificate";
  }
  if (use == CertificateUse::peer_client) return try_to_load(certificates);
  return use == CertificateUse::peer ? try_as_nodes(certificates, now)
                                     : try_as_server(certificates, now);
}

}  // namespace

std::string_view name_of(CertificateUse use) {
  if (use == CertificateUse::peer_client) return "peer-client";
  return use == CertificateUse::client_port ? "client" : "peer";
}

std::string flag_of(CertificateUse use, std::string_view part) {
  return "--" + std::string(name_of(use)) + "-tls-" + std::string(part);
}

bool names_a_host(X509* certificate) {
  return std::ranges::any_of(alternative_names(certificate), [](const AlternativeName& name) {
    return name.kind == GEN_DNS || name.kind == GEN_IPADD;
  });
}

bool names_one_of(const Certificates& certificates, const std::vector<std::string>& names) {
  if (names.empty()) return true;
  Chain chain = parse_chain(certificates.chain);
  ASPEN_ASSERT(!chain.empty());
  const CertifiedIdentity shown(std::move(chain.front()), std::string(binding_bytes, '\0'));
  return std::ranges::any_of(names,
                             [&shown](const std::string& name) { return shown.names(name); });
}

Checked<std::string> read_certificate_file(const std::string& name, const std::string& path) {
  const std::string where = name + " " + path;
  Result<std::string> content =
      platform::posix::read_written_bytes(path, limits::certificate_file_bytes_max);
  if (!content) {
    const bool too_long = content.error().detail == limits::certificate_file_bytes_max;
    return fault(content.error().code, where,
                 too_long ? "the file is larger than 256 KiB" : content.error().what);
  }
  if (content->empty()) return fault(Code::invalid_argument, where, "the file is empty");
  return std::move(*content);
}

Checked<AcceptedCertificates> check(const Certificates& files, const CertificatePaths& paths,
                                    CertificateUse use, WallTime now) {
  Checked<AcceptedCertificates> parsed = parse_files(files, paths, use, now);
  const std::string wrong = parsed ? rejection_of(parsed->certificates, paths, use, now) : "";
  if (wrong.empty()) return parsed;
  return fault(Code::invalid_argument, flag_of(use, "cert") + " " + paths.cert, wrong);
}

Checked<AcceptedCertificates> check_loadable(const Certificates& files,
                                             const CertificatePaths& paths, CertificateUse use,
                                             WallTime now) {
  Checked<AcceptedCertificates> parsed = parse_files(files, paths, use, now);
  const std::string wrong = parsed ? try_to_load(parsed->certificates) : "";
  if (wrong.empty()) return parsed;
  return fault(Code::invalid_argument, flag_of(use, "cert") + " " + paths.cert, wrong);
}

}  // namespace aspen::net::tls
