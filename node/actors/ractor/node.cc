#include "node/actors/ractor/node.h"

#include <algorithm>
#include <utility>

#include "node/actors/links/loopback.h"
#include "node/base/assert.h"
#include "node/base/utf8.h"
#include "node/port/authenticator.h"

namespace aspen::ractor {

namespace {

constexpr Duration tick_interval = std::chrono::milliseconds(100);
constexpr std::size_t name_bytes_max = 255;
// Fewer can be guessed from one handshake that somebody has recorded.
constexpr std::size_t cookie_bytes_good = 16;

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= name_bytes_max && is_valid_utf8(text);
}

}  // namespace

Node::Node(NodeDeps deps, NodeOptions options) : deps_(deps), options_(std::move(options)) {
  ASPEN_ASSERT(options_.ping_interval > Duration::zero());
  ASPEN_ASSERT(options_.silence_max >= 2 * options_.ping_interval);
}

// ---- life

Result<void> check_options(const NodeOptions& options) {
  if (!is_name(options.name) || !is_name(options.host)) {
    return fail(Code::invalid_argument, "a ractor node needs a name and a host");
  }
  if (is_blank_secret(options.cookie)) {
    return fail(Code::invalid_argument,
                "a ractor node needs the same non-empty cookie as its peers");
  }
  if (options.cookie.size() < cookie_bytes_good && !options.allow_short_cookie &&
      !cluster::stays_on_loopback(options.listen_address, options.peers)) {
    return fail(Code::invalid_argument,
                "the cookie is short enough to guess: use at least 16 random bytes, or set "
                "allow_short_cookie");
  }
  if (options.peers.size() > peers_max) {
    return fail(Code::invalid_argument, "too many ractor peers (limit 64)", options.peers.size());
  }
  return {};
}

Result<void> Node::listen() {
  name_ = {options_.name + "@" + options_.host, options_.host + ":0"};
  if (options_.listen_address.empty()) return {};
  auto listener = deps_.transport.listen(options_.listen_address, *this);
  if (!listener) {
    deps_.log.error(component, "cannot listen for ractor nodes",
                    {{"address", options_.listen_address}, {"error", listener.error()}});
    return tl::unexpected<Error>(listener.error());
  }
  listener_ = std::move(*listener);
  const std::string bound = listener_->address();
  name_.address = options_.host + bound.substr(bound.rfind(':'));
  deps_.log.info(component, "listening for ractor nodes",
                 {{"address", bound}, {"name", name_.name}});
  return {};
}

Result<void> Node::pre_start(Ctx& context) noexcept {
  now_ = last_tick_ = context.now();
  prng_ = context.prng().split("dials");
  self_ = context.self();
  // Ids of actors that were found before a restart must find nobody.
  last_session_ = deps_.entropy.u64() / 2;
  Result<void> done = check_options(options_);
  if (done) done = listen();
  for (const Exposed& exposed : options_.exposed) {
    if (done) done = expose(exposed, context);
  }
  if (!done) return done;
  for (const std::string& address : options_.peers) {
    dials_[address] = {Backoff(options_.backoff), now_};
  }
  tick_ = context.every(tick_interval, Tick{});
  dial_peers();
  tell_self();
  return {};
}

void Node::post_stop(Ctx& context) noexcept {
  now_ = context.now();
  listener_.reset();
  for (const auto& [number, session] : sessions_) {
    end_session(*session, {Code::shutting_down, "this node is stopping"});
  }
}

void Node::batch_end(Ctx& context) noexcept {
  now_ = context.now();
  serve_accepted();
  for (const auto& [number, session] : sessions_) {
    if (std::exchange(session->readable, false)) read_session(*session, context);
  }
  flush_sessions(context);
  std::erase_if(sessions_,
                [](const auto& each) { return each.second->phase() == Session::Phase::over; });
  ASPEN_ASSERT(sessions_.size() <= 2 * peers_max + strangers_max);
}

// A message to itself makes a turn, at whose end the work is done. If the mailbox is full, there
// are turns anyway.
void Node::tell_self() {
  if (!readable_told_) readable_told_ = self_.tell(Readable{}).has_value();
}

