// The whole state of a Core and the functions that move it, one source file per concern:
// core.cc (inputs and flush), inspect.cc (checks), election.cc, replication.cc (leader),
// follower.cc, read_index.cc, membership.cc, transfer.cc, snapshot.cc. It is one value with so many
// members because it is copied, compared and hashed as a whole.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/base/prng.h"
#include "node/raft/core.h"
#include "node/raft/disk.h"
#include "node/raft/log_view.h"
#include "node/raft/progress.h"
#include "node/raft/quorum.h"
#include "node/raft/ring.h"

namespace aspen::raft {

// A proposal that is in the log of this leader and not committed.
struct Proposal {
  RequestId request;
  LogId id;
  std::uint64_t size_bytes = 0;
  friend bool operator==(const Proposal&, const Proposal&) noexcept = default;
};

// A read that waits at the leader: its own, or a follower's.
struct LeaderRead {
  ReadId round;       // 0: opened at the next flush
  RequestId request;  // 0: a follower's
  PeerId origin;
  std::uint64_t context = 0;
  friend bool operator==(const LeaderRead&, const LeaderRead&) noexcept = default;
};

// One round of heartbeats that proves that this node still led after the reads arrived.
struct ReadRound {
  ReadId id;
  Index index;
  friend bool operator==(const ReadRound&, const ReadRound&) noexcept = default;
};

// A read that waits at a follower for the leader's answer.
struct FollowerRead {
  RequestId request;
  std::uint64_t context = 0;  // 0: asked at the next flush
  std::uint32_t age_ticks = 0;
  friend bool operator==(const FollowerRead&, const FollowerRead&) noexcept = default;
};

// The change of the configuration that a client waits for.
struct Change {
  RequestId request;
  LogId last;  // the final entry, once it is appended
  friend bool operator==(const Change&, const Change&) noexcept = default;
};

// The leadership is being handed over, or was: until somebody leads, or for an election timeout.
struct Handover {
  RequestId request;
  NodeId to;
  std::uint32_t ticks = 0;
  bool told = false;  // to campaign
  friend bool operator==(const Handover&, const Handover&) noexcept = default;
};

// Who wants an election: the own timeout, or the leader that hands over.
enum class Summons : std::uint8_t { own, by_leader };

struct Core::State {
  explicit State(BootState boot);

  // ---- who, and with which numbers
  PeerId self;
  Tuning tuning;
  Prng prng;

  // ---- durable, or on its way to the disk
  HardState hard_state;
  bool hard_state_dirty = false;
  IoId hard_state_io;  // the last write that holds one
  LogView log;
  Disk disk;
  std::optional<Index> truncate_from;  // of the next write
  std::optional<SnapshotMeta> reset;   // likewise
  std::vector<LoggedConfig> configs;   // ascending; the last is in force
  Quorum quorum;                       // of the configuration in force

  // ---- volatile
  RoleState role = RoleState::follower;
  NodeId leader;
  PeerId term_leader;  // once known, of the whole term
  NodeId down_leader;  // reported down; cleared when it is heard again or has a successor
  std::uint32_t election_elapsed = 0;
  std::uint32_t election_wait = 0;  // drawn from [T, 2T)
  std::uint32_t heartbeat_elapsed = 0;
  std::vector<Ballot> ballots;
  Index commit;
  Index delivered;  // handed out for application
  Index applied;
  Index applied_durable;
  Index held;       // known to be durable at every member
  Index permitted;  // the driver lets it go, whoever needs it
  bool was_member = false;
  bool removed = false;
  bool summoned = false;  // candidate: by the leader
  std::optional<Handover> handover;

  // ---- follower
  Index verified;  // equals the log of this term's leader up to here
  Index acknowledged;
  Epoch stream;  // the newest of this term
  bool acknowledge = false;
  Ring<FollowerRead> follower_reads;
  std::uint64_t read_context = 0;

