#include "node/replica/members/hand_overs.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/backoff.h"
#include "node/base/limits.h"
#include "node/raft/quorum.h"
#include "node/replica/requests/request_ids.h"
#include "node/replica/state/alarms.h"

namespace aspen::replica {

namespace {

using membership::ControlRefusal;
using membership::Objection;
using raft::Refusal;

// Between two tries of a drained node to hand over, doubled each time.
constexpr BackoffOptions drained_backoff{std::chrono::seconds(1), std::chrono::seconds(10)};

std::uint64_t whole_ms(Duration duration) {
  ASPEN_ASSERT(duration >= Duration{});
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

// A request's number says what it was for.
constexpr unsigned cause_bits = 2;

}  // namespace

void HandOvers::begin(Cause cause, NodeId to) noexcept {
  ++transfers_;
  const std::uint64_t number = transfers_ << cause_bits | static_cast<std::uint64_t>(cause);
  parts_.consensus.ask(raft::Transfer{request_id(RequestKind::hand_over, number), to});
}

void HandOvers::complete(std::uint64_t number, const raft::Completion& completion) noexcept {
  if (static_cast<Cause>(number & ((1U << cause_bits) - 1)) == Cause::asked) {
    return finish(completion);
  }
  if (!parts_.consensus.leads()) return;
  parts_.log.warn("raft", "leadership transfer failed: this node remains the leader");
}

// ---- asked for

void HandOvers::hand_over(AfterHandOver after, actor::Responder<HandedOver>&& responder) noexcept {
  const HandedOver done{parts_.place.header(parts_.consensus.soft.term)};
  // Without a cluster there is nothing to refuse. Whoever asks may mean the node that had this
  // directory before: the end of a pod whose volume was lost meets the next one here.
  if (!parts_.place.identity.initialised()) return responder.reply(done);
  if (!parts_.consensus.leads()) {
    if (after == AfterHandOver::lead_no_more) parts_.draining = true;
    parts_.publish();
    return responder.reply(done);
  }
  if (pending_) {
    return responder.fail(membership::error_of({Refusal::transferring, Objection::none}));
  }
  pending_ = Pending{after, std::move(responder)};
  begin(Cause::asked, NodeId());
}

// Whoever leads now: this node does not, which is what was asked for.
void HandOvers::finish(const raft::Completion& completion) noexcept {
  ASPEN_ASSERT(pending_.has_value());
  Pending pending = std::move(*pending_);
  pending_.reset();
  if (parts_.consensus.leads()) {
    const bool typed = completion.refusal != Refusal::none;
    return pending.responder.fail(
        membership::error_of(typed ? ControlRefusal{completion.refusal, Objection::none}
                                   : ControlRefusal{Refusal::none, Objection::transfer_failed}));
  }
  if (pending.after == AfterHandOver::lead_no_more) parts_.draining = true;
  parts_.publish();
  pending.responder.reply(HandedOver{parts_.place.header(parts_.consensus.soft.term)});
}

void HandOvers::fail(const Error& error) noexcept {
  if (pending_) pending_->responder.fail(error);
  pending_.reset();
}

bool HandOvers::may_transfer() const noexcept {
  if (!parts_.consensus.leads() || parts_.place.identity.removed || pending_) return false;
  const raft::Metrics metrics = parts_.consensus.core->metrics();
  const bool at_rest = !metrics.joint && metrics.config.index <= metrics.commit.index;
  // A leader that has committed nothing yet does not know who is well.
  const bool settled = metrics.commit.term == metrics.soft.term;
  return at_rest && settled && metrics.transfer_to.value == 0;
}

// ---- a node that leads and should not

void HandOvers::hand_over_if_unfit() noexcept {
  if (!parts_.consensus.leads()) return;
  const bool corrupt = parts_.place.unusable_state().has_value();
  const bool full = parts_.space.leader_should_change();
  if (!parts_.draining && !corrupt && !full) return;
  const Instant now = parts_.consensus.now();
  if (now < drained_retry_ || !may_transfer()) return;
  const NodeId to = successor_of_unfit();
  if (to.value == 0) return;
  ++drained_tries_;
  drained_retry_ = now + drained_backoff.ceiling(drained_tries_ - 1);
  if (corrupt) {
    parts_.log.warn("raft", "transferring leadership: this node's data is corrupt", {{"to", to}});
  } else if (full) {
    parts_.log.warn("raft", "transferring leadership: this node's disk is full", {{"to", to}});
  } else {
    parts_.log.info("raft", "transferring leadership: this node was elected while drained",
                    {{"to", to}});
  }
  begin(Cause::unfit, to);
}

// The voter that lags least, with each try the next one: it may be drained itself, or not able to.
NodeId HandOvers::successor_of_unfit() const noexcept {
  const raft::Metrics metrics = parts_.consensus.core->metrics();
  std::vector<const raft::PeerMetrics*> fit;
  for (const raft::PeerMetrics& peer : metrics.peers) {
    const Member* member = parts_.consensus.core->config().find(peer.peer.id);
    const bool votes = member != nullptr && member->role == Role::voter;
    const bool sound = !raised(parts_.place.alarms, peer.peer.id, kv::AlarmKind::corrupt);
    if (votes && peer.active && !peer.lost_data && sound) fit.push_back(&peer);
  }
  // A full successor would hand the leadership on.
  const auto full = [this](const raft::PeerMetrics* peer) {
    return parts_.space.is_full(peer->peer.id);
  };
  if (parts_.space.quorum_has_space() && !std::ranges::all_of(fit, full)) std::erase_if(fit, full);
  if (fit.empty()) return NodeId();
  std::ranges::stable_sort(fit, std::ranges::greater(),
                           [](const raft::PeerMetrics* peer) { return peer->match; });
  ASPEN_ASSERT(fit.size() <= limits::members_max);
  return fit[drained_tries_ % fit.size()]->peer.id;
}

// ---- a slow disk

bool HandOvers::sends_snapshot() const noexcept {
  ASPEN_ASSERT(parts_.consensus.core.has_value());
  const std::vector<raft::PeerMetrics> peers = parts_.consensus.core->metrics().peers;
  return std::ranges::any_of(peers, [](const raft::PeerMetrics& peer) {
    return peer.active && peer.state == raft::ProgressState::snapshot;
  });
}

void HandOvers::note_write(const raft::LogIo& io) noexcept {
  if (io.append.empty() || !parts_.consensus.leads()) return;
  disks_.begin(io.append.back().id.index, io.id, parts_.consensus.now());
}

void HandOvers::note_others() noexcept {
  const std::optional<Index> awaited = disks_.awaited();
  if (!awaited) return;
  ASPEN_ASSERT(parts_.consensus.core.has_value());
  const raft::Metrics metrics = parts_.consensus.core->metrics();
  const raft::Quorum quorum(parts_.consensus.core->config());
  // This node is among no leader's peers, so it counts as one that holds nothing.
  const Index held(quorum.reached([&metrics](NodeId voter) {
    const auto peer = std::ranges::find(metrics.peers, voter,
                                        [](const raft::PeerMetrics& m) { return m.peer.id; });
    return peer == metrics.peers.end() || peer->lost_data ? 0 : peer->match.value;
  }));
  if (held >= *awaited) disks_.others_hold(parts_.consensus.now());
}

void HandOvers::hand_over_if_disk_is_slow(Duration election_timeout) noexcept {
  const Instant now = parts_.consensus.now();
  disks_.tick(now);
  const std::optional<DiskTimes> hung = disks_.hung(now, election_timeout);
  const std::optional<DiskTimes> times = hung ? hung : disks_.too_slow(now);
  parts_.disk_lag.set(times ? std::chrono::duration<double>(times->own - times->others).count()
                            : 0);
  if (!times || (!hung && disks_.calm(now)) || !may_transfer() || sends_snapshot()) return;
  begin(Cause::slow_disk, NodeId());
  disks_.handed_over(now);
  const NodeId to = parts_.consensus.core->metrics().transfer_to;
  if (to.value == 0) return;  // nobody can take over, as its completion will say
  parts_.for_slow_disk.add(1);
  parts_.log.warn(
      "raft", "transferring leadership: this node's disk is slow",
      {{"own_ms", whole_ms(times->own)}, {"others_ms", whole_ms(times->others)}, {"to", to}});
}

}  // namespace aspen::replica
