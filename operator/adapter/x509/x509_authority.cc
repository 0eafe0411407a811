#include "operator/adapter/x509/x509_authority.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/net/tls/openssl.h"
#include "node/net/tls/pem.h"
#include "operator/adapter/x509/crl.h"
#include "operator/adapter/x509/line.h"

namespace aspen::adapter::x509 {

namespace {

using net::tls::BioPtr;
using net::tls::CertificatePtr;
using net::tls::Chain;
using net::tls::FreedBy;
using net::tls::KeyPtr;

using BignumPtr = std::unique_ptr<BIGNUM, FreedBy<&::BN_free>>;
using NamesPtr = std::unique_ptr<GENERAL_NAMES, FreedBy<&::GENERAL_NAMES_free>>;
using ExtensionPtr = std::unique_ptr<X509_EXTENSION, FreedBy<&::X509_EXTENSION_free>>;

constexpr std::size_t common_name_bytes_max = 64;  // RFC 5280: ub-common-name
constexpr std::size_t host_bytes_max = 253;
constexpr std::size_t label_bytes_max = 63;
constexpr int serial_bits = 127;                       // positive in 16 bytes
constexpr std::int64_t seconds_max = 253'402'300'799;  // the end of the year 9999
constexpr std::int64_t twin_seconds = std::int64_t{3650} * 86'400;

struct Period {
  std::int64_t begin = 0;
  std::int64_t end = 0;
};

tl::unexpected<Error> refuse(const char* what) {
  ::ERR_clear_error();
  return fail(Code::invalid_argument, what);
}

bool valid_label(std::string_view label) {
  const auto letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  };
  return !label.empty() && label.size() <= label_bytes_max && label.front() != '-' &&
         label.back() != '-' && std::ranges::all_of(label, letter);
}

// A wildcard stands for the whole first label of at least three.
bool valid_host(std::string_view name) {
  if (name.empty() || name.size() > host_bytes_max) return false;
  const bool wildcard = name.starts_with("*.");
  if (wildcard) name.remove_prefix(2);
  return std::ranges::all_of(split_at(name, "."), valid_label) && (!wildcard || name.contains('.'));
}

// 4 or 16 bytes; empty if it is no address.
std::string packed_address(const std::string& text) {
  std::array<unsigned char, 16> bytes{};
  const char* begin = reinterpret_cast<const char*>(bytes.data());
  if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return {begin, 4};
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return {begin, 16};
  return {};
}

std::string text_of(const ASN1_STRING* string) {
  unsigned char* utf8 = nullptr;
  const int size_bytes = ::ASN1_STRING_to_UTF8(&utf8, string);
  if (size_bytes < 0) return {};
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size_bytes));
  ::OPENSSL_free(utf8);
  return text;
}

std::string text_of(X509* certificate) {
  const BioPtr text(::BIO_new(::BIO_s_mem()));
  ASPEN_ASSERT(text != nullptr);
  ASPEN_ASSERT(::PEM_write_bio_X509(text.get(), certificate) == 1);
  return net::tls::text_of(text.get());
}

// OpenSSL fails here for want of memory or of randomness alone.
KeyPair pem_of(X509* certificate, EVP_PKEY* key) {
  KeyPair pair{text_of(certificate), net::tls::pem_of(key)};
  ASPEN_ASSERT(!pair.key.empty());
  return pair;
}

void add_extension(X509* certificate, X509* issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  ::X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const ExtensionPtr extension(::X509V3_EXT_conf_nid(nullptr, &context, kind, value));
  ASPEN_ASSERT(extension != nullptr);
  ASPEN_ASSERT(::X509_add_ext(certificate, extension.get(), -1) == 1);
}

void add_random_serial(X509* certificate) {
  const BignumPtr serial(::BN_new());
  ASPEN_ASSERT(serial != nullptr);
  ASPEN_ASSERT(::BN_rand(serial.get(), serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
  ASPEN_ASSERT(::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate)) != nullptr);
}

