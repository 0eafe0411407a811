// etcd's --auth-token=jwt: whoever holds the key can sign a token for any user, with the claims
// `username`, `revision` (the auth revision) and `exp`. The option fixes the algorithm.
//
// Owner: the assembly. Thread: any. A token is hostile input; its check takes one signature, on the
// caller's thread.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>

#include "node/api/pipeline/security.h"
#include "node/api/security/jwt.h"

namespace aspen::security {

struct EtcdJwt {
  JwtKey key{};
  Duration ttl = std::chrono::minutes(5);  // of the tokens that logins with a password get
  bool verify_only = false;                // without a private key, etcd refuses such logins
};

// "jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=10m". Blocks on the files. The error says
// what is wrong and what is accepted.
[[nodiscard]] tl::expected<EtcdJwt, std::string> parse_etcd_jwt(std::string_view option);

// Possible errors: unauthenticated.
[[nodiscard]] Result<pipeline::Login> verify_etcd_jwt(std::string_view token, const EtcdJwt& key,
                                                      WallTime now);

class EtcdJwtProvider final : public pipeline::IdentityProvider {
 public:
  // `next` judges the tokens that this one refuses, and may be null. It and the clock outlive this.
  EtcdJwtProvider(EtcdJwt key, const Clock& clock, pipeline::IdentityProvider* next)
      : key_(std::move(key)), clock_(clock), next_(next) {}

  void verify(std::string token, std::function<void(Result<pipeline::Login>&&)> done) override;
  [[nodiscard]] const EtcdJwt& key() const noexcept { return key_; }

 private:
  const EtcdJwt key_;
  const Clock& clock_;
  pipeline::IdentityProvider* const next_;
};

}  // namespace aspen::security