  // ---- leader
  std::vector<Progress> peers;  // ascending by node id
  Epoch last_epoch;
  Index blank;  // the first entry of the own term
  Ring<Proposal> proposals;
  Ring<Proposal> unstable;  // committed by the others, not durable here: they count as well
  std::uint64_t uncommitted_bytes = 0;
  ReadId last_round;
  Ring<LeaderRead> leader_reads;
  Ring<ReadRound> rounds;
  bool heartbeat_due = false;
  std::optional<Change> change;

  // ---- effects of the inputs since the last flush
  std::vector<Send> sends;
  std::vector<ReadGrant> grants;
  std::vector<Completion> completions;
  std::vector<SnapshotRequest> snapshots;
  std::vector<Rollback> rollbacks;
  Ring<Proposal> lost;  // of a leadership that ended
  bool config_changed = false;
  SoftState soft_told;
  std::uint64_t malformed = 0;

  friend bool operator==(const State&, const State&) noexcept = default;

  // ---- core.cc
  [[nodiscard]] Term term() const noexcept { return hard_state.term; }
  [[nodiscard]] SoftState soft() const noexcept { return {role, leader, term(), removed}; }
  [[nodiscard]] const Config& config() const noexcept;
  // What a message that reveals the current term and vote has to wait for (P1).
  [[nodiscard]] IoId after_hard_state() const noexcept;
  // False for a known id with another data directory (P14).
  [[nodiscard]] bool admits(const PeerId& from) const noexcept;
  void send(const PeerId& to, Message message, IoId after);
  void count_malformed() noexcept { ++malformed; }
  // At the end of the log. A configuration is in force from here on.
  void append_entry(Entry entry);
  // Drops the log from here on, and the configurations in it. Precondition: none of it is
  // committed.
  void truncate(Index from);
  void on(const Tick&);
  void on(Received& received);
  void on(Propose& propose);
  void on(const Read& read);
  void on(const LogDurable& done);
  void on(const Applied& progress);
  void on(const PeerLink& link);
  void on(const Campaign&);
  [[nodiscard]] Effects flush();
  // One write for all that changed; none while too many are under way.
  void flush_io(Effects& effects);
  // Hands out what is committed and durable here (P4).
  void flush_commit(Effects& effects);
  // Says what became of proposals of a leadership that ended, as far as that is known.
  void flush_lost();
  // All that a leader owes its peers, at most one stream of messages to each.
  void flush_leader();

  // ---- inspect.cc
  [[nodiscard]] Metrics metrics() const;
  [[nodiscard]] std::uint64_t hash() const noexcept;
  void invariants() const noexcept;
  // The part of invariants() that holds for a leader.
  void invariants_leader() const noexcept;

  // ---- election.cc
  // Whether a leader was heard within an election timeout: then nobody else gets a vote.
  [[nodiscard]] bool hears_leader() const noexcept;
  // Whether this node is a voter, as far as it knows, and nothing keeps it from leading.
  [[nodiscard]] bool may_campaign() const noexcept;
  // Whether this node was a voter until the newest configuration.
  [[nodiscard]] bool removed_by_newest() const noexcept;
  // Learners vote too: a node may not know yet that it was promoted.
  [[nodiscard]] bool may_vote() const noexcept;
  // Whether the candidate's log is at least as good as this one (thesis 3.6.1).
  [[nodiscard]] bool up_to_date(const LogId& candidate) const noexcept;
  // Starts the wait for a leader anew.
  void draw_election_wait() noexcept;
  // Whether this node goes before another one that asks for the same term.
  [[nodiscard]] bool precedes(const PeerId& other, const PreVote& m) const noexcept;
  // Lets somebody who was granted a pre-vote finish first.
  void yield_to_candidate() noexcept;
  void tick_election();
  // Forgets the leader, so that other candidates get this node's vote, and campaigns if it may.
  void expire_election_timer();
  void on(const PeerDown& down);
  // Returns to follower: the vote is lost, or a rival goes first.
  void end_candidacy();
  // Asks whether an election would be won. No term changes.
  void pre_campaign();
  // Begins a term and asks for votes in it, which leave when the own one is durable (P1).
  void campaign(Summons summons);
  void ask_for_votes();
  // One answer to the question under way; it may decide it.
  void count_ballot(NodeId voter, bool granted);
  // The own vote counts once it is durable (P1).
  void maybe_count_own_vote();
  // Whatever this node was. A higher term forgets the vote; `new_leader` 0: not known yet.
  void become_follower(Term term, NodeId new_leader);
  // Precondition: a quorum voted for this node. Appends the blank entry of its term.
  void become_leader();
  // Ends a leadership; what is in flight is settled at the flush.
  void resign();
  void on_message(const PeerId& from, const PreVote& m);
  void on_message(const PeerId& from, const PreVoteReply& m);
  void on_message(const PeerId& from, const Vote& m);
  void on_message(const PeerId& from, const VoteReply& m);

