#include "tests/sim/core/oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/membership.h"
#include "tests/sim/core/world.h"
#include "tests/sim/promises.h"

namespace aspen::sim::core {

void Oracle::lose(std::size_t node) {
  // What is lost later of the same disk was lost before.
  lost_.try_emplace(identities_[node], disks_[node]->durable());
}

void Oracle::identify(std::size_t node, const PeerId& self) {
  identities_[node] = self;
  hard_states_[node] = {};
  states_[node] = {};
}

void Oracle::appended(std::size_t node, LogId id) {
  const auto chain = disks_[node]->view().chain_at(id.index);
  ASPEN_ASSERT(chain.has_value());
  const Slot* slot = disks_[node]->view().at(id.index);
  if (slot != nullptr && slot->entry.kind == EntryKind::config) {
    if (auto decoded = decode_config(slot->entry.payload.view())) configs_.emplace(id, *decoded);
  }
  if (id.index.value >= written_.size()) written_.resize(id.index.value + 1);
  Written& first = written_[id.index.value];
  if (!first.term) first = {id.term, *chain};
  std::uint64_t known = first.chain;
  if (first.term != id.term) known = written_other_.try_emplace(id, *chain).first->second;
  if (known == *chain) return;
  cluster_.violate(
      "log matching",
      fmt::format("n{} appended {}.{}, which differs from another log's, or what precedes it",
                  node + 1, id.term.value, id.index.value));
}

void Oracle::check_config(std::size_t node, const raft::LoggedConfig& logged) {
  const auto known = configs_.find(logged.id);
  const bool nothing = logged.id == LogId{} && logged.config.empty();
  if (nothing || (known != configs_.end() && known->second == logged.config)) return;
  cluster_.violate(
      "a configuration in force is an entry of a log",
      fmt::format("n{} goes by one of {}.{}, {}", node + 1, logged.id.term.value,
                  logged.id.index.value,
                  known == configs_.end() ? "which is no such entry" : "which says otherwise"));
}

std::optional<std::uint64_t> Oracle::chain_of(LogId id) const {
  if (id.index.value >= written_.size()) return std::nullopt;
  const Written& first = written_[id.index.value];
  if (first.term == id.term) return first.chain;
  const auto other = written_other_.find(id);
  return other == written_other_.end() ? std::nullopt : std::optional(other->second);
}

void Oracle::disk_changed(std::size_t node) {
  const HardState& now = disks_[node]->durable().hard_state;
  HardState& before = hard_states_[node];
  if (now == before) return;
  if (now.term < before.term) {
    cluster_.violate("term lost", fmt::format("n{} had term {} on disk, then {}", node + 1,
                                              before.term.value, now.term.value));
  }
  if (now.term == before.term && before.vote && now.vote != before.vote) {
    cluster_.violate("one vote in a term", fmt::format("n{} changed its vote in term {} on disk",
                                                       node + 1, now.term.value));
  }
  before = now;
}

void Oracle::sent(std::size_t node, std::size_t peer, const raft::Message& message) {
  cluster_.note_vote(key(node), peer, message);
  if (cluster_.options().outside) return;
  const LogImage& image = disks_[node]->durable();
  OnDisk disk{node, image.hard_state.term, std::nullopt, image.last()};
  if (image.hard_state.vote) disk.vote = place_of(image.hard_state.vote->id);
  // Behind a snapshot the log is taken up where the state stands, whatever a crash leaves of it.
  disk.last = std::max(disk.last, states_[node]);
  const auto broken = broken_promise(message, peer, disk);
  if (broken) cluster_.violate(broken->check, fmt::format("n{}: {}", node + 1, broken->text));
}

void Oracle::became_leader(std::size_t node, Term term) {
  cluster_.note_leader(node, term);
  std::size_t last = committed_.size();
  while (last > 0 && committed_[last - 1].known_in >= term) --last;
  if (last == 0) return;
  const LogImage& log = disks_[node]->view();
  if (Index(last) < log.purged().index) return;
  if (log.chain_at(Index(last)) == committed_[last - 1].chain) return;
  cluster_.violate(
      "leader completeness",
      fmt::format("n{} leads in term {} without entry {}, committed by term {}; its log ends "
                  "at {}",
                  node + 1, term.value, last, committed_[last - 1].known_in.value,
                  log.last().value));
}

bool Oracle::holds(const PeerId& named, Index index, std::uint64_t chain) const {
  const std::size_t node = place_of(named.id);
  ASPEN_ASSERT(node < cluster_.nodes());
  // A member that is not bound yet has the only data directory that ever had its id (operator.cc).
  const bool unbound = named.incarnation.empty() && identities_[node].id == named.id;
  const PeerId peer = unbound ? identities_[node] : named;
  // A disk that was lost was chosen so that its acknowledgements under way may count.
  const auto lost = lost_.find(peer);
  if (identities_[node] != peer && lost == lost_.end()) return false;
  const LogImage& disk = identities_[node] == peer ? disks_[node]->durable() : lost->second;
  return index < disk.purged().index || disk.chain_at(index) == chain;
}

// Counted by the oracle itself: the core's arithmetic is what is judged.
bool Oracle::on_quorum(const Config& config, Index index, std::uint64_t chain) const {
  std::size_t incoming = 0;
  std::size_t incoming_holding = 0;
  std::size_t outgoing = 0;
  std::size_t outgoing_holding = 0;
  for (const Member& member : config.members) {
    const bool held = holds(member.peer, index, chain);
    if (member.role == Role::voter) {
      ++incoming;
      if (held) ++incoming_holding;
    }
    if (member.outgoing) {
      ++outgoing;
      if (held) ++outgoing_holding;
    }
  }
  return 2 * incoming_holding > incoming && (outgoing == 0 || 2 * outgoing_holding > outgoing);
}

// By a configuration that somebody goes by: a follower may not know the one that counted.
void Oracle::check_quorum(std::size_t node, Index index, std::uint64_t chain) {
  for (std::size_t i = 0; i < cluster_.nodes(); ++i) {
    for (const raft::LoggedConfig& logged : disks_[i]->view().configs()) {
      if (on_quorum(logged.config, index, chain)) return;
    }
  }
  for (const Config& config : in_force_) {
    if (on_quorum(config, index, chain)) return cluster_.count(Site::quorum_of_unwritten_config);
  }
  cluster_.violate(
      "committed is durable on a quorum",
      fmt::format("n{} takes {} for committed, too few disks hold it", node + 1, index.value));
}

// A leader decides by the configuration in force; it may have changed in the same turn.
void Oracle::check_quorum_of(const raft::Core& leader, std::size_t node, Index index,
                             std::uint64_t chain) {
  if (on_quorum(leader.config(), index, chain)) return;
  const raft::Metrics metrics = leader.metrics();
  if (metrics.config.index > metrics.purged.index) {
    const auto before = leader.config_at(metrics.config.index - 1);
    if (metrics.config.index > metrics.commit.index && on_quorum(before.config, index, chain)) {
      return;
    }
  }
  cluster_.violate(
      "committed is durable on a quorum",
      fmt::format("n{} leads and commits {}, too few disks of the configuration in force hold it",
                  node + 1, index.value));
}

void Oracle::committed(std::size_t node, const raft::CommitRange& range, Term term,
                       const raft::Core* leads) {
  const LogImage& log = disks_[node]->view();
  if (range.through > disks_[node]->durable().last()) {
    cluster_.violate("commit range is durable in the own log (driver 4)",
                     fmt::format("n{} may apply {}, its disk ends at {}", node + 1,
                                 range.through.value, disks_[node]->durable().last().value));
  }
  for (std::uint64_t i = range.after.value + 1; i <= range.through.value; ++i) {
    if (i <= committed_.size() && i != range.through.value) continue;
    const Slot* slot = log.at(Index(i));
    if (slot == nullptr) {
      return cluster_.violate(
          "commit range is in the log",
          fmt::format("n{} may apply {}, which its log does not hold", node + 1, i));
    }
    if (i > committed_.size()) {
      const Entry& entry = slot->entry;
      const auto command =
          entry.kind == EntryKind::command ? decode_command(entry.payload) : std::nullopt;
      committed_.push_back({slot->chain, command ? command->operation : 0, entry.id.term, term});
      if (entry.kind == EntryKind::config) {
        if (auto decoded = decode_config(entry.payload.view())) config_ = {entry.id, *decoded};
      }
      if (i != range.through.value) continue;
      if (leads != nullptr) {
        check_quorum_of(*leads, node, Index(i), slot->chain);
      } else {
        check_quorum(node, Index(i), slot->chain);
      }
    } else if (committed_[i - 1].chain != slot->chain) {
      cluster_.violate("committed entries never change",
                       fmt::format("n{} commits another log up to {} (term {}, was {})", node + 1,
                                   i, slot->entry.id.term.value, committed_[i - 1].term.value));
    }
  }
}

void Oracle::purged(std::size_t node, Index through, Index state_durable) {
  bool everywhere = through <= state_durable;
  for (std::size_t i = 0; i < cluster_.nodes() && !early_purges_; ++i) {
    everywhere = everywhere && disks_[i]->durable().last() >= through;
  }
  if (everywhere) return;
  cluster_.violate("purge keeps what somebody needs (P9)",
                   fmt::format("n{} purges {}, its state on disk is at {}", node + 1, through.value,
                               state_durable.value));
}

void Oracle::applied(std::size_t node, const ModelState& state) {
  const std::size_t at = state.applied.value;
  if (at >= digests_.size()) digests_.resize(at + 1, 0);
  if (digests_[at] == 0) digests_[at] = state.digest;
  if (digests_[at] == state.digest) return;
  cluster_.violate("equal states at equal positions",
                   fmt::format("n{} has another state than an earlier one at {}", node + 1, at));
}

void Oracle::booted(std::size_t node, Index applied_index) {
  const LogImage& disk = disks_[node]->durable();
  if (applied_index > disk.last()) {
    cluster_.violate("state never ahead of the log",
                     fmt::format("n{} boots with state {} and log {}", node + 1,
                                 applied_index.value, disk.last().value));
  }
  if (applied_index < disk.purged().index) {
    cluster_.violate("log kept for the state (P9)",
                     fmt::format("n{} boots with state {}, its log begins after {}", node + 1,
                                 applied_index.value, disk.purged().index.value));
  }
}

void Oracle::acknowledged(std::size_t node, LogId id, const raft::Core& core) {
  const LogImage& log = disks_[node]->view();
  if (id.index < log.purged().index) return;
  // A leader whose disk hangs has it in memory alone: the others' logs tell what it is.
  const bool waits = id.index > log.last();
  const auto chain = waits ? chain_of(id) : log.chain_at(id.index);
  if (!chain || (!waits && log.term_at(id.index) != id.term)) {
    return cluster_.violate("acknowledged entry is in the log",
                            fmt::format("n{} acknowledges {}.{}, which no log holds", node + 1,
                                        id.term.value, id.index.value));
  }
  if (core.soft().role == raft::RoleState::leader) {
    check_quorum_of(core, node, id.index, *chain);
  } else {
    check_quorum(node, id.index, *chain);
  }
}

}  // namespace aspen::sim::core
