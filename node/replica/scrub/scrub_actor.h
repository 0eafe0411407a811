// Carries the Scrubber's questions to the members and answers those of others. To the rest of the
// replica it is a client: it reads digests, and proposes alarms.
//
// Owner: the RaftActor. Bound: replica_mailbox_max messages.
#pragma once

#include <cstdint>

#include "node/actors/runtime/actor.h"
#include "node/port/clock.h"
#include "node/replica/peers.h"
#include "node/replica/protocols.h"
#include "node/replica/scrub/scrubber.h"

namespace aspen::replica {

class ScrubActor final : public actor::Actor<ScrubActor, ScrubProtocol> {
 public:
  using Context = actor::Context<ScrubActor>;
  struct Parts {
    actor::Ref<RaftProtocol> raft;
    StateStore& state;
    Peers& peers;
    const Clock& clock;
    LogSink& log;
    Telemetry& telemetry;
    NodeId self;
    std::uint64_t boot = 0;
  };
  explicit ScrubActor(const Parts& parts);

  Result<void> pre_start(Context& context) noexcept;
  void on(ScrubTick&& message, Context& context) noexcept;
  void on(DigestReceived&& message, Context& context) noexcept;

 private:
  void look(const ReplicaView& view, Context& context) noexcept;
  void send_questions(Context& context) noexcept;
  // Asks this node itself, for its own Scrubber or that of another.
  void read(NodeId asker, const wire::DigestQuestion& question, Context& context) noexcept;
  void catch_up(NodeId asker, const wire::DigestQuestion& question, bool lags,
                Context& context) noexcept;
  // Of a digest at revision `asked`, read from copy `copy` when that was at revision `newest`.
  [[nodiscard]] wire::Provenance provenance(std::uint64_t copy, kv::Revision asked,
                                            kv::Revision newest) noexcept;
  void share_progress(const ReplicaView& view) noexcept;
  void take_verdict() noexcept;
  void answer(NodeId asker, wire::DigestAnswer&& answer, Context& context) noexcept;
  void answered(NodeId member, wire::DigestAnswer&& answer, Context& context) noexcept;

  const Parts parts_;
  const ScrubMetrics metrics_;
  Scrubber scrubber_;
  std::uint64_t copy_ = 0;           // StateStore::unverified_copy() at the last digest
  kv::Revision copied_through_ = 0;  // its snapshot had no later revision
  actor::TimerHandle tick_;
  actor::TimerHandle retry_;
};

}  // namespace aspen::replica
