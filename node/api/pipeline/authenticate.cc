// The stage that finds out who calls. A failed login does not fail the stage: the principal keeps
// the reason, and `admit` returns it if the operation needs a login.
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/known_policy.h"
#include "node/api/pipeline/stages.h"
#include "node/api/pipeline/token.h"
#include "node/api/pipeline/token_keys.h"
#include "node/api/pipeline/token_uses.h"
#include "node/auth/errors.h"
#include "node/base/limits.h"

namespace aspen::pipeline {
namespace {

// A busy connection extends its token only this often, to stay off the shared table.
constexpr Duration extension_step = std::chrono::milliseconds(50);

// Shared by all threads without a reference count.
auth::CallerPtr anonymous() {
  static const auth::Caller caller;
  return {auth::CallerPtr(), &caller};
}

auth::CallerPtr by_certificate(const Security& security, const ClientInfo& client,
                               ConnectionLogin& known) {
  if (!security.certificate_logins) return anonymous();
  if (!client.certificate || client.certificate->common_name.empty()) return anonymous();
  if (known.by_certificate == nullptr) {
    const std::string& name = client.certificate->common_name;
    known.by_certificate =
        std::make_shared<auth::Caller>(auth::Caller{name == security.root_common_name, name});
    known.unaudited = "certificate";
  }
  return known.by_certificate;
}

// etcd refuses a JWT from before any change to users or roles. Here, as with the cluster's own
// tokens, only a new password or the user's deletion withdraws it.
Result<Login> bind_to_user(const Login& login, const auth::Policy& policy) {
  const auth::User* user = policy.user(login.caller->name);
  if (user == nullptr || user->password_revision > login.auth_revision) {
    return fail(Code::unauthenticated, "the token's user is unknown, or has a newer password");
  }
  const auth::Caller caller{false, user->name, user->password_revision};
  return Login{std::make_shared<auth::Caller>(caller), login.expires, login.auth_revision};
}

// Safety: backups contain the policy's key, so its tokens start calls only during a rolling
// upgrade. A stream that was opened then continues, because it cannot change its token.
bool accepts_policy_key(const Security& security, const RequestContext& context) {
  return context.began_by_policy_key ||
         (security.token_keys != nullptr && security.token_keys->policy_key_signs());
}

// A null caller: auth is disabled, so the token is ignored, as in etcd.
Result<Login> verify_token(const Security& security, std::string_view token,
                           const RequestContext& context) {
  if (const std::optional<ParsedToken> parsed = parse_token(token)) {
    const TokenClaims& claims = parsed->claims;
    const auth::PolicyPtr policy = context.policy ? context.policy : security.policy->current();
    const bool behind = claims.policy_version > policy->settings().version();
    // A client that has logged in elsewhere may still probe a blank node.
    const bool probes = context.refreshed && is_status_probe(context.operation);
    if (behind && !probes && !confirmed(context)) return tl::unexpected(needs_refresh);
    if (!policy->enabled()) return Login{};
    const std::string& key = policy->settings().token_key;
    const TokenKeys* const keys = security.token_keys;
    const bool by_secret = keys != nullptr && keys->verifies(*parsed, key);
    if (!by_secret && !(accepts_policy_key(security, context) && parsed->is_signed_by(key)))
      return fail(Code::unauthenticated, "the token was not signed by this cluster");
    const auth::Caller caller{false, claims.user, claims.password_revision};
    return Login{.caller = std::make_shared<auth::Caller>(caller),
                 .expires = claims.expires,
                 .by_policy_key = !by_secret};
  }
  if (context.policy == nullptr) return Login{};
  if (token.size() > limits::token_bytes_max) return tl::unexpected(token_too_large);
  if (security.identity_provider == nullptr || !is_jwt(token)) {
    return fail(Code::unauthenticated, "the token is malformed, or of an unknown issuer");
  }
  if (context.bearer == nullptr) return tl::unexpected(needs_refresh);
  const Result<Login>& login = *context.bearer;
  if (!context.refreshed && (!login || login->outdated())) return tl::unexpected(needs_refresh);
  return login && login->auth_revision != 0 ? bind_to_user(*login, *context.policy) : login;
}

Result<auth::CallerPtr> by_token(const Security& security, TokenUses& uses, RequestContext& context,
                                 ConnectionLogin& known) {
  const std::string_view token = without_bearer(*context.token);
  const WallTime now = security.clock->wall();
  const bool cached = context.policy != nullptr && known.login.caller != nullptr &&
                      known.token == token && !known.login.outdated() &&
                      !known.login.by_policy_key &&
                      known.token_key == context.policy->settings().token_key;
  if (!cached) {
    Result<Login> login = verify_token(security, token, context);
    if (!login) return tl::unexpected(login.error());
    if (login->caller == nullptr || context.policy == nullptr) return login->caller;
    const bool repeated = std::exchange(known.token, token) == token;
    known.token_key = context.policy->settings().token_key;
    known.login = std::move(*login);
    known.bearer = context.bearer;
    if (context.bearer != nullptr && !repeated)
      known.unaudited = known.login.auth_revision == 0 ? "oidc" : "jwt";
  }
  context.bearer = known.bearer;
  context.began_by_policy_key = known.login.by_policy_key;
  WallTime& expires = known.login.expires;
  const bool own = known.login.caller->password_revision != 0 && known.login.auth_revision == 0;
  if (own && (expires + extension_step).ns < (now + security.token_ttl).ns) {
    expires = uses.extend(token, expires, now);
  }
  if (expires.ns <= now.ns) return fail(Code::unauthenticated, "the token has expired");
  return known.login.caller;
}

// Clients send their old token along when they log in again.
bool needs_token(const Operation* operation) {
  const CreateWatch watch;
  return operation == nullptr || operation->access != Access::anyone ||
         (operation->requests & type_of(&watch)) != 0;
}

Result<void> identify_client(const Security& security, TokenUses& uses, RequestContext& context) {
  ConnectionLogin first;
  ConnectionLogin& known = context.connection != nullptr ? *context.connection : first;
  Result<auth::CallerPtr> caller;
  if (context.token && security.policy != nullptr && needs_token(context.operation)) {
    caller = by_token(security, uses, context, known);
    if (!caller && caller.error() == needs_refresh) {
      const Result<void> current = confirmed(context);
      return current ? tl::unexpected(needs_refresh) : current;
    }
  }
  Principal& principal = context.principal;
  principal.kind = Principal::Kind::client;
  principal.rejected = {};
  if (!caller) {
    principal.caller = anonymous();
    principal.rejected = caller.error();
  } else {
    principal.caller = *caller ? *caller : by_certificate(security, *context.client, known);
  }
  return {};
}

}  // namespace

std::string_view without_bearer(std::string_view token) noexcept {
  constexpr std::string_view scheme = "Bearer ";
  return token.starts_with(scheme) || token.starts_with("bearer ") ? token.substr(scheme.size())
                                                                   : token;
}

Stage authenticate(const Security& security) {
  const auto uses = std::make_shared<TokenUses>(security.token_ttl);
  return [security, uses](const RequestRef& request, RequestContext& context) -> Result<void> {
    if (!security.password_logins && context.policy != nullptr &&
        request_as<LogIn>(request) != nullptr) {
      return fail(Code::failed_precondition, "auth: token signing attempted with verify-only key");
    }
    Principal::Kind& kind = context.principal.kind;
    // A stream outlives its token, so each watch and each renewal on it needs a valid one.
    const bool again = context.token && is_new_from_client(request, context);
    if (kind != Principal::Kind::unauthenticated && !again) return {};
    if (context.client != nullptr && !context.client->over_control_socket) {
      return identify_client(security, *uses, context);
    }
    kind = context.client == nullptr ? Principal::Kind::node : Principal::Kind::owner;
    return {};
  };
}

}  // namespace aspen::pipeline
