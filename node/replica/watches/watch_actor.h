// Tells clients what happens: it gives Watches the changes of the Applier, the requests of the
// streams, and pages of history for those that lag.
//
// While nobody watches, the Applier keeps its changes to itself (Watched); the first stream finds
// in the state how far it is.
//
// Owner: the RaftActor, on a worker of its own. A restart ends all streams; clients come back with
// the last revision that they know. Bounds: replica_mailbox_max messages, and those of Watches.
#pragma once

#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/port/clock.h"
#include "node/port/fatal.h"
#include "node/port/state_store.h"
#include "node/replica/protocols.h"
#include "node/replica/watches/watch_metrics.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {

class HistoryReader final : public actor::Actor<HistoryReader, HistoryReaderProtocol> {
 public:
  using Context = actor::Context<HistoryReader>;
  explicit HistoryReader(const StateStore& state) : state_(state) {}
  void on(ReadHistory&& message, actor::Responder<HistoryPage>&& responder,
          Context& context) noexcept;

 private:
  const StateStore& state_;
};

class WatchActor final : public actor::Actor<WatchActor, WatchProtocol> {
 public:
  using Context = actor::Context<WatchActor>;
  struct Parts {
    const StateStore& state;
    actor::Ref<HistoryReaderProtocol> history;
    const Clock& clock;
    Fatal& fatal;
    Telemetry& telemetry;
    ClusterId cluster;
    NodeId self;
    WatchTuning tuning{};
    MemoryBudget* client_memory = nullptr;
  };
  explicit WatchActor(Parts parts);

  Result<void> pre_start(Context& context) noexcept;
  void on(OpenWatches&& message, actor::Responder<WatchesOpened>&& responder,
          Context& context) noexcept;
  void on(StateChanged&& message, Context& context) noexcept;
  void on(StreamRequest&& message, Context& context) noexcept;
  void on(EndStreams&& message, Context& context) noexcept;
  void on(TermChanged&& message, Context&) noexcept { watches_.raise_term(message.term); }
  void on(WatchTick&& message, Context& context) noexcept;
  void on(CatchUpMore&& message, Context& context) noexcept;
  void batch_end(Context& context) noexcept;
  void post_stop(Context& context) noexcept;

 private:
  // Damage ends all streams and restarts this actor; another error ends the process.
  void check(const Result<void>& result, Context& context) noexcept;
  struct Opening {
    OpenWatches message;
    actor::Responder<WatchesOpened> responder;
  };
  void open(Opening&& opening, Context& context) noexcept;
  void read(Watches::Page page, Context& context) noexcept;

  const Parts parts_;
  WatchMetrics metrics_;
  Watches watches_;
  // Added to the numbers of streams: requests of those that a former instance has ended may still
  // come, and must mean none of this one.
  std::uint64_t numbers_from_ = 0;
  bool told_ = false;  // how far the state is
  std::vector<Opening> opening_;
  std::uint64_t events_ = 0;              // counted in the metrics
  Instant evicts_at_ = Instant::never();  // of a demoted cluster
  bool more_scheduled_ = false;
  actor::TimerHandle tick_;
};

}  // namespace aspen::replica
