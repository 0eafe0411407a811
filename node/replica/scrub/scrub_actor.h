// Carries the Scrubber's questions to the members and answers those of others. To the rest of the
// replica it is a client: it reads digests, and proposes alarms.
//
// Owner: the RaftActor. Bound: replica_mailbox_max messages.
#pragma once

#include "node/actor/actor.h"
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
    const StateStore& state;
    Peers& peers;
    const Clock& clock;
    LogSink& log;
    Telemetry& telemetry;
    NodeId self;
  };
  explicit ScrubActor(const Parts& parts);

  Result<void> pre_start(Context& context) noexcept;
  void on(ScrubTick&& message, Context& context) noexcept;
  void on(DigestReceived&& message, Context& context) noexcept;

 private:
  void look(const ReplicaView& view, Context& context) noexcept;
  // Asks this node itself, for its own Scrubber or that of another.
  void read(NodeId asker, const wire::DigestQuestion& question, Context& context) noexcept;
  void mark_outvoted() const noexcept;
  void answer(NodeId asker, wire::DigestAnswer&& answer) noexcept;

  const Parts parts_;
  Scrubber scrubber_;
  actor::TimerHandle tick_;
};

}  // namespace aspen::replica
