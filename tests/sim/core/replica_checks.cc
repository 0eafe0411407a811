// What must hold of single inputs and outputs of a core, whatever becomes of them: for mistakes
// that the rest of the core makes up for most of the time.
#include <fmt/format.h>

#include "node/base/assert.h"
#include "node/base/membership.h"
#include "tests/sim/core/operator.h"
#include "tests/sim/core/replica.h"

namespace aspen::sim::core {

namespace {

std::optional<raft::PeerMetrics> peer_in(const raft::Core& core, NodeId id) {
  for (const raft::PeerMetrics& peer : core.metrics().peers) {
    if (peer.peer.id == id) return peer;
  }
  return std::nullopt;
}

// How many voters of `config` are none in `other`.
std::size_t voters_beyond(const Config& config, const Config& other) {
  std::size_t count = 0;
  for (const Member& member : config.members) {
    const Member* same = other.find(member.peer.id);
    if (member.role == Role::voter && (same == nullptr || same->role != Role::voter)) ++count;
  }
  return count;
}

}  // namespace

void Replica::step(raft::Input input) {
  ASPEN_ASSERT(up());
  const bool ticks = std::holds_alternative<raft::Tick>(input);
  check_contact(input);
  transfers_ = transfers_ || std::holds_alternative<raft::Transfer>(input);
  if (auto* sent = std::get_if<raft::SnapshotSent>(&input)) {
    step_transfer_result(*sent);
  } else {
    core_->step(std::move(input));
  }
  core_->invariants();
  if (ticks && transfers_) check_tick();
}

// The end of an earlier stream's snapshot says nothing of the one that is on its way; and what
// a peer holds is known from the peer alone.
void Replica::step_transfer_result(raft::SnapshotSent sent) {
  const auto before = peer_in(*core_, sent.to.id);
  const raft::Epoch epoch = sent.epoch;
  const NodeId to = sent.to.id;
  core_->step(sent);
  const auto after = peer_in(*core_, to);
  if (!before || !after || world_.options().outside) return;
  if (after->match != before->match) {
    world_.violate(
        "an acknowledgement comes from the peer itself",
        fmt::format("n{} takes the end of a snapshot for one of n{}", node_ + 1, place_of(to) + 1));
  }
  const bool waits = before->state == raft::ProgressState::snapshot;
  if (waits && before->epoch != epoch && after->epoch != before->epoch) {
    world_.violate("the end of an earlier snapshot changes nothing",
                   fmt::format("n{} begins anew with n{}", node_ + 1, place_of(to) + 1));
  }
}

// A transfer that leads to nothing is given up after an election timeout: proposals wait for it.
void Replica::check_tick() {
  const bool under_way = core_->metrics().transfer_to.value != 0;
  transfer_ticks_ = under_way ? transfer_ticks_ + 1 : 0;
  if (transfer_ticks_ <= 4 * world_.plan().tuning.election_ticks_min) return;
  world_.violate("a transfer ends within an election timeout",
                 fmt::format("n{} is still at it after {} ticks", node_ + 1, transfer_ticks_));
}

// Thesis 6.2: a leader that hears nobody steps down, even if the others hear it.
void Replica::check_contact(const raft::Input& input) {
  const Plan& plan = world_.plan();
  if (plan.machines() == 1 || plan.changes_members()) return;  // it may be the only voter
  const bool leads = core_->soft().role == raft::RoleState::leader;
  if (leads && silent_ticks_ > plan.tuning.election_ticks_min) {
    world_.violate("a leader without a quorum steps down",
                   fmt::format("n{} leads after {} silent ticks", node_ + 1, silent_ticks_));
  }
  if (std::holds_alternative<raft::Tick>(input)) ++silent_ticks_;
  if (!leads || std::holds_alternative<raft::Received>(input)) silent_ticks_ = 0;
}

// A stale refusal must not be taken for a loss of data.
void Replica::check_rollbacks(const std::vector<raft::Rollback>& rollbacks) {
  for (const raft::Rollback& rollback : rollbacks) {
    if (world_.operators().lost_data(rollback.peer)) continue;
    world_.violate("only a peer that lost data is reported for a rollback",
                   fmt::format("n{} reports n{}", node_ + 1, place_of(rollback.peer) + 1));
  }
}

// A leader begins a change when an entry of its own term is committed, and none while the
// configuration in force is not.
void Replica::check_change(const std::vector<Entry>& append) {
  if (soft_.role != raft::RoleState::leader) return;
  if (world_.options().outside) return;
  const raft::Metrics metrics = core_->metrics();
  const std::vector<raft::LoggedConfig> known = disk_.view().configs();
  Index newest = known.empty() ? Index() : known.back().id.index;
  for (const Entry& entry : append) {
    if (entry.kind != EntryKind::config || entry.id.term != soft_.term) continue;
    if (metrics.commit.term != soft_.term) {
      world_.violate("a change follows a committed entry of the leader's term",
                     fmt::format("n{}, entry {}", node_ + 1, entry.id.index.value));
    }
    if (newest > metrics.commit.index) {
      world_.violate("one change at a time",
                     fmt::format("n{} appends {} behind {}, committed is {}", node_ + 1,
                                 entry.id.index.value, newest.value, metrics.commit.index.value));
    }
    const Config before = core_->config_at(entry.id.index - 1).config;
    const Config after = decode_config(entry.payload.view()).value();
    const std::size_t changed = voters_beyond(before, after) + voters_beyond(after, before);
    if (changed > 1 && !after.joint()) {
      world_.violate("several voters change only through a joint configuration",
                     fmt::format("n{}, entry {}", node_ + 1, entry.id.index.value));
    }
    newest = entry.id.index;
  }
}

}  // namespace aspen::sim::core
