#include "node/replica/driver/coalescer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/base/assert.h"

namespace aspen::replica {

namespace {
// A follower's request is usually answered within this time.
constexpr Duration clients_time = std::chrono::milliseconds(50);
}  // namespace

Urgency urgency_of(const raft::Message& message) noexcept {
  const auto* append = std::get_if<raft::Append>(&message);
  if (append != nullptr && !append->entries.empty()) return Urgency::entries;
  const auto* heartbeat = std::get_if<raft::Heartbeat>(&message);
  const bool commit_only = heartbeat != nullptr && heartbeat->epoch == raft::Epoch();
  return commit_only ? Urgency::commit_index : Urgency::immediate;
}

void Coalescer::follow(const Config& config, NodeId self) {
  for (Peer& peer : peers_) std::ranges::move(peer.held, std::back_inserter(ready_));
  peers_.clear();
  std::size_t voters = 0;
  for (const Member& member : config.members) {
    const bool votes = member.role != Role::learner;
    voters += votes ? 1 : 0;
    if (member.peer.id != self) peers_.push_back({member.peer.id, votes});
  }
  quorum_peers_ = voters / 2;
}

Coalescer::Peer* Coalescer::find(NodeId id) noexcept {
  const auto found = std::ranges::find(peers_, id, &Peer::id);
  return found == peers_.end() ? nullptr : &*found;
}

void Coalescer::acknowledged(NodeId peer, Index match) noexcept {
  Peer* const found = find(peer);
  if (found == nullptr || std::exchange(found->match, match) == match) return;
  found->acknowledgement = ++acknowledgements_;
}

void Coalescer::has_clients(NodeId peer, Instant now) noexcept {
  if (Peer* const found = find(peer)) found->clients_until = now + clients_time;
}

bool Coalescer::in_quorum(const Peer& peer) const noexcept {
  const auto ahead = [&peer](const Peer& other) {
    if (!other.votes || other.match < peer.match) return false;
    return other.match > peer.match || other.acknowledgement < peer.acknowledgement;
  };
  return peer.votes && std::cmp_less(std::ranges::count_if(peers_, ahead), quorum_peers_);
}

void Coalescer::exchange(std::vector<OutgoingCast>& casts, Instant now) {
  for (OutgoingCast& cast : casts) {
    Peer* const peer = find(cast.to);
    if (peer == nullptr) {
      ready_.push_back(std::move(cast));
      continue;
    }
    const bool entries = cast.urgency == Urgency::entries;
    peer->holds_entries = peer->holds_entries || entries;
    peer->holds_commit = peer->holds_commit || cast.urgency == Urgency::commit_index;
    peer->due = peer->due || cast.urgency == Urgency::immediate || (entries && in_quorum(*peer));
    peer->held.push_back(std::move(cast));
  }
  casts = std::exchange(ready_, {});
  for (Peer& peer : peers_) {
    const bool goes = peer.due || now < peer.clients_until ||
                      (peer.holds_entries && peer.entries.open(now)) ||
                      (peer.holds_commit && peer.commits.open(now));
    if (!goes) continue;
    if (std::exchange(peer.holds_entries, false)) peer.entries.passed(now);
    if (std::exchange(peer.holds_commit, false)) peer.commits.passed(now);
    peer.due = false;
    std::ranges::move(peer.held, std::back_inserter(casts));
    peer.held.clear();
  }
  ASPEN_ASSERT(deadline() > now);
}

Instant Coalescer::deadline() const noexcept {
  Instant first = Instant::never();
  for (const Peer& peer : peers_) {
    if (peer.holds_entries) first = std::min(first, peer.entries.deadline());
    if (peer.holds_commit) first = std::min(first, peer.commits.deadline());
  }
  return first;
}

}  // namespace aspen::replica