// Without issuer, extensions and signature. Null if the name is not UTF-8.
CertificatePtr begin_certificate(const std::string& name, const Period& period, EVP_PKEY* key) {
  ASPEN_ASSERT(period.begin < period.end);
  CertificatePtr certificate(::X509_new());
  ASPEN_ASSERT(certificate != nullptr);
  ::X509_set_version(certificate.get(), X509_VERSION_3);
  add_random_serial(certificate.get());
  ASPEN_ASSERT(::ASN1_TIME_set(X509_getm_notBefore(certificate.get()), period.begin) != nullptr);
  ASPEN_ASSERT(::ASN1_TIME_set(X509_getm_notAfter(certificate.get()), period.end) != nullptr);
  ASPEN_ASSERT(::X509_set_pubkey(certificate.get(), key) == 1);
  const auto* bytes = reinterpret_cast<const unsigned char*>(name.data());
  const int added =
      ::X509_NAME_add_entry_by_txt(::X509_get_subject_name(certificate.get()), "CN", MBSTRING_UTF8,
                                   bytes, static_cast<int>(name.size()), -1, 0);
  return added == 1 ? std::move(certificate) : nullptr;
}

// Ed25519 and Ed448 hash for themselves.
const EVP_MD* digest_for(const EVP_PKEY* signer) {
  const bool plain = EVP_PKEY_is_a(signer, "ED25519") == 1 || EVP_PKEY_is_a(signer, "ED448") == 1;
  return plain ? nullptr : ::EVP_sha256();
}

// False if this kind of key cannot sign.
bool sign(X509* certificate, EVP_PKEY* signer) {
  return ::X509_sign(certificate, signer, digest_for(signer)) > 0;
}

KeyPtr make_key() {
  KeyPtr key(::EVP_EC_gen("P-256"));
  ASPEN_ASSERT(key != nullptr);
  return key;
}

const char* wrong_with(const std::string& common_name, const Period& period) {
  const bool named = !common_name.empty() && common_name.size() <= common_name_bytes_max &&
                     common_name.find('\0') == std::string::npos;
  if (!named) return "certificate: the common name must have 1 to 64 bytes";
  const bool ordered = period.begin < period.end;
  if (!ordered) return "certificate: notAfter must be later than notBefore";
  const bool possible = period.begin >= 0 && period.end <= seconds_max;
  return possible ? nullptr
                  : "certificate: the validity period must be within the years 1970 to 9999";
}

// Null if a name is malformed.
NamesPtr make_names(const CertificateRequest& request) {
  NamesPtr names(sk_GENERAL_NAME_new_null());
  ASPEN_ASSERT(names != nullptr);
  const auto add = [&names](int kind, const std::string& bytes) {
    GENERAL_NAME* name = ::GENERAL_NAME_new();
    ASN1_STRING* value =
        ::ASN1_STRING_type_new(kind == GEN_DNS ? V_ASN1_IA5STRING : V_ASN1_OCTET_STRING);
    ASPEN_ASSERT(name != nullptr && value != nullptr);
    ASPEN_ASSERT(::ASN1_STRING_set(value, bytes.data(), static_cast<int>(bytes.size())) == 1);
    ::GENERAL_NAME_set0_value(name, kind, value);
    ASPEN_ASSERT(sk_GENERAL_NAME_push(names.get(), name) > 0);
  };
  for (const std::string& host : request.dns_names) {
    if (!valid_host(host)) return nullptr;
    add(GEN_DNS, host);
  }
  for (const std::string& address : request.ip_addresses) {
    const std::string packed = packed_address(address);
    if (packed.empty()) return nullptr;
    add(GEN_IPADD, packed);
  }
  return names;
}

std::int64_t seconds_of(const ASN1_TIME* at) {
  std::tm parts{};
  return ::ASN1_TIME_to_tm(at, &parts) == 1 ? ::timegm(&parts) : 0;
}

// The chain is that of an adopted authority: two certificates of one key come first.
bool begins_with_twins(const Chain& chain) {
  return chain.size() > 1 &&
         ::EVP_PKEY_eq(::X509_get0_pubkey(chain[0].get()), ::X509_get0_pubkey(chain[1].get())) == 1;
}

std::int64_t end_of_chain(const Chain& chain) {
  const std::int64_t own = seconds_of(::X509_get0_notAfter(chain.front().get()));
  if (!begins_with_twins(chain)) return own;
  return std::min(own, seconds_of(::X509_get0_notAfter(chain[1].get())));
}

