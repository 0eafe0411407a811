#include "node/actors/durable/router.h"

#include <algorithm>

#include "node/base/backoff.h"

namespace aspen::durable {

namespace {

constexpr Duration router_tick = std::chrono::milliseconds(10);
constexpr Duration refresh_retry = std::chrono::milliseconds(100);
constexpr Duration find_timeout = std::chrono::seconds(1);
constexpr Duration attempt_timeout = std::chrono::seconds(5);
constexpr BackoffOptions attempt_backoff{std::chrono::milliseconds(2),
                                         std::chrono::milliseconds(100)};

}  // namespace

Router::Router(Setup setup, remote::Node& node, std::function<void(const Error&)> on_admission)
    : setup_(std::move(setup)),
      node_(node),
      on_admission_(std::move(on_admission)),
      client_(node.internals().deps.entropy.u64()) {}

void Router::describe(actor::Description& of) const {
  of.show("keys", setup_.layout.root());
  of.show("hosts", view_->hosts.size());
  of.show("pending requests", calls_.size());
}

// ---- who owns what

void Router::refresh(const Ctx& context) {
  const std::string from = setup_.layout.control();
  const std::string end = store::prefix_end(from);
  const auto again = [this](const auto& result, const Ctx& own) {
    if (result) return refresh(own);
    refresh_ = own.after(refresh_retry, Refresh{});
  };
  ask_store(context, setup_, store::Get{from, end}, [=, this](auto&& control, const Ctx& own) {
    view_error_ = control ? Error{} : control.error();
    if (!control) return again(control, own);
    on_view(*control, own);
    ask_store(own, setup_, store::Watch{from, end, control->revision}, again);
  });
}

void Router::on_view(const store::Range& control, const Ctx& context) {
  view_ = std::make_shared<View>(setup_.layout.view_of(control));
  const Result<void> admitted = view_->admits(setup_.application);
  if (const Error why = admitted ? Error{} : admitted.error(); why != foreign_) {
    on_admission_(foreign_ = why);
  }
  ASPEN_MAYBE(local_.host.tell(ViewChanged(view_)));
  std::erase_if(hosts_, [this](const auto& known) {
    return std::ranges::none_of(view_->hosts,
                                [&known](const auto& host) { return host.second == known.first; });
  });
  for (const auto& [lease, host] : view_->hosts) find(host, context);
  advance_all(context);
}

void Router::on(HostStatus&& status, Ctx&) {
  if (!local_.host && view_->revision != 0) ASPEN_MAYBE(status.host.tell(ViewChanged(view_)));
  local_ = status;
}

void Router::find(HostId host, const Ctx& context) {
  if (host == local_.id || !hosts_.try_emplace(host).second) return;
  const auto found = [host](Router& self, Result<HostRef>&& ref, Ctx& own) {
    if (!ref) return static_cast<void>(self.hosts_.erase(host));
    self.hosts_[host] = *ref;
    self.advance_all(own);
  };
  if (!node_.find<HostProtocol>(context, exposed_name(host), find_timeout, found)) {
    hosts_.erase(host);
  }
}

// ---- requests

void Router::on(Send&& send, actor::Responder<std::string>&& responder, Ctx& context) {
  if (send.key.size() > key_bytes_max) return responder.fail(key_too_long);
  if (send.id.size() > name_bytes_max) {
    return responder.fail({Code::invalid_argument, "a request id is too long (limit 128 bytes)"});
  }
  if (calls_.size() >= calls_pending_max) {
    return responder.fail(
        {Code::overloaded, "too many pending requests to entities of this type (limit 32768)"});
  }
  last_stamp_ = std::max(last_stamp_ + 1, setup_.options.clock->wall().ns);
  const std::size_t shard = shard_of(send.key);
  const Instant deadline = context.now() + send.timeout;
  CallId id{std::move(send.key), last_stamp_};
  Pending pending{std::move(send), std::move(responder), shard, deadline};
  advance(calls_.emplace(std::move(id), std::move(pending)).first, context);
  if (!tick_.active()) tick_ = context.every(router_tick, Tick{});
}

void Router::on(Tick, Ctx& context) {
  advance_all(context);
  if (calls_.empty()) tick_.cancel();
}

void Router::advance_all(const Ctx& context) {
  for (auto call = calls_.begin(); call != calls_.end();) advance(call++, context);
}

void Router::advance(Calls::iterator call, const Ctx& context) {
  Pending& pending = call->second;
  const View::Owner& owner = view_->owners[pending.shard];
  const bool reachable = owner.host != 0 && foreign_.code == Code::ok;
  const Error& refusal = is_transient(view_error_.code) ? local_.trouble : view_error_;
  const Error& trouble = foreign_.code != Code::ok ? foreign_ : refusal;
  const bool hopeless = !reachable && trouble.code != Code::ok && pending.in_doubt == 0;
  if (hopeless || context.now() >= pending.deadline) {
    pending.responder.fail(hopeless ? trouble : timeout_of(pending));
    calls_.erase(call);
    return;
  }
  if (!reachable || owner.fence == pending.fence || context.now() < pending.retry_at) return;
  if (owner.host == local_.id) return attempt(call, local_.host, context);
  const auto known = hosts_.find(owner.host);
  if (known == hosts_.end()) return find(owner.host, context);
  if (known->second) attempt(call, known->second, context);
}

void Router::attempt(Calls::iterator call, const HostRef& host, const Ctx& context) {
  const auto& [key, stamp] = call->first;
  Pending& pending = call->second;
  pending.fence = view_->owners[pending.shard].fence;
  ++pending.in_doubt;
  const std::uint32_t number = ++pending.attempts;
  auto oldest = call;
  if (call != calls_.begin() && std::prev(call)->first.first == key) {
    oldest = calls_.lower_bound({key, 0});
  }
  const Result<void> sent = context.ask(
      host, Call{key, pending.send.message, client_, stamp, oldest->first.second, pending.send.id},
      attempt_timeout,
      [id = call->first, number](Router& self, Result<std::string>&& answer, Ctx& own) {
        self.on_answer(id, number, std::move(answer), own.now());
      });
  if (!sent) on_answer(call->first, number, tl::unexpected(sent.error()), context.now());
}

void Router::on_answer(const CallId& id, std::uint32_t number, Result<std::string>&& answer,
                       Instant now) {
  const auto call = calls_.find(id);
  if (call == calls_.end()) return;
  Pending& pending = call->second;
  if (!answer && !outcome_unknown(answer.error().code)) --pending.in_doubt;
  // An error promises that nothing happened, so it is final only if no other attempt is in doubt.
  if (answer || (!is_transient(answer.error().code) && pending.in_doubt == 0)) {
    pending.responder.reply(std::move(answer));
    calls_.erase(call);
  } else if (number == pending.attempts) {
    pending.refusal = answer.error();
    pending.fence = 0;
    pending.retry_at = now + attempt_backoff.ceiling(number - 1);
  }
}

Error Router::timeout_of(const Pending& pending) const noexcept {
  if (pending.in_doubt > 0) {
    return {Code::timed_out, "the entity did not answer in time: the request may take effect"};
  }
  if (pending.refusal.code == Code::overloaded) return pending.refusal;
  if (view_error_.code != Code::ok) return {Code::unavailable, view_error_.what};
  if (view_->hosts.empty()) return {Code::unavailable, "no node hosts this type of entity"};
  return {Code::unavailable,
          "the entity's host is unreachable: if it has failed, another takes over when its lease "
          "ends; if not, check the peers of the nodes"};
}

}  // namespace aspen::durable
