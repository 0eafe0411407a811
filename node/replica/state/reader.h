// Executes what may take long, off the way of everything else: ranges, hashes and transactions on a
// snapshot of the state. A scan must begin before its deadline, and may then run for as long as its
// client waits. A hash takes turns with other reads.
//
// Owner: the RaftActor, which has one on each read worker. Bound: replica_mailbox_max messages.
#pragma once

#include <chrono>

#include "node/actors/runtime/actor.h"
#include "node/kv/key_counts.h"
#include "node/port/clock.h"
#include "node/port/memory_budget.h"
#include "node/port/telemetry.h"
#include "node/replica/protocols.h"
#include "node/replica/state/slow_reads.h"

namespace aspen::replica {

class Reader final : public actor::Actor<Reader, ReaderProtocol> {
 public:
  using Context = actor::Context<Reader>;
  struct Parts {
    const StateStore& state;  // is told of damage
    const Clock& clock;
    Telemetry& telemetry;
    MemoryBudget* client_memory = nullptr;
    Duration turn_max = std::chrono::minutes(30);  // a longer one would look like a hung disk
  };
  explicit Reader(Parts parts)
      : parts_(std::move(parts)), slow_reads_(slow_reads_of(parts_.telemetry)) {}

  void on(ScanRead&& message, Context& context) noexcept;

 private:
  [[nodiscard]] Result<ReadResult> read(ScanRead& scan, kv::Snapshot& state) const;

  Parts parts_;
  Counter& slow_reads_;
  kv::KeyCounts counts_;
};

// Executes one operation on a snapshot. Possible errors: as kv::Snapshot.
[[nodiscard]] Result<ReadResult> execute(const ReadOperation& operation,
                                         const kv::Snapshot& snapshot,
                                         kv::HashProgress* hashed = nullptr);

}  // namespace aspen::replica
