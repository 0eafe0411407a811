#include "node/api/security/jwt.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "node/api/pipeline/token.h"
#include "node/base/base64.h"
#include "node/platform/json/json_text.h"

namespace aspen::security {
namespace {

struct SignMethod {
  std::string_view name;
  const char* digest;
  const char* key_type;  // null: HMAC
  int curve_bits = 0;    // of ECDSA
};
constexpr SignMethod sign_methods[] = {
    {"RS256", "SHA256", "RSA"},     {"RS384", "SHA384", "RSA"},     {"RS512", "SHA512", "RSA"},
    {"PS256", "SHA256", "RSA"},     {"PS384", "SHA384", "RSA"},     {"PS512", "SHA512", "RSA"},
    {"ES256", "SHA256", "EC", 256}, {"ES384", "SHA384", "EC", 384}, {"ES512", "SHA512", "EC", 521},
    {"HS256", "SHA256", nullptr},   {"HS384", "SHA384", nullptr},   {"HS512", "SHA512", nullptr},
    {"EdDSA", nullptr, "ED25519"}};

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// A JWT has the two numbers side by side; OpenSSL wants DER. Empty if the size is wrong.
std::string ecdsa_der(std::string_view signature, int curve_bits) {
  const int half = (curve_bits + 7) / 8;
  if (signature.size() != 2 * static_cast<std::size_t>(half)) return {};
  const std::shared_ptr<ECDSA_SIG> pair(::ECDSA_SIG_new(), ::ECDSA_SIG_free);
  ::ECDSA_SIG_set0(pair.get(), ::BN_bin2bn(octets(signature), half, nullptr),
                   ::BN_bin2bn(octets(signature) + half, half, nullptr));
  std::string der(static_cast<std::size_t>(std::max(::i2d_ECDSA_SIG(pair.get(), nullptr), 0)),
                  '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  ::i2d_ECDSA_SIG(pair.get(), &end);
  return der;
}

bool is_signature(const SignMethod& method, EVP_PKEY* key, std::string_view content,
                  std::string_view given) {
  const std::string signature =
      method.curve_bits == 0 ? std::string(given) : ecdsa_der(given, method.curve_bits);
  const std::shared_ptr<EVP_MD_CTX> context(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
  EVP_PKEY_CTX* of_key = nullptr;
  const bool good = ::EVP_DigestVerifyInit_ex(context.get(), &of_key, method.digest, nullptr,
                                              nullptr, key, nullptr) == 1 &&
                    (!method.name.starts_with("PS") ||
                     ::EVP_PKEY_CTX_set_rsa_padding(of_key, RSA_PKCS1_PSS_PADDING) == 1) &&
                    ::EVP_DigestVerify(context.get(), octets(signature), signature.size(),
                                       octets(content), content.size()) == 1;
  ::ERR_clear_error();
  return good;
}

bool is_mac(const SignMethod& method, std::string_view secret, std::string_view content,
            std::string_view given) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int size_bytes = 0;
  return ::HMAC(::EVP_get_digestbyname(method.digest), secret.data(),
                static_cast<int>(secret.size()), octets(content), content.size(), mac.data(),
                &size_bytes) != nullptr &&
         given.size() == size_bytes && ::CRYPTO_memcmp(mac.data(), given.data(), size_bytes) == 0;
}

const SignMethod* find_method(std::string_view name) {
  const auto* found = std::ranges::find(sign_methods, name, &SignMethod::name);
  return found == std::ranges::end(sign_methods) ? nullptr : found;
}

Result<void> check_signature(std::string_view token, const nlohmann::json& header,
                             std::span<const JwtKey> keys) {
  const SignMethod* method = find_method(text_at(header, "alg"));
  if (method == nullptr || header.contains("crit")) {
    return fail(Code::unauthenticated, "the token has an unsupported `alg` or `crit` header");
  }
  const std::string id = text_at(header, "kid");
  const std::string_view content = token.substr(0, token.rfind('.'));
  const std::string signature = from_base64url(token.substr(content.size() + 1));
  for (const JwtKey& key : keys) {
    if (!key.verifies(method->name) || (!id.empty() && key.id && id != *key.id)) continue;
    const bool valid = method->key_type == nullptr
                           ? is_mac(*method, key.secret, content, signature)
                           : is_signature(*method, key.public_key.get(), content, signature);
    if (valid) return {};
  }
  return tl::unexpected(unknown_key);
}

// Nothing if the claim is there and no number.
std::optional<double> number_claim(const nlohmann::json& claims, const char* name, double absent) {
  const auto found = claims.find(name);
  if (found == claims.end()) return absent;
  return found->is_number() ? std::optional(found->get<double>()) : std::nullopt;
}

// Returns when the token expires.
Result<WallTime> check_period(const nlohmann::json& claims, const JwtClaims& expected) {
  constexpr double never_s = 9e9;  // fits WallTime
  const double now_s = static_cast<double>(expected.now.ns) / 1e9;
  const double expires_s = number_claim(claims, "exp", never_s).value_or(0);
  if (expires_s <= now_s) return fail(Code::unauthenticated, "the token has expired");
  if (number_claim(claims, "nbf", 0).value_or(never_s) > now_s + expected.clock_skew_s) {
    return fail(Code::unauthenticated, "the token is not valid yet");
  }
  return WallTime{static_cast<std::int64_t>(std::min(expires_s, never_s) * 1e9)};
}

}  // namespace

std::string text_at(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::string from_base64url(std::string_view text) {
  return decode_base64(text, Base64Syntax::lenient).value_or("");
}

bool is_jwt_algorithm(std::string_view name) {
  return find_method(name) != nullptr;
}

bool JwtKey::verifies(std::string_view algorithm_name) const {
  const SignMethod* method = find_method(algorithm_name);
  if (method == nullptr || (!algorithm.empty() && algorithm != algorithm_name)) return false;
  if (method->key_type == nullptr) return !secret.empty();
  return public_key != nullptr && ::EVP_PKEY_is_a(public_key.get(), method->key_type) == 1 &&
         (method->curve_bits == 0 || ::EVP_PKEY_get_bits(public_key.get()) == method->curve_bits);
}

Result<pipeline::Login> verify_jwt(std::string_view token, std::span<const JwtKey> keys,
                                   const JwtClaims& expected) {
  constexpr Error malformed{Code::unauthenticated, "the token is malformed"};
  if (!pipeline::is_jwt(token)) return tl::unexpected(malformed);
  const std::size_t first = token.find('.');
  const auto header = platform::parse_json(from_base64url(token.substr(0, first)));
  const std::string_view payload = token.substr(first + 1, token.rfind('.') - first - 1);
  const auto claims = platform::parse_json(from_base64url(payload));
  if (!header.is_object() || !claims.is_object()) return tl::unexpected(malformed);
  // The claims come first: a foreign token must not cost a signature check, or a fetch of the keys.
  Result<pipeline::Login> login = expected.read(claims);
  if (!login) return login;
  const Result<WallTime> expires = check_period(claims, expected);
  if (!expires) return tl::unexpected(expires.error());
  login->expires = *expires;
  const Result<void> is_signed = check_signature(token, header, keys);
  if (!is_signed) return tl::unexpected(is_signed.error());
  return login;
}

}  // namespace aspen::security
