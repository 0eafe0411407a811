// The applier's work between batches: flushes, physical deletion and defragmentation.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/replica/errors.h"
#include "node/replica/state/alarms.h"
#include "node/replica/state/applier.h"

namespace aspen::replica {
namespace {

constexpr std::size_t clean_rows = 512;

}  // namespace

bool Applier::compaction_needs_flush() const noexcept {
  return compacted_at_ > std::max(durable_, parts_.disk->secured());
}

void Applier::maybe_flush(Context& context) noexcept {
  ASPEN_ASSERT(!ended_);
  const std::uint64_t unflushed = distance(durable_, store_->applied().index);
  const bool forced = unflushed >= ASPEN_FAILPOINT_VALUE("flushEntries", UINT64_MAX);
  const bool behind = durable_ < store_->applied().index;
  parts_.disk->set_unflushed_bytes(behind ? flush_pace_.unflushed_bytes() : 0);
  if (parts_.disk->flush_wanted() || compaction_needs_flush()) flush_pace_.hurry();
  if (!forced && !flush_pace_.due(behind, context.now())) return;
  // Without room it waits, and elections can be applied.
  if (!parts_.disk->may_flush()) return;
  const Result<void> flushed = parts_.state.flush();
  ASPEN_FAILPOINT("afterStartFlush");
  if (!flushed) ASPEN_MAYBE(retry_later(flushed.error()));
  flush_pace_.flushed(context.now());
}

void Applier::on(Defragment&&, actor::Responder<Defragmented>&& responder,
                 Context& context) noexcept {
  if (ended_) return responder.fail(damaged_ ? error_corrupt : error_stopping);
  ASPEN_FAILPOINT("defragBeforeCopy");
  defragmenter_.add(store_->compact_revision(), std::move(responder));
  defragment(context);
}

void Applier::defragment(Context& context) noexcept {
  Defragmenter::Responders done = defragmenter_.advance(*store_, parts_.state);
  if (done.empty()) return;
  ASPEN_FAILPOINT("defragBeforeRename");
  sizes_ = parts_.state.sizes();
  report(context);  // before the answers, so that the next write finds the new sizes
  const Result<void> reclaimed = parts_.state.reclaimed();
  for (auto& responder : done) {
    reclaimed ? responder.reply(Defragmented{header(term_)}) : responder.fail(reclaimed.error());
  }
}

void Applier::schedule_clean(Context& context) noexcept {
  if (ended_ || stalled_ || clean_scheduled_) return;
  const std::uint64_t headroom_bytes = parts_.disk->headroom_bytes();
  history_hold_.measured(headroom_bytes);
  const bool awaited = compactions_.awaits_deletion() || !defragmenter_.idle() ||
                       any_raised(store_->state().alarms, kv::AlarmKind::no_space) ||
                       headroom_bytes == 0;
  const auto space = awaited ? HistoryHold::Space::awaited : HistoryHold::Space::unhurried;
  if (history_hold_.holds(store_->state(), space, context.now()) || !store_->clean_pending())
    return;
  clean_scheduled_ = context.self().tell(CleanStep{}).has_value();
}

void Applier::on(CleanStep&&, Context&) noexcept {
  clean_scheduled_ = false;
  if (ended_ || stalled_ || !store_->clean_pending()) return;
  ASPEN_FAILPOINT("compactBeforeCommitBatch");
  const Result<void> cleaned = store_->clean(ASPEN_FAILPOINT_VALUE("compactBatchRows", clean_rows));
  ASPEN_FAILPOINT("compactAfterCommitBatch");
  ASPEN_FAILPOINT_IF("compactBeforeSetFinishedCompact", !store_->clean_pending());
  if (!cleaned && retry_later(cleaned.error())) stalled_ = true;
  if (!store_->clean_pending()) flush_pace_.cleaned();
  answer_compactions();
  ASPEN_FAILPOINT_IF("compactAfterSetFinishedCompact", !store_->clean_pending());
}

}  // namespace aspen::replica
