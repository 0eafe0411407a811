// Checks this member's own state again and again, in small steps: the checksums of its files and
// every row (kv::Audit). It finds damage that no read meets, and needs no other member.
//
// Owner: the RaftActor, on a worker that the disk may block. It takes up to 1 % of that worker.
#pragma once

#include <string>

#include "node/actors/runtime/actor.h"
#include "node/kv/audit.h"
#include "node/port/clock.h"
#include "node/port/file_system.h"
#include "node/port/state_store.h"
#include "node/port/telemetry.h"
#include "node/replica/protocols.h"
#include "node/replica/scrub/scrub_metrics.h"

namespace aspen::replica {

class Auditor final : public actor::Actor<Auditor, AuditorProtocol> {
 public:
  using Context = actor::Context<Auditor>;
  struct Parts {
    const StateStore& state;
    const Clock& clock;
    Telemetry& telemetry;
    FileSystem* files = nullptr;  // null: there are no snapshots
    std::string snapshots;
  };
  explicit Auditor(const Parts& parts);

  Result<void> pre_start(Context& context) noexcept;
  void on(AuditStep&& message, Context& context) noexcept;
  void on(ScrubTick&& message, Context& context) noexcept;
  void on(AuditNow&& message, Context& context) noexcept;

 private:
  void begin_pass(Duration delay, Context& context) noexcept;

  const Parts parts_;
  const ScrubMetrics metrics_;
  kv::Audit audit_;
  const Instant started_;
  Instant begun_;
  Instant completed_;
  actor::TimerHandle tick_;
  bool hurries_ = false;  // this pass does not rest
  actor::TimerHandle timer_;
};

}  // namespace aspen::replica
