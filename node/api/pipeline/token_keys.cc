#include "node/api/pipeline/token_keys.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <span>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/crypto/sha256.h"

namespace aspen::pipeline {
namespace {

constexpr std::uint8_t secrets_format = 1;
constexpr std::size_t secret_time_bytes = 8;
constexpr std::size_t secret_bytes = secret_time_bytes + 32;

std::string derive_key(std::string_view secret, std::string_view policy_key) {
  return std::string(crypto::view(crypto::hmac_sha256(secret, policy_key)));
}

}  // namespace

void TokenKeys::add_new_secret(WallTime now, Entropy& entropy) {
  std::string secret(secret_bytes, '\0');
  entropy.fill(std::as_writable_bytes(std::span(secret)));
  for (std::size_t i = 0; i < secret_time_bytes; ++i) {
    secret[i] = static_cast<char>(now.ns >> (8 * (secret_time_bytes - 1 - i)));
  }
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(secrets_.size() < secrets_max);
  secrets_.insert(std::move(secret));
}

std::string TokenKeys::encode() const {
  std::string all;
  const std::lock_guard lock(mutex_);
  for (const std::string& secret : secrets_) all += secret;
  return Writer().u8(secrets_format).bytes(all).u64(checksum64(all)).take();
}

Result<bool> TokenKeys::merge(std::string_view encoded) {
  Reader in(encoded);
  const std::uint8_t format = in.u8();
  if (format > secrets_format) return fail(Code::unsupported, "a newer format", format);
  const std::string_view all = in.bytes();
  const bool intact = in.u64() == checksum64(all) && in.done() && format == secrets_format;
  if (!intact || all.empty() || all.size() % secret_bytes != 0) {
    return fail(Code::corrupt, "malformed token secrets");
  }
  const std::lock_guard lock(mutex_);
  const std::set<std::string> before = secrets_;
  for (std::size_t at = 0; at < all.size(); at += secret_bytes) {
    secrets_.emplace(all.substr(at, secret_bytes));
    if (secrets_.size() > secrets_max) secrets_.erase(std::prev(secrets_.end()));
  }
  return secrets_ != before;
}

void TokenKeys::set_policy_key_signs(bool signs) {
  const std::lock_guard lock(mutex_);
  policy_key_signs_ = signs;
}

bool TokenKeys::policy_key_signs() const {
  const std::lock_guard lock(mutex_);
  return policy_key_signs_;
}

std::string TokenKeys::signing_key(std::string_view policy_key) const {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(!secrets_.empty());
  return policy_key_signs_ ? std::string(policy_key) : derive_key(*secrets_.begin(), policy_key);
}

bool TokenKeys::verifies(const ParsedToken& token, std::string_view policy_key) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(secrets_, [&](const std::string& secret) {
    return token.is_signed_by(derive_key(secret, policy_key));
  });
}

}  // namespace aspen::pipeline
