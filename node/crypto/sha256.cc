// The EVP interface allocates its context, so a Sha256 built on it would not be a plain value.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "node/crypto/sha256.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::crypto {

Sha256::Sha256() noexcept {
  static_assert(sizeof(SHA256_CTX) <= sizeof(context_) && alignof(SHA256_CTX) <= alignof(Sha256));
  ::SHA256_Init(reinterpret_cast<SHA256_CTX*>(context_.data()));
}

void Sha256::update(std::string_view part) noexcept {
  ::SHA256_Update(reinterpret_cast<SHA256_CTX*>(context_.data()), part.data(), part.size());
}

Digest Sha256::finish() noexcept {
  Digest digest{};
  const int done = ::SHA256_Final(digest.data(), reinterpret_cast<SHA256_CTX*>(context_.data()));
  ASPEN_ASSERT(done == 1);
  return digest;
}

Digest sha256(std::string_view text) noexcept {
  Sha256 sum;
  sum.update(text);
  return sum.finish();
}

Digest hmac_sha256(std::string_view key, std::string_view text) noexcept {
  Digest digest{};
  unsigned size_bytes = 0;
  // An empty key is legal for HMAC, a null pointer is not.
  const unsigned char* done = ::HMAC(
      ::EVP_sha256(), key.empty() ? "" : key.data(), static_cast<int>(key.size()),
      reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size_bytes);
  ASPEN_ASSERT(done != nullptr && size_bytes == digest.size());
  return digest;
}

bool equal(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && ::CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string to_hex(const Digest& digest) {
  return hex_digits(digest);
}

}  // namespace aspen::crypto
