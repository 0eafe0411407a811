// What a client or an issuer sends to log in, and stored users. The first byte chooses the decoder.
// The laws: no forged token is accepted, and a policy that decodes can be used and comes back.
#include "node/api/pipeline/token.h"
#include "node/api/security/etcd_jwt.h"
#include "node/api/security/oidc_token.h"
#include "node/auth/codec.h"
#include "node/auth/rights.h"
#include "node/base/base64.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::login {
namespace {

// The public key of RFC 7515, appendix A.3.
constexpr std::string_view jwks = R"({"keys":[{"kty":"EC","crv":"P-256","kid":"1",)"
                                  R"("x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",)"
                                  R"("y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})";
constexpr std::string_view claims =
    R"({"iss":"i","aud":["a"],"sub":"s","exp":99,"nbf":0,"username":"u","revision":2})";

std::string url_base64(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

void check_jwt(std::string_view token) {
  static const auto keys = security::parse_jwks(jwks).value();
  static const security::JwtRules rules{
      "i", "a", "sub", {{"/aud/0", "a*", "r"}, {"nbf", "0", "r"}}};
  ASPEN_MAYBE(pipeline::is_jwt(token));
  ASPEN_ASSERT(!security::verify_oidc_token(token, keys, rules, {}).has_value());
  ASPEN_ASSERT(!security::verify_etcd_jwt(token, {keys.front()}, {}).has_value());
  ASPEN_ASSERT(!security::verify_etcd_jwt(token, {{.secret = "the key"}}, {}).has_value());
}

// Header, claims and signature are separated by line ends, so that mutations reach the JSON.
std::string jwt_of(std::string_view parts) {
  std::string token;
  for (std::size_t end = 0; (end = parts.find('\n')) != std::string_view::npos;) {
    token += url_base64(parts.substr(0, end)) + ".";
    parts.remove_prefix(end + 1);
  }
  return token + url_base64(parts);
}

void check_policy(std::string_view text) {
  const Result<auth::Update> update = auth::decode<auth::Update>(text);
  if (!update) return;
  ASPEN_ASSERT(auth::decode<auth::Update>(auth::encode(*update)).value() == *update);
  const auth::Policy policy = auth::Policy().with(*update);
  ASPEN_MAYBE(policy.quotas_of("a/b").empty());
  for (const auth::User* user : policy.users()) {
    const auth::Caller caller{false, user->name};
    ASPEN_MAYBE(auth::Rights::of(policy, &caller).value().covers(auth::Mode::read, {"a", "z"}));
  }
}

std::vector<std::string> seeds() {
  auth::Update policy{{5, true, "key"}, {{"u", "hash", false, 2, {"r"}}}, {{"r", 3}}};
  policy.roles[0].permissions = {{auth::Mode::read, "a", "m"}, {auth::Mode::read_write, "m"}};
  policy.roles[0].limits = {"a/", 100, 10};
  const std::string parts = R"({"alg":"ES256","kid":"1"})"
                            "\n" +
                            std::string(claims) + "\n" + std::string(64, 's');
  return {input_of({0}, pipeline::sign_token({"u", 2, 11, {99}}, "another key")),
          input_of({0}, jwt_of(parts)), input_of({1}, parts), input_of({2}, jwks),
          input_of({3}, auth::encode(policy))};
}

void attempt(std::string_view input) {
  Reader in(input);
  const int choice = in.u8() % 4;
  const std::string_view text = in.rest();
  if (choice == 0) {
    const auto token = pipeline::parse_token(text);
    ASPEN_ASSERT(!token || !token->is_signed_by("the key"));
    check_jwt(text);
  }
  if (choice == 1) check_jwt(jwt_of(text));
  if (choice == 2) ASPEN_MAYBE(security::parse_jwks(text).has_value());
  if (choice == 3) check_policy(text);
}

const Target target{"login", seeds, attempt, {512, 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::login
