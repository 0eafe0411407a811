#include "node/replica/watches/watch_actor.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/kv/errors.h"
#include "node/kv/read_state.h"
#include "node/replica/errors.h"
#include "node/replica/repair/damage.h"

namespace aspen::replica {

namespace {

constexpr Duration watch_tick_min = std::chrono::milliseconds(20);
constexpr Duration watch_tick_max = std::chrono::seconds(1);
constexpr Duration eviction_interval = std::chrono::seconds(2);
constexpr std::size_t page_bytes = 1024 * 1024;
// For ever: a disk is as slow as it is.
constexpr Duration read_timeout = std::chrono::hours(24);

// A request that finds no room in the actor's mailbox would leave the client waiting, so it ends
// the stream.
class Stream final : public WatchStream {
 public:
  Stream(actor::Ref<WatchProtocol> watches, std::uint64_t id, std::shared_ptr<WatchSink> sink)
      : watches_(watches), id_(id), sink_(std::move(sink)) {}
  ~Stream() override { ASPEN_MAYBE(watches_.tell(StreamRequest{id_, CloseStream{}}).has_value()); }

  void create(WatchSpec spec) override { ask({id_, std::move(spec)}); }
  void cancel(WatchId id) override { ask({id_, CancelWatch{id}}); }
  void ask_progress() override { ask({id_, AskProgress{}}); }
  void taken(std::size_t bytes) override { ask({id_, TakenBytes{bytes}}); }

 private:
  void ask(StreamRequest&& request) {
    if (!watches_.tell(std::move(request))) sink_->end(error_overloaded);
  }

