#include "node/api/security/etcd_jwt.h"

#include <openssl/decoder.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "node/api/pipeline/token.h"
#include "node/base/base64.h"
#include "node/base/limits.h"
#include "node/base/quantity.h"
#include "node/platform/posix/written_file.h"

// cpp-jwt, which verifies OIDC tokens, lacks RSA-PSS and EdDSA.
namespace aspen::security {
namespace {

using SigningKey = std::shared_ptr<EVP_PKEY>;
using TokenOptions = std::map<std::string, std::string, std::less<>>;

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

// Of a certificate, a public key or a private key in PEM. Null if it is none, or not for the
// method.
SigningKey signing_key(std::string_view pem, const SignMethod& method) {
  const std::shared_ptr<BIO> in(::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                ::BIO_free_all);
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::shared_ptr<X509> certificate(
      ::PEM_read_bio_X509(in.get(), nullptr, no_password, nullptr), ::X509_free);
  EVP_PKEY* found = certificate == nullptr ? nullptr : ::X509_get_pubkey(certificate.get());
  if (found == nullptr) {
    const std::shared_ptr<OSSL_DECODER_CTX> decoder(
        ::OSSL_DECODER_CTX_new_for_pkey(&found, "PEM", nullptr, method.key_type, 0, nullptr,
                                        nullptr),
        ::OSSL_DECODER_CTX_free);
    const unsigned char* rest = octets(pem);
    std::size_t rest_bytes = pem.size();
    ::OSSL_DECODER_from_data(decoder.get(), &rest, &rest_bytes);
  }
  const SigningKey key(found, ::EVP_PKEY_free);
  const bool fits = key != nullptr && ::EVP_PKEY_is_a(found, method.key_type) == 1 &&
                    (method.curve_bits == 0 || ::EVP_PKEY_get_bits(found) == method.curve_bits);
  ::ERR_clear_error();
  return fits ? key : nullptr;
}

// The key files' names are replaced by their content.
tl::expected<TokenOptions, std::string> read_token_options(std::string_view text) {
  TokenOptions options;
  if (!text.starts_with("jwt,"))
    return tl::unexpected<std::string>(
        "expected jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=10m");
  for (std::size_t comma = text.find(','); comma != std::string_view::npos;
       comma = text.find(',')) {
    text.remove_prefix(comma + 1);
    const std::string_view item = text.substr(0, text.find(','));
    const std::string name(item.substr(0, item.find('=')));
    const bool is_file = name == "pub-key" || name == "priv-key";
    const bool known = is_file || name == "sign-method" || name == "ttl";
    if (!known || name == item || options.contains(name)) {
      return tl::unexpected<std::string>(
          "'" + std::string(item) +
          "': expected each of sign-method=, pub-key=, priv-key= and ttl= at most once");
    }
    std::string& value = options[name] = item.substr(name.size() + 1);
    if (!is_file || value.empty()) continue;
    auto content = platform::posix::read_written_bytes(value, limits::certificate_file_bytes_max);
    if (!content) return tl::unexpected(std::string(item) + ": " + content.error().what);
    value = std::move(*content);
  }
  return options;
}

tl::expected<EtcdJwt, std::string> with_keys(const SignMethod& method,
                                             const std::string& public_pem,
                                             const std::string& private_pem) {
  EtcdJwt made{.algorithm = std::string(method.name), .verify_only = private_pem.empty()};
  if (method.key_type == nullptr) {
    if (private_pem.empty())
      return tl::unexpected(made.algorithm + " needs its secret in priv-key=FILE");
    made.is_signed = std::bind_front(is_mac, method, private_pem);
    return made;
  }
  SigningKey key;
  for (const auto& [name, pem] :
       {std::pair("pub-key", &public_pem), std::pair("priv-key", &private_pem)}) {
    if (pem->empty()) continue;
    SigningKey read = signing_key(*pem, method);
    if (read == nullptr)
      return tl::unexpected(name + (": expected an unencrypted PEM key for " + made.algorithm));
    if (key != nullptr && ::EVP_PKEY_eq(key.get(), read.get()) != 1) {
      return tl::unexpected<std::string>("pub-key and priv-key do not belong together");
    }
    if (key == nullptr) key = std::move(read);
  }
  if (key == nullptr)
    return tl::unexpected<std::string>("expected pub-key=FILE, priv-key=FILE or both");
  made.is_signed = [method, key](std::string_view content, std::string_view signature) {
    return is_signature(method, key.get(), content, signature);
  };
  return made;
}

std::string token_part(std::string_view text) {
  return decode_base64(text, Base64Syntax::lenient).value_or("");
}

// Nothing if the claim is there and no number.
std::optional<double> number_claim(const nlohmann::json& claims, const char* name, double absent) {
  const auto found = claims.find(name);
  if (found == claims.end()) return absent;
  return found->is_number() ? std::optional(found->get<double>()) : std::nullopt;
}

Result<pipeline::Login> login_of_claims(const nlohmann::json& claims, WallTime now) {
  constexpr double never_s = 9e9;  // fits WallTime
  constexpr double revision_max = 9e18;
  const double now_s = static_cast<double>(now.ns) / 1e9;
  const double expires_s = number_claim(claims, "exp", never_s).value_or(0);
  if (expires_s <= now_s) return fail(Code::unauthenticated, "the token has expired");
  if (number_claim(claims, "nbf", 0).value_or(never_s) > now_s) {
    return fail(Code::unauthenticated, "the token is not valid yet");
  }
  const double revision = number_claim(claims, "revision", 0).value_or(0);
  const auto user = claims.find("username");
  if (revision < 1 || user == claims.end() || !user->is_string()) {
    return fail(Code::unauthenticated, "the token lacks a username or a revision");
  }
  return pipeline::Login{
      std::make_shared<const auth::Caller>(auth::Caller{false, user->get<std::string>()}),
      WallTime{static_cast<std::int64_t>(std::min(expires_s, never_s) * 1e9)},
      static_cast<std::uint64_t>(std::min(revision, revision_max))};
}

}  // namespace

tl::expected<EtcdJwt, std::string> parse_etcd_jwt(std::string_view option) {
  tl::expected<TokenOptions, std::string> read = read_token_options(option);
  if (!read) return tl::unexpected(read.error());
  TokenOptions& options = *read;
  const auto* method = std::ranges::find(sign_methods, options["sign-method"], &SignMethod::name);
  if (method == std::ranges::end(sign_methods)) {
    return tl::unexpected<std::string>(
        "sign-method: expected EdDSA, or RS, PS, ES or HS followed by 256, 384 or 512");
  }
  tl::expected<EtcdJwt, std::string> made =
      with_keys(*method, options["pub-key"], options["priv-key"]);
  if (!made || options["ttl"].empty()) return made;
  made->ttl = parse_duration(options["ttl"]).value_or(Duration::zero());
  if (made->ttl <= Duration::zero())
    return tl::unexpected<std::string>("ttl: expected a duration such as 10m");
  return made;
}

Result<pipeline::Login> verify_etcd_jwt(std::string_view token, const EtcdJwt& key, WallTime now) {
  if (!pipeline::is_jwt(token)) return fail(Code::unauthenticated, "the token is malformed");
  const std::string_view content = token.substr(0, token.rfind('.'));
  // Nothing is parsed that the key's holder has not written.
  if (!key.is_signed(content, token_part(token.substr(content.size() + 1)))) {
    return fail(Code::unauthenticated, "the token was not signed with the key of --auth-token");
  }
  const std::size_t dot = content.find('.');
  const auto header = nlohmann::json::parse(token_part(content.substr(0, dot)), nullptr, false);
  if (!header.contains("alg") || header.at("alg") != key.algorithm) {
    return fail(Code::unauthenticated, "the token names another algorithm than --auth-token");
  }
  return login_of_claims(nlohmann::json::parse(token_part(content.substr(dot + 1)), nullptr, false),
                         now);
}

void EtcdJwtProvider::verify(std::string token,
                             std::function<void(Result<pipeline::Login>&&)> done) {
  Result<pipeline::Login> login = verify_etcd_jwt(token, key_, clock_.wall());
  if (!login && next_ != nullptr) return next_->verify(std::move(token), std::move(done));
  done(std::move(login));
}

}  // namespace aspen::security
