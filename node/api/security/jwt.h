// JSON Web Tokens of an OpenID Connect issuer (RFC 7519), and its key set (RFC 7517). The key
// decides the algorithm's family, so `none` and HMAC with a public key are never accepted.
//
// Pure. Both decoders take hostile input.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::security {

// In front of the subject, so that an issuer cannot name a local user such as root.
inline constexpr std::string_view oidc_user_prefix = "oidc:";

struct PublicKey {
  std::string id;
  std::string family;  // of the algorithm: RS or ES
  std::string pem;
};
// Skips keys that are not for signatures, not RSA of at least 2048 bits, and not on a NIST curve.
// Possible errors: invalid_argument (no key is left).
[[nodiscard]] Result<std::vector<PublicKey>> parse_jwks(std::string_view text);

struct RoleRule {
  std::string claim;  // a name, or a JSON pointer if it begins with a slash
  std::string value;  // a final * matches any rest
  std::string role;
};
struct JwtRules {
  std::string issuer;
  std::string audience;
  std::string user_claim = "sub";
  std::vector<RoleRule> roles{};
};

inline constexpr Error unknown_key{Code::unauthenticated, "the issuer has no key for the token"};

// Possible errors: unauthenticated, among them unknown_key.
[[nodiscard]] Result<pipeline::Login> verify_jwt(std::string_view token,
                                                 const std::vector<PublicKey>& keys,
                                                 const JwtRules& rules, WallTime now);

}  // namespace aspen::security
