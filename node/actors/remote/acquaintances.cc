#include "node/actors/remote/acquaintances.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"

namespace aspen::remote {

namespace {

constexpr std::size_t circle_step = 6;
// Of many that were given up one is dialled now and then: that is how two halves meet again.
constexpr Duration try_interval = std::chrono::seconds(5);
constexpr Duration try_time = std::chrono::seconds(3);
// Gossip may arrive before a contact's answer, so a shorter refusal to dial is not reported.
constexpr Duration refusal_grace = std::chrono::seconds(2);
// A pulse only grows by one; a larger one would leave nothing to answer it with.
constexpr std::uint64_t pulse_max = UINT64_MAX / 2;
// The last two bytes of a direct node's incarnation. All other incarnations are odd.
constexpr std::uint64_t direct_marker = 0xd1ec;
constexpr std::uint64_t direct_mask = 0xffff;

bool later(const Acquaintance& a, const Acquaintance& b) noexcept {
  return std::tie(a.pulse, a.incarnation, a.doubted) > std::tie(b.pulse, b.incarnation, b.doubted);
}

// Spreads the bits, so that sums of different things differ.
std::uint64_t mixed(std::uint64_t value) noexcept {
  value = (value ^ (value >> 30U)) * 0xbf58476d1ce4e5b9U;
  value = (value ^ (value >> 27U)) * 0x94d049bb133111ebU;
  return value ^ (value >> 31U);
}

std::uint64_t sum_of(const Acquaintance& node, std::uint64_t list) noexcept {
  return mixed(node.id + mixed(node.incarnation.low + mixed(node.pulse + mixed(list + 1))));
}

bool is_alias(const Acquaintances::Contact& contact) noexcept {
  return node_id_of(contact.address) != contact.id;
}

Mark mark_of(const Acquaintance& node, std::uint64_t list) noexcept {
  return {node.id, node.incarnation, node.pulse, node.doubted, list};
}

}  // namespace

NodeId node_id_of(const std::string& address) noexcept {
  const std::uint64_t mark = checksum64(address);
  return NodeId(mark == 0 ? 1 : mark);
}

Incarnation with_discovery(Incarnation random, DiscoveryMode discovery) noexcept {
  const bool direct = discovery == DiscoveryMode::direct;
  random.low = direct ? (random.low & ~direct_mask) | direct_marker : random.low | 1U;
  return random;
}

DiscoveryMode discovery_of(const Incarnation& incarnation) noexcept {
  return (incarnation.low & direct_mask) == direct_marker ? DiscoveryMode::direct
                                                          : DiscoveryMode::transitive;
}

Acquaintances::Acquaintances(Acquaintance self, const std::vector<std::string>& contacts,
                             const DialOptions& dial, std::size_t mesh_max)
    : self_(std::move(self)),
      discovery_(dial.discovery),
      mesh_max_(mesh_max),
      encrypts_(dial.encrypts) {
  ASPEN_ASSERT(self_.address.empty() || self_.id == node_id_of(self_.address).value);
  self_.pulse = 1;
  for (const std::string& address : contacts) {
    const bool pinned = std::ranges::find(dial.pinned, address) != dial.pinned.end();
    contacts_.push_back({.address = address, .self = address == self_.address, .pinned = pinned});
  }
}

bool Acquaintances::contact(NodeId id) const noexcept {
  return std::ranges::any_of(contacts_, [id](const Contact& each) { return each.id == id; });
}

// An alias that led to an earlier incarnation may lead to another node now.
bool Acquaintances::outdated(const Contact& contact) const noexcept {
  const auto known = known_.find(contact.id);
  return known != known_.end() && is_alias(contact) &&
         known->second.node.incarnation != contact.incarnation;
}

// Of several contacts that lead to it, the first that answered last time.
const std::string& Acquaintances::dial_address(const Known& known) const {
  const Contact* best = nullptr;
  for (const Contact& each : contacts_) {
    if (each.id != known.peer().id) continue;
    if (each.error.code == Code::ok) return each.address;
    if (best == nullptr) best = &each;
  }
  return best == nullptr ? known.node.address : best->address;
}

// The one that has been away for longest gives way.
bool Acquaintances::make_room() {
  if (known_.size() + 1 < nodes_max) return true;
  auto oldest = known_.end();
  for (auto at = known_.begin(); at != known_.end(); ++at) {
    if (at->second.linked || contact(at->first)) continue;
    if (oldest == known_.end() || at->second.seen < oldest->second.seen) oldest = at;
  }
  if (oldest == known_.end()) return false;
  if (!oldest->second.given_up) give_up(oldest->second);
  known_.erase(oldest);
  return true;
}

void Acquaintances::add_known(Known known) {
  const NodeId id(known.node.id);
  ASPEN_ASSERT(!known_.contains(id));
  for (Contact& each : contacts_) {
    if (node_id_of(each.address) == id) each.advertised = true;
  }
  known_.emplace(id, std::move(known));
  change();
}

// In a mesh all are dialled at once; otherwise the next review says who is near now.
void Acquaintances::change() noexcept {
  changed_ = true;
  if (mesh()) moved_ = true;
  if (mesh() || !std::exchange(meshed_, false)) return;
  // One too many: nobody is near until the circle is drawn.
  for (auto& [id, known] : known_) known.near = false;
  moved_ = true;
}

void Acquaintances::count_confined() noexcept {
  const auto count = static_cast<std::size_t>(
      std::ranges::count_if(known_, [](const auto& entry) { return entry.second.confined(); }));
  if (std::exchange(confined_count_, count) != count) change();
}

// ---- what is heard of others

Acquaintances::Heard Acquaintances::hear(const Acquaintance& node, Instant now) {
  const bool valid = node.id != 0 && !node.incarnation.empty() && node.pulse < pulse_max &&
                     valid_name(node.name) && valid_address(node.address);
  if (!valid) return Heard::known;
  if (node.id == self_.id) return hear_of_self(node);
  const auto found = known_.find(NodeId(node.id));
  if (found == known_.end()) {
    if (node.doubted || !make_room()) return Heard::known;
    add_known({.node = node, .near = mesh(), .seen = now});
    return Heard::news;
  }
  Known& known = found->second;
  if (later(known.node, node)) return Heard::outdated;
  // The address that the node advertises replaces an alias from find_at().
  const bool advertised =
      known.node.address != node.address && node_id_of(node.address).value == node.id;
  if (!later(node, known.node) && !advertised) return Heard::known;
  if (node.incarnation != known.node.incarnation) {
    // Who is linked has proved who it is. It will answer this itself.
    if (known.linked) return Heard::news;
    start_anew(known, node.incarnation);
  }
  if (node.doubted && !known.node.doubted) known.doubted_since = now;
  const bool back = known.given_up && !node.doubted;
  const bool elsewhere = known.node.address != node.address;
  if (back) known.given_up = false;
  known.node = node;
  known.seen = now;
  if (back || elsewhere) change();
  return Heard::news;
}

Acquaintances::Heard Acquaintances::hear_of_self(const Acquaintance& node) noexcept {
  const bool right = node.incarnation == self_.incarnation && !node.doubted;
  if (right && node.pulse == self_.pulse) return Heard::known;
  if (right ? node.pulse > self_.pulse : node.pulse >= self_.pulse) {
    self_.pulse = node.pulse + 1;
    doubted_ = true;
  }
  return Heard::outdated;
}

const Acquaintance& Acquaintances::account_of(NodeId id) const {
  if (id.value == self_.id) return self_;
  const auto known = known_.find(id);
  ASPEN_ASSERT(known != known_.end());
  return known->second.node;
}

void Acquaintances::vouch_for(NodeId id) {
  const auto known = known_.find(id);
  if (known != known_.end() && std::exchange(known->second.stream_only, false)) count_confined();
}

void Acquaintances::start_anew(Known& known, const Incarnation& incarnation) {
  ASPEN_ASSERT(known.node.incarnation != incarnation);
  gone_.push_back({known.peer(), Gone::Why::started_anew, known.given_up || known.unreachable});
  known.unreachable = false;
  known.missed_since.reset();
  known.node.incarnation = incarnation;
  known.node.doubted = false;
  known.given_up = false;
  known.parting = false;
  known.list = 0;
  change();
}

// ---- what this node learns itself

void Acquaintances::welcome(const PeerId& peer, const std::string& name, Instant now) {
  ASPEN_ASSERT(peer.id.value != 0 && peer.id.value != self_.id);
  if (!known_.contains(peer.id)) {
    if (!make_room()) return;
    add_known({.node = {peer.id.value, name, {}, peer.incarnation}, .near = mesh()});
  }
  Known& known = known_.at(peer.id);
  if (known.node.incarnation != peer.incarnation) {
    start_anew(known, peer.incarnation);
    // Outranks gossip about the former incarnation. Pulse 0 stays: the record lacks the advertised
    // address, so any announcement must outrank it.
    if (known.node.pulse > 0) ++known.node.pulse;
  }
  known.node.name = name;
  known.seen = now;
  known.needed_until = std::max(known.needed_until, now + idle_link_max);
}

void Acquaintances::admit(const PeerId& peer, const std::string& name, bool brought, Instant now) {
  const bool stranger = !known_.contains(peer.id);
  welcome(peer, name, now);
  const auto known = known_.find(peer.id);
  if (known == known_.end()) return;
  if (!brought) vouch_for(peer.id);
  if (brought && stranger) known->second.stream_only = true;
  if (known->second.confined()) count_confined();
}

void Acquaintances::find_at(const PeerId& peer, const Acquaintance& node, Instant now) {
  ASPEN_ASSERT(valid_address(node.address));
  admit(peer, node.name, false, now);
  const auto known = known_.find(peer.id);
  if (known == known_.end()) return;
  // Until the node says which address it advertises.
  if (known->second.node.address.empty()) known->second.node.address = node.address;
  moved_ = true;
}

void Acquaintances::set_linked(NodeId id, bool linked, Instant now) noexcept {
  const auto found = known_.find(id);
  if (found == known_.end()) return;
  Known& known = found->second;
  known.linked = linked;
  known.seen = now;
  if (!linked) {
    // The other side may have closed what nobody used. Dialled again at once, and closed again, it
    // would never end; whatever still waits says so.
    known.needed_until = Instant();
    if (!wanted(known, now)) moved_ = true;
    return;
  }
  known.parting = false;
  known.unreachable = false;
  known.refusal.clear();
  known.missed_since.reset();
  if (std::exchange(known.given_up, false)) change();
  for (Contact& each : contacts_) {
    if (each.id == id) each.failures = 0;
  }
}

void Acquaintances::on_farewell(NodeId id) noexcept {
  const auto known = known_.find(id);
  if (known != known_.end()) known->second.parting = true;
}

void Acquaintances::need(NodeId id, Instant now) noexcept {
  const auto found = known_.find(id);
  if (found == known_.end() || found->second.given_up) return;
  Known& known = found->second;
  if (!wanted(known, now)) {
    known.seen = now;  // it is missed from now on
    moved_ = true;
  }
  known.needed_until = now + idle_link_max;
}

// ---- as time passes

Duration Acquaintances::review_interval() const noexcept {
  return std::chrono::milliseconds(std::max<std::size_t>(50, known_.size()));
}

void Acquaintances::give_up(Known& known) {
  ASPEN_ASSERT(!known.given_up);
  const auto why = known.parting ? Gone::Why::stopped : Gone::Why::silent;
  gone_.push_back({known.peer(), why, known.unreachable});
  known.missed_since.reset();
  known.given_up = true;
  known.list = 0;
  change();
}

void Acquaintances::check_refusal(Known& known) {
  ASPEN_ASSERT(!known.linked);
  const Acquaintance& node = known.node;
  const bool learned = known.shared() && !contact(NodeId(node.id));
  const std::optional<DialRefusal> refusal = learned ? refusal_of(node.address) : std::nullopt;
  if (!refusal) return known.refusal.clear();
  const bool first = std::exchange(known.refusal, explain(*refusal, node.address)).empty();
  if (first) undialled_.push_back({node.name, node.address, known.refusal});
}

// While a node is doubted, the verdict of the cluster is awaited.
void Acquaintances::check_reach(Known& known, Instant now, Duration failure_timeout) {
  ASPEN_ASSERT(!known.linked && !known.given_up);
  if (!wanted(known, now)) return known.missed_since.reset();
  if (!known.missed_since) known.missed_since = now;
  if (now - *known.missed_since >= std::min(refusal_grace, failure_timeout / 2))
    check_refusal(known);
  if (known.unreachable || known.node.doubted || now - *known.missed_since <= failure_timeout)
    return;
  known.unreachable = true;
  gone_.push_back({known.peer(), Gone::Why::unreachable, false});
}

bool Acquaintances::missed(const Known& known, Instant now,
                           Duration failure_timeout) const noexcept {
  if (!wanted(known, now)) return false;
  return now - known.seen >
         (known.parting ? std::min(farewell_max, failure_timeout) : failure_timeout);
}

std::vector<Acquaintance> Acquaintances::review(Instant now, Duration failure_timeout) {
  std::vector<Acquaintance> doubted;
  count_confined();
  if (std::exchange(changed_, false)) draw_circle(now);
  for (auto& [id, known] : known_) {
    if (known.linked || known.given_up) continue;
    Acquaintance& node = known.node;
    // Nobody else would answer for it.
    const bool alone = !known.shared() || discovery_ == DiscoveryMode::direct;
    if (!node.doubted && missed(known, now, failure_timeout)) {
      node.doubted = true;
      known.doubted_since = now;
      if (!alone) doubted.push_back(node);
    }
    check_reach(known, now, failure_timeout);
    const Duration answered_after = alone ? Duration::zero() : failure_timeout / 4;
    if (node.doubted && now - known.doubted_since >= answered_after) give_up(known);
  }
  std::erase_if(known_, [&](const auto& entry) {
    const Known& known = entry.second;
    return known.given_up && now - known.seen > forgotten_after && !contact(entry.first);
  });
  if (mesh()) return doubted;
  try_one_again(now);
  const std::uint64_t wanted = wanted_sum(now);
  if (std::exchange(told_sum_, wanted) != wanted) moved_ = true;
  return doubted;
}

void Acquaintances::try_one_again(Instant now) {
  if (now < next_try_) return;
  // Not all at the same time.
  next_try_ = now + try_interval + Duration(mixed(self_.id + tried_.value) % 1'000'000'000);
  const auto usable = [](const auto& entry) {
    return entry.second.given_up && entry.second.shared();
  };
  if (tried_.value == 0) tried_ = NodeId(self_.id);
  auto next = std::find_if(known_.upper_bound(tried_), known_.end(), usable);
  if (next == known_.end()) next = std::find_if(known_.begin(), known_.end(), usable);
  if (next == known_.end()) return;
  tried_ = next->first;
  next->second.needed_until = now + try_time;
}

// ---- links

void Acquaintances::draw_circle(Instant now) {
  std::vector<Known*> circle;  // without this node, whose place is `own`
  std::size_t own = 0;
  for (auto& [id, known] : known_) {
    if (known.given_up || !known.shared()) {
      known.near = false;
      continue;
    }
    if (id.value < self_.id) ++own;
    circle.push_back(&known);
  }
  const std::size_t all = circle.size() + 1;
  std::vector<Known*> near;
  const auto add = [&](std::size_t distance) {
    const std::size_t place = (own + distance) % all;
    if (place != own) near.push_back(circle[place < own ? place : place - 1]);
  };
  for (std::size_t distance = 1; distance <= all / 2; distance *= circle_step) {
    add(distance);
    add(all - distance);
  }
  std::ranges::sort(near);
  for (Known* const known : circle) {
    const bool is_near = std::ranges::binary_search(near, known);
    if (is_near && !known->near) known->seen = now;  // it is missed from now on
    known->near = is_near;
  }
}

bool Acquaintances::wanted(const Known& known, Instant now) const noexcept {
  if (known.unreachable && !known.given_up) return true;
  if (mesh() || known.near || !known.shared() || now < known.needed_until) return true;
  // No gossiped address is dialled without these links: see dial_rule.h.
  return self_.address.empty() && std::ranges::any_of(contacts_, [&known](const Contact& each) {
           return each.pinned && each.id == known.peer().id;
         });
}

std::uint64_t Acquaintances::wanted_sum(Instant now) const noexcept {
  std::uint64_t sum = 0;
  for (const auto& [id, known] : known_) {
    if (wanted(known, now)) sum ^= mixed(id.value);
  }
  return sum;
}

Config Acquaintances::config(Instant now) const {
  Config config;
  const auto add = [&config](const Acquaintance& node, const std::string& address) {
    Member member;
    member.peer.id = NodeId(node.id);
    member.name = node.name;
    member.peer_address = address;
    config.members.push_back(std::move(member));
  };
  add(self_, self_.address);
  for (const auto& [id, known] : known_) {
    if (wanted(known, now)) add(known.node, dial_address(known));
  }
  std::ranges::sort(config.members, {}, [](const Member& member) { return member.peer.id; });
  return config;
}

std::optional<DialRefusal> Acquaintances::refusal_of(const std::string& learned) const {
  if (discovery_ != DiscoveryMode::automatic) return std::nullopt;
  Dialler self{self_.address, encrypts_};
  for (const Contact& each : contacts_) {
    if (each.self) continue;
    const auto known = known_.find(each.id);
    const bool connected = known != known_.end() && known->second.linked && !outdated(each);
    self.peers.push_back({each.address, each.pinned, connected, each.advertised});
  }
  return refusal_to_dial(self, learned);
}

bool Acquaintances::may_dial(NodeId id, const std::string& address) const {
  if (!contact(id)) return !confined(id) && !refusal_of(address);
  return std::ranges::any_of(
      contacts_, [&](const Contact& each) { return each.id == id && each.address == address; });
}

std::string Acquaintances::why_undialled() const {
  for (const auto& [id, known] : known_) {
    if (!known.refusal.empty() && !known.given_up) return known.refusal;
  }
  return {};
}

bool Acquaintances::confined(NodeId id) const noexcept {
  const auto known = known_.find(id);
  return discovery_ == DiscoveryMode::direct || known == known_.end() || known->second.confined();
}

bool Acquaintances::near(NodeId id) const noexcept {
  return mesh() || on_circle(id);
}

bool Acquaintances::on_circle(NodeId id) const noexcept {
  const auto known = known_.find(id);
  return known != known_.end() && (known->second.near || !known->second.shared());
}

std::string Acquaintances::name_of(NodeId id) const {
  const auto known = known_.find(id);
  return known == known_.end() ? std::string() : known->second.node.name;
}

bool Acquaintances::present(const PeerId& peer) const noexcept {
  const auto known = known_.find(peer.id);
  if (known == known_.end() || known->second.peer() != peer) return false;
  return !known->second.given_up && !known->second.unreachable && !known->second.node.doubted;
}

std::vector<NodeInfo> Acquaintances::list(Instant now) const {
  using State = NodeInfo::State;
  std::vector<NodeInfo> nodes{{self_.name, self_.address, State::connected, true}};
  for (const auto& [id, known] : known_) {
    State state = wanted(known, now) ? State::connecting : State::idle;
    if (known.unreachable) state = State::unreachable;
    if (known.given_up) state = State::down;
    if (known.linked) state = State::connected;
    nodes.push_back({known.node.name, known.node.address, state});
  }
  std::ranges::stable_sort(nodes.begin() + 1, nodes.end(), {}, &NodeInfo::name);
  return nodes;
}

std::optional<Error> Acquaintances::isolation() const {
  std::optional<Error> why;
  for (const Contact& each : contacts_) {
    if (each.self) continue;
    if (each.error.code == Code::ok) return std::nullopt;
    if (!why || why->code == Code::unauthenticated) why = each.error;
  }
  const auto linked = [](const auto& entry) { return entry.second.linked; };
  return std::ranges::any_of(known_, linked) ? std::nullopt : why;
}

std::uint64_t* Acquaintances::list_of(const PeerId& peer) noexcept {
  const auto known = known_.find(peer.id);
  if (known == known_.end() || known->second.given_up) return nullptr;
  return known->second.peer() == peer ? &known->second.list : nullptr;
}

// ---- whether two nodes know the same

// Nodes that are doubted are forgotten by each at another time.
std::uint64_t Acquaintances::sum() const noexcept {
  std::uint64_t sum = self_.address.empty() ? 0 : sum_of(self_, own_list_);
  for (const auto& [id, known] : known_) {
    if (!known.node.doubted && known.shared()) sum ^= sum_of(known.node, known.list);
  }
  return sum;
}

std::vector<Mark> Acquaintances::marks() const {
  std::vector<Mark> marks;
  marks.reserve(size());
  marks.push_back(mark_of(self_, own_list_));
  for (const auto& [id, known] : known_) {
    if (known.shared()) marks.push_back(mark_of(known.node, known.list));
  }
  return marks;
}

Acquaintances::Newer Acquaintances::newer_than(std::vector<Mark> marks) const {
  std::ranges::sort(marks, {}, &Mark::id);
  Newer newer;
  const auto compare = [&](const Acquaintance& node, std::uint64_t list) {
    const auto theirs = std::ranges::lower_bound(marks, node.id, {}, &Mark::id);
    const bool unknown = theirs == marks.end() || theirs->id != node.id;
    if (unknown && node.doubted) return;
    const Acquaintance heard =
        unknown
            ? Acquaintance()
            : Acquaintance{node.id, {}, {}, theirs->incarnation, theirs->pulse, theirs->doubted};
    if (later(node, heard)) newer.accounts.push_back(node);
    const bool same = !unknown && theirs->incarnation == node.incarnation;
    if (list > (same ? theirs->list : 0) && (same || later(node, heard))) {
      newer.lists.push_back({NodeId(node.id), node.incarnation});
    }
  };
  compare(self_, own_list_);
  for (const auto& [id, known] : known_) {
    if (known.shared()) compare(known.node, known.list);
  }
  return newer;
}

// ---- contacts

std::vector<Acquaintances::Contact*> Acquaintances::due(Instant now) {
  std::vector<Contact*> due;
  for (Contact& each : contacts_) {
    if (each.self || each.asked || now < each.next) continue;
    const auto known = known_.find(each.id);
    const bool lost = known == known_.end() || known->second.given_up;
    if (lost || outdated(each) ||
        (is_alias(each) && !known->second.linked && wanted(known->second, now)))
      due.push_back(&each);
  }
  return due;
}

}  // namespace aspen::remote
