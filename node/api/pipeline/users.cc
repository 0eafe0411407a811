// Reads and changes of users and roles.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <variant>

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/known_policy.h"
#include "node/api/pipeline/replica_backend.h"
#include "node/auth/errors.h"

namespace aspen::pipeline {
namespace {

// etcdctl gives a login two seconds, in which it must also reach another member.
constexpr Duration catch_up_timeout = std::chrono::seconds(1);

bool is_catching_up(const MemberHealth& member) {
  return !member.serializable || !(member.linearizable || member.leaderless);
}

Error why_unknown(const Error& error) {
  if (error.code == Code::no_leader) return policy_unknown_without_leader;
  const bool says_more = error.code == Code::uninitialised || error.code == Code::shutting_down ||
                         error.code == Code::overloaded;
  return says_more ? error : policy_unknown;
}

std::string random_key(Entropy& entropy) {
  std::string key(auth::token_key_bytes, '\0');
  entropy.fill(std::as_writable_bytes(std::span(key)));
  return key;
}

}  // namespace

void ReplicaBackend::dispatch(ReadAuth&& request, const RequestContext& context,
                              const Done<AuthView>& done) {
  const bool status = request.scope == ReadAuth::Scope::status;
  Instant deadline = context.deadline;
  if (status && is_catching_up(health().member)) {
    deadline = std::min(deadline, parts_.clock.now() + catch_up_timeout);
  }
  const replica::AuthRead operation{request.with_usage};
  auto finish = [done, status, request = std::move(request),
                 caller = context.principal.caller](Result<replica::ReadReply>&& reply) {
    if (!reply) return done(tl::unexpected(status ? why_unknown(reply.error()) : reply.error()));
    auto& state = std::get<kv::AuthState>(reply->result);
    const auto allowed =
        auth::authorize(*state.policy, status ? nullptr : caller.get(), footprint_of(&request));
    if (!allowed) return done(tl::unexpected(allowed.error()));
    done(Reply<AuthView>{reply->header,
                         {std::move(state.policy), std::move(state.usage), state.fencing.fences}});
  };
  parts_.raft.ask_from_outside(replica::Read{operation, deadline}, std::move(finish));
}

// A change that would fail or do nothing stays out of the log.
void ReplicaBackend::dispatch(ChangeAuth&& request, const RequestContext& context,
                              Done<AuthChanged> done) {
  if (request.change.kind == auth::Change::Kind::enable) {
    request.change.secret = random_key(parts_.entropy);
  }
  auto plan = [this, request = std::move(request), sender = context,
               done = std::move(done)](Result<Reply<AuthView>>&& read) mutable {
    if (!read) return done(tl::unexpected(read.error()));
    const auth::Policy& policy = *read->body.policy;
    const Result<auth::Update> update = policy.plan(request.change);
    if (!update) return done(tl::unexpected(update.error()));
    if (update->settings == policy.settings()) return done(Reply<AuthChanged>{read->header, {}});
    sender.policy = policy.enabled() ? read->body.policy : nullptr;
    if (!request.password) return propose_auth(std::move(request.change), sender, done);
    if (parts_.passwords == nullptr) return done(tl::unexpected(no_hasher));
    auto hashed = [this, change = request.change, sender,
                   done](Result<std::string>&& hash) mutable {
      if (!hash) return done(tl::unexpected(hash.error()));
      change.secret = std::move(*hash);
      propose_auth(std::move(change), sender, done);
    };
    parts_.passwords->hash(std::move(*request.password), std::move(hashed));
  };
  dispatch(ReadAuth{ReadAuth::Scope::all}, context, std::move(plan));
}

void ReplicaBackend::propose_auth(auth::Change&& change, const RequestContext& context,
                                  const Done<AuthChanged>& done) {
  propose(kv::AuthRequest{std::move(change)}, context, [done](Result<Reply<kv::Response>>&& reply) {
    if (reply) return done(Reply<AuthChanged>{reply->header, {}});
    done(tl::unexpected(reply.error()));
  });
}

}  // namespace aspen::pipeline