  // ---- replication.cc
  // Null if it is no peer of this leader.
  [[nodiscard]] Progress* find_peer(NodeId node) noexcept;
  // A new stream to the peer, which starts at `at` or behind its match.
  void restart_stream(Progress& peer, Index at) noexcept;
  void tick_leader();
  // Whether enough voters answered within an election timeout for this leader to go on.
  [[nodiscard]] bool heard_by_quorum() const noexcept;
  // What a voter is known to hold on its disk.
  [[nodiscard]] Index match_of(NodeId voter) noexcept;
  // Raises the commit index to what a quorum holds, if that is of the own term (P5).
  void maybe_commit();
  // Gives back the room of proposals that are committed and durable here.
  void release_bytes();
  // Gives every peer what it lacks, as far as its window allows.
  void replicate();
  void replicate_to(Progress& peer);
  // One message to find out where the peer's log agrees.
  void probe_once(Progress& peer);
  // True if something was sent and more may follow.
  bool send_entries(Progress& peer);
  // The entries from `next` on, or none.
  void send_append(Progress& peer, std::vector<Entry> entries = {});
  // Has the driver read entries that are not in memory any more.
  void send_spec(Progress& peer);
  void on(EntriesRead& read);
  void send_heartbeat(Progress& peer);
  // Tells how far it may apply. Nobody waits for an answer.
  void send_commit(Progress& peer);
  // The peer whose reply is about this leadership; null if the reply is not. Follows a newer term.
  [[nodiscard]] Progress* replying_peer(const PeerId& from, Term reply_term);
  void on_message(const PeerId& from, const AppendReply& m);
  void on_message(const PeerId& from, const HeartbeatReply& m);
  // The peer holds the log up to here.
  void take_acceptance(Progress& peer, Index match);
  // True if the refusal proves that the peer lost acknowledged entries; a new stream has begun
  // then.
  [[nodiscard]] bool maybe_roll_back(Progress& peer, const AppendReply& m);
  // The peer's log differs or ends before: the stream starts over further back.
  void on_refused(Progress& peer, const AppendReply& m);

  // ---- follower.cc
  // The sender leads `its_term`, which is not older than the own one.
  void follow(const PeerId& from, Term its_term);
  // The leader goes on from `hint`, the last entry of this log that may agree with its own.
  void refuse_append(const PeerId& from, Epoch epoch, const LogId& hint);
  void on_message(const PeerId& from, Append& m);
  void on_message(const PeerId& from, const Heartbeat& m);
  // Whether this log agrees with the leader's at `prev` (P7).
  [[nodiscard]] bool holds(const LogId& prev) const noexcept;
  // Whether this version understands every configuration among them.
  [[nodiscard]] static bool readable(const std::vector<Entry>& entries) noexcept;
  // Whether the entries can follow what is purged.
  [[nodiscard]] bool plausible(const Append& m) const noexcept;
  // Appends what is new. Only a proven conflict of terms drops anything (P6).
  void take_entries(std::vector<Entry>& entries);
  // Never goes back.
  void commit_to(Index index) noexcept;
  // What is durable here and equal to the leader's log (P3).
  [[nodiscard]] Index acknowledgeable() const noexcept;
  // One answer for all that became durable or was asked about.
  void flush_acknowledgement();

