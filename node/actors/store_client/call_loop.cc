#include "node/actors/store_client/call_loop.h"

#include <algorithm>
#include <utility>

#include "node/base/backoff.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/written_file.h"

namespace aspen::net {

namespace {

constexpr Duration client_tick = std::chrono::milliseconds(20);
constexpr Duration client_idle_wait = std::chrono::seconds(1);
constexpr Duration token_file_lifetime = std::chrono::minutes(1);
constexpr std::size_t token_bytes_max = 16 * 1024;
constexpr std::size_t waiting_calls_max = 65'536;
constexpr BackoffOptions reconnect_backoff{client_tick, std::chrono::milliseconds(250)};

// Whether a second run does no harm. A lease that is granted twice leaves one that expires.
bool repeatable(const store::Request& request) noexcept {
  const auto* txn = std::get_if<store::Txn>(&request);
  return txn == nullptr || !store::writes(*txn);
}

}  // namespace

Result<std::string> read_token(const std::string& path) {
  const Result<std::string> text = platform::posix::read_written_text(path, token_bytes_max);
  const auto named = [&path](const char* what) { return "token_file " + path + ": " + what; };
  if (!text) return fail(text.error().code, named(text.error().what));
  std::string token = text->substr(0, text->find_last_not_of(" \t\r\n") + 1);
  if (token.empty() || std::ranges::any_of(token, [](char c) { return c < ' ' || c > '~'; })) {
    return fail(Code::invalid_argument, named("it must hold one token on one line"));
  }
  return token;
}

CallLoop::CallLoop(Transport& transport, StoreClientOptions options,
                   std::vector<StoreEndpoint> endpoints)
    : transport_(transport),
      options_(std::move(options)),
      endpoints_(std::move(endpoints)),
      next_endpoint_(platform::posix::PosixEntropy().u64() % endpoints_.size()) {}

void CallLoop::add(store::Request request, store::Done done, Instant now) {
  if (waiting_.size() >= waiting_calls_max) {
    return done.fail({Code::overloaded, "too many requests wait for the store (limit 65536)"});
  }
  const auto* watch = std::get_if<store::Watch>(&request);
  const Instant deadline = now + (watch != nullptr ? watch->wait : options_.timeout);
  waiting_.push_back({std::move(request), std::move(done), deadline});
}

Duration CallLoop::step(Instant now) {
  for (Link& link : links_) {
    for (const auto& [id, news] : link.connection->take_news()) on_news(link, id, news, now);
    check(link, now);
  }
  if (now >= expire_at_) expire(now);
  links_.remove_if([](const Link& link) { return link.retired && link.calls.empty(); });
  if (!waiting_.empty() && (links_.empty() || links_.back().retired)) connect(now);
  bool busy = !waiting_.empty();
  for (Link& link : links_) {
    if (!link.retired && link.connection->established()) send_waiting(link, now);
    link.connection->flush();
    if (link.connection->broken()) return Duration(0);
    busy |= !link.calls.empty();
  }
  return busy ? client_tick : client_idle_wait;
}

// ---- connections

void CallLoop::connect(Instant now) {
  if (now < connect_at_) return;
  const StoreEndpoint& endpoint = endpoints_[next_endpoint_++ % endpoints_.size()];
  const std::string address = tcp::join_address(endpoint.address);
  Result<std::unique_ptr<ClientTls>> tls = nullptr;
  if (endpoint.tls) {
    tls = ClientTls::open({options_.ca, options_.cert, options_.key}, endpoint.address.host);
  }
  if (!tls) return note_failure(tls.error(), now);
  Result<std::unique_ptr<Stream>> stream = transport_.connect(address);
  if (!stream) return note_failure(stream.error(), now);
  links_.push_back(
      {std::make_unique<GrpcConnection>(std::move(*stream), std::move(*tls), address), now});
}

void CallLoop::check(Link& link, Instant now) {
  const GrpcConnection& connection = *link.connection;
  if (connection.broken()) {
    for (auto& [id, call] : std::exchange(link.calls, {})) {
      retry_or_fail(std::move(call), {Code::connection_lost, "the connection to the store broke"});
    }
    retire(link, *connection.broken(), now);
  } else if (!connection.usable()) {
    retire(link, {Code::unavailable, "the member closed the connection, or expects TLS"}, now);
  } else if (!connection.established() && now - link.opened_at > options_.timeout / 2) {
    retire(link, {Code::unavailable, "no answer to the connection attempt"}, now);
  } else if (link.login && now - std::max(link.heard_at, link.opened_at) > 2 * options_.timeout) {
    retire(link, {Code::unavailable, "no answer to the login"}, now);
  }
}

// Its writes may still be answered. Everything else starts again elsewhere.
void CallLoop::retire(Link& link, const Error& why, Instant now) {
  if (std::exchange(link.retired, true)) return;
  for (auto call = link.calls.begin(); call != link.calls.end();) {
    if (!repeatable(call->second.request)) {
      ++call;
      continue;
    }
    link.connection->forget(call->first, true);
    waiting_.push_back(std::move(call->second));
    call = link.calls.erase(call);
  }
  note_failure(why, now);
}

// The client waits only after it has tried every endpoint.
void CallLoop::note_failure(const Error& why, Instant now) {
  last_failure_ = why;
  if (++failures_ % endpoints_.size() == 0) {
    connect_at_ = now + reconnect_backoff.ceiling(failures_ / endpoints_.size() - 1);
  }
  refusals_ = why.code == Code::unauthenticated ? refusals_ + 1 : 0;
  if (refusals_ >= endpoints_.size()) fail_waiting(why);
}

// ---- logins

bool CallLoop::log_in(Link& link, Instant now) {
  if (now < token_until_) return true;
  if (!options_.user.empty()) {
    if (link.login) return false;
    link.login = link.connection->start(login_request(options_.user, options_.password), {});
    link.heard_at = now;
    return false;
  }
  if (options_.token_file.empty()) return true;
  Result<std::string> token = read_token(options_.token_file);
  if (!token) {
    fail_waiting({Code::unauthenticated, token.error().what});
    return false;
  }
  token_ = std::move(*token);
  token_until_ = now + token_file_lifetime;
  ++logins_;
  return true;
}

void CallLoop::on_login(Link& link, const Result<std::string>& reply, Instant now) {
  link.connection->forget(*std::exchange(link.login, std::nullopt), false);
  // failed_precondition: authentication is not enabled, and no token is needed.
  if (reply || reply.error().code == Code::failed_precondition) {
    token_ = reply ? decode_token(*reply) : std::string();
    token_until_ = Instant::never();
    ++logins_;
  } else if (reply.error().code == Code::unavailable || outcome_unknown(reply.error().code)) {
    retire(link, reply.error(), now);
  } else {
    fail_waiting(reply.error());
  }
}

// ---- calls

void CallLoop::send_waiting(Link& link, Instant now) {
  if (waiting_.empty() || !log_in(link, now)) return;
  for (; !waiting_.empty() && link.connection->usable(); waiting_.pop_front()) {
    Call& call = waiting_.front();
    call.sent_at = now;
    call.login = logins_;
    const auto id = link.connection->start(grpc_request(call.request), token_);
    link.calls.emplace(id, std::move(call));
  }
}

void CallLoop::on_news(Link& link, GrpcConnection::CallId id, const Result<std::string>& news,
                       Instant now) {
  if (link.login == id) return on_login(link, news, now);
  const auto found = link.calls.find(id);
  if (found == link.calls.end()) return;
  Result<store::Response> response =
      news ? decode_response(found->second.request, *news) : tl::unexpected(news.error());
  auto* const watch = std::get_if<store::Watch>(&found->second.request);
  if (response) {
    link.heard_at = now;
    failures_ = refusals_ = 0;
  }
  if (response && watch != nullptr && response->events.empty()) {
    watch->after = std::max(watch->after, response->revision);
    return;
  }
  Call call = std::move(link.calls.extract(found).mapped());
  link.connection->forget(id, false);
  if (response) return call.done.reply(std::move(response));
  const Error& why = response.error();
  if (why.code == Code::unauthenticated && !std::exchange(call.token_refused, true)) {
    if (call.login == logins_) token_until_ = {};
    return waiting_.push_back(std::move(call));
  }
  retry_or_fail(std::move(call), why);
  if (why.code == Code::unavailable || outcome_unknown(why.code)) retire(link, why, now);
}

void CallLoop::retry_or_fail(Call call, const Error& why) {
  if (why.code == Code::unavailable || (outcome_unknown(why.code) && repeatable(call.request))) {
    return waiting_.push_back(std::move(call));
  }
  call.done.fail(why);
}

void CallLoop::expire(Instant now) {
  constexpr Error late{Code::timed_out, "the store did not answer in time"};
  expire_at_ = now + client_tick;
  for (Link& link : links_) {
    bool silent = false;
    for (auto at = link.calls.begin(); at != link.calls.end();) {
      auto& [id, call] = *at++;
      if (now < call.deadline) continue;
      link.connection->forget(id, true);
      silent |= link.heard_at < call.sent_at && now - call.sent_at >= options_.timeout / 2;
      const auto* watch = std::get_if<store::Watch>(&call.request);
      // After a restore, etcd does not refuse an old token: it waits for the token's Raft index.
      if (call.login == logins_ && (silent || watch == nullptr)) token_until_ = {};
      if (watch == nullptr) call.done.fail(late);
      if (watch != nullptr) call.done.reply(store::Response{.revision = watch->after});
      link.calls.erase(GrpcConnection::CallId{id});
    }
    if (silent) retire(link, late, now);
  }
  for (Call& call : std::exchange(waiting_, {})) {
    if (now < call.deadline) {
      waiting_.push_back(std::move(call));
      continue;
    }
    const std::string text = std::string("the store is unavailable: ") + last_failure_.what;
    call.done.fail({Code::unavailable, text.c_str(), last_failure_.detail});
  }
}

void CallLoop::fail_waiting(const Error& why) {
  for (Call& call : std::exchange(waiting_, {})) call.done.fail(why);
}

}  // namespace aspen::net
