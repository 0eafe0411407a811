// The verifier of JSON Web Tokens (RFC 7519), for OIDC and for etcd's --auth-token=jwt. A token's
// algorithm must fit the key (RFC 8725, 3.1), so `none` and HMAC with a public key never pass.
//
// Pure. A token is hostile input.
#pragma once

#include <openssl/types.h>

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "node/api/pipeline/request_context.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::security {

struct JwtKey {
  std::string algorithm{};  // empty: any that fits the key's type and curve
  std::shared_ptr<EVP_PKEY> public_key{};
  std::optional<std::string> id{};  // without one, a token's `kid` is ignored
  std::string secret{};             // for HMAC, instead of a public key

  [[nodiscard]] bool verifies(std::string_view algorithm_name) const;
};

[[nodiscard]] bool is_jwt_algorithm(std::string_view name);

inline constexpr Error unknown_key{Code::unauthenticated,
                                   "the token was not signed with a known key"};

struct JwtClaims {
  WallTime now;
  double clock_skew_s = 0;  // allowed for `nbf` only
  // Checks the claims other than `exp` and `nbf`. It runs before the signature is verified.
  std::function<Result<pipeline::Login>(const nlohmann::json&)> read;
};

// Possible errors: unauthenticated, among them unknown_key.
[[nodiscard]] Result<pipeline::Login> verify_jwt(std::string_view token,
                                                 std::span<const JwtKey> keys,
                                                 const JwtClaims& expected);

// Both are empty for a missing or malformed value.
[[nodiscard]] std::string text_at(const nlohmann::json& object, const char* name);
[[nodiscard]] std::string from_base64url(std::string_view text);

}  // namespace aspen::security
