#include "node/net/quic/credentials.h"

#include <openssl/x509.h>

#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/net/tls/tls_context.h"
#include "node/net/tls/tls_stream.h"

namespace aspen::net::quic {

namespace {

#define ASPEN_QUIC_PRIORITIES                                                          \
  "%DISABLE_TLS13_COMPAT_MODE:NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:" \
  "+AES-256-GCM:+CHACHA20-POLY1305:-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1"
constexpr const char* certificate_priorities = ASPEN_QUIC_PRIORITIES;
constexpr const char* key_priorities = ASPEN_QUIC_PRIORITIES
    ":-SIGN-ALL:+SIGN-EdDSA-Ed25519:-CTYPE-ALL:+CTYPE-CLI-RAWPK:+CTYPE-SRV-RAWPK";
#undef ASPEN_QUIC_PRIORITIES

constexpr std::uint8_t alert_bad_certificate = 42;

class KeyIdentity final : public StreamIdentity {
 public:
  KeyIdentity(const PublicKey& key, std::string binding)
      : key_(key), binding_(std::move(binding)) {}
  [[nodiscard]] const std::string& binding() const override { return binding_; }
  // A key contradicts no name. The proof over the binding says whose it is.
  [[nodiscard]] bool names(std::string_view) const override { return true; }
  [[nodiscard]] std::string describe() const override { return "the key " + to_hex(key_); }

