#include "node/api/security/jwt.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>

#include <algorithm>
#include <cstdint>
#include <jwt/jwt.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "node/api/pipeline/token.h"
#include "node/base/base64.h"
#include "node/base/limits.h"

namespace aspen::security {
namespace {

using Json = nlohmann::json;

constexpr double clock_skew_s = 60;  // allowed for `nbf` only
constexpr double seconds_max = 9e9;  // fits WallTime
constexpr int rsa_bits_min = 2048;

template <class T, void (*Free)(T*)>
using Owned = std::unique_ptr<T, decltype([](T* each) { Free(each); })>;

tl::unexpected<Error> rejected(const char* why) {
  return fail(Code::unauthenticated, why);
}

// Empty unless it is a string.
std::string text_at(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::string from_base64url(std::string_view text) {
  return decode_base64(text, Base64Syntax::lenient).value_or("");
}

// Empty if OpenSSL refuses the parameters, or the key is too short.
std::string pem_of(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, ::OSSL_PARAM_free> parameters(::OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, ::EVP_PKEY_CTX_free> context(
      ::EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  const bool ok =
      ::EVP_PKEY_fromdata_init(context.get()) == 1 &&
      ::EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  const Owned<EVP_PKEY, ::EVP_PKEY_free> key(made);
  const Owned<BIO, ::BIO_free_all> out(::BIO_new(::BIO_s_mem()));
  const bool weak =
      ok && ::EVP_PKEY_is_a(made, "RSA") == 1 && ::EVP_PKEY_get_bits(made) < rsa_bits_min;
  if (!ok || weak || ::PEM_write_bio_PUBKEY(out.get(), made) != 1) return {};
  std::string pem(::BIO_ctrl_pending(out.get()), '\0');
  ::BIO_read(out.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

std::optional<PublicKey> key_of(const Json& jwk) {
  const std::string type = text_at(jwk, "kty");
  if (const std::string use = text_at(jwk, "use"); !use.empty() && use != "sig")
    return std::nullopt;
  const Owned<OSSL_PARAM_BLD, ::OSSL_PARAM_BLD_free> builder(::OSSL_PARAM_BLD_new());
  PublicKey key{text_at(jwk, "kid"), type == "RSA" ? "RS" : "ES", {}};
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
    key.pem = pem_of("RSA", builder.get());
  } else if (const std::string curve = text_at(jwk, "crv");
             type == "EC" && curve.starts_with("P-")) {
    const std::string point =
        '\x04' + from_base64url(text_at(jwk, "x")) + from_base64url(text_at(jwk, "y"));
    ::OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    ::OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size());
    key.pem = pem_of("EC", builder.get());
  }
  ::ERR_clear_error();
  return key.pem.empty() ? std::nullopt : std::optional(std::move(key));
}

std::optional<jwt::algorithm> algorithm_of(std::string_view name) {
  using enum jwt::algorithm;
  for (const jwt::algorithm each : {RS256, RS384, RS512, ES256, ES384, ES512}) {
    if (name == jwt::alg_to_str(each).data()) return each;
  }
  return std::nullopt;
}

Result<void> check_signature(std::string_view token, const Json& header,
                             const std::vector<PublicKey>& keys) {
  const std::string name = text_at(header, "alg");
  const std::optional<jwt::algorithm> algorithm = algorithm_of(name);
  if (!algorithm || header.contains("crit")) {
    return rejected("the token is not signed with RS256, RS384, RS512, ES256, ES384 or ES512");
  }
  const std::string id = text_at(header, "kid");
  const std::string content(token.substr(0, token.rfind('.')));
  const std::string signature(token.substr(content.size() + 1));
  if (from_base64url(signature).empty()) return rejected("the token has no signature");
  bool tried = false;
  for (const PublicKey& key : keys) {
    if (!name.starts_with(key.family) || (!id.empty() && id != key.id)) continue;
    const auto [valid, error] =
        jwt::jwt_signature(key.pem).verify(jwt::jwt_header(*algorithm), content, signature);
    ::ERR_clear_error();
    if (valid && !error) return {};
    tried = !id.empty();
  }
  return tried ? rejected("the token's signature is wrong") : tl::unexpected(unknown_key);
}

// A claim is a string or a list of strings.
template <class Predicate>
bool any_value(const Json* claim, Predicate matches) {
  const auto is_match = [&matches](const Json& each) {
    return each.is_string() && matches(each.get_ref<const std::string&>());
  };
  if (claim == nullptr) return false;
  return claim->is_array() ? std::any_of(claim->begin(), claim->end(), is_match) : is_match(*claim);
}

const Json* claim_at(const Json& claims, const std::string& name) {
  if (!name.starts_with('/')) return claims.contains(name) ? &claims.at(name) : nullptr;
  try {
    return &claims.at(Json::json_pointer(name));
  } catch (const Json::exception&) {
    return nullptr;
  }
}

// Returns when the token expires.
Result<WallTime> check_claims(const Json& claims, const JwtRules& rules, WallTime now) {
  if (text_at(claims, "iss") != rules.issuer) return rejected("the token is of another issuer");
  const auto ours = [&rules](const std::string& each) { return each == rules.audience; };
  if (!any_value(claim_at(claims, "aud"), ours))
    return rejected("the token is for another audience");
  const double now_s = static_cast<double>(now.ns) / 1e9;
  const Json* expiry = claim_at(claims, "exp");
  if (expiry == nullptr || !expiry->is_number()) return rejected("the token has no expiry time");
  if (expiry->get<double>() <= now_s) return rejected("the token has expired");
  const Json* start = claim_at(claims, "nbf");
  if (start != nullptr && (!start->is_number() || start->get<double>() > now_s + clock_skew_s)) {
    return rejected("the token is not valid yet");
  }
  const Json* verified = claim_at(claims, "email_verified");
  if (rules.user_claim == "email" && verified != nullptr && *verified != true) {
    return rejected("the token's email address is not verified");
  }
  return WallTime{static_cast<std::int64_t>(std::min(expiry->get<double>(), seconds_max) * 1e9)};
}

Result<auth::CallerPtr> caller_of(const Json& claims, const JwtRules& rules) {
  const Json* user = claim_at(claims, rules.user_claim);
  auth::Caller caller{false, std::string(oidc_user_prefix)};
  if (user != nullptr && user->is_string()) caller.name += user->get_ref<const std::string&>();
  if (caller.name == oidc_user_prefix || caller.name.size() > limits::auth_name_bytes_max) {
    return rejected("the token's user claim is missing or too long");
  }
  for (const RoleRule& rule : rules.roles) {
    const std::string_view pattern = rule.value;
    const auto matches = [pattern](std::string_view value) {
      return pattern.ends_with('*') ? value.starts_with(pattern.substr(0, pattern.size() - 1))
                                    : value == pattern;
    };
    if (any_value(claim_at(claims, rule.claim), matches)) caller.roles.push_back(rule.role);
  }
  return std::make_shared<const auth::Caller>(std::move(caller));
}

}  // namespace

Result<std::vector<PublicKey>> parse_jwks(std::string_view text) {
  const Json set = Json::parse(text, nullptr, false);
  std::vector<PublicKey> keys;
  if (const auto list = set.find("keys"); list != set.end() && list->is_array()) {
    for (const Json& jwk : *list) {
      if (std::optional<PublicKey> key = key_of(jwk)) keys.push_back(std::move(*key));
    }
  }
  if (keys.empty()) return fail(Code::invalid_argument, "not a JWKS with an RSA or EC signing key");
  return keys;
}

Result<pipeline::Login> verify_jwt(std::string_view token, const std::vector<PublicKey>& keys,
                                   const JwtRules& rules, WallTime now) {
  constexpr std::string_view alphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
  if (!pipeline::is_jwt(token) || token.find_first_not_of(alphabet) != std::string_view::npos) {
    return rejected("the token is malformed");
  }
  const std::size_t first = token.find('.');
  const Json header = Json::parse(from_base64url(token.substr(0, first)), nullptr, false);
  const std::string_view payload = token.substr(first + 1, token.rfind('.') - first - 1);
  const Json claims = Json::parse(from_base64url(payload), nullptr, false);
  if (!header.is_object() || !claims.is_object()) return rejected("the token is malformed");
  // The claims come first: a foreign token must not cost a signature check, or a fetch of the keys.
  const Result<WallTime> expires = check_claims(claims, rules, now);
  if (!expires) return tl::unexpected(expires.error());
  return check_signature(token, header, keys)
      .and_then([&] { return caller_of(claims, rules); })
      .map([&expires](auth::CallerPtr&& caller) {
        return pipeline::Login{caller, *expires};
      });
}

}  // namespace aspen::security
