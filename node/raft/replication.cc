// The leader's side of replication: streams of appends, heartbeats and the commit index.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/raft/mutants.h"
#include "node/raft/state.h"

namespace aspen::raft {

Progress* Core::State::find_peer(NodeId node) noexcept {
  for (Progress& peer : peers) {
    if (peer.peer.id == node) return &peer;
  }
  return nullptr;
}

void Core::State::restart_stream(Progress& peer, Index at) noexcept {
  ASPEN_ASSERT(at.value > 0);
  at = std::max(at, log.purged().index + 1);
  ASPEN_ASSERT(at <= log.last().index + 1);
  last_epoch = Epoch(last_epoch.value + 1);
  peer.restart(at, last_epoch);
}

void Core::State::tick_leader() {
  ASPEN_ASSERT(role == RoleState::leader);
  ASPEN_ASSERT(leader == self.id);
  for (Progress& peer : peers) {
    if (peer.silent_ticks < tuning.election_ticks_min) ++peer.silent_ticks;
    peer.tick_round(log.last().index, tuning.election_ticks_min);
  }
  tick_farewells();
  if (!heard_by_quorum() && !mutant_active(Mutant::leader_never_steps_down)) {
    // Thesis 6.2: clients must be free to look for a leader that can commit.
    become_follower(term(), NodeId());
    return;
  }
  if (!rounds.empty()) heartbeat_due = true;  // who was asked may be slow or gone
  if (++heartbeat_elapsed < tuning.heartbeat_ticks) return;
  heartbeat_elapsed = 0;
  heartbeat_due = true;
  for (Progress& peer : peers) peer.heartbeat();
}

bool Core::State::heard_by_quorum() const noexcept {
  ASPEN_ASSERT(role == RoleState::leader);
  std::vector<Ballot> heard;
  heard.reserve(peers.size() + 1);
  heard.push_back({self.id, true});
  for (const Progress& peer : peers) {
    const bool recently = peer.silent_ticks < tuning.election_ticks_min;
    heard.push_back({peer.peer.id, recently});
  }
  return quorum.tally(heard) == VoteResult::won;
}

Index Core::State::match_of(NodeId voter) noexcept {
  ASPEN_ASSERT(role == RoleState::leader);
  if (voter == self.id) {
    const bool early = mutant_active(Mutant::leader_counts_unstable);
    return early ? log.last().index : disk.stable();
  }
  const Progress* peer = find_peer(voter);
  ASPEN_ASSERT(peer != nullptr);
  return peer->counted();
}

void Core::State::maybe_commit() {
  ASPEN_ASSERT(role == RoleState::leader);
  ASPEN_ASSERT(blank.value > 0);
  const Index reached(quorum.reached([this](NodeId voter) { return match_of(voter).value; }));
  ASPEN_ASSERT(reached <= log.last().index);
  // P5, thesis 3.6.2: only entries of the own term are committed by counting.
  if (reached < blank && !mutant_active(Mutant::commit_older_term)) return;
  if (reached <= commit) return;
  commit = reached;
  while (!proposals.empty() && proposals.front().id.index <= commit) {
    const Proposal& done = proposals.front();
    completions.push_back({done.request, Outcome::committed, done.id, Code::ok, self.id});
    unstable.push_back(done);
    proposals.pop_front();
  }
  release_bytes();
}

// What the own disk does not hold yet stays in memory, also when the others have committed it.
void Core::State::release_bytes() {
  ASPEN_ASSERT(role == RoleState::leader);
  for (; !unstable.empty() && unstable.front().id.index <= disk.stable(); unstable.pop_front()) {
    if (mutant_active(Mutant::uncommitted_bytes_leak)) continue;
    ASPEN_ASSERT(uncommitted_bytes >= unstable.front().size_bytes);
    uncommitted_bytes -= unstable.front().size_bytes;
  }
}

// One flush: every peer gets what it lacks, as far as its window allows; who has to answer a read
// round gets a heartbeat, who was told a lower commit index at least that.
void Core::State::replicate() {
  ASPEN_ASSERT(role == RoleState::leader);
  ASPEN_ASSERT(!after_hard_state() || mutant_active(Mutant::candidacy_before_fsync));
  for (Progress& peer : peers) {
    replicate_to(peer);
    const Index due = std::min(commit, peer.match);
    if (std::exchange(peer.asked, false) || heartbeat_due) {
      send_heartbeat(peer);
    } else if (due > peer.told_commit) {
      send_commit(peer);
    }
  }
  heartbeat_due = false;
}

void Core::State::replicate_to(Progress& peer) {
  if (peer.state == ProgressState::snapshot) return;
  if (peer.state == ProgressState::probe) probe_once(peer);
  // Each round sends at least one entry, and the window is bounded.
  while (peer.state == ProgressState::replicate && send_entries(peer)) {
  }
  if (std::exchange(peer.verify, false) && peer.state == ProgressState::replicate) {
    send_append(peer);
  }
  ASPEN_ASSERT(peer.next > peer.match);
}

// At most one message under way. A guess is checked with an empty append, unless it is that the
// peer lacks nothing but entries of this term. The disk is read only for a peer that has answered.
void Core::State::probe_once(Progress& peer) {
  ASPEN_ASSERT(peer.state == ProgressState::probe);
  ASPEN_ASSERT(peer.window.empty());
  if (peer.waiting > 0) return;
  peer.waiting = 1;
  const bool likely = peer.proven() || peer.next >= blank;
  const bool in_memory = peer.next >= log.tail_first() && peer.next <= log.last().index;
  if (!likely || !in_memory) return send_append(peer);
  std::uint64_t bytes = 0;
  send_append(peer, log.copy(peer.next, log.batch_end(peer.next, tuning.append_bytes, bytes)));
}

bool Core::State::send_entries(Progress& peer) {
  ASPEN_ASSERT(peer.state == ProgressState::replicate);
  if (peer.next > log.last().index || peer.window_full(tuning)) return false;
  if (peer.next < log.tail_first()) {
    if (peer.waiting == 0) send_spec(peer);
    return false;
  }
  std::uint64_t bytes = 0;
  const Index hi = log.batch_end(peer.next, tuning.append_bytes, bytes);
  send_append(peer, log.copy(peer.next, hi));
  peer.sent(hi, bytes);
  return true;
}

void Core::State::send_append(Progress& peer, std::vector<Entry> entries) {
  const Index prev = peer.next - 1;
  const Index hi = prev + entries.size();
  const std::optional<Term> prev_term = log.term_at(prev);
  ASPEN_ASSERT(prev_term.has_value());
  ASPEN_ASSERT(entries.empty() || log.term_at(hi) == entries.back().id.term);
  send(peer.peer, Append{term(), {*prev_term, prev}, std::move(entries), commit, peer.epoch},
       IoId());
  const Index verified_by_it = peer.state == ProgressState::replicate ? hi : peer.match;
  peer.told_commit = std::max(peer.told_commit, std::min(commit, verified_by_it));
}

// One read at a time, and the next as soon as this one is sent: the appends fill the same window as
// those from memory, so the peer syncs many of them at once.
void Core::State::send_spec(Progress& peer) {
  const Index hi = std::min(peer.next - 1 + limits::append_entries_max, log.tail_first() - 1);
  ASPEN_ASSERT(peer.next > log.purged().index);
  ASPEN_ASSERT(peer.next <= hi && hi <= disk.stable());
  peer.waiting = 2;  // a read may take longer than one heartbeat interval
  sends.push_back(Send{peer.peer, AppendSpec{term(), peer.next, hi, peer.epoch}, IoId()});
}

// Safety: a leader never truncates its log, and a purge of `next` starts a new stream. So entries
// that were read in this term and for this stream are still those of the log.
void Core::State::on(EntriesRead& read) {
  ASPEN_ASSERT(!read.entries.empty() && read.entries.front().id.index == read.spec.lo);
  const bool same_term = role == RoleState::leader && read.spec.term == term();
  Progress* const peer = same_term ? find_peer(read.to.id) : nullptr;
  if (peer == nullptr || peer->epoch != read.spec.epoch || peer->next != read.spec.lo) return;
  ASPEN_ASSERT(peer->state == ProgressState::replicate);
  const Index hi = read.entries.back().id.index;
  std::uint64_t bytes = 0;
  for (const Entry& entry : read.entries) bytes += entry.size_bytes();
  send_append(*peer, std::move(read.entries));
  peer->sent(hi, bytes);
}

void Core::State::send_heartbeat(Progress& peer) {
  const Index known = std::min(commit, peer.match);
  const ReadId round = rounds.empty() ? ReadId() : rounds.back().id;
  ASPEN_ASSERT(role == RoleState::leader);
  ASPEN_ASSERT(peer.epoch.value > 0);
  send(peer.peer, Heartbeat{term(), known, round, peer.epoch, held}, IoId());
  peer.told_commit = std::max(peer.told_commit, known);
}

void Core::State::send_commit(Progress& peer) {
  const Index known = std::min(commit, peer.match);
  ASPEN_ASSERT(role == RoleState::leader);
  ASPEN_ASSERT(known > peer.told_commit);
  send(peer.peer, Heartbeat{term(), known, ReadId(), Epoch(), held}, IoId());
  peer.told_commit = known;
}

Progress* Core::State::replying_peer(const PeerId& from, Term reply_term) {
  if (reply_term > term()) {
    become_follower(reply_term, NodeId());
    return nullptr;
  }
  if (reply_term < term() || role != RoleState::leader) return nullptr;
  ASPEN_ASSERT(leader == self.id);
  Progress* peer = find_peer(from.id);
  ASPEN_ASSERT(peer == nullptr || peer->match < peer->next);
  return peer;
}

void Core::State::on_message(const PeerId& from, const AppendReply& m) {
  Progress* peer = replying_peer(from, m.term);
  if (peer == nullptr) return;
  peer->silent_ticks = 0;
  if (m.epoch != peer->epoch) return;
  if (m.accepted && m.match > log.last().index) return count_malformed();
  if (!m.accepted) {
    on_refused(*peer, m);
    return;
  }
  take_acceptance(*peer, m.match);
  maybe_commit();
}

void Core::State::take_acceptance(Progress& peer, Index match) {
  ASPEN_ASSERT(match <= log.last().index);
  ASPEN_ASSERT(peer.next > log.purged().index);
  if (peer.state == ProgressState::snapshot) {
    peer.acknowledged(match);
    maybe_leave_snapshot(peer);
  } else if (std::max(match, peer.match) < log.purged().index) {
    // It holds more than is durable there. From its durable index on nothing can be sent again; the
    // probes go on until that has passed the purge point.
    peer.acknowledged(match);
  } else {
    peer.accepted(match);
  }
}

// Safety: the refusal answers an append of the current stream, so the peer sent it after it had
// acknowledged `match_at_start`; a delayed or duplicated refusal cannot pass for a rollback. The
// new epoch keeps acknowledgements from before the rollback out of `match`. The commit index stays.
bool Core::State::maybe_roll_back(Progress& peer, const AppendReply& m) {
  ASPEN_ASSERT(!m.accepted && m.epoch == peer.epoch);
  const bool refused_match = peer.anchored && peer.match.value > 0;
  if (!refused_match && m.last >= peer.match_at_start) return false;
  const Index at = std::min(m.match + 1, peer.match);
  rollbacks.push_back({peer.peer.id, peer.match, m.last});
  peer.roll_back();
  restart_stream(peer, at);
  return true;
}

// A refusal is stale if its hint is not below the position that is being tried.
void Core::State::on_refused(Progress& peer, const AppendReply& m) {
  if (maybe_roll_back(peer, m)) return;
  if (peer.state == ProgressState::snapshot || m.match + 1 >= peer.next) return;
  const Index agreement = log.agreement_at_most(LogId{m.conflict_term, m.match});
  const Index at = std::max(agreement, peer.match) + 1;
  ASPEN_ASSERT(at <= log.last().index + 1);
  if (peer.state == ProgressState::probe) {
    // What it lacks is purged.
    if (at >= peer.next && peer.next == log.purged().index + 1 && peer.match < peer.next - 1) {
      return need_snapshot(peer);
    }
    // Liveness: a refusal at `match` is stale or a rollback. Only a new stream can tell which.
    if (at >= peer.next && (!peer.proven() || peer.match.value == 0)) return;
  }
  // Later refusals of the same break, and acknowledgements from before it, belong to the old
  // stream.
  restart_stream(peer, at);
  ASPEN_ASSERT(peer.next > peer.match);
}

void Core::State::on_message(const PeerId& from, const HeartbeatReply& m) {
  Progress* peer = replying_peer(from, m.term);
  if (peer == nullptr) return;
  if (m.match > log.last().index || m.read > last_round) return count_malformed();
  peer->silent_ticks = 0;
  peer->read = std::max(peer->read, m.read);
  if (m.epoch != peer->epoch) return;
  const bool news = peer->acknowledged(m.match);
  if (peer->state == ProgressState::probe) {
    if (news && peer->proven()) peer->accepted(m.match);
  } else if (peer->state == ProgressState::snapshot) {
    maybe_leave_snapshot(*peer);
  } else if (peer->window.empty() && m.match < peer->match) {
    // The peer started anew since: it has to verify its log before it may commit or acknowledge.
    peer->verify = true;
  }
  if (news) maybe_commit();
}

}  // namespace aspen::raft
