#include "node/api/security/oidc_token.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/base/limits.h"
#include "node/platform/json/json_text.h"

namespace aspen::security {
namespace {

using Json = nlohmann::json;

constexpr double issuer_clock_skew_s = 60;
constexpr int rsa_bits_min = 2048;

template <class T, void (*Free)(T*)>
using Owned = std::unique_ptr<T, decltype([](T* each) { Free(each); })>;

tl::unexpected<Error> rejected(const char* why) {
  return fail(Code::unauthenticated, why);
}

// Null if OpenSSL refuses the parameters, or the key is too short.
std::shared_ptr<EVP_PKEY> make_key(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, ::OSSL_PARAM_free> parameters(::OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, ::EVP_PKEY_CTX_free> context(
      ::EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  const bool ok =
      ::EVP_PKEY_fromdata_init(context.get()) == 1 &&
      ::EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  const std::shared_ptr<EVP_PKEY> key(made, ::EVP_PKEY_free);
  ::ERR_clear_error();
  const bool weak =
      ok && ::EVP_PKEY_is_a(made, "RSA") == 1 && ::EVP_PKEY_get_bits(made) < rsa_bits_min;
  return ok && !weak ? key : nullptr;
}

std::shared_ptr<EVP_PKEY> key_of(const Json& jwk) {
  const std::string type = text_at(jwk, "kty");
  if (const std::string use = text_at(jwk, "use"); !use.empty() && use != "sig") return nullptr;
  const Owned<OSSL_PARAM_BLD, ::OSSL_PARAM_BLD_free> builder(::OSSL_PARAM_BLD_new());
  if (type == "RSA") {
    const auto number = [&jwk](const char* name) {
      const std::string bytes = from_base64url(text_at(jwk, name));
      return ::BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                         static_cast<int>(bytes.size()), nullptr);
    };
    const Owned<BIGNUM, ::BN_free> modulus(number("n"));
    const Owned<BIGNUM, ::BN_free> exponent(number("e"));
    ::OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    ::OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    return make_key("RSA", builder.get());
  }
  const std::string curve = text_at(jwk, "crv");
  std::string point = from_base64url(text_at(jwk, "x"));
  if (type == "EC" && curve.starts_with("P-")) {
    point = '\x04' + point + from_base64url(text_at(jwk, "y"));
    ::OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  } else if (type != "OKP" || curve != "Ed25519") {
    return nullptr;
  }
  ::OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                     point.size());
  return make_key(type == "EC" ? "EC" : "ED25519", builder.get());
}

// A claim is a value or a list of values.
template <class Predicate>
bool any_value(const Json* claim, Predicate matches) {
  if (claim == nullptr) return false;
  return claim->is_array() ? std::any_of(claim->begin(), claim->end(), matches) : matches(*claim);
}

// A wildcard matches only strings, or `admin=*` would match `"admin": false`.
bool matches_pattern(std::string_view pattern, const Json& value) {
  if (value.is_boolean()) return pattern == (value.get<bool>() ? "true" : "false");
  if (value.is_number_unsigned()) return pattern == std::to_string(value.get<std::uint64_t>());
  if (value.is_number_integer()) return pattern == std::to_string(value.get<std::int64_t>());
  if (!value.is_string()) return false;
  const auto& text = value.get_ref<const std::string&>();
  return pattern.ends_with('*') ? text.starts_with(pattern.substr(0, pattern.size() - 1))
                                : text == pattern;
}

const Json* claim_at(const Json& claims, const std::string& name) {
  if (!name.starts_with('/')) return claims.contains(name) ? &claims.at(name) : nullptr;
  try {
    return &claims.at(Json::json_pointer(name));
  } catch (const Json::exception&) {
    return nullptr;
  }
}

Result<void> check_claims(const Json& claims, const JwtRules& rules) {
  if (text_at(claims, "iss") != rules.issuer) return rejected("the token is of another issuer");
  const auto ours = [&rules](const Json& each) { return each == rules.audience; };
  if (!any_value(claim_at(claims, "aud"), ours))
    return rejected("the token is for another audience");
  if (!claims.contains("exp")) return rejected("the token has no expiry time");
  const Json* verified = claim_at(claims, "email_verified");
  if (rules.user_claim == "email" && verified != nullptr && *verified != true) {
    return rejected("the token's email address is not verified");
  }
  return {};
}

Result<pipeline::Login> login_of(const Json& claims, const JwtRules& rules) {
  const Json* user = claim_at(claims, rules.user_claim);
  auth::Caller caller{false, std::string(oidc_user_prefix)};
  if (user != nullptr && user->is_string()) caller.name += user->get_ref<const std::string&>();
  if (caller.name == oidc_user_prefix || caller.name.size() > limits::auth_name_bytes_max) {
    return rejected("the token's user claim is missing or too long");
  }
  for (const RoleRule& rule : rules.roles) {
    const auto matches = std::bind_front(matches_pattern, std::string_view(rule.value));
    if (any_value(claim_at(claims, rule.claim), matches)) caller.roles.push_back(rule.role);
  }
  return pipeline::Login{std::make_shared<const auth::Caller>(std::move(caller))};
}

}  // namespace

Result<std::vector<JwtKey>> parse_jwks(std::string_view text) {
  const Json set = platform::parse_json(text);
  const auto list = set.find("keys");
  // Issuers that are written in Go encode an empty list as null.
  if (list == set.end() || !(list->is_array() || list->is_null())) {
    return fail(Code::invalid_argument, "not a JWKS: expected a JSON object with a list `keys`");
  }
  std::vector<JwtKey> keys;
  for (const Json& jwk : *list) {
    JwtKey key{text_at(jwk, "alg"), key_of(jwk), text_at(jwk, "kid")};
    if (key.public_key != nullptr) keys.push_back(std::move(key));
  }
  return keys;
}

Result<pipeline::Login> verify_oidc_token(std::string_view token, const std::vector<JwtKey>& keys,
                                          const JwtRules& rules, WallTime now) {
  const auto read = [&rules](const Json& claims) {
    return check_claims(claims, rules).and_then([&] { return login_of(claims, rules); });
  };
  return verify_jwt(token, keys, {now, issuer_clock_skew_s, read});
}

}  // namespace aspen::security
