#include "node/net/tls/policy.h"

#include <openssl/err.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tls/pem.h"

namespace aspen::net::tls {
namespace {

// Go's crypto/tls names and OpenSSL's. Those that HTTP/2 allows come first.
constexpr std::pair<std::string_view, std::string_view> cipher_suites[] = {
    {"TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"},
    {"TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"},
    {"TLS_CHACHA20_POLY1305_SHA256", "TLS_CHACHA20_POLY1305_SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "ECDHE-RSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"},
    // OpenSSL is usually built without these, and then skips their names.
    {"TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", "ECDHE-RSA-DES-CBC3-SHA"},
    {"TLS_RSA_WITH_3DES_EDE_CBC_SHA", "DES-CBC3-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", "ECDHE-ECDSA-RC4-SHA"},
    {"TLS_ECDHE_RSA_WITH_RC4_128_SHA", "ECDHE-RSA-RC4-SHA"},
    {"TLS_RSA_WITH_RC4_128_SHA", "RC4-SHA"},
};
// HTTP/2 forbids the others of TLS 1.2.
constexpr const char* default_cipher_list = "ECDHE+AESGCM:ECDHE+CHACHA20";

// Owned by the context's certificate store, which connections keep alive across a renewal.
struct PeerRules {
  TlsPolicy policy;
  std::vector<CrlPtr> lists;
};

int rules_index() {
  const auto release = [](void*, void* rules, CRYPTO_EX_DATA*, int, long, void*) {
    std::default_delete<PeerRules>()(static_cast<PeerRules*>(rules));
  };
  static const int index = X509_STORE_get_ex_new_index(0, nullptr, nullptr, nullptr, release);
  return index;
}

const PeerRules* rules_of(const X509_STORE* store) {
  return static_cast<const PeerRules*>(::X509_STORE_get_ex_data(store, rules_index()));
}

bool has_allowed_name(X509* certificate, const TlsPolicy& policy) {
  const auto& names = policy.allowed_common_names;
  if (!names.empty() && std::ranges::count(names, common_name_of(certificate)) == 0) return false;
  const auto matches = [certificate](const auto& host) { return is_for_host(certificate, host); };
  return policy.allowed_hostnames.empty() || std::ranges::any_of(policy.allowed_hostnames, matches);
}

// Corrects the error if the chain ends early because find_anchor() skipped an issuer.
int name_skipped_anchor(int good, X509_STORE_CTX* context) {
  if (::X509_STORE_CTX_get_error(context) != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY)
    return good;
  const auto* chain = ::X509_STORE_CTX_get0_chain(context);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* found = nullptr;
    if (::X509_STORE_CTX_get1_issuer(&found, context, sk_X509_value(chain, i)) != 1) continue;
    if (!may_issue(CertificatePtr(found).get()))
      ::X509_STORE_CTX_set_error(context, X509_V_ERR_INVALID_CA);
  }
  return good;
}

// OpenSSL prefers an anchor to a presented CA, and tries no other path. So an intermediate CA in
// the file that has expired, or is not valid yet, would lock out clients that present a valid one.
int find_anchor(X509** issuer, X509_STORE_CTX* context, X509* certificate) {
  const int found = ::X509_STORE_CTX_get1_issuer(issuer, context, certificate);
  if (found != 1) return found;
  if (!may_issue(*issuer)) {
    ::X509_free(std::exchange(*issuer, nullptr));
    return 0;
  }
  if (::X509_cmp_timeframe(::X509_STORE_CTX_get0_param(context), ::X509_get0_notBefore(*issuer),
                           ::X509_get0_notAfter(*issuer)) == 0)
    return found;
  const auto* presented = ::X509_STORE_CTX_get0_untrusted(context);
  for (int i = 0; i < sk_X509_num(presented); ++i) {
    X509* other = sk_X509_value(presented, i);
    if (::X509_check_issued(other, certificate) != X509_V_OK || ::X509_cmp(other, *issuer) == 0)
      continue;
    ::X509_free(std::exchange(*issuer, nullptr));
    return 0;
  }
  return found;
}

bool is_listed(const PeerRules& rules, X509* certificate) {
  return std::ranges::any_of(rules.lists, [certificate](const CrlPtr& list) {
    return ::X509_CRL_get0_by_cert(list.get(), nullptr, certificate) == 1;
  });
}

bool lists_one_of(const PeerRules& rules, const STACK_OF(X509) * chain) {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    if (is_listed(rules, sk_X509_value(chain, i))) return true;
  }
  return false;
}

bool lists_an_issuer_of(const PeerRules& rules, X509_STORE_CTX* lookup, X509* certificate) {
  constexpr int issuers_max = 10;
  CertificatePtr issuer;
  for (int i = 0; i < issuers_max; ++i) {
    X509* found = nullptr;
    if (::X509_STORE_CTX_get1_issuer(&found, lookup, certificate) != 1) break;
    issuer.reset(found);
    certificate = found;
    if (is_listed(rules, certificate)) return true;
  }
  return false;
}

// For handshakes and open connections. A verified chain ends at its first anchor. A revoked CA
// above that counts too, if the CA file has it or, as in etcd, the other side presents it.
bool has_revoked(X509_STORE* store, const STACK_OF(X509) * verified,
                 const STACK_OF(X509) * presented) {
  const PeerRules* rules = rules_of(store);
  if (rules == nullptr || rules->lists.empty() || rules->policy.unverified) return false;
  if (lists_one_of(*rules, verified) || lists_one_of(*rules, presented)) return true;
  const StoreContextPtr lookup(::X509_STORE_CTX_new());
  const bool ready = lookup && ::X509_STORE_CTX_init(lookup.get(), store, nullptr, nullptr) == 1;
  ASPEN_ASSERT(ready);
  for (int i = 0; i < sk_X509_num(verified); ++i) {
    if (lists_an_issuer_of(*rules, lookup.get(), sk_X509_value(verified, i))) return true;
  }
  return false;
}

// Go ignores the key usage and the Netscape type of a client's certificate, and takes
// anyExtendedKeyUsage for clientAuth.
bool has_client_usage_for_go(X509_STORE_CTX* context) {
  const auto* ssl = static_cast<const SSL*>(
      ::X509_STORE_CTX_get_ex_data(context, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (ssl == nullptr || ::SSL_is_server(ssl) != 1) return false;
  X509* certificate = ::X509_STORE_CTX_get_current_cert(context);
  if (::X509_STORE_CTX_get_error_depth(context) > 0 && ::X509_check_ca(certificate) != 1)
    return false;
  return (::X509_get_extended_key_usage(certificate) & (XKU_SSL_CLIENT | XKU_ANYEKU)) != 0;
}

// OpenSSL calls it for each fault that it finds, and for each certificate that it has verified.
int judge_certificate(int good, X509_STORE_CTX* context) {
  const PeerRules* rules = rules_of(::X509_STORE_CTX_get0_store(context));
  ASPEN_ASSERT(rules != nullptr);
  const auto verdict = [context](int result) {
    ::X509_STORE_CTX_set_error(context, result);
    return result == X509_V_OK ? 1 : 0;
  };
  if (rules->policy.unverified) return verdict(X509_V_OK);
  if (good == 0) {
    const bool usage = ::X509_STORE_CTX_get_error(context) == X509_V_ERR_INVALID_PURPOSE;
    return usage && has_client_usage_for_go(context) ? verdict(X509_V_OK)
                                                     : name_skipped_anchor(0, context);
  }
  if (::X509_STORE_CTX_get_error_depth(context) > 0) return 1;
  if (has_revoked(::X509_STORE_CTX_get0_store(context), ::X509_STORE_CTX_get0_chain(context),
                  ::X509_STORE_CTX_get0_untrusted(context))) {
    return verdict(X509_V_ERR_CERT_REVOKED);
  }
  X509* certificate = ::X509_STORE_CTX_get_current_cert(context);
  return has_allowed_name(certificate, rules->policy) ? 1 : verdict(X509_V_ERR_CERT_REJECTED);
}

}  // namespace

Result<std::string> openssl_cipher_list(const std::vector<std::string>& go_names) {
  for (std::size_t i = 0; i < go_names.size(); ++i) {
    const auto named = [&name = go_names[i]](const auto& suite) { return suite.first == name; };
    if (std::ranges::any_of(cipher_suites, named)) continue;
    return fail(
        Code::invalid_argument,
        "unknown cipher suite: expected names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", i);
  }
  std::string list;
  for (const auto& [go_name, name] : cipher_suites) {
    if (std::ranges::count(go_names, go_name) > 0)
      list.append(list.empty() ? "" : ":").append(name);
  }
  return list;
}

bool restrict_protocol(SSL_CTX* context, const TlsPolicy& policy) {
  const char* list = policy.cipher_list.empty() ? default_cipher_list : policy.cipher_list.c_str();
  // A list without a suite of TLS 1.2 turns that version off.
  const bool tls12 = policy.allows_tls12 && ::SSL_CTX_set_cipher_list(context, list) == 1;
  ::ERR_clear_error();
  if (!tls12 && !policy.allows_tls13) return false;
  const long lowest =
      SSL_CTX_set_min_proto_version(context, tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  const long highest =
      SSL_CTX_set_max_proto_version(context, policy.allows_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  ASPEN_ASSERT(lowest == 1 && highest == 1);
  return true;
}

bool may_issue(X509* anchor) {
  return (::X509_get_extension_flags(anchor) & (EXFLAG_CA | EXFLAG_SS)) != 0;
}

bool add_trust_anchors(SSL_CTX* context, const Chain& anchors) {
  // Not on the store: OpenSSL completes the own chain from it, and would stop at the first CA.
  ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE* store = ::SSL_CTX_get_cert_store(context);
  ::X509_STORE_set_get_issuer(store, find_anchor);
  if (rules_of(store) == nullptr) ::X509_STORE_set_verify_cb(store, name_skipped_anchor);
  return std::ranges::all_of(anchors, [store](const CertificatePtr& anchor) {
    return ::X509_STORE_add_cert(store, anchor.get()) == 1;
  });
}

bool restrict_peers(SSL_CTX* context, const Certificates& certificates) {
  auto rules =
      std::make_unique<PeerRules>(PeerRules{certificates.policy, parse_crls(certificates.crl)});
  if (rules->lists.empty() != certificates.crl.empty()) return false;
  X509_STORE* store = ::SSL_CTX_get_cert_store(context);
  ASPEN_ASSERT(rules_of(store) == nullptr);
  const int kept = ::X509_STORE_set_ex_data(store, rules_index(), rules.release());
  ASPEN_ASSERT(kept == 1);
  ::X509_STORE_set_verify_cb(store, judge_certificate);
  return true;
}

bool revokes(const SSL_CTX* context, const SSL* connection) {
  return has_revoked(::SSL_CTX_get_cert_store(context), ::SSL_get0_verified_chain(connection),
                     ::SSL_get_peer_cert_chain(connection));
}

bool revokes(const SSL_CTX* context, const Chain& presented) {
  const StackPtr chain(sk_X509_new_null());
  ASPEN_ASSERT(chain != nullptr);
  for (const CertificatePtr& one : presented) sk_X509_push(chain.get(), one.get());
  return has_revoked(::SSL_CTX_get_cert_store(context), chain.get(), chain.get());
}

bool verifies_peers(const SSL_CTX* context) {
  const PeerRules* rules = rules_of(::SSL_CTX_get_cert_store(context));
  return rules == nullptr || !rules->policy.unverified;
}

std::string common_name_of(const X509* certificate) {
  const X509_NAME* subject = ::X509_get_subject_name(certificate);
  for (int i = ::X509_NAME_entry_count(subject) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* entry = ::X509_NAME_get_entry(subject, i);
    if (::OBJ_obj2nid(::X509_NAME_ENTRY_get_object(entry)) != NID_commonName) continue;
    const ASN1_STRING* value = ::X509_NAME_ENTRY_get_data(entry);
    const int type = ::ASN1_STRING_type(value);
    if (type == V_ASN1_UNIVERSALSTRING) return {};  // Go rejects the certificate
    unsigned char* text = nullptr;
    const int size_bytes = ::ASN1_STRING_to_UTF8(&text, value);
    if (size_bytes < 0) return {};
    std::string name(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size_bytes));
    OPENSSL_free(text);
    if (type == V_ASN1_BMPSTRING && name.ends_with('\0')) name.pop_back();  // a terminator
    return name;
  }
  return {};
}

bool is_for_host(X509* certificate, std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  // A leading dot would ask for any name of that domain.
  if (name.empty() || name.starts_with('.') || name.find('\0') != std::string_view::npos) {
    return false;
  }
  const std::string text(name);
  if (::X509_check_ip_asc(certificate, text.c_str(), 0) == 1) return true;
  constexpr unsigned int flags = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT |
                                 X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS |
                                 X509_CHECK_FLAG_SINGLE_LABEL_SUBDOMAINS;
  return ::X509_check_host(certificate, text.data(), text.size(), flags, nullptr) == 1;
}

}  // namespace aspen::net::tls
