#include "node/actors/remote/switchboard.h"

#include <algorithm>
#include <utility>

#include "node/actors/remote/hub.h"
#include "node/base/assert.h"

namespace aspen::remote {

namespace {

constexpr std::size_t sessions_max = 65'536;
// How often a node asks one of those near it whether both know the same.
constexpr Duration sum_interval = std::chrono::seconds(3);
// Among many nodes, how often it tells all that it knows: news spread faster than that by
// themselves.
constexpr Duration marks_interval = std::chrono::seconds(1);
constexpr Duration refusal_log_interval = std::chrono::minutes(1);
// The upper seven bytes of an incarnation whose eighth byte is a format: "aspenfm".
constexpr std::uint64_t format_marker = 0x61737065'6e666d00;

}  // namespace

Incarnation with_format(Incarnation random) noexcept {
  random.high = format_marker | static_cast<std::uint8_t>(Format::named);
  return random;
}

bool has_named_format(const Incarnation& incarnation) noexcept {
  const bool marked = (incarnation.high & ~std::uint64_t{0xff}) == format_marker;
  return marked && (incarnation.high & 0xffU) >= static_cast<std::uint8_t>(Format::named);
}

Switchboard::Switchboard(const PeerId& self, Acquaintances acquaintances,
                         SwitchboardOptions options, LogSink& log)
    : self_(self),
      options_(std::move(options)),
      log_(log),
      book_(self),
      directory_(book_),
      acquaintances_(std::move(acquaintances)) {}

// ---- any thread

actor::Address Switchboard::hub() const noexcept {
  const actor::ThreadLockGuard guard(hub_lock_);
  return hub_;
}

void Switchboard::wake(Session& session) noexcept {
  tell_hub(hub(), Collect{&session});
}

// Before there is a hub this does nothing: the hub looks when it starts.
void Switchboard::look_again() noexcept {
  tell_hub(hub(), Look{});
}

void Switchboard::subscribe(std::shared_ptr<Subscriber> subscriber) {
  subscribers_.add(std::move(subscriber));
  look_again();
}

Instant Switchboard::now() const noexcept {
  ASPEN_ASSERT(system_ != nullptr);
  return system_->now();
}

Result<ActorAddress> Switchboard::address_of(const actor::AnyRef& actor,
                                             const Speaker& speaks) noexcept {
  return book_.address_of(actor, speaks);
}

// ---- links

void Switchboard::attach(actor::System& system, const actor::Address& its_hub) noexcept {
  system_ = &system;
  {
    const actor::ThreadLockGuard guard(hub_lock_);
    hub_ = its_hub;
  }
  directory_.set_system(system);
  directory_.renew();
  book_.renew();
  acquaintances_.ask_again();
}

void Switchboard::on_links_lost() noexcept {
  for (Session* const session : busy_) {
    if (!session->linked()) continue;
    const NodeId id = session->peer().id;
    acquaintances_.set_linked(id, false, now());
    emit({NodeEvent::Kind::disconnected,
          acquaintances_.name_of(id),
          {},
          "this node's links have failed"});
    session->on_unlinked();
  }
}

Session* Switchboard::session_with(const PeerId& peer) {
  ASPEN_ASSERT(peer != self_);
  const auto known = sessions_.find(peer);
  if (known != sessions_.end()) return known->second.get();
  if (sessions_.size() >= sessions_max) return nullptr;
  auto made = std::make_unique<Session>(*this, peer, options_.limits);
  made->set_name(acquaintances_.name_of(peer.id));
  live_.push_back(made.get());
  return sessions_.emplace(peer, std::move(made)).first->second.get();
}

void Switchboard::on_linked(const PeerId& peer) {
  part_with_gone();  // whoever was at this address before
  Session* const session = session_with(peer);
  if (session == nullptr) return;
  session->set_name(acquaintances_.name_of(peer.id));
  session->on_linked();
  if (!std::ranges::contains(busy_, session)) busy_.push_back(session);
  if (std::erase(parted_, session) > 0) directory_.restore(*session);
}

void Switchboard::end_life(Session& session, Session::End end, const char* why) {
  session.end_life(end, why);
  if (end == Session::End::gone) {
    for (auto* const list : {&live_, &busy_, &parted_}) std::erase(*list, &session);
  } else if (!std::ranges::contains(parted_, &session)) {
    parted_.push_back(&session);
  }
}

void Switchboard::revive_parted() {
  std::erase_if(parted_, [this](Session* session) {
    const bool there = session->linked() || acquaintances_.present(session->peer());
    if (!there) return false;
    if (!session->linked()) session->revive(now());
    directory_.restore(*session);
    return true;
  });
}

// Late gossip about a former incarnation makes the current one look replaced until it objects.
void Switchboard::reinstate_current_session(NodeId id) {
  for (auto at = sessions_.lower_bound({id, {}}); at != sessions_.end() && at->first.id == id;
       ++at) {
    Session* const session = at->second.get();
    const bool current = acquaintances_.list_of(at->first) != nullptr;
    if (!current || std::ranges::contains(live_, session)) continue;
    live_.push_back(session);
    parted_.push_back(session);
  }
}

void Switchboard::part_with_gone() {
  using Why = Acquaintances::Gone::Why;
  for (const Acquaintances::Gone& gone : acquaintances_.take_gone()) {
    const bool restarted = gone.why == Why::started_anew;
    const char* why = "the actor's node was unreachable for failure_timeout";
    if (restarted) why = "the actor's node has restarted";
    if (gone.why == Why::stopped) why = "the actor's node was stopped";
    const bool alive = gone.why == Why::unreachable;
    // Its actors may still be gossiped, and must find the session given up.
    if (alive) ASPEN_MAYBE(session_with(gone.peer) != nullptr);
    const auto known = sessions_.find(gone.peer);
    if (known != sessions_.end()) {
      Session& session = *known->second;
      session.on_unlinked();
      end_life(session, restarted ? Session::End::gone : Session::End::silent, why);
      alive ? directory_.suspend(session) : directory_.forget(session);
    }
    if (restarted) reinstate_current_session(gone.peer.id);
    if (!gone.told) emit({NodeEvent::Kind::down, acquaintances_.name_of(gone.peer.id), {}, why});
  }
}

void Switchboard::on_unlinked(const cluster::NodeEvent& event) {
  const auto known = sessions_.find(event.peer);
  if (known == sessions_.end()) return;
  Session& session = *known->second;
  session.on_unlinked();
  if (event.error != wire::LinkError::shutting_down) return;
  session.on_farewell();
  acquaintances_.on_farewell(event.peer.id);
}

void Switchboard::on_link_event(const cluster::NodeEvent& event) {
  using Of = cluster::NodeEvent::Kind;
  const std::string name = acquaintances_.name_of(event.peer.id);
  switch (event.kind) {
    case Of::opened:
      return emit({NodeEvent::Kind::opened, name, event.address, {}});
    case Of::authenticated:
      return emit({NodeEvent::Kind::authenticated, name, event.address, {}});
    case Of::ready:
      // Since it proved itself somebody may have told of its former incarnation.
      acquaintances_.welcome(event.peer, name, now());
      acquaintances_.set_linked(event.peer.id, true, now());
      return on_linked(event.peer);
    case Of::disconnected:
      acquaintances_.set_linked(event.peer.id, false, now());
      emit({NodeEvent::Kind::disconnected, name, event.address, event.text});
      return on_unlinked(event);
    case Of::refused:
      return on_refused(event, name);
    case Of::down:
      return;  // a session outlives its links, and ends by its own timeout
  }
}

// A wrong secret, certificate or format does not go away by itself, so it is logged too.
void Switchboard::on_refused(const cluster::NodeEvent& event, const std::string& name) {
  const std::string text = with_option_names(event.text);
  const bool outdated = event.error == wire::LinkError::newer_format;
  const bool unproven =
      event.code == Code::unauthenticated && event.error != wire::LinkError::unknown_member;
  if ((outdated || unproven) && now() >= next_refusal_logged_) {
    next_refusal_logged_ = now() + refusal_log_interval;
    log_.warn(component, outdated ? "incompatible node" : "authentication failed", {{"why", text}});
  }
  emit({NodeEvent::Kind::refused, name, event.address, text});
}

void Switchboard::emit(const NodeEvent& event) {
  if (options_.on_event) options_.on_event(event);
  subscribers_.publish(event);
}

void Switchboard::admit_subscribers() {
  subscribers_.admit([this] {
    std::vector<NodeEvent> events;
    for (const Session* const session : busy_) {
      if (session->open()) events.push_back({NodeEvent::Kind::ready, session->name(), {}, {}});
    }
    return events;
  });
}

void Switchboard::on_cast(const PeerId& from, const Bytes& payload) {
  const auto known = sessions_.find(from);
  if (known != sessions_.end()) known->second->on_cast(payload.view());
}

void Switchboard::on_unsent(const cluster::Cast& cast) noexcept {
  const auto known = sessions_.find({cast.to, cast.incarnation});
  if (known != sessions_.end()) known->second->on_unsent(cast.payload.view());
}

bool Switchboard::flush(Duration linger) {
  if (!flush_deadline_) {
    flush_deadline_ = now() + linger;
    // Every actor ends with the node; without this, watchers would see it as unreachable.
    for (const auto& [id, peers] : std::exchange(watched_, {})) {
      for (const PeerId& peer : peers) sessions_.at(peer)->notify(Ended{id});
    }
  }
  bool flushed = true;
  for (Session* const session : live_) flushed = session->flush() && flushed;
  return flushed || now() >= *flush_deadline_;
}

void Switchboard::stop() {
  const std::vector<Session*> live = live_;
  for (Session* const session : live) {
    session->on_unlinked();
    session->end_life(Session::End::silent, "this node was stopped");
  }
}

void Switchboard::need(Session& session) {
  if (session.linked()) return;
  if (!std::ranges::contains(busy_, &session)) {
    busy_.push_back(&session);
    session.rest(now());
  }
  acquaintances_.need(session.peer().id, now());
}

void Switchboard::check_session(Session& session, Duration failure_timeout) {
  session.on_tick();
  const NodeId id = session.peer().id;
  if (session.linked()) {
    if (session.take_used()) acquaintances_.need(id, now());
    return;
  }
  if (!session.living() || !session.waits()) return session.rest(now());
  acquaintances_.need(id, now());
  const Duration patience =
      session.parting() ? std::min(farewell_max, failure_timeout) : failure_timeout;
  if (now() - session.unlinked_since() <= patience) return;
  end_life(session, Session::End::silent,
           session.parting() ? "the actor's node was stopped"
                             : "the actor's node was unreachable for failure_timeout");
}

void Switchboard::on_tick(Duration failure_timeout) {
  const std::vector<Session*> busy = busy_;
  for (Session* const session : busy) check_session(*session, failure_timeout);
  std::erase_if(busy_, [](Session* session) {
    return !session->linked() && (!session->living() || !session->waits());
  });
  if (!heard_.nodes.empty()) spread(std::exchange(heard_, {}));
  if (now() >= next_review_) {
    next_review_ = now() + acquaintances_.review_interval();
    std::vector<Acquaintance> doubted = acquaintances_.review(now(), failure_timeout);
    if (!doubted.empty()) spread(Met{std::move(doubted)});
    for (const Acquaintances::Undialled& node : acquaintances_.take_undialled()) {
      log_.warn(component, node.why, {{"node", node.name}});
      emit({NodeEvent::Kind::refused, node.name, node.address, node.why});
    }
    part_with_gone();
    revive_parted();
  }
  if (now() < next_sum_ || acquaintances_.discovery() == DiscoveryMode::direct) return;
  next_sum_ = now() + sum_interval;
  std::vector<Session*> near;
  std::ranges::copy_if(busy_, std::back_inserter(near), [this](const Session* each) {
    const NodeId id = each->peer().id;
    return each->open() && acquaintances_.near(id) && !acquaintances_.confined(id);
  });
  if (!near.empty()) near[sums_++ % near.size()]->notify(Tally{acquaintances_.sum()});
}

// ---- actors of this node

void Switchboard::on_actor_ended(std::uint64_t id) {
  const auto watched = watched_.extract(id);
  book_.forget(id);
  directory_.on_actor_ended(id);
  if (!watched.empty()) {
    for (const PeerId& peer : watched.mapped()) sessions_.at(peer)->notify(Ended{id});
  }
  publish();
}

void Switchboard::publish() {
  std::optional<Listed> changes = directory_.take_changes();
  if (!changes) return;
  const std::uint64_t list = acquaintances_.next_own_list();
  spread(News{self_.id.value, self_.incarnation, list, false, *std::move(changes)});
}

void Switchboard::await_room(Session& session, std::uint64_t id) {
  const auto go_on = [to = hub(), session = &session, id](Result<void>&&) noexcept {
    tell_hub(to, RoomFor{session, id});
  };
  const actor::Address address = book_.find(id).actor.address();
  if (address.endpoint == nullptr) return go_on({});
  actor::send_control(address, actor::control::AwaitRoom{actor::Responder<void>::calling(go_on)});
}

// ---- sessions

void Switchboard::on_notice(Session& session, Notice&& notice) {
  if (auto* const news = std::get_if<News>(&notice)) return on_news(session, std::move(*news));
  if (auto* const met = std::get_if<Met>(&notice)) return on_met(session, *met);
  if (auto* const marks = std::get_if<Marks>(&notice)) return on_marks(session, std::move(*marks));
  if (const auto* const tally = std::get_if<Tally>(&notice)) return on_tally(session, *tally);
  const auto* const watched = std::get_if<Watched>(&notice);
  if (watched == nullptr) return;
  if (book_.find(watched->actor).speaks == nullptr) return session.notify(Ended{watched->actor});
  watched_[watched->actor].insert(session.peer());
}

// ---- what all nodes are to know

void Switchboard::spread(const Notice& notice, const Session* from) {
  for (Session* const session : busy_) {
    if (session == from || !session->open()) continue;
    const NodeId id = session->peer().id;
    // Its own news a node tells all that it is linked with for good; others' go round the circle.
    if (from == nullptr ? acquaintances_.near(id) : acquaintances_.on_circle(id)) {
      session->notify(notice);
    }
  }
}

void Switchboard::on_met(Session& session, const Met& met) {
  const bool confined = acquaintances_.confined(session.peer().id);
  Met news;
  Met answer;
  for (const Acquaintance& node : met.nodes) {
    const bool between_two = node.id == session.peer().id.value || node.id == self_.id.value;
    if (!between_two && (confined || discovery_of(node.incarnation) == DiscoveryMode::direct))
      continue;
    if (!between_two && !node.address.empty()) acquaintances_.vouch_for(NodeId(node.id));
    switch (acquaintances_.hear(node, now())) {
      case Acquaintances::Heard::known:
        break;
      case Acquaintances::Heard::news:
        if (!confined) news.nodes.push_back(node);
        break;
      case Acquaintances::Heard::outdated:
        answer.nodes.push_back(acquaintances_.account_of(NodeId(node.id)));
    }
  }
  if (!answer.nodes.empty()) session.notify(answer);
  if (acquaintances_.mesh()) {
    if (!news.nodes.empty()) spread(news, &session);
  } else {
    std::ranges::move(news.nodes, std::back_inserter(heard_.nodes));
  }
  if (acquaintances_.take_doubted()) spread(Met{{acquaintances_.self()}});
  part_with_gone();
}

// A list that does not follow on the last one is made up for by marks.
void Switchboard::on_news(Session& session, News&& news) {
  const PeerId of{NodeId(news.node), news.incarnation};
  if (of == self_ || (acquaintances_.confined(session.peer().id) && of != session.peer())) return;
  std::uint64_t* const list = acquaintances_.list_of(of);
  const bool next = list != nullptr && (news.whole ? news.list > *list : news.list == *list + 1);
  Session* const its = next ? session_with(of) : nullptr;
  if (its == nullptr) return;
  *list = news.list;
  const Acquaintance& node = acquaintances_.account_of(of.id);
  its->set_name(node.name);
  // Nobody else reaches one without an address.
  if (!acquaintances_.confined(of.id) && !node.address.empty()) spread(news, &session);
  found_ = true;
  directory_.on_listed(*its, {node.name, news.whole}, std::move(news.listed));
  look_again();
}

News Switchboard::list_of(const PeerId& peer) {
  if (peer == self_) publish();  // or the list would hold more than its number says
  News news{peer.id.value, peer.incarnation, acquaintances_.own_list(), true, {}};
  if (peer == self_) {
    news.listed = directory_.everything();
    return news;
  }
  const std::uint64_t* const list = acquaintances_.list_of(peer);
  ASPEN_ASSERT(list != nullptr);
  news.list = *list;
  news.listed = directory_.everything_of(peer);
  return news;
}

void Switchboard::on_tally(Session& session, const Tally& tally) {
  if (acquaintances_.confined(session.peer().id) || tally.sum == acquaintances_.sum()) return;
  if (now() < next_marks_) return;
  next_marks_ = now() + marks_interval;
  session.notify(Marks{acquaintances_.marks(), true});
}

void Switchboard::on_marks(Session& session, Marks&& marks) {
  Acquaintances::Newer newer = acquaintances_.newer_than(std::move(marks.nodes));
  if (acquaintances_.confined(session.peer().id)) {
    std::erase_if(newer.accounts, [this](const auto& node) { return node.id != self_.id.value; });
    std::erase_if(newer.lists, [this](const PeerId& peer) { return peer != self_; });
  }
  if (!newer.accounts.empty()) session.notify(Met{std::move(newer.accounts)});
  for (const PeerId& peer : newer.lists) session.notify(list_of(peer));
  if (marks.answer) session.notify(Marks{acquaintances_.marks(), false});
}

void Switchboard::on_open(Session& session) {
  session.notify(Met{{acquaintances_.self()}});
  if (acquaintances_.mesh() || acquaintances_.confined(session.peer().id)) {
    session.notify(Marks{acquaintances_.marks(), false});
  } else {
    session.notify(Tally{acquaintances_.sum()});
  }
  emit({NodeEvent::Kind::ready, acquaintances_.name_of(session.peer().id), {}, {}});
}

void Switchboard::on_life_ended(Session& session) {
  for (auto& [id, peers] : watched_) peers.erase(session.peer());
  std::erase_if(watched_, [](const auto& entry) { return entry.second.empty(); });
}

void Switchboard::on_undelivered(Session& session, const Undelivered& what) {
  ASPEN_ASSERT(what.error.code != Code::ok);
  undelivered_ += what.count;
  const UndeliveredEvent note{acquaintances_.name_of(session.peer().id), what};
  if (options_.on_undelivered) return options_.on_undelivered(note);
  log_.warn(
      component, "messages to actors of another node were not delivered",
      {{"node", note.node}, {"message", what.message}, {"count", what.count}, {"why", what.error}});
}

void Switchboard::on_nonsense(Session& session, const char* what) {
  ++nonsense_;
  emit({NodeEvent::Kind::refused, acquaintances_.name_of(session.peer().id), {}, what});
}

Switchboard::Figures Switchboard::figures() const {
  const auto open = std::ranges::count_if(busy_, [](const Session* each) { return each->open(); });
  return {static_cast<std::size_t>(open), undelivered_, nonsense_};
}

Result<actor::AnyRef> Switchboard::actor_at(const ActorAddress& address,
                                            const Speaker& speaks) noexcept {
  if (address.node == self_) {
    const KnownActor known = book_.find(address.actor);
    // Foreign bytes: a ref of another protocol would be read as what it is not.
    if (known.speaks == nullptr) return actor::AnyRef();
    if (known.speaks->protocol == speaks.protocol) return known.actor;
    return fail(Code::invalid_argument, "the actor has a different protocol");
  }
  if (address.node.id.value == 0)
    return fail(Code::invalid_argument, "the actor ref has no node id");
  Session* const session = session_with(address.node);
  if (session == nullptr)
    return fail(Code::overloaded, "too many remote nodes (limit 65536, counting restarts)");
  const Session::Seen seen = session->represent(address.actor, speaks);
  if (seen.target == nullptr)
    return fail(Code::overloaded, "too many refs to actors of one node (limit 1048576)");
  if (seen.made) book_.add_distant(seen.target, address);
  return actor::AnyRef(seen.target, 0);
}

}  // namespace aspen::remote