  // ---- read_index.cc
  // All reads that have no round yet share one, if there is room for it.
  void open_round();
  // Chooses who has to answer the round that opens.
  void ask_quickest() noexcept;
  // Answers the reads whose round a quorum has proved.
  void grant_reads();
  // Refuses all reads that wait here: this node leads no more.
  void end_leader_reads();
  // Refuses all reads that wait for a leader's answer.
  void end_follower_reads(Code reason);
  // The leader or the link to it is another: all reads are asked anew.
  void ask_again();
  void tick_follower_reads();
  void flush_follower_reads();
  void on_message(const PeerId& from, const ReadIndex& m);
  void on_message(const PeerId& from, const ReadIndexReply& m);

  // ---- membership.cc
  // The end of a request that is not granted.
  void refuse(RequestId request, Code reason, Refusal refusal = Refusal::none);
  void refuse(RequestId request, Refusal refusal);
  // Not the leader.
  void refuse_elsewhere(RequestId request);
  // Whether the configuration in force is committed.
  [[nodiscard]] bool config_committed() const noexcept;
  [[nodiscard]] LoggedConfig config_at(Index index) const;
  // Notices that this node became a member, or is none any more.
  void note_membership() noexcept;
  // Puts a configuration in force by appending it.
  void append_config(const Config& config);
  // Whether a peer lags so little that it may vote.
  [[nodiscard]] bool caught_up(const Progress& peer) const noexcept;
  // Why the change may not begin now; none: it may.
  [[nodiscard]] Refusal refusal_of(const ChangeConfig& asked) noexcept;
  void on(const ChangeConfig& asked);
  // Tells whoever asked that the final configuration is committed.
  void complete_change();
  // The next step of a change: out of a joint configuration, or its completion.
  void advance_membership();
  // This node leads no more: whoever asked for a change hears what is known of it.
  void end_change();
  // Makes the peers those of the configuration in force.
  void sync_peers();
  Progress& add_peer(const PeerId& added);
  // Members that an earlier leader removed may not have heard of it.
  void take_over_farewells();
  // Forgets removed members that had time to learn of it.
  void tick_farewells();
  // Whether a message comes from the data directory that this member is bound to (P14).
  [[nodiscard]] bool pinned(const PeerId& from) noexcept;
  // A leader that is no voter any more hands over and steps down, once that is committed.
  void maybe_retire();

  // ---- transfer.cc
  // Whether the peer could win an election now.
  [[nodiscard]] bool can_succeed(const Progress& peer) const noexcept;
  // The one that lags least; null: nobody can take over.
  [[nodiscard]] const Progress* best_successor() const noexcept;
  void on(const Transfer& asked);
  // Tells the successor to campaign once it has the whole log.
  void advance_handover(bool repeat);
  // Gives up after an election timeout.
  void tick_handover();
  // Completes the request; `now_leads` 0: nobody took over.
  void end_handover(NodeId now_leads);
  void on_message(const PeerId& from, const TimeoutNow& m);

  // ---- snapshot.cc
  // What every member has durable: nobody needs the log up to there.
  [[nodiscard]] Index held_by_all() const noexcept;
  void on(const PurgeUpTo& allowed);
  // How far the log may go: neither the state nor a member needs it, or the driver allows it (P9).
  [[nodiscard]] Index purgeable() noexcept;
  // Purges if enough would become free.
  void maybe_purge(Effects& effects);
  // The peer needs what is purged: asks the driver for a snapshot, once a stream.
  void need_snapshot(Progress& peer);
  // It turned out to hold what was thought to be missing.
  void maybe_leave_snapshot(Progress& peer) noexcept;
  void on(const SnapshotSent& sent);
  void on(const SnapshotInstalled& done);
  // The log begins anew behind a snapshot.
  void reset_log(const SnapshotMeta& meta);
};

}  // namespace aspen::raft
