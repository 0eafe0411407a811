// A login with a password: read the users, verify the password, sign a token.
#include <string>
#include <utility>

#include "node/api/pipeline/replica_backend.h"
#include "node/api/pipeline/token.h"
#include "node/api/pipeline/token_keys.h"
#include "node/auth/errors.h"

namespace aspen::pipeline {
namespace {

std::string host_of(const RequestContext& context) {
  if (context.client == nullptr) return {};
  return context.client->address.substr(0, context.client->address.rfind(':'));
}

}  // namespace

void ReplicaBackend::dispatch(LogIn&& request, const RequestContext& context, Done<Token> done) {
  auto check = [this, request = std::move(request), host = host_of(context),
                deadline = context.deadline,
                done = std::move(done)](Result<Reply<AuthView>>&& read) {
    if (!read) return done(tl::unexpected(read.error()));
    const auth::PolicyPtr policy = read->body.policy;
    if (!policy->enabled()) return done(tl::unexpected(auth::errors::not_enabled));
    if (parts_.passwords == nullptr) return done(tl::unexpected(no_hasher));
    const auth::User* user = policy->user(request.user);
    auto issue = [this, policy, user, header = read->header, done](Result<void>&& verified) {
      if (!verified) return done(tl::unexpected(verified.error()));
      ASPEN_ASSERT(user != nullptr);
      const TokenClaims claims{user->name, user->password_revision, policy->settings().version(),
                               parts_.clock.wall() + options_.token_ttl};
      const std::string key = parts_.token_keys->signing_key(policy->settings().token_key);
      done(Reply<Token>{header, {sign_token(claims, key)}});
    };
    parts_.passwords->verify({host, request.user, request.password,
                              user == nullptr ? std::string() : user->password_hash, deadline},
                             std::move(issue));
  };
  dispatch(ReadAuth{}, context, std::move(check));
}

}  // namespace aspen::pipeline