  const actor::Ref<WatchProtocol> watches_;
  const std::uint64_t id_;
  const std::shared_ptr<WatchSink> sink_;
};

}  // namespace

void HistoryReader::on(ReadHistory&& message, actor::Responder<HistoryPage>&& responder,
                       Context&) noexcept {
  const std::unique_ptr<StateView> view = state_.snapshot();
  const Result<kv::State> state = kv::read_state(*view);
  if (!state) return responder.fail(state.error());
  // A base copy has deleted the history, and will put the floor above it.
  const bool deleted =
      state->role() == ClusterRole::copying && state->revision > kv::revision_initial;
  const kv::Revision floor = deleted ? state->revision + 1 : state->compact_revision;
  if (message.range.from < floor) {
    Error error = kv::errors::compacted;
    error.detail = static_cast<std::uint64_t>(floor);
    return responder.fail(error);
  }
  Result<kv::History> history = kv::read_history(*view, message.range, page_bytes);
  if (!history) return responder.fail(history.error());
  responder.reply(HistoryPage{std::move(*history)});
}

WatchActor::WatchActor(Parts parts)
    : parts_(parts),
      metrics_(parts_.telemetry),
      watches_(parts_.state, parts_.tuning, parts_.client_memory) {}

Result<void> WatchActor::pre_start(Context& context) noexcept {
  numbers_from_ = context.prng().next();
  // A progress notification is late by at most one tick.
  const Duration tenth = parts_.tuning.progress_interval / 10;
  tick_ = context.every(std::clamp(tenth, watch_tick_min, watch_tick_max), WatchTick{});
  return {};
}

void WatchActor::check(const Result<void>& result, Context& context) noexcept {
  if (result) return;
  if (!report_if_damage(parts_.state, result.error())) {
    return parts_.fatal.fail("state", result.error());
  }
  watches_.end_all(error_corrupt);
  context.interrupt(result.error());
}

void WatchActor::on(OpenWatches&& message, actor::Responder<WatchesOpened>&& responder,
                    Context& context) noexcept {
  Opening opening{std::move(message), std::move(responder)};
  if (told_) return open(std::move(opening), context);
  opening_.push_back(std::move(opening));
}

void WatchActor::open(Opening&& opening, Context& context) noexcept {
  OpenWatches& message = opening.message;
  watches_.raise_term(message.term);
  const std::uint64_t id = numbers_from_ + watches_.open(message.sink, message.needs_leader);
  opening.responder.reply(
      WatchesOpened{{parts_.cluster, parts_.self, 0, message.term},
                    std::make_shared<Stream>(context.self(), id, std::move(message.sink))});
}

void WatchActor::on(StateChanged&& message, Context& context) noexcept {
  const bool changes = !message.history.empty();
  watches_.follow(std::move(message.policy), std::move(message.fencing.fences));
  check(watches_.changed(std::move(message.history), message.revision, message.compact_revision),
        context);
  told_ = true;
  evicts_at_ = message.fencing.role == ClusterRole::demoted
                   ? std::min(evicts_at_, context.now() + eviction_interval)
                   : Instant::never();
  if (changes) {
    metrics_.delay.observe(
        std::chrono::duration<double>(parts_.clock.now() - message.applied_at).count());
  }
  for (Opening& each : std::exchange(opening_, {})) open(std::move(each), context);
}

void WatchActor::on(StreamRequest&& message, Context& context) noexcept {
  const std::uint64_t stream = message.stream - numbers_from_;
  if (auto* spec = std::get_if<WatchSpec>(&message.what)) {
    watches_.create(stream, std::move(*spec), context.now());
  } else if (const auto* cancel = std::get_if<CancelWatch>(&message.what)) {
    watches_.cancel(stream, cancel->id);
  } else if (const auto* taken = std::get_if<TakenBytes>(&message.what)) {
    watches_.taken(stream, taken->bytes);
  } else if (std::holds_alternative<AskProgress>(message.what)) {
    watches_.ask_progress(stream);
  } else {
    watches_.close(stream);
  }
}

void WatchActor::on(EndStreams&& message, Context&) noexcept {
  if (message.which == WhichStreams::all) return watches_.end_all(message.why);
  watches_.end_for_want_of_leader(message.why);
}

void WatchActor::on(WatchTick&&, Context& context) noexcept {
  watches_.tick(context.now());
  // A client that only watches is never refused. If it requires a leader, it must not wait in
  // silence on a cluster that gets no more changes.
  if (context.now() >= evicts_at_) {
    watches_.end_for_want_of_leader(kv::errors::reconnect_to_primary);
    evicts_at_ = context.now() + eviction_interval;
  }
  const Watches::Counts counts = watches_.counts();
  metrics_.streams.set(static_cast<double>(counts.streams));
  metrics_.watches.set(static_cast<double>(counts.watches));
  metrics_.lagging.set(static_cast<double>(counts.lagging));
  metrics_.lag.set(static_cast<double>(counts.lag));
  metrics_.events.add(static_cast<double>(counts.events - events_));
  events_ = counts.events;
}

void WatchActor::on(CatchUpMore&&, Context& context) noexcept {
  more_scheduled_ = false;
  const auto page = watches_.catch_up();
  if (!page) return check(tl::unexpected<Error>(page.error()), context);
  if (*page) read(**page, context);
}

void WatchActor::read(Watches::Page page, Context& context) noexcept {
  const Result<void> asked = context.ask(
      parts_.history, ReadHistory{page}, read_timeout,
      [](WatchActor& self, Result<HistoryPage>&& answer, Context& own) noexcept {
        if (const auto next = answer ? self.watches_.read_ahead(answer->history) : std::nullopt)
          self.read(*next, own);
        self.check(self.watches_.read(answer ? Result<kv::History>(std::move(answer->history))
                                             : tl::unexpected<Error>(answer.error())),
                   own);
      });
  if (!asked) context.fail(asked.error());
}

// One page a turn, behind all else: who lags delays nobody.
void WatchActor::batch_end(Context& context) noexcept {
  if (more_scheduled_ || !watches_.behind()) return;
  more_scheduled_ = context.self().tell(CatchUpMore{}).has_value();
}

void WatchActor::post_stop(Context&) noexcept {
  watches_.end_all(error_stopping);
  for (Opening& each : opening_) each.responder.fail(error_stopping);
}

}  // namespace aspen::replica
