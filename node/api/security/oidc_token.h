// The key set of an OpenID Connect issuer (RFC 7517), and the user and roles that its tokens name.
//
// Pure. Both decoders take hostile input.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/api/security/jwt.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::security {

// In front of the subject, so that an issuer cannot name a local user such as root.
inline constexpr std::string_view oidc_user_prefix = "oidc:";

// Keeps the signing keys that are RSA of at least 2048 bits, on a NIST curve, or Ed25519. There may
// be none. Possible errors: invalid_argument (not a key set).
[[nodiscard]] Result<std::vector<JwtKey>> parse_jwks(std::string_view text);

struct RoleRule {
  std::string claim;  // a name, or a JSON pointer if it begins with a slash
  std::string value;  // a final * matches any rest of a string
  std::string role;
};
struct JwtRules {
  std::string issuer;
  std::string audience;
  std::string user_claim = "sub";
  std::vector<RoleRule> roles{};
};

// Possible errors: unauthenticated, among them unknown_key.
[[nodiscard]] Result<pipeline::Login> verify_oidc_token(std::string_view token,
                                                        const std::vector<JwtKey>& keys,
                                                        const JwtRules& rules, WallTime now);

}  // namespace aspen::security