 private:
  PublicKey key_;
  std::string binding_;
};

tl::unexpected<Refused> refuse(const Error& error, std::uint8_t alert = alert_bad_certificate) {
  ASPEN_ASSERT(error.code == Code::unauthenticated);
  return tl::unexpected(Refused{error, alert});
}

// In DER, the other side's own certificate or key first.
std::vector<std::string_view> presented_in(gnutls_session_t session) {
  unsigned int count = 0;
  const gnutls_datum_t* chain = ::gnutls_certificate_get_peers(session, &count);
  std::vector<std::string_view> ders;
  for (unsigned int i = 0; chain != nullptr && i < count; ++i) ders.push_back(view(chain[i]));
  return ders;
}

tl::expected<Shown, Refused> judge_key(std::string_view der,
                                       const std::optional<PublicKey>& expected) {
  const Result<PublicKey> key = public_key_of_der(der);
  if (!key) {
    return refuse({Code::unauthenticated, "quic: peer rejected: its key is not Ed25519"});
  }
  if (expected.has_value() && *key != *expected) {
    return refuse({Code::unauthenticated,
                   "quic: peer rejected: its key does not match the key in its address"});
  }
  return Shown(*key);
}

}  // namespace

Credentials::Credentials() {
  gnutls_certificate_credentials_t raw = nullptr;
  const int allocated = ::gnutls_certificate_allocate_credentials(&raw);
  ASPEN_ASSERT(allocated == 0);
  own_.reset(raw);
}

std::shared_ptr<const Credentials> Credentials::of_key(const NodeKey& key) {
  const std::shared_ptr<Credentials> credentials(new Credentials());
  const std::string public_der = key.public_der();
  std::string private_der = key.private_der();
  const gnutls_datum_t shown = datum(public_der);
  const gnutls_datum_t secret = datum(private_der);
  const int set = ::gnutls_certificate_set_rawpk_key_mem(
      credentials->own_.get(), &shown, &secret, GNUTLS_X509_FMT_DER, nullptr, 0, nullptr, 0, 0);
  ASPEN_ASSERT(set >= 0);
  ::gnutls_memset(private_der.data(), 0, private_der.size());
  return credentials;
}

Result<std::shared_ptr<const Credentials>> Credentials::of_certificates(
    const Certificates& certificates) {
  if (certificates.policy.unverified) {
    return fail(Code::invalid_argument,
                "quic: certificates must be verified: use node keys instead");
  }
  Result<std::unique_ptr<tls::ChainCheck>> check = tls::ChainCheck::create(certificates);
  if (!check) return tl::unexpected(check.error());
  const std::shared_ptr<Credentials> credentials(new Credentials());
  credentials->check_ = std::move(*check);
  const gnutls_datum_t chain = datum(certificates.chain);
  const gnutls_datum_t key = datum(certificates.key);
  const int set = ::gnutls_certificate_set_x509_key_mem2(credentials->own_.get(), &chain, &key,
                                                         GNUTLS_X509_FMT_PEM, nullptr, 0);
  if (set >= 0) return credentials;
  return fail(Code::invalid_argument,
              "quic: unsupported certificate or key: expected RSA, EC P-256, EC P-384 "
              "or Ed25519",
              static_cast<std::uint64_t>(-std::int64_t{set}));
}

SessionPtr Credentials::make_session(Role role) const {
  unsigned int flags = GNUTLS_NO_END_OF_EARLY_DATA;
  flags |= role == Role::accepts ? GNUTLS_SERVER | GNUTLS_NO_AUTO_SEND_TICKET : GNUTLS_CLIENT;
  if (check_ == nullptr) flags |= GNUTLS_ENABLE_RAWPK;
  gnutls_session_t raw = nullptr;
  const int made = ::gnutls_init(&raw, flags);
  ASPEN_ASSERT(made == 0);
  SessionPtr session(raw);
  const char* priorities = check_ == nullptr ? key_priorities : certificate_priorities;
  const int accepted = ::gnutls_priority_set_direct(raw, priorities, nullptr);
  ASPEN_ASSERT(accepted == 0);
  const int given = ::gnutls_credentials_set(raw, GNUTLS_CRD_CERTIFICATE, own_.get());
  ASPEN_ASSERT(given == 0);
  // As for links over TCP, so that no other server of the same CA can be taken for a node.
  const gnutls_datum_t protocol = datum(tls::link_protocol);
  const int named = ::gnutls_alpn_set_protocols(raw, &protocol, 1, GNUTLS_ALPN_MANDATORY);
  ASPEN_ASSERT(named == 0);
  if (role == Role::accepts) ::gnutls_certificate_server_set_request(raw, GNUTLS_CERT_REQUIRE);
  return session;
}

tl::expected<Shown, Refused> Credentials::judge(gnutls_session_t session,
                                                const Expected& expected) const {
  const std::vector<std::string_view> ders = presented_in(session);
  if (ders.empty()) {
    return refuse({Code::unauthenticated, "quic: peer rejected: it sent no key or certificate"});
  }
  if (check_ == nullptr) return judge_key(ders[0], expected.key);
  if (expected.key.has_value()) {
    return refuse(
        {Code::unauthenticated, "quic: the address names a key, but this node uses certificates"});
  }
  using ShownBy = tls::ChainCheck::ShownBy;
  Result<tls::CertificatePtr> certificate =
      check_->judge(ders, expected.own == Role::accepts ? ShownBy::client : ShownBy::server);
  if (certificate) return Shown(std::move(*certificate));
  const Error& why = certificate.error();
  return refuse(why, tls::alert_for(static_cast<long>(why.detail)));
}

bool Credentials::revokes(gnutls_session_t session) const {
  return check_ != nullptr && check_->revokes(presented_in(session));
}

std::unique_ptr<StreamIdentity> make_identity(const Shown& shown, std::string binding) {
  if (const auto* key = std::get_if<PublicKey>(&shown)) {
    return std::make_unique<KeyIdentity>(*key, std::move(binding));
  }
  X509* certificate = std::get<tls::CertificatePtr>(shown).get();
  ASPEN_ASSERT(certificate != nullptr);
  ::X509_up_ref(certificate);
  return std::make_unique<tls::CertifiedIdentity>(tls::CertificatePtr(certificate),
                                                  std::move(binding));
}

}  // namespace aspen::net::quic