void Node::describe(actor::Description& of) const {
  std::size_t calls = 0;
  for (const auto& [number, session] : sessions_) {
    calls += session->calls.size();
    if (!session->is_open()) continue;
    of.show("peer", session->peer().name + " at " + session->address());
  }
  of.show("exposed actors", exposed_.size());
  of.show("calls to peers", calls);
  of.show("casts not sent", casts_unsent_);
  of.show("undelivered messages", undelivered_);
  of.show("unanswered calls", unanswered_);
}

void Node::emit(Event::Kind kind, const Session& session, const Error& error) {
  if (options_.on_event) {
    options_.on_event({kind, session.peer().name, session.address(), error});
  }
}

// ---- exposed actors

Result<void> Node::on(Expose&& message, Ctx& context) noexcept {
  now_ = context.now();
  return expose(message.exposed, context);
}

Result<void> Node::expose(const Exposed& exposed, Ctx& context) {
  const bool named = std::ranges::all_of(exposed.groups, [](const Group& group) {
    return is_name(group.name) && is_name(group.scope);
  });
  if (!named || !is_name(exposed.name)) {
    return fail(Code::invalid_argument,
                "actor, group and scope names must be 1 to 255 bytes of UTF-8");
  }
  const bool taken = std::ranges::any_of(
      exposed_, [&exposed](const auto& each) { return each.second.name == exposed.name; });
  if (taken) return fail(Code::already_exists, "an actor with this name is already exposed");
  const std::uint64_t pid = last_pid_ + 1;
  const Result<void> watched = context.watch(exposed.actor, Ended{pid, exposed.actor});
  if (!watched) return watched;
  last_pid_ = pid;
  exposed_.emplace(pid, exposed);
  for (const auto& [number, session] : sessions_) {
    if (session->is_open()) introduce(*session, pid, exposed);
  }
  return {};
}

void Node::introduce(Session& session, std::uint64_t pid, const Exposed& exposed) {
  ASPEN_ASSERT(session.is_open());
  const std::vector<wire::Actor> actors{{pid, exposed.name}};
  session.send(wire::Spawn{actors});
  for (const Group& group : exposed.groups) {
    session.send(wire::Join{group.name, actors, group.scope});
  }
}

void Node::on(Ended&& message, Ctx& context) noexcept {
  now_ = context.now();
  const auto ended = exposed_.find(message.pid);
  if (ended == exposed_.end() || ended->second.actor != message.actor) return;
  exposed_.erase(ended);
  for (const auto& [number, session] : sessions_) {
    if (session->is_open()) session->send(wire::Terminate{{message.pid}});
  }
}

// ---- time

void Node::on(Tick&&, Ctx& context) noexcept {
  now_ = context.now();
  // A process that was stopped has heard nothing, whatever the others have sent meanwhile.
  const Duration passed = now_ - std::exchange(last_tick_, now_);
  const bool was_away = passed > options_.silence_max / 2;
  for (const auto& [number, session] : sessions_) {
    if (was_away || session->stalled) session->excuse(passed);
    check_session(*session);
  }
  dial_peers();
}

void Node::check_session(Session& session) {
  if (session.phase() == Session::Phase::over) return;
  if (session.phase() == Session::Phase::greeting) {
    if (now_ - session.began() < options_.handshake_timeout) return;
    return end_session(session, {Code::timed_out, "the handshake timed out"});
  }
  if (session.stalled) resume(session.number());
  if (session.silent(now_, options_.silence_max)) {
    return end_session(session, {Code::timed_out, "no data from the peer within silence_max"});
  }
  if (now_ >= session.next_ping) {
    session.next_ping = now_ + options_.ping_interval;
    session.send(wire::Ping{});
  }
  session.fail_calls({Code::timed_out, "the actor did not answer in time"},
                     [this](const OpenCall& call) { return now_ >= call.deadline; });
}

bool Node::linked(const std::string& address) const {
  return std::ranges::any_of(sessions_, [&address](const auto& each) {
    const Session& session = *each.second;
    return session.is_open() && (session.address() == address || session.peer().address == address);
  });
}

void Node::dial_peers() {
  for (auto& [address, dial] : dials_) {
    if (dial.session != 0 || now_ < dial.next || linked(address)) continue;
    auto stream = deps_.transport.connect(address);
    if (stream) {
      dial.session = add_session(std::move(*stream), Role::dialler, address).number();
      continue;
    }
    dial.next = now_ + dial.backoff.next(prng_);
    deps_.log.warn(component, "cannot dial a ractor node",
                   {{"address", address}, {"error", stream.error()}});
  }
}

}  // namespace aspen::ractor
