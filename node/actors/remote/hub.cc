#include "node/actors/remote/hub.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/backoff.h"

namespace aspen::remote {

namespace {

constexpr Duration tick_interval = std::chrono::milliseconds(50);
constexpr std::size_t watched_per_witness = 4000;
static_assert(watched_per_witness < actor::monitors_per_actor_max);
constexpr Duration question_timeout = std::chrono::seconds(2);
constexpr BackoffOptions contact_backoff = {std::chrono::milliseconds(100),
                                            std::chrono::seconds(3)};

}  // namespace

// ---- who watches

void Witness::on(Watch&& watch, actor::Context<Witness>& context) noexcept {
  const actor::Ref<actor::Protocol<>> who(watch.who);
  const Result<void> watched = context.watch(who, ActorEnded{watch.actor, watch.witness});
  ASPEN_ASSERT(watched.has_value());
}

// ---- life

Hub::Hub(HubDeps deps, HubOptions options)
    : deps_(deps), options_(std::move(options)), board_(deps.switchboard) {}

void Hub::pre_start(Ctx& context) noexcept {
  board_.attach(deps_.system, context.self().address());
  // A port that is taken, or a network that is not there yet, is waited for.
  server_ = context.spawn_from<cluster::NodeServer>({.name = "remote-links",
                                                     .mailbox_capacity = 65'536,
                                                     .restarts_max = limits::restarts_in_window_max,
                                                     .backoff_min = std::chrono::milliseconds(200),
                                                     .drain_on_stop = true},
                                                    [this] {
                                                      board_.on_links_lost();
                                                      return std::make_unique<cluster::NodeServer>(
                                                          deps_.links, options_.links);
                                                    });
  tick_ = context.every(tick_interval, HubTick{});
  on(Look{}, context);
}

void Hub::post_stop(Ctx& context) noexcept {
  if (context.stop_wanted()) board_.stop();
}

void Hub::describe(actor::Description& of) const {
  const Switchboard::Figures figures = board_.figures();
  of.show("nodes", figures.nodes);
  of.show("messages undelivered", figures.undelivered);
  of.show("malformed casts", figures.nonsense);
  of.show("searches", searches_.size());
}

void Hub::batch_end(Ctx& context) noexcept {
  watch_new_actors(context);
  if (board_.take_found()) search_again(context.now());
  if (board_.acquaintances().take_moved()) {
    ASPEN_MAYBE(server_.tell(cluster::MembersChanged{}));
  }
  // Draining alone would also wait for the probes of contacts that do not answer.
  if (context.stop_wanted() && !unfinished()) context.stop();
}

void Hub::on(HubTick&&, Ctx& context) noexcept {
  board_.on_tick(options_.failure_timeout);
  search_again(context.now());
  meet_contacts(context);
}

// ---- what goes out

void Hub::on(Collect&& collect, Ctx&) noexcept {
  ASPEN_ASSERT(collect.session != nullptr);
  Session& session = *collect.session;
  board_.need(session);
  cluster::Casts casts;
  for (Bytes& bytes : session.collect()) {
    const PeerId& to = session.peer();
    casts.list.push_back({to.id, to.incarnation, GroupId(), cast_actors, std::move(bytes)});
  }
  if (casts.list.empty()) return;
  if (server_.tell(std::move(casts))) return;
  for (const cluster::Cast& cast : casts.list) {  // NOLINT(bugprone-use-after-move): not taken
    session.on_unsent(cast.payload.view());
  }
}

void Hub::on(Bring&& bring, Ctx&) noexcept {
  if (server_.tell(std::move(bring.stream))) return;
  board_.emit({NodeEvent::Kind::refused, {}, {}, "the node is too busy to accept a new stream"});
}

void Hub::on(RoomFor&& room, Ctx&) noexcept {
  ASPEN_ASSERT(room.session != nullptr);
  room.session->unpark(room.actor);
}

// ---- who is where

void Hub::on(Look&&, Ctx& context) noexcept {
  for (const std::string& group : board_.directory().take_unwatched()) {
    const Result<void> watched = context.watch_group(group, Look{});
    if (!watched) return context.fail(watched.error());
  }
  board_.publish();
  board_.admit_subscribers();
  search_again(context.now());
}

void Hub::watch_new_actors(Ctx& context) {
  for (const AddressBook::New& actor : board_.take_new_actors()) {
    auto witness = std::ranges::find_if(
        witnesses_, [](const Watcher& each) { return each.watched < watched_per_witness; });
    if (witness == witnesses_.end()) {
      const auto ref =
          context.spawn<Witness>({.mailbox_capacity = 2 * watched_per_witness}, context.self());
      witnesses_.push_back({ref, 0});
      witness = witnesses_.end() - 1;
    }
    const auto number = static_cast<std::size_t>(witness - witnesses_.begin());
    const Result<void> told = witness->ref.tell(Watch{actor.id, actor.actor, number});
    if (!told) return context.fail(told.error());
    ++witness->watched;
  }
}

void Hub::on(ActorEnded&& ended, Ctx&) noexcept {
  // A former instance may have asked for it.
  const bool ours = ended.witness < witnesses_.size() && witnesses_[ended.witness].watched > 0;
  if (ours) --witnesses_[ended.witness].watched;
  board_.on_actor_ended(ended.actor);
}

void Hub::on(Search&& search, actor::Responder<actor::AnyRef>&& responder, Ctx& context) noexcept {
  ASPEN_ASSERT(search.speaks != nullptr);
  const Instant deadline = context.now() + search.timeout;
  Waiting waiting{std::move(search), deadline, std::move(responder)};
  if (try_to_answer(waiting)) return;
  if (searches_.size() >= searches_max) {
    return waiting.responder.fail(
        {Code::overloaded, "too many pending actor lookups (limit 65536)"});
  }
  searches_.push_back(std::move(waiting));
}

std::vector<NodeInfo> Hub::on(ListNodes&&, Ctx& context) noexcept {
  return board_.acquaintances().list(context.now());
}

bool Hub::try_to_answer(Waiting& waiting) {
  Result<actor::AnyRef> found =
      board_.directory().find(waiting.search.name, *waiting.search.speaks);
  if (!found && found.error().code == Code::not_found) return false;
  waiting.responder.reply(std::move(found));
  return true;
}

void Hub::search_again(Instant now) {
  if (searches_.empty()) return;
  const std::optional<Error> isolation = board_.acquaintances().isolation();
  const bool refused = isolation && isolation->code == Code::unauthenticated;
  std::erase_if(searches_, [&](Waiting& waiting) {
    if (try_to_answer(waiting)) return true;
    if (!refused && now < waiting.deadline) return false;
    Error error{Code::not_found, "no node exposes an actor with this name"};
    const std::string undialled = board_.acquaintances().why_undialled();
    if (!undialled.empty()) {
      error = fail(error.code, "no actor was found, and nodes are missing: " + undialled).value();
    }
    if (isolation) error.what = "no actor was found: this node cannot connect to any of its peers";
    waiting.responder.fail(refused ? *isolation : error);
    return true;
  });
}

// ---- meeting other nodes

void Hub::postpone(Contact& contact, const Error& why, Ctx& context) {
  const std::string text = with_option_names(why.what);
  contact.error = {why.code, text.c_str(), why.detail};
  contact.asked = false;
  Backoff backoff(contact_backoff);
  Duration wait = backoff.next(context.prng());
  for (std::uint32_t i = 0; i < contact.failures; ++i) wait = backoff.next(context.prng());
  if (contact.failures < 6) ++contact.failures;
  contact.next = context.now() + wait;
  if (std::exchange(contact.refusal, text) == text || text.empty()) return;
  board_.emit({NodeEvent::Kind::refused, {}, contact.address, text});
}

void Hub::meet_contacts(Ctx& context) {
  for (Contact* const contact : board_.acquaintances().due(context.now())) {
    contact->asked = true;
    const Result<void> asked = context.ask(
        server_, cluster::Probe{contact->address, question_timeout}, 2 * question_timeout,
        [contact](Hub& self, Result<wire::ProbeReply>&& who, Ctx& own) noexcept {
          if (!who) return self.postpone(*contact, who.error(), own);
          self.get_acquainted(*contact, *who, own);
        });
    if (!asked) postpone(*contact, {}, context);
  }
}

void Hub::get_acquainted(Contact& contact, const wire::ProbeReply& who, Ctx& context) {
  const cluster::LocalIdentity& own = deps_.links.memory.identity;
  if (who.self.id == own.self.id) {
    contact.self = true;
    return;
  }
  if (who.cluster != own.cluster) {
    return postpone(contact,
                    {Code::wrong_cluster, "the node at this address is not a remote actor node"},
                    context);
  }
  contact.id = who.self.id;
  contact.incarnation = who.self.incarnation;
  const Acquaintance there{who.self.id.value, who.name, contact.address};
  board_.acquaintances().find_at(who.self, there, context.now());
  postpone(contact, {}, context);
}

}  // namespace aspen::remote
