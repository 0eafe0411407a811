#include "node/actors/links/node_server.h"

#include <algorithm>
#include <utility>

#include "node/actors/runtime/system.h"
#include "node/base/assert.h"

namespace aspen::cluster {

namespace {

constexpr Duration repeat_log_after = std::chrono::minutes(1);

}  // namespace

NodeServer::NodeServer(NodeServerDeps deps, NodeServerOptions options)
    : deps_(deps), options_(std::move(options)), peers_(options_.backoff, Prng(0)) {
  ASPEN_ASSERT(options_.tick_interval > Duration::zero());
  ASPEN_ASSERT(options_.timing.silence_max >= 2 * options_.timing.heartbeat_interval);
}

Result<void> NodeServer::pre_start(Ctx& context) noexcept {
  now_ = last_tick_ = context.now();
  self_ = context.self();
  peers_ = PeerTable(options_.backoff, context.prng().split("peers"));
  for (const auto& [type, handler] : deps_.memory.handlers) handlers_[type] = handler;
  const Result<void> listening = listen();
  if (!listening) return listening;
  ASPEN_ASSERT(links_.empty());
  if (deps_.memory.open.members) deps_.memory.members = deps_.memory.open.members();
  static_cast<void>(peers_.set_members(deps_.memory.members, deps_.memory.identity.self.id, now_));
  name_metrics(deps_.memory.members);
  publish_links();
  tick_ = context.every(options_.tick_interval, Tick{});
  dial_members();
  tell_self();
  return {};
}

Result<void> NodeServer::listen() {
  if (options_.listen_address.empty()) return {};
  Result<std::unique_ptr<Listener>> listener =
      deps_.transport.listen(options_.listen_address, *this);
  if (!listener) {
    deps_.log.error(component, "cannot listen for peers",
                    {{"address", options_.listen_address}, {"error", listener.error()}});
    return tl::unexpected(listener.error());
  }
  listener_ = std::move(*listener);
  return {};
}

void NodeServer::post_stop(Ctx& context) noexcept {
  now_ = context.now();
  while (!requests_.empty()) {
    fail_request(requests_.begin()->first, {wire::LinkError::shutting_down,
                                            Refusal::By::us,
                                            wire::to_error(wire::LinkError::shutting_down),
                                            {}});
  }
  for (const auto& [number, link] : links_) {
    if (link->phase() != Link::Phase::ready) continue;
    link->close({wire::LinkError::shutting_down, 0, deps_.memory.identity.self.incarnation}, now_);
    // One attempt: a peer that does not read learns it from the closed stream.
    ASPEN_MAYBE(link->flush(now_));
  }
  listener_.reset();
}

void NodeServer::batch_end(Ctx& context) noexcept {
  now_ = context.now();
  serve_accepted();
  serve_readable();
  flush_links();
  if (gone_links_) sweep();
  ASPEN_ASSERT(links_.size() <=
               links_max * 2 + limits::links_pending_max * 2 + limits::node_requests_max);
}

void NodeServer::sweep() {
  gone_links_ = false;
  const auto gone = [](const Link* link) { return link->phase() == Link::Phase::gone; };
  std::erase_if(to_read_, gone);
  std::erase_if(to_flush_, gone);
  std::erase_if(links_, [&gone](const auto& entry) { return gone(entry.second.get()); });
}

// A message to itself makes a turn, at whose end the work is done. If the mailbox is full, there
// are turns anyway.
void NodeServer::tell_self() {
  if (readable_told_) return;
  readable_told_ = self_.tell(Readable{}).has_value();
}

void NodeServer::on(SetIdentity&& message, Ctx& context) noexcept {
  now_ = context.now();
  LocalIdentity& own = deps_.memory.identity;
  ASPEN_ASSERT(message.identity.cluster.value != 0);
  ASPEN_ASSERT(own.cluster.value == 0 || own.cluster == message.identity.cluster);
  ASPEN_ASSERT(own.self.id.value == 0 || own.self.id == message.identity.self.id);
  own = std::move(message.identity);
  take_members(deps_.memory.members);
  dial_members();
}

void NodeServer::on(SetMembers&& message, Ctx& context) noexcept {
  now_ = context.now();
  deps_.memory.awaits_members = false;
  take_members(std::move(message.config));
  dial_members();
}

void NodeServer::on(MembersChanged&&, Ctx& context) noexcept {
  now_ = context.now();
  ASPEN_ASSERT(deps_.memory.open.members != nullptr);
  take_members(deps_.memory.open.members());
  dial_members();
}

void NodeServer::take_members(Config config) {
  ASPEN_ASSERT(config.members.size() <= links_max);
  // Links to members that are gone are closed while the table still knows them.
  PeerTable next = peers_;
  const NodeId self = deps_.memory.identity.self.id;
  const bool removed = self.value != 0 && config.members.empty();
  const std::vector<LinkNumber> dropped = next.set_members(config, self, now_);
  for (const LinkNumber number : dropped) {
    Link* link = find_link(number);
    if (link == nullptr) continue;
    std::string text = "the membership changed: " + to_hex(link->member.value) + " at " +
                       link->address() + " is no longer a member";
    if (removed) text = "the cluster removed this node";
    const std::uint64_t about = (removed ? self : link->member).value;
    drop_link(*link, {wire::LinkError::unknown_member, Refusal::By::us,
                      wire::to_error(wire::LinkError::unknown_member, about), std::move(text)});
  }
  deps_.memory.members = std::move(config);
  static_cast<void>(peers_.set_members(deps_.memory.members, self, now_));
  name_metrics(deps_.memory.members);
  publish_links();
}

void NodeServer::publish_links() {
  if (!deps_.memory.links_handler) return;
  std::vector<PeerLink> ready;
  for (const auto& [id, peer] : peers_.all()) {
    const Link* link = peer.current.has_value() ? find_link(*peer.current) : nullptr;
    if (link == nullptr || link->phase() != Link::Phase::ready) continue;
    const Stream& stream = link->stream();
    ready.push_back({id, peer.member.name, stream.kind(), stream.identity() != nullptr});
  }
  deps_.memory.links_handler(std::move(ready));
}

void NodeServer::name_metrics(const Config& members) {
  for (const Member& member : members.members) {
    const NodeId id = member.peer.id;
    if (id == deps_.memory.identity.self.id) continue;
    // The label can change: a member that is added through etcd's API has no name until it starts.
    const auto previous = metrics_.extract(id);
    const std::vector<std::pair<std::string, std::string>> peer{{"peer", member.name}};
    metrics_.emplace(
        id,
        PeerMetrics{
            deps_.telemetry.histogram(
                {"aspen_peer_round_trip_seconds", "Round-trip time of heartbeats to a peer.", peer},
                Buckets::disk_seconds),
            deps_.telemetry.counter({"aspen_peer_sent_failures_total",
                                     "Messages to a peer that were dropped because it was "
                                     "disconnected or its send queue was full.",
                                     peer}),
            deps_.telemetry.counter({"aspen_peer_sent_bytes_total", "Bytes sent to a peer.", peer}),
            deps_.telemetry.counter(
                {"aspen_peer_received_bytes_total", "Bytes received from a peer.", peer}),
            previous ? previous.mapped().bytes_out : 0, previous ? previous.mapped().bytes_in : 0});
  }
}

void NodeServer::on(SetCastHandler&& message, Ctx&) noexcept {
  ASPEN_ASSERT(message.type < limits::cast_handlers_max);
  handlers_[message.type] = message.handler;
  deps_.memory.handlers[message.type] = std::move(message.handler);
}

void NodeServer::on(SetAssignHandler&& message, Ctx&) noexcept {
  deps_.memory.assign_handler = std::move(message.handler);
}

void NodeServer::on(Subscribe&& message, Ctx&) noexcept {
  if (deps_.memory.subscribers.size() >= limits::node_subscribers_max) {
    deps_.log.error(component, "too many subscribers to node events: ignoring a new subscriber");
    return;
  }
  deps_.memory.subscribers.push_back(std::move(message.subscriber));
}

void NodeServer::on(GetStatus&&, actor::Responder<NodeStatus>&& responder, Ctx&) noexcept {
  NodeStatus status;
  if (listener_ != nullptr) status.listen_address = listener_->address();
  for (const auto& [id, peer] : peers_.all()) {
    PeerStatus one;
    one.id = id;
    one.name = peer.member.name;
    one.address = peer.member.peer_address;
    one.epoch = peer.epoch;
    LinkFigures figures = peer.figures;
    const Link* link = peer.current.has_value() ? find_link(*peer.current) : nullptr;
    if (link != nullptr) {
      figures.add(link->figures());
      one.queued_bytes = link->queued_bytes();
    }
    if (link != nullptr && link->phase() == Link::Phase::ready) {
      one.state = PeerStatus::State::ready;
      one.round_trip = link->figures().round_trip;
    } else {
      one.state = peer.dialled.has_value() || link != nullptr ? PeerStatus::State::dialling
                                                              : PeerStatus::State::waiting;
      one.last_error = peer.last_error;
    }
    one.frames_in = figures.frames_in;
    one.frames_out = figures.frames_out;
    one.bytes_in = figures.bytes_in;
    one.bytes_out = figures.bytes_out;
    one.casts_unsent = peer.casts_unsent + figures.casts_refused;
    status.peers.push_back(std::move(one));
  }
  ASPEN_ASSERT(status.peers.size() == peers_.all().size());
  for (const Stranger& stranger : strangers_) status.refusals.push_back(stranger.text);
  status.casts_unhandled = casts_unhandled_;
  status.streams_turned_away = streams_turned_away_;
  responder.reply(std::move(status));
}

void NodeServer::on(Tick&&, Ctx& context) noexcept {
  now_ = context.now();
  // A node that was stopped itself has heard nothing, whatever the others have sent meanwhile.
  const Duration away = now_ - last_tick_ - options_.tick_interval;
  last_tick_ = now_;
  if (away > options_.timing.silence_max / 2) {
    for (const auto& [number, link] : links_) link->excuse(away);
    deps_.log.warn(component, "this node was paused or starved of CPU",
                   {{"ms", static_cast<std::uint64_t>(away.count() / 1'000'000)}});
  }
  check_links();
  check_requests();
  report_down_members();
  dial_members();
  count_traffic();
}

// Once a tick, so that reads and writes pay nothing for the metrics.
void NodeServer::count_traffic() {
  const auto raise = [](Counter& counter, std::uint64_t& counted, std::uint64_t total) {
    if (total > counted) counter.add(static_cast<double>(total - std::exchange(counted, total)));
  };
  for (const auto& [id, peer] : peers_.all()) {
    const auto found = metrics_.find(id);
    if (found == metrics_.end()) continue;
    LinkFigures figures = peer.figures;
    const Link* link = peer.current.has_value() ? find_link(*peer.current) : nullptr;
    if (link != nullptr) figures.add(link->figures());
    raise(found->second.sent_bytes, found->second.bytes_out, figures.bytes_out);
    raise(found->second.received_bytes, found->second.bytes_in, figures.bytes_in);
  }
}

void NodeServer::check_links() {
  for (const auto& [number, link] : links_) {
    if (link->phase() != Link::Phase::gone) check_link(*link);
  }
}

void NodeServer::check_link(Link& link) {
  ASPEN_ASSERT(link.phase() != Link::Phase::gone);
  if (link.phase() == Link::Phase::ready) {
    if (!link.silent(now_, options_.timing)) {
      link.beat(now_, options_.timing);
      mark_flush(link);
      return;
    }
  } else if (!link.overdue(now_)) {
    return;
  }
  if (link.phase() == Link::Phase::closing) return end_link(link);
  if (link.phase() == Link::Phase::greeting) {
    std::string out;
    link.handshake().expire(out);
    link.send_encoded(out);
    return after_handshake(link);
  }
  const std::string what = link.phase() == Link::Phase::ready
                               ? " stopped responding"
                               : " did not finish connecting in time";
  refuse_link(link, {wire::LinkError::timed_out, Refusal::By::us,
                     wire::to_error(wire::LinkError::timed_out), link.address() + what});
}

void NodeServer::check_requests() {
  std::vector<LinkNumber> late;
  for (const auto& [number, request] : requests_) {
    if (now_ >= request.deadline) late.push_back(number);
  }
  for (const LinkNumber number : late) {
    Link* link = find_link(number);
    ASPEN_ASSERT(link != nullptr);
    refuse_link(*link, {wire::LinkError::timed_out, Refusal::By::us,
                        Error{Code::timed_out, "the node did not answer in time", 0},
                        link->address() + " did not answer a request in time"});
  }
}

void NodeServer::report_down_members() {
  // An incoming connection that is still in its handshake may come from such a member.
  const bool accepting = std::ranges::any_of(links_, [](const auto& entry) {
    const Link::Phase phase = entry.second->phase();
    return entry.second->role() == LinkRole::acceptor &&
           (phase == Link::Phase::greeting || phase == Link::Phase::proven);
  });
  if (accepting) return;
  for (const PeerId& peer : peers_.take_down(now_ - options_.down_after)) {
    NodeEvent event;
    event.kind = NodeEvent::Kind::down;
    event.peer = peer;
    emit(std::move(event));
  }
}

bool NodeServer::may_dial(NodeId member) const {
  return !deps_.memory.open.may_dial || deps_.memory.open.may_dial(member);
}

void NodeServer::dial_members() {
  if (deps_.memory.identity.cluster.value == 0) return;
  for (const NodeId id : peers_.due(now_)) {
    if (!may_dial(id)) continue;
    Peer* peer = peers_.find(id);
    ASPEN_ASSERT(peer != nullptr);
    const Result<LinkNumber> link = dial({peer->member.peer_address, wire::LinkUse::member, id});
    if (link) {
      peers_.dial_started(id, *link);
    } else {
      peers_.dial_failed(id, now_);
      report({wire::LinkError::malformed, Refusal::By::us, link.error(),
              "cannot dial " + peer->member.peer_address + ": " + link.error().what},
             id);
    }
  }
}

void NodeServer::emit(NodeEvent event) {
  ASPEN_ASSERT(deps_.memory.subscribers.size() <= limits::node_subscribers_max);
  for (const NodeSubscriber& subscriber : deps_.memory.subscribers) subscriber(event);
}

// Keeps the text among the last ones. False if it is not worth a line in the log: it was said a
// short while ago, or others are too many.
bool NodeServer::note_stranger(const std::string& text) {
  ASPEN_ASSERT(!text.empty());
  const auto same = std::find_if(strangers_.begin(), strangers_.end(),
                                 [&text](const Stranger& one) { return one.text == text; });
  const bool repeated = same != strangers_.end() && now_ - same->logged < repeat_log_after;
  if (repeated) return false;
  if (same != strangers_.end()) strangers_.erase(same);
  if (strangers_.size() >= limits::strangers_max) strangers_.pop_front();
  strangers_.push_back({text, now_});
  ASPEN_ASSERT(strangers_.size() <= limits::strangers_max);
  if (now_ - stranger_minute_ >= repeat_log_after) {
    stranger_minute_ = now_;
    strangers_logged_ = 0;
  }
  return ++strangers_logged_ <= limits::strangers_max;
}

// A member's state is logged when it changes and once in a while; strangers cannot fill the log.
void NodeServer::report(const Refusal& refusal, NodeId member) {
  // What ends a link in the course of things has no text and is no news.
  if (refusal.text.empty() || refusal.error == wire::LinkError::duplicate) return;
  NodeEvent event{.kind = NodeEvent::Kind::refused,
                  .peer = {member, {}},
                  .epoch = 0,
                  .address = {},
                  .error = refusal.error,
                  .text = refusal.text,
                  .about = refusal.about,
                  .code = refusal.reason.code};
  emit(std::move(event));
  Peer* peer = member.value == 0 ? nullptr : peers_.find(member);
  if (peer != nullptr) {
    const bool news =
        peer->last_error != refusal.text || now_ - peer->last_error_logged >= repeat_log_after;
    peer->last_error = refusal.text;
    if (!news) return;
    peer->last_error_logged = now_;
    deps_.log.warn(component, refusal.text, {{"peer", member}, {"error", refusal.reason}});
    return;
  }
  if (!note_stranger(refusal.text)) return;
  deps_.log.warn(component, refusal.text, {{"error", refusal.reason}});
}

}  // namespace aspen::cluster
