// The tokens that a login with a password returns. A token names the user and the revision of the
// password, and is signed with a key that all members have (token_keys.h). So each can verify it
// without a record of the login, and only a new password or the user's deletion withdraws it.
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/time.h"

namespace aspen::pipeline {

struct TokenClaims {
  std::string user;
  std::uint64_t password_revision = 0;
  std::uint64_t policy_version = 0;  // a member that has an older one must catch up first
  WallTime expires{};
};

[[nodiscard]] std::string sign_token(const TokenClaims& claims, std::string_view key);

struct ParsedToken {
  TokenClaims claims;  // not verified
  std::string signed_part;
  std::string signature;

  [[nodiscard]] bool is_signed_by(std::string_view key) const;
};
// Nothing if it is not a token of this kind.
[[nodiscard]] std::optional<ParsedToken> parse_token(std::string_view token);

// By its shape alone.
[[nodiscard]] bool is_jwt(std::string_view token) noexcept;

}  // namespace aspen::pipeline