struct Issuer {
  CertificatePtr certificate;
  KeyPtr key;
  std::int64_t end = 0;
};

// Nothing if it cannot issue.
std::optional<Issuer> parse_issuer(const KeyPair& authority) {
  Chain chain = net::tls::parse_chain(authority.certificate);
  KeyPtr key = net::tls::parse_key(authority.key);
  if (chain.empty() || key == nullptr) return std::nullopt;
  if (::X509_check_ca(chain.front().get()) != 1) return std::nullopt;
  if (::X509_check_private_key(chain.front().get(), key.get()) != 1) return std::nullopt;
  const std::int64_t end = end_of_chain(chain);
  return Issuer{std::move(chain.front()), std::move(key), end};
}

// The same authority, signed by itself: of the same name, key and key identifier, so that its
// leaves are below both. Null if this kind of key cannot sign.
CertificatePtr twin_of(const Issuer& issuer) {
  X509* const issued = issuer.certificate.get();
  CertificatePtr twin(::X509_new());
  ASPEN_ASSERT(twin != nullptr);
  ::X509_set_version(twin.get(), X509_VERSION_3);
  add_random_serial(twin.get());
  ASPEN_ASSERT(::X509_set1_notBefore(twin.get(), ::X509_get0_notBefore(issued)) == 1);
  const std::int64_t begin = seconds_of(::X509_get0_notBefore(issued));
  const std::int64_t end = std::min(std::max(issuer.end, begin + twin_seconds), seconds_max);
  ASPEN_ASSERT(::ASN1_TIME_set(X509_getm_notAfter(twin.get()), end) != nullptr);
  ASPEN_ASSERT(::X509_set_pubkey(twin.get(), issuer.key.get()) == 1);
  ASPEN_ASSERT(::X509_set_subject_name(twin.get(), ::X509_get_subject_name(issued)) == 1);
  ASPEN_ASSERT(::X509_set_issuer_name(twin.get(), ::X509_get_subject_name(issued)) == 1);
  add_extension(twin.get(), twin.get(), NID_basic_constraints, "critical,CA:TRUE");
  add_extension(twin.get(), twin.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
  const int at = ::X509_get_ext_by_NID(issued, NID_subject_key_identifier, -1);
  if (at < 0) {
    add_extension(twin.get(), twin.get(), NID_subject_key_identifier, "hash");
  } else {
    ASPEN_ASSERT(::X509_add_ext(twin.get(), ::X509_get_ext(issued, at), -1) == 1);
  }
  return sign(twin.get(), issuer.key.get()) ? std::move(twin) : nullptr;
}

void add_leaf_extensions(X509* leaf, X509* issuer, const CertificateRequest& request) {
  add_extension(leaf, issuer, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(leaf, issuer, NID_key_usage, "critical,digitalSignature");
  const bool serves = request.usage == CertificateUsage::server_and_client;
  add_extension(leaf, issuer, NID_ext_key_usage, serves ? "serverAuth,clientAuth" : "clientAuth");
  add_extension(leaf, issuer, NID_subject_key_identifier, "hash");
  // Somebody's own CA may have none.
  if (::X509_get0_subject_key_id(issuer) == nullptr) return;
  add_extension(leaf, issuer, NID_authority_key_identifier, "keyid");
}

void take_names(X509* certificate, CertificateFacts& facts) {
  for (const auto& [kind, text] : net::tls::alternative_names(certificate)) {
    if (kind == GEN_DNS) facts.dns_names.push_back(text);
    if (kind == GEN_IPADD && !text.empty()) facts.ip_addresses.push_back(text);
  }
}

}  // namespace

Result<KeyPair> X509Authority::make_authority(const std::string& common_name,
                                              std::int64_t not_before, std::int64_t not_after) {
  const Period period{not_before, not_after};
  if (const char* wrong = wrong_with(common_name, period)) return refuse(wrong);
  const KeyPtr key = make_key();
  const CertificatePtr own = begin_certificate(common_name, period, key.get());
  if (own == nullptr) return refuse("certificate: the common name must be valid UTF-8");
  ASPEN_ASSERT(::X509_set_issuer_name(own.get(), ::X509_get_subject_name(own.get())) == 1);
  add_extension(own.get(), own.get(), NID_basic_constraints, "critical,CA:TRUE");
  add_extension(own.get(), own.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
  add_extension(own.get(), own.get(), NID_subject_key_identifier, "hash");
  ASPEN_ASSERT(sign(own.get(), key.get()));
  return pem_of(own.get(), key.get());
}

const char* X509Authority::unfit(const KeyPair& authority, const std::string& bundle,
                                 std::int64_t at) {
  const std::size_t longest =
      std::max({authority.certificate.size(), authority.key.size(), bundle.size()});
  if (longest > limits::certificate_file_bytes_max)
    return "one of its files is larger than 256 KiB";
  const Chain chain = net::tls::parse_chain(authority.certificate);
  if (chain.empty()) return "tls.crt is not a PEM certificate";
  if (::X509_check_ca(chain.front().get()) != 1) return "tls.crt is not a CA certificate";
  if (!parse_issuer(authority))
    return "tls.key is not the key of tls.crt, or is not an unencrypted PEM key";
  const bool trusted =
      std::ranges::any_of(net::tls::parse_chain(bundle), [&chain](const CertificatePtr& each) {
        return ::X509_cmp(each.get(), chain.front().get()) == 0;
      });
  ::ERR_clear_error();
  if (!trusted) return "ca.crt must contain tls.crt";
  if (end_of_chain(chain) <= at) return "its CA has expired";
  return nullptr;
}

Result<KeyPair> X509Authority::issue(const KeyPair& authority, const CertificateRequest& request) {
  const std::optional<Issuer> issuer = parse_issuer(authority);
  if (!issuer)
    return refuse("certificate: the issuer is not a CA, or the key does not match the issuer");
  X509* above = issuer->certificate.get();
  const Period period{request.not_before, std::min(request.not_after, issuer->end)};
  if (const char* wrong = wrong_with(request.common_name, period)) return refuse(wrong);
  const NamesPtr names = make_names(request);
  if (names == nullptr) return refuse("certificate: a host name or an address is malformed");
  const KeyPtr key = make_key();
  const CertificatePtr leaf = begin_certificate(request.common_name, period, key.get());
  if (leaf == nullptr) return refuse("certificate: the common name must be valid UTF-8");
  ASPEN_ASSERT(::X509_set_issuer_name(leaf.get(), ::X509_get_subject_name(above)) == 1);
  add_leaf_extensions(leaf.get(), above, request);
  if (sk_GENERAL_NAME_num(names.get()) > 0) {
    const int added = ::X509_add1_ext_i2d(leaf.get(), NID_subject_alt_name, names.get(), 0, 0);
    ASPEN_ASSERT(added == 1);
  }
  if (!sign(leaf.get(), issuer->key.get())) return refuse("certificate: the CA's key cannot sign");
  return pem_of(leaf.get(), key.get());
}

std::string X509Authority::revoke(const RevokedSerials& revoked, std::int64_t at) {
  const KeyPtr key = make_key();
  const BioPtr text(::BIO_new(::BIO_s_mem()));
  ASPEN_ASSERT(text != nullptr);
  const auto append = [&](const std::string& issuer, const std::vector<std::string>& serials) {
    const net::tls::CrlPtr list = make_crl(issuer, serials, at, at + twin_seconds);
    if (list == nullptr) return;
    ASPEN_ASSERT(::X509_CRL_sign(list.get(), key.get(), ::EVP_sha256()) > 0);
    ASPEN_ASSERT(::PEM_write_bio_X509_CRL(text.get(), list.get()) == 1);
  };
  for (const auto& [issuer, serials] : revoked) append(issuer, serials);
  // A node refuses a file without a list.
  if (BIO_pending(text.get()) == 0) {
    const CertificatePtr named = begin_certificate("aspen-operator", {at, at + 1}, key.get());
    append(encode_name(::X509_get_subject_name(named.get())), {});
  }
  return net::tls::text_of(text.get());
}

Result<CertificateFacts> X509Authority::inspect(const std::string& pem) {
  if (pem.size() > limits::certificate_file_bytes_max) {
    return fail(Code::corrupt, "certificate: longer than 256 KiB");
  }
  const Chain chain = net::tls::parse_chain(pem);
  if (chain.empty()) return fail(Code::corrupt, "certificate: missing or malformed PEM");
  X509* certificate = chain.front().get();
  CertificateFacts facts;
  const X509_NAME* subject = ::X509_get_subject_name(certificate);
  const int at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at >= 0) {
    facts.common_name = text_of(::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, at)));
  }
  take_names(certificate, facts);
  const bool serves = (::X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) != 0;
  facts.usage = serves ? CertificateUsage::server_and_client : CertificateUsage::client;
  facts.not_before = seconds_of(::X509_get0_notBefore(certificate));
  facts.not_after = end_of_chain(chain);
  facts.serial = serial_of(certificate);
  facts.issuer = encode_name(::X509_get_issuer_name(certificate));
  ::ERR_clear_error();
  return facts;
}

