// Writes on their way into the log: those of this node's clients, which go to the core or to the
// leader, and those that other nodes send to this one as the leader.
//
// A proposal is bound to the term it was proposed or forwarded in. Entries of a term precede those
// of later terms in the log, so once an entry of a later term is given to the applier, a
// proposal that was not given to it before certainly never takes effect: it is proposed again, and
// its client notices latency only. What is not known at the deadline is reported as unknown.
//
// A forwarded lease renewal is answered by whichever comes first: this node's applier, or the
// leader's result. So a follower whose disk hangs costs no client its lease.
//
// Owner: the RaftActor. Bounds: requests_pending_max of each kind, proposals_bytes_max.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "node/kv/command.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/driver/serving.h"
#include "node/replica/members/place.h"
#include "node/replica/protocols.h"
#include "node/replica/requests/admission.h"
#include "node/replica/requests/leader_requests.h"
#include "node/replica/requests/sequence_table.h"
#include "node/replica/state/lease_clock.h"

namespace aspen::replica {

[[nodiscard]] RequestClass class_of(const kv::CommandTraits& traits, bool from_client) noexcept;

class Proposals {
 public:
  struct Parts {
    Consensus& consensus;
    const Place& place;
    const Serving& serving;
    Admission& admission;
    LeaseClock& leases;
    Peers& peers;
    LogSink& log;
    Counter& failed;  // counts what is refused or times out
  };
  explicit Proposals(const Parts& parts);

  // ---- of this node's clients

  // Takes it and routes it, or answers why not.
  void add(Propose&& message, CommandResponder&& responder) noexcept;
  void refuse(CommandResponder&& responder, const Error& error) noexcept;
  // Gives what waits to the leader, if there is one.
  void route_waiting() noexcept;
  // The same, and true, if a write has waited for this member to catch up, and it has.
  [[nodiscard]] bool route_held() noexcept;
  // An entry of this term was given to the applier: what was given to a leader before it and
  // did not come with it is proposed again.
  void overtaken_by(Term term) noexcept;
  // The core's answer.
  void complete(std::uint64_t number, const raft::Completion& completion) noexcept;
  // The leader's.
  void refused(const wire::ForwardReply& reply) noexcept;
  void relayed(const wire::Renewed& renewed) noexcept;
  // This member's log writes these entries, and has made all up to `io` durable.
  void writing(const raft::LogIo& io) noexcept;
  void written(raft::IoId io) noexcept;
  // Those whose entries these are, and the forwarded renewals; the applier answers them.
  [[nodiscard]] std::vector<Waiting> take_committed(const std::vector<Entry>& entries) noexcept;

  void expire(Instant now) noexcept;
  // There is a new link to the leader: what was forwarded on the former one may be lost.
  void reconnected() noexcept;
  // All that was committed at `as_of` is applied. Forwards that are overdue since a reconnection
  // end with an unknown outcome; sending them again could apply them twice.
  void fail_lost(Instant as_of) noexcept;
  // What was given to no leader. Precondition: certainly_not_applied(error.code).
  void fail_waiting(const Error& error) noexcept;
  // The same for those whose class this member does not serve.
  void refuse_unserved() noexcept;
  // While this node's log ends before it was added, what waits is better asked elsewhere.
  void fail_joining() noexcept;
  // All; `certain`: for those that certainly have no effect.
  void fail_all(const Error& certain) noexcept;
  // The state is that of a snapshot now, up to `id`: this replica will never see whether what was
  // given to a leader is in it.
  void fail_covered(LogId id) noexcept;
  [[nodiscard]] std::size_t pending() const noexcept { return own_.size(); }

  // ---- of other nodes, at the leader

  // `traits`: what kv::decode_traits() makes of its request.
  void forwarded(const ForwardReceived& message, const Result<kv::CommandTraits>& traits) noexcept;
  void complete_forwarded(std::uint64_t number, const raft::Completion& completion) noexcept;

 private:
  struct Proposal {
    Bytes request;
    kv::CommandTraits traits;
    RequestClass request_class;
    CommandResponder responder;
    bool physical = false;
    StageTimerRef stages{};
    Instant overdue_at = Instant::never();
  };
  using Request = LeaderRequests<Proposal>::Request;
  // Another node's proposal while the core has it.
  struct Forwarded {
    NodeId from;
    wire::ForwardReply refusal;  // complete but for its code
    bool renews_leases = false;
  };

  // Nothing unless this boot proposed it.
  [[nodiscard]] std::optional<std::uint64_t> own_sequence(const Entry& entry) const noexcept;
  // Answers nobody unless the entry is the next of committed_renewals_.
  [[nodiscard]] CommandResponder take_relay(const Entry& entry) noexcept;
  void enter(std::uint64_t sequence, RequestStage stage, Instant now) noexcept;
  void route(std::uint64_t sequence) noexcept;
  [[nodiscard]] bool awaits_catch_up(const Proposal& proposal) const noexcept;
  void propose(raft::RequestId request, const kv::Origin& origin, const Bytes& encoded,
               const kv::CommandTraits& traits) noexcept;
  void refuse_forwarded(NodeId to, wire::ForwardReply reply, Code code) noexcept;
  void fail(Request&& request, const Error& error) noexcept;
  [[nodiscard]] Error late_error(const Request& request) const noexcept;

  const Parts parts_;
  LeaderRequests<Proposal> own_;
  SequenceTable<Forwarded> forwarded_;
  // In log order, from their completion until take_committed() in the same turn.
  std::deque<Forwarded> committed_renewals_;
  std::deque<std::pair<raft::IoId, std::uint64_t>> writing_;  // own entries that are not durable
  // Whether a proposal awaits_catch_up().
  bool holds_ = false;
  Term applied_term_;  // of the last entry that the applier got
};

}  // namespace aspen::replica
