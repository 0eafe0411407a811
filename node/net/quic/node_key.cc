#include "node/net/quic/node_key.h"

#include <cstring>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/net/quic/gnutls.h"

namespace aspen::net::quic {

namespace {

constexpr char pem_label[] = "PRIVATE KEY";
// What RFC 8410 has before the 32 bytes of a private and of a public key.
constexpr std::string_view private_prefix(
    "\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20", 16);
constexpr std::string_view public_prefix("\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00", 12);

void wipe(std::string& secret) noexcept {
  ::gnutls_memset(secret.data(), 0, secret.size());
}

// Memory that GnuTLS has allocated.
class Allocated {
 public:
  ~Allocated() {
    if (datum_.data != nullptr) ::gnutls_memset(datum_.data, 0, datum_.size);
    ::gnutls_free(datum_.data);
  }
  Allocated() = default;
  Allocated(const Allocated&) = delete;
  Allocated& operator=(const Allocated&) = delete;
  [[nodiscard]] gnutls_datum_t* out() noexcept { return &datum_; }
  [[nodiscard]] std::string_view bytes() const noexcept { return view(datum_); }

 private:
  gnutls_datum_t datum_{};
};

PublicKey public_half_of(const std::string& private_der) {
  gnutls_privkey_t private_raw = nullptr;
  gnutls_pubkey_t public_raw = nullptr;
  ASPEN_ASSERT(::gnutls_privkey_init(&private_raw) == 0);
  const PrivateKeyPtr private_key(private_raw);
  ASPEN_ASSERT(::gnutls_pubkey_init(&public_raw) == 0);
  const PublicKeyPtr public_key(public_raw);
  const gnutls_datum_t der = datum(private_der);
  const int read =
      ::gnutls_privkey_import_x509_raw(private_raw, &der, GNUTLS_X509_FMT_DER, nullptr, 0);
  ASPEN_ASSERT(read == 0);
  const int derived = ::gnutls_pubkey_import_privkey(public_raw, private_raw, 0, 0);
  ASPEN_ASSERT(derived == 0);
  Allocated point;
  const int shown = ::gnutls_pubkey_export_ecc_raw2(public_raw, nullptr, point.out(), nullptr, 0);
  ASPEN_ASSERT(shown == 0 && point.bytes().size() == key_bytes);
  PublicKey half{};
  std::memcpy(half.data(), point.bytes().data(), half.size());
  return half;
}

}  // namespace

NodeKey::NodeKey(const Seed& seed) : seed_(seed) {
  std::string der = private_der();
  public_key_ = public_half_of(der);
  wipe(der);
}

NodeKey::~NodeKey() {
  ::gnutls_memset(seed_.data(), 0, seed_.size());
}

Result<NodeKey> NodeKey::parse(std::string_view pem) {
  Allocated der;
  const gnutls_datum_t text = datum(pem);
  const bool decoded = ::gnutls_pem_base64_decode2(pem_label, &text, der.out()) == 0;
  if (!decoded || !der.bytes().starts_with(private_prefix) ||
      der.bytes().size() != private_prefix.size() + key_bytes) {
    return fail(Code::invalid_argument, "expected an Ed25519 private key in PEM");
  }
  Seed seed;
  std::memcpy(seed.data(), der.bytes().data() + private_prefix.size(), seed.size());
  const NodeKey key(seed);
  ::gnutls_memset(seed.data(), 0, seed.size());
  return key;
}

std::string NodeKey::pem() const {
  std::string der = private_der();
  const gnutls_datum_t bytes = datum(der);
  Allocated text;
  const int encoded = ::gnutls_pem_base64_encode2(pem_label, &bytes, text.out());
  ASPEN_ASSERT(encoded == 0);
  wipe(der);
  return std::string(text.bytes());
}

std::string NodeKey::private_der() const {
  std::string der(private_prefix);
  der.append(reinterpret_cast<const char*>(seed_.data()), seed_.size());
  return der;
}

std::string NodeKey::public_der() const {
  std::string der(public_prefix);
  der.append(reinterpret_cast<const char*>(public_key_.data()), public_key_.size());
  return der;
}

Digest NodeKey::derive(std::string_view use) const {
  Digest secret{};
  const int made = ::gnutls_hmac_fast(GNUTLS_MAC_SHA256, seed_.data(), seed_.size(), use.data(),
                                      use.size(), secret.data());
  ASPEN_ASSERT(made == 0);
  return secret;
}

std::string to_hex(const PublicKey& key) {
  return hex_digits(key);
}

Result<PublicKey> parse_public_key(std::string_view hex) {
  PublicKey key{};
  bool good = hex.size() == 2 * key.size();
  for (std::size_t i = 0; good && i < key.size(); ++i) {
    const auto byte = parse_number<std::uint8_t>(hex.substr(2 * i, 2), 16);
    good = byte.has_value();
    key[i] = byte.value_or(0);
  }
  if (!good) return fail(Code::invalid_argument, "expected a public key of 64 hex digits");
  return key;
}

Result<PublicKey> public_key_of_der(std::string_view der) {
  if (!der.starts_with(public_prefix) || der.size() != public_prefix.size() + key_bytes) {
    return fail(Code::invalid_argument, "expected an Ed25519 public key");
  }
  PublicKey key{};
  std::memcpy(key.data(), der.data() + public_prefix.size(), key.size());
  return key;
}

}  // namespace aspen::net::quic
