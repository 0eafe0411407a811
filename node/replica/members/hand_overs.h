// The leadership leaves this node by its own will: because somebody asks for it, because the node
// is drained, and because its own disk is full or the slow one.
//
// Owner: the RaftActor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "node/replica/disk/quorum_space.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/log/disk_comparison.h"
#include "node/replica/members/place.h"
#include "node/replica/messages/client.h"

namespace aspen::replica {

class HandOvers {
 public:
  struct Parts {
    Consensus& consensus;
    const Place& place;
    const QuorumSpace& space;
    bool& draining;                 // the node leads no more, if it can help it
    std::function<void()> publish;  // says what the node is, before anybody is answered
    LogSink& log;
    Gauge& disk_lag;
    Counter& for_slow_disk;
  };
  explicit HandOvers(Parts parts) : parts_(std::move(parts)) {}

  void hand_over(AfterHandOver after, actor::Responder<HandedOver>&& responder) noexcept;
  // The core's answer to a transfer of this class.
  void complete(std::uint64_t number, const raft::Completion& completion) noexcept;
  void fail(const Error& error) noexcept;

  // A node that leads and should not hands over: a drained one, one whose data is not what the
  // others have, and a full one while a quorum has space. It is as good a voter as any, and may be
  // the only one that can lead: so it tries again and again, but ever less often, while nobody
  // takes over.
  void hand_over_if_unfit() noexcept;
  // A disk that hangs for an election timeout stops all writes through this member, so that
  // transfer does not wait for the pause after the last one.
  void hand_over_if_disk_is_slow(Duration election_timeout) noexcept;

  // What the comparison of disks follows: a write that goes to the own disk, and what the others
  // have answered by the end of a turn.
  void note_write(const raft::LogIo& io) noexcept;
  void note_others() noexcept;
  [[nodiscard]] DiskComparison& disks() noexcept { return disks_; }
  // A snapshot is on its way to a member: reading a whole state may be what makes the disk slow.
  [[nodiscard]] bool sends_snapshot() const noexcept;

 private:
  enum class Cause : std::uint8_t { asked, unfit, slow_disk };
  struct Pending {
    AfterHandOver after = AfterHandOver::may_lead;
    actor::Responder<HandedOver> responder;
  };

  // `to` 0: the voter that lags least.
  void begin(Cause cause, NodeId to) noexcept;
  void finish(const raft::Completion& completion) noexcept;
  // Nothing else is under way that a transfer would disturb.
  [[nodiscard]] bool may_transfer() const noexcept;
  [[nodiscard]] NodeId successor_of_unfit() const noexcept;

  const Parts parts_;
  std::uint64_t transfers_ = 0;
  std::optional<Pending> pending_;
  std::uint64_t drained_tries_ = 0;  // to hand over what this node was elected to
  Instant drained_retry_;
  DiskComparison disks_;
};

}  // namespace aspen::replica