bool X509Authority::fits(const std::string& pem, const std::string& key,
                         const std::string& authorities) {
  const std::size_t longest = std::max({pem.size(), key.size(), authorities.size()});
  if (longest > limits::certificate_file_bytes_max) return false;
  const Chain chain = net::tls::parse_chain(pem);
  const Chain bundle = net::tls::parse_chain(authorities);
  const KeyPtr parsed = net::tls::parse_key(key);
  if (chain.empty() || bundle.empty() || parsed == nullptr) return false;
  X509* leaf = chain.front().get();
  const bool own_key = ::X509_check_private_key(leaf, parsed.get()) == 1;
  const bool issued = std::ranges::any_of(bundle, [leaf](const CertificatePtr& authority) {
    return has_issued(authority.get(), leaf);
  });
  ::ERR_clear_error();
  return own_key && issued;
}

Result<AdoptedAuthority> X509Authority::adopt(const KeyPair& issued, const std::string& above,
                                              const CertificateRequest& leaf, std::int64_t at) {
  const std::size_t longest =
      std::max({issued.certificate.size(), issued.key.size(), above.size()});
  if (longest > limits::certificate_file_bytes_max) return refuse("a file is larger than 256 KiB");
  // Those above it are in one of the files or in the other, or in both.
  Chain known = net::tls::parse_chain(issued.certificate);
  if (known.empty()) return refuse("tls.crt is not a PEM certificate");
  const std::optional<Issuer> issuer = parse_issuer(issued);
  if (!issuer) return refuse("tls.crt is not a CA certificate, or tls.key is not its key");
  std::ranges::move(net::tls::parse_chain(above), std::back_inserter(known));
  std::vector<X509*> line = line_of(issuer->certificate.get(), known);
  const CertificatePtr twin = twin_of(*issuer);
  if (twin == nullptr) return refuse("its key cannot sign");
  AdoptedAuthority adopted;
  adopted.pair = pem_of(twin.get(), issuer->key.get());
  const Result<KeyPair> trial =
      issue({adopted.pair.certificate + text_of(line.front()), adopted.pair.key}, leaf);
  if (!trial) return tl::unexpected<Error>(trial.error());
  if (has_issued(line.back(), line.back())) {
    const Chain shown = net::tls::parse_chain(trial->certificate);
    if (const char* why = rejection_of(shown.front().get(), line, at)) return refuse(why);
    if (line.size() > 1) line.pop_back();  // who accepts it has it
  }
  for (X509* const each : line) adopted.shown += text_of(each);
  ::ERR_clear_error();
  return adopted;
}

// Most authorities are a single certificate, which need not be read.
std::string X509Authority::shown_with(const std::string& authority) {
  constexpr std::string_view begin = "-----BEGIN ";
  if (authority.size() > limits::certificate_file_bytes_max) return {};
  const std::size_t first = authority.find(begin);
  const bool several =
      first != std::string::npos && authority.find(begin, first + 1) != std::string::npos;
  if (!several) return {};
  const Chain chain = net::tls::parse_chain(authority);
  const bool twins = begins_with_twins(chain);
  std::string shown;
  for (std::size_t i = 1; twins && i < chain.size(); ++i) shown += text_of(chain[i].get());
  ::ERR_clear_error();
  return shown;
}

}  // namespace aspen::adapter::x509
