#include "node/backup/age/primitives.h"

#include <openssl/evp.h>

#include <algorithm>
#include <memory>

#include "node/base/assert.h"
#include "node/crypto/sha256.h"

namespace aspen::backup::age {
namespace {

struct Free {
  void operator()(EVP_PKEY* key) const noexcept { ::EVP_PKEY_free(key); }
  void operator()(EVP_PKEY_CTX* context) const noexcept { ::EVP_PKEY_CTX_free(context); }
  void operator()(EVP_CIPHER_CTX* context) const noexcept { ::EVP_CIPHER_CTX_free(context); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

const std::uint8_t* raw(std::string_view text) noexcept {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}
std::uint8_t* raw(char* text) noexcept {
  return reinterpret_cast<std::uint8_t*>(text);
}

Owned<EVP_PKEY> secret_key(const Key& key) {
  Owned<EVP_PKEY> made(
      ::EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, key.data(), key.size()));
  ASPEN_ASSERT(made != nullptr);  // any 32 bytes are one
  return made;
}

Owned<EVP_CIPHER_CTX> cipher(const Key& key, const Nonce& nonce, bool encrypts) {
  Owned<EVP_CIPHER_CTX> context(::EVP_CIPHER_CTX_new());
  const int begun = ::EVP_CipherInit_ex(context.get(), ::EVP_chacha20_poly1305(), nullptr,
                                        key.data(), nonce.data(), encrypts ? 1 : 0);
  ASPEN_ASSERT(begun == 1);
  return context;
}

}  // namespace

std::string_view view(const Key& key) noexcept {
  return {reinterpret_cast<const char*>(key.data()), key.size()};
}

Key key_of(std::string_view bytes) noexcept {
  ASPEN_ASSERT(bytes.size() == key_bytes);
  Key key;
  std::copy_n(raw(bytes), key.size(), key.begin());
  return key;
}

Key public_key_of(const Key& secret) {
  Key key;
  std::size_t size = key.size();
  const int done = ::EVP_PKEY_get_raw_public_key(secret_key(secret).get(), key.data(), &size);
  ASPEN_ASSERT(done == 1 && size == key.size());
  return key;
}

std::optional<Key> agree(const Key& secret, const Key& other) {
  const Owned<EVP_PKEY> own = secret_key(secret);
  const Owned<EVP_PKEY> peer(
      ::EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, other.data(), other.size()));
  const Owned<EVP_PKEY_CTX> context(::EVP_PKEY_CTX_new(own.get(), nullptr));
  ASPEN_ASSERT(peer != nullptr && context != nullptr);
  Key shared;
  std::size_t size = shared.size();
  const bool agreed = ::EVP_PKEY_derive_init(context.get()) == 1 &&
                      ::EVP_PKEY_derive_set_peer(context.get(), peer.get()) == 1 &&
                      ::EVP_PKEY_derive(context.get(), shared.data(), &size) == 1;
  if (!agreed) return std::nullopt;
  ASPEN_ASSERT(size == shared.size());
  return shared;
}

// HKDF (RFC 5869) for a single block.
Key derive(std::string_view secret, std::string_view salt, std::string_view info) {
  const Key zeros{};
  const Key extracted = crypto::hmac_sha256(salt.empty() ? view(zeros) : salt, secret);
  std::string block(info);
  block += '\x01';
  return crypto::hmac_sha256(view(extracted), block);
}

void seal(const Key& key, const Nonce& nonce, std::string_view text, std::string& out) {
  const Owned<EVP_CIPHER_CTX> context = cipher(key, nonce, true);
  const std::size_t before = out.size();
  out.resize(before + text.size() + tag_bytes);
  char* const space = out.data() + before;
  int written = 0;
  int rest = 0;
  const bool done = ::EVP_EncryptUpdate(context.get(), raw(space), &written, raw(text),
                                        static_cast<int>(text.size())) == 1 &&
                    ::EVP_EncryptFinal_ex(context.get(), raw(space + written), &rest) == 1 &&
                    ::EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes,
                                          space + text.size()) == 1;
  ASPEN_ASSERT(done && static_cast<std::size_t>(written) == text.size() && rest == 0);
}

std::optional<std::string> unseal(const Key& key, const Nonce& nonce, std::string_view sealed) {
  if (sealed.size() < tag_bytes) return std::nullopt;
  const Owned<EVP_CIPHER_CTX> context = cipher(key, nonce, false);
  std::string text(sealed.size() - tag_bytes, '\0');
  std::string tag(sealed.substr(text.size()));
  int written = 0;
  int rest = 0;
  const bool sound =
      ::EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes, tag.data()) == 1 &&
      ::EVP_DecryptUpdate(context.get(), raw(text.data()), &written, raw(sealed),
                          static_cast<int>(text.size())) == 1 &&
      ::EVP_DecryptFinal_ex(context.get(), raw(text.data() + written), &rest) == 1;
  if (!sound) return std::nullopt;
  ASPEN_ASSERT(static_cast<std::size_t>(written) == text.size() && rest == 0);
  return text;
}

}  // namespace aspen::backup::age
