#include "node/api/pipeline/token.h"

#include <algorithm>

#include "node/base/base64.h"
#include "node/base/bytes.h"
#include "node/base/limits.h"
#include "node/crypto/sha256.h"

namespace aspen::pipeline {
namespace {

constexpr std::string_view token_prefix = "aspen1.";

}  // namespace

std::string sign_token(const TokenClaims& claims, std::string_view key) {
  Writer out;
  out.bytes(claims.user).varint(claims.password_revision).varint(claims.policy_version);
  out.u64(static_cast<std::uint64_t>(claims.expires.ns));
  const crypto::Digest signature = crypto::hmac_sha256(key, out.view());
  return std::string(token_prefix) + encode_base64(out.raw(crypto::view(signature)).view());
}

std::optional<ParsedToken> parse_token(std::string_view token) {
  if (!token.starts_with(token_prefix) || token.size() > limits::token_bytes_max) {
    return std::nullopt;
  }
  const std::optional<std::string> bytes = decode_base64(token.substr(token_prefix.size()));
  if (!bytes) return std::nullopt;
  Reader in(*bytes);
  ParsedToken parsed;
  parsed.claims = {std::string(in.bytes()), in.varint(), in.varint(),
                   WallTime{static_cast<std::int64_t>(in.u64())}};
  const bool whole = in.ok() && in.left() == sizeof(crypto::Digest);
  if (!whole || parsed.claims.password_revision == 0) return std::nullopt;
  parsed.signed_part = bytes->substr(0, bytes->size() - in.left());
  parsed.signature = in.rest();
  return parsed;
}

bool ParsedToken::is_signed_by(std::string_view key) const {
  return !key.empty() &&
         crypto::equal(crypto::view(crypto::hmac_sha256(key, signed_part)), signature);
}

bool is_jwt(std::string_view token) noexcept {
  return token.size() <= limits::token_bytes_max && std::ranges::count(token, '.') == 2;
}

}  // namespace aspen::pipeline
