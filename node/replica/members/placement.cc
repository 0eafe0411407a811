#include "node/replica/members/placement.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::replica {

namespace {

// Whom a new node has to expect. Its identity file has no room for what it does not need.
Config to_expect(const Config& config, const PeerId& newcomer) {
  Config out = config;
  for (Member& member : out.members) {
    if (member.peer.id == newcomer.id) {
      member.peer = newcomer;
    } else {
      member.client_addresses.clear();
    }
  }
  return out;
}

}  // namespace

void Placement::look_after() noexcept {
  if (!parts_.consensus.core.has_value() || parts_.place.identity.removed) return;
  const raft::Core& core = *parts_.consensus.core;
  if (core.soft().role == raft::RoleState::follower) return;
  const raft::Metrics metrics = core.metrics();
  for (const Member& member : core.config().members) {
    const NodeId id = member.peer.id;
    if (asked_.contains(id)) continue;
    const auto peer =
        std::ranges::find(metrics.peers, id, [](const raft::PeerMetrics& m) { return m.peer.id; });
    const bool active = peer != metrics.peers.end() && peer->active;
    const bool bound = !member.peer.incarnation.empty();
    // A voter may be elected before it is bound. It then probes and binds itself.
    if (bound && (active || id == parts_.place.identity.self.id)) continue;
    asked_.insert(id);
    parts_.probe(member);
  }
  ASPEN_ASSERT(asked_.size() <= 2 * limits::members_max);
}

void Placement::found(NodeId id, const Result<wire::ProbeReply>& reply) noexcept {
  asked_.erase(id);
  if (!parts_.consensus.core.has_value() || parts_.place.identity.removed || !reply) return;
  const raft::Core& core = *parts_.consensus.core;
  if (core.soft().role == raft::RoleState::follower) return;
  const Member* member = core.config().find(id);
  if (member != nullptr) adopt(*member, *reply);
}

// Safety: a bound member is only ever the directory that it is bound to.
void Placement::adopt(const Member& member, const wire::ProbeReply& found) noexcept {
  const PeerId& self = parts_.place.identity.self;
  ASPEN_ASSERT(!self.incarnation.empty());
  if (member.peer.id == self.id && found.self != self) return;
  const bool bound = !member.peer.incarnation.empty();
  const bool empty = found.cluster.value == 0;
  const bool placed =
      found.cluster == parts_.place.identity.cluster && found.self.id == member.peer.id;
  const bool leads = parts_.consensus.leads();
  if (bound) {
    const bool itself = found.self.incarnation == member.peer.incarnation;
    if (itself && (placed || (empty && leads))) give(member);
    return;
  }
  if (!empty && !placed) return;
  const raft::Metrics metrics = parts_.consensus.core->metrics();
  const bool at_rest = !metrics.joint && metrics.config.index <= metrics.commit.index;
  if (leads && at_rest) {
    const membership::BindMember bind{member.peer.id, found.self.incarnation, found.name,
                                      found.client_address};
    // Tried again at the next look if it is refused.
    ASPEN_MAYBE(
        parts_.service.serve(ControlService::Asker{}, membership::Change{bind, metrics.config})
            .has_value());
    return;
  }
  // Safety: only a conversion from etcd founds a cluster with unbound members. Its first quorum
  // must have etcd's data: a wiped member cannot tell whether etcd has committed more since.
  const Identity& identity = parts_.place.identity;
  const bool converted = !identity.joined && parts_.consensus.core->config() == identity.bootstrap;
  if (converted && !found.candidacy.last.index) return;
  // A voter that the change itself, or an election, waits for: it gets its place first, and is
  // bound when a leader can do it. The first directory that answers is the only one that the core
  // accepts.
  Member answered = member;
  answered.peer.incarnation = found.self.incarnation;
  if (empty && member.role == Role::voter) give(answered);
}

void Placement::give(const Member& member) noexcept {
  ASPEN_ASSERT(!member.peer.incarnation.empty());
  if (member.peer.id == parts_.place.identity.self.id) return;
  const raft::Core& core = *parts_.consensus.core;
  if (core.config().find(member.peer.id) == nullptr) return;  // the next change removes it
  const wire::Assign assign{parts_.place.identity.cluster, member.peer,
                            to_expect(core.config(), member.peer), true, core.metrics().config};
  ASPEN_ASSERT(assign.config.find(member.peer.id) != nullptr);
  parts_.assign(member, assign);
}

}  // namespace aspen::replica
