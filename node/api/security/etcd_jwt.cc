#include "node/api/security/etcd_jwt.h"

#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "node/base/limits.h"
#include "node/base/quantity.h"
#include "node/base/written_text.h"
#include "node/platform/posix/written_file.h"

namespace aspen::security {
namespace {

using SigningKey = std::shared_ptr<EVP_PKEY>;
using TokenOptions = std::map<std::string, std::string, std::less<>>;

// Of a certificate, a public key or a private key in PEM. Null if it is none.
SigningKey signing_key(std::string_view pem) {
  const std::shared_ptr<BIO> in(::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                ::BIO_free_all);
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::shared_ptr<X509> certificate(
      ::PEM_read_bio_X509(in.get(), nullptr, no_password, nullptr), ::X509_free);
  EVP_PKEY* found = certificate == nullptr ? nullptr : ::X509_get_pubkey(certificate.get());
  if (found == nullptr) {
    const std::shared_ptr<OSSL_DECODER_CTX> decoder(
        ::OSSL_DECODER_CTX_new_for_pkey(&found, "PEM", nullptr, nullptr, 0, nullptr, nullptr),
        ::OSSL_DECODER_CTX_free);
    const auto* rest = reinterpret_cast<const unsigned char*>(pem.data());
    std::size_t rest_bytes = pem.size();
    ::OSSL_DECODER_from_data(decoder.get(), &rest, &rest_bytes);
  }
  ::ERR_clear_error();
  return {found, ::EVP_PKEY_free};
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

tl::expected<EtcdJwt, std::string> with_keys(const std::string& algorithm,
                                             const std::string& public_pem,
                                             const std::string& private_pem) {
  EtcdJwt made{.key = {algorithm}, .verify_only = private_pem.empty()};
  if (algorithm.starts_with("HS")) {
    if (private_pem.empty())
      return tl::unexpected(algorithm + " needs its secret in priv-key=FILE");
    made.key.secret = private_pem;
    return made;
  }
  SigningKey& key = made.key.public_key;
  for (const auto& [name, pem] :
       {std::pair("pub-key", &public_pem), std::pair("priv-key", &private_pem)}) {
    if (pem->empty()) continue;
    SigningKey read = signing_key(*pem);
    if (!JwtKey{algorithm, read}.verifies(algorithm)) {
      const Result<std::string> text = decode_written_text(*pem);
      return tl::unexpected(name + (": expected an unencrypted PEM key for " + algorithm) +
                            (text ? "" : std::string("; ") + text.error().what));
    }
    if (key != nullptr && ::EVP_PKEY_eq(key.get(), read.get()) != 1) {
      return tl::unexpected<std::string>("pub-key and priv-key do not belong together");
    }
    if (key == nullptr) key = std::move(read);
  }
  if (key == nullptr)
    return tl::unexpected<std::string>("expected pub-key=FILE, priv-key=FILE or both");
  return made;
}

Result<pipeline::Login> login_of_claims(const nlohmann::json& claims) {
  constexpr double revision_max = 9e18;
  const auto revision = claims.find("revision");
  const std::string user = text_at(claims, "username");
  if (user.empty() || revision == claims.end() || !revision->is_number() ||
      revision->get<double>() < 1) {
    return fail(Code::unauthenticated, "the token lacks a username or a revision");
  }
  return pipeline::Login{
      .caller = std::make_shared<const auth::Caller>(auth::Caller{false, user}),
      .auth_revision = static_cast<std::uint64_t>(std::min(revision->get<double>(), revision_max))};
}

}  // namespace

tl::expected<EtcdJwt, std::string> parse_etcd_jwt(std::string_view option) {
  tl::expected<TokenOptions, std::string> read = read_token_options(option);
  if (!read) return tl::unexpected(read.error());
  TokenOptions& options = *read;
  if (!is_jwt_algorithm(options["sign-method"])) {
    return tl::unexpected<std::string>(
        "sign-method: expected EdDSA, or RS, PS, ES or HS followed by 256, 384 or 512");
  }
  tl::expected<EtcdJwt, std::string> made =
      with_keys(options["sign-method"], options["pub-key"], options["priv-key"]);
  if (!made || options["ttl"].empty()) return made;
  made->ttl = parse_duration(options["ttl"]).value_or(Duration::zero());
  if (made->ttl <= Duration::zero())
    return tl::unexpected<std::string>("ttl: expected a duration such as 10m");
  return made;
}

Result<pipeline::Login> verify_etcd_jwt(std::string_view token, const EtcdJwt& key, WallTime now) {
  return verify_jwt(token, {&key.key, 1}, {now, 0, login_of_claims});
}

void EtcdJwtProvider::verify(std::string token,
                             std::function<void(Result<pipeline::Login>&&)> done) {
  Result<pipeline::Login> login = verify_etcd_jwt(token, key_, clock_.wall());
  if (!login && next_ != nullptr) return next_->verify(std::move(token), std::move(done));
  done(std::move(login));
}

}  // namespace aspen::security
