// Reads of this node's clients on their way to the applier. A linearizable one waits for the index
// that the leader names, and until this member has stored the entries up to it. A local one is
// answered from what this node has applied.
//
// Owner: the RaftActor, which sends what is ready to the Applier. Bounds: requests_pending_max,
// reads_bytes_max.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "node/port/telemetry.h"
#include "node/replica/driver/consensus.h"
#include "node/replica/members/place.h"
#include "node/replica/messages/client.h"
#include "node/replica/messages/state.h"
#include "node/replica/requests/leader_requests.h"
#include "node/replica/state/freshness.h"

namespace aspen::replica {

class Reads {
 public:
  // `slow` counts those that waited for long.
  Reads(Consensus& consensus, const Place& place, Freshness::Memory& freshness, Counter& slow);

  // Takes it and asks the core, or answers why not.
  void add(Read&& message, ReadResponder&& responder) noexcept;
  void add_local(LocalRead&& message, ReadResponder&& responder) noexcept;
  // Asks the core for what waits for a leader.
  void route_waiting() noexcept;
  // Asks now and then how fresh the state is: a linearizable read for which nobody waits.
  void ask_how_fresh(Instant now) noexcept;

  // The core's answers: a read that it does not grant has no effect, and waits for the next leader.
  void complete(std::uint64_t number) noexcept;
  void freshness_refused(std::uint64_t number) noexcept { freshness_.refused(number); }
  // What the applier is to execute: local reads, and those granted up to `stored`. Empty: nothing.
  [[nodiscard]] ExecuteReads take_local() noexcept;
  [[nodiscard]] ExecuteReads take_granted(const std::vector<raft::ReadGrant>& grants,
                                          Index stored) noexcept;

  void expire(Instant now) noexcept;
  // All linearizable reads, since none has an effect.
  void fail_waiting(const Error& error) noexcept;
  void fail_all(const Error& error) noexcept;

  [[nodiscard]] Freshness& freshness() noexcept { return freshness_; }
  [[nodiscard]] const Freshness& freshness() const noexcept { return freshness_; }

 private:
  struct Linearizable {
    ReadOperation operation;
    Instant arrived;
    ReadResponder responder;
    auth::CallerPtr caller;
    ClientWait client;
    std::shared_ptr<KeptSnapshot> snapshot;
  };
  using Request = LeaderRequests<Linearizable>::Request;

  void route(std::uint64_t number) noexcept;
  void release(std::uint64_t number, Index index, Instant now, ExecuteReads& into) noexcept;

  Consensus& consensus_;
  const Place& place_;
  Counter& slow_;
  Freshness freshness_;
  LeaderRequests<Linearizable> linearizable_;
  std::multimap<Index, std::uint64_t> granted_;  // those whose index is not stored yet
  std::vector<PendingRead> local_;
};

}  // namespace aspen::replica
