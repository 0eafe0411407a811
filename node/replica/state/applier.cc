#include "node/replica/state/applier.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/base/limits.h"
#include "node/replica/errors.h"
#include "node/replica/log/disk_metrics.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/damage.h"

namespace aspen::replica {

namespace {

constexpr Duration applier_tick_interval = std::chrono::milliseconds(100);
constexpr Duration report_interval = std::chrono::milliseconds(10);
constexpr std::uint64_t ticks_per_measurement = 10;
// After a second without work, that many ticks come as one.
constexpr Duration idle_tick_interval = applier_tick_interval * std::int64_t{ticks_per_measurement};
constexpr std::size_t entries_per_batch = 1024;

// Counts `history` for as long as the result lives. Null if it does not fit.
std::shared_ptr<const void> charge_history(const std::shared_ptr<MemoryBudget>& budget,
                                           const kv::History& history) {
  ASPEN_ASSERT(budget != nullptr);
  const std::size_t bytes = history.size_bytes();
  if (!budget->take_or_alone(bytes)) return nullptr;
  return {budget.get(), [budget, bytes](const void*) { budget->give_back(bytes); }};
}

}  // namespace

Applier::Applier(Parts parts)
    : parts_(std::move(parts)),
      apply_seconds_(apply_seconds_of(parts_.telemetry)),
      lease_metrics_(parts_.telemetry),
      role_metrics_(parts_.telemetry),
      standby_metrics_(parts_.telemetry),
      untold_(std::make_shared<MemoryBudget>(
          std::max(limits::apply_batch_bytes_max, parts_.recent_keys_bytes))) {
  ASPEN_ASSERT(parts_.log != nullptr);
  ASPEN_ASSERT(!parts_.readers.empty());
  while (scans_.size() < parts_.readers.size()) scans_.push_back(std::make_shared<char>());
}

Result<void> Applier::pre_start(Context& context) noexcept {
  tick_ = context.every(applier_tick_interval, ApplierTick{});
  Result<kv::Store> store = kv::Store::open(parts_.state, parts_.recent_keys_bytes);
  if (!store) report_if_damage(parts_.state, store.error());
  if (parts_.state.damage()) {
    stop_applying();
    return {};
  }
  if (!store) {
    parts_.fatal.fail("state", store.error());
    return tl::unexpected<Error>(store.error());
  }
  store_.emplace(std::move(*store));
  publish_policy();
  lease_commands_ = 1;  // those before the start
  lease_metrics_.leases.set(static_cast<double>(store_->leases()));
  committed_ = store_->applied().index;
  flush_pace_.flushed(context.now());
  sizes_ = parts_.state.sizes();
  schedule_clean(context);
  return {};
}

void Applier::on(ApplyCommitted&& message, Context&) noexcept {
  ASPEN_ASSERT(message.range.after <= message.range.through);
  term_ = message.term;
  if (damaged_ || message.range.through <= store_->applied().index) {
    // A snapshot covers it, or will.
    for (Waiting& waiting : message.waiting) waiting.responder.fail(error_timed_out);
    return;
  }
  ASPEN_ASSERT(committed_ <= message.range.through);
  for (Waiting& waiting : message.waiting) {
    ASPEN_ASSERT(waiting_.empty() || waiting_.back().index < waiting.index);
    waiting_.push_back(std::move(waiting));
  }
  const Index loaded = entries_.empty() ? store_->applied().index : entries_.back().id.index;
  // A gap before the entries that came along is read from the log, and so are those behind it.
  const bool follows = loaded == committed_ && !message.range.entries.empty() &&
                       message.range.entries.front().id.index <= loaded + 1;
  if (follows) {
    for (Entry& entry : message.range.entries) {
      if (entry.id.index > loaded) entries_.push_back(std::move(entry));
    }
  }
  committed_ = message.range.through;
}

void Applier::on(ExecuteReads&& message, Context&) noexcept {
  if (damaged_ || reads_waiting_ + message.reads.size() > limits::requests_pending_max) {
    const Error& why = damaged_ ? error_corrupt : error_overloaded;
    for (PendingRead& read : message.reads) read.responder.fail(why);
    return;
  }
  reads_waiting_ += message.reads.size();
  reads_.push_back(std::move(message));
}

void Applier::on(ApplyMore&&, Context&) noexcept {
  ASPEN_ASSERT(more_scheduled_);
  more_scheduled_ = false;
}

std::uint64_t Applier::backlog() const noexcept {
  return distance(store_->applied().index, committed_);
}

void Applier::batch_end(Context& context) noexcept {
  pace_ticks(context);
  if (ended_) return;
  apply_backlog(context);
  serve_reads(context);
  schedule_clean(context);
  // What an alarm says counts from its answer on.
  const bool due =
      context.now() - reported_.at >= report_interval || reported_.alarms != store_->state().alarms;
  if (!ended_ && due) report(context);
}

void Applier::pace_ticks(Context& context) noexcept {
  const bool busy =
      ended_ || backlog() > 0 || store_->clean_pending() || !defragmenter_.idle() ||
      !revocations_.empty() || !compactions_.empty() || compaction_needs_flush() ||
      installed_.has_value() ||
      std::ranges::any_of(reads_, [this](const auto& each) { return each.index > committed_; });
  if (busy) busy_at_tick_ = ticks_;
  const bool idle = ticks_ >= busy_at_tick_ + ticks_per_measurement;
  if (std::exchange(idle_, idle) == idle) return;
  tick_ = context.every(idle ? idle_tick_interval : applier_tick_interval, ApplierTick{});
}

// Few batches a turn, so that reads, reports and a stop wait for those alone.
void Applier::apply_backlog(Context& context) noexcept {
  std::size_t batches = 0;
  while (!ended_ && !stalled_ && backlog() > 0 && batches < limits::apply_batches_per_turn_max) {
    if (entries_.empty() && !load_more()) return;
    if (!apply_once(context)) return;
    serve_reads(context);
    ++batches;
  }
  const bool more = !ended_ && !stalled_ && backlog() > 0;
  // Without room in the mailbox the next message goes on.
  if (more && !more_scheduled_) more_scheduled_ = context.self().tell(ApplyMore{}).has_value();
}

// Reads the next entries from the log. False if that failed.
bool Applier::load_more() noexcept {
  const Index next = store_->applied().index + 1;
  ASPEN_ASSERT(entries_.empty());
  Result<std::vector<Entry>> read = parts_.log->read(next, committed_, limits::append_bytes_max);
  if (!read) {
    ended_ = true;
    parts_.fatal.fail("log", read.error());
    return false;
  }
  ASPEN_ASSERT(!read->empty());
  ASPEN_ASSERT(read->front().id.index == next);
  for (Entry& entry : *read) entries_.push_back(std::move(entry));
  return true;
}

// Applies one batch. False if there is no room now.
bool Applier::apply_once(Context& context) noexcept {
  const Instant start = context.now();
  std::vector<Entry> batch;
  const std::size_t count = std::min(entries_.size(), entries_per_batch);
  ASPEN_ASSERT(count > 0);
  batch.reserve(count);
  for (std::size_t i = 0; i < count; ++i) batch.push_back(entries_[i]);
  if (tells_) store_->keep_replaced();
  ASPEN_FAILPOINT_IF("beforeApplyOneConfChange",
                     std::ranges::count(batch, EntryKind::config, &Entry::kind) > 0);
  ASPEN_FAILPOINT("beforeCommit");
  const kv::Revision compacted = store_->compact_revision();
  Result<kv::Applied> applied = store_->apply(batch);
  if (!applied) {
    if (retry_later(applied.error())) stalled_ = true;
    return false;
  }
  ASPEN_FAILPOINT("afterCommit");
  ASPEN_FAILPOINT_IF("compactAfterCommitScheduledCompact", store_->clean_pending());
  ASPEN_ASSERT(applied->entries <= count);
  if (store_->compact_revision() != compacted) compacted_at_ = store_->applied().index;
  lease_commands_ += applied->lease_commands;
  if (applied->lease_commands > 0) {
    lease_metrics_.leases.set(static_cast<double>(store_->leases()));
    lease_metrics_.ended.add(static_cast<double>(applied->leases_ended));
  }
  for (std::size_t i = 0; i < applied->entries; ++i) {
    flush_pace_.applied(entries_.front().size_bytes());
    history_hold_.applied(entries_.front().size_bytes());
    entries_.pop_front();
  }
  parts_.disk->set_unflushed_bytes(flush_pace_.unflushed_bytes());
  // A base copy begins with a new policy, and needs the space of the data that it has deleted.
  if (store_->state().role() == ClusterRole::copying && published_ != store_->auth().policy)
    parts_.state.reclaim();
  publish_position();
  // First, so that whoever is answered and then begins to watch is not told his own change.
  tell_watches(std::move(applied->history));
  publish_policy();
  if (!waiting_.empty() && waiting_.front().index <= store_->applied().index) {
    report_before_first_answer(context);
  }
  answer(applied->results);
  revocations_.applied(*store_, header(term_));
  apply_seconds_.observe(std::chrono::duration<double>(parts_.clock.now() - start).count());
  return true;
}

// What finds no room is told by the next tick, without the changes: they are on the disk.
void Applier::tell_watches(kv::History&& history) noexcept {
  if (!tells_ || damaged_) return;
  const auth::PolicyPtr& policy = store_->auth().policy;
  const Told now{store_->revision(), store_->compact_revision(), policy, store_->auth().fencing};
  if (now == told_) return;
  std::shared_ptr<const void> charge = charge_history(untold_, history);
  if (parts_.watches.tell(StateChanged{charge != nullptr ? std::move(history) : kv::History(),
                                       now.revision, now.compacted, parts_.clock.now(),
                                       policy == told_.policy ? nullptr : policy, std::move(charge),
                                       now.fencing})) {
    told_ = now;
  }
}

void Applier::publish_position() noexcept {
  parts_.position->index = store_->applied().index;
  parts_.position->revision = store_->revision();
}

void Applier::publish_policy() noexcept {
  if (published_ == nullptr || published_fencing_ != store_->auth().fencing) {
    published_fencing_ = store_->auth().fencing;
    parts_.policy->publish(published_fencing_);
    standby_metrics_.update(published_fencing_.fences);
    standby_metrics_.update(store_->state(), parts_.clock.wall());
  }
  if (published_ == store_->auth().policy) return;
  published_ = store_->auth().policy;
  parts_.policy->publish(published_);
}

void Applier::on(TellWatches&&, Context&) noexcept {
  tells_ = true;
  told_ = Told{};
  tell_watches({});
}

void Applier::answer(std::vector<kv::CommandResult>& results) noexcept {
  for (kv::CommandResult& result : results) {
    while (!waiting_.empty() && waiting_.front().index <= result.id.index) {
      Waiting waiting = std::move(waiting_.front());
      waiting_.pop_front();
      ASPEN_ASSERT(waiting.index == result.id.index);
      answer_one(std::move(waiting), result);
    }
  }
}

void Applier::answer_one(Waiting&& waiting, kv::CommandResult& result) noexcept {
  ASPEN_ASSERT(result.id.index <= store_->applied().index);
  Result<kv::Response>& response = result.response;
  if (!response) return waiting.responder.fail(response.error());
  if (result.revoked != 0 && store_->revoking(result.revoked)) {
    ASPEN_ASSERT(!waiting.physical);
    return revocations_.add(result.revoked, std::move(waiting.responder));
  }
  CommandReply reply{header(term_), std::move(*response)};
  // The revision that this command left behind, not that of the whole batch.
  reply.header.revision =
      std::visit([](const auto& each) { return each.revision; }, reply.response);
  if (!std::holds_alternative<kv::CompactResponse>(reply.response)) {
    return waiting.responder.reply(std::move(reply));
  }
  const bool cleans = waiting.physical && store_->clean_pending();
  compactions_.add(std::move(waiting), std::move(reply), cleans ? store_->compact_revision() : 0,
                   parts_.clock.now());
  answer_compactions();
}

void Applier::answer_compactions() noexcept {
  compactions_.answer_complete(store_->cleaned(), parts_.disk->secured(), parts_.clock.now());
}

// A store that refuses must not keep callers beyond their deadlines.
void Applier::expire(Instant now) noexcept {
  std::deque<Waiting> waiting;
  for (Waiting& each : waiting_) {
    if (each.deadline > now) {
      waiting.push_back(std::move(each));
    } else {
      each.responder.fail(error_timed_out);
    }
  }
  waiting_ = std::move(waiting);
  std::size_t reads_waiting = 0;
  for (ExecuteReads& asked : reads_) {
    std::vector<PendingRead> reads;
    for (PendingRead& read : asked.reads) {
      if (read.deadline > now) {
        reads.push_back(std::move(read));
      } else {
        read.responder.fail(error_late);
      }
    }
    asked.reads = std::move(reads);
    reads_waiting += asked.reads.size();
  }
  ASPEN_ASSERT(reads_waiting <= reads_waiting_);
  reads_waiting_ = reads_waiting;
  std::erase_if(reads_, [](const ExecuteReads& asked) { return asked.reads.empty(); });
  ASPEN_ASSERT(reads_.size() <= reads_waiting_);
}

void Applier::on(ApplierTick&&, Context& context) noexcept {
  expire(context.now());
  revocations_.tick();
  tell_installed();
  if (!ended_ && parts_.state.damage()) stop_applying();
  if (ended_) return;
  tell_watches({});
  answer_compactions();
  if (stalled_) defragmenter_.fail(error_no_space);
  parts_.disk->set_state_refused(std::exchange(stalled_, false));
  ++ticks_;
  if (idle_ || ticks_ % ticks_per_measurement == 0) {
    store_->age_cache();
    sizes_ = parts_.state.sizes();
    role_metrics_.update(store_->auth());
  }
  standby_metrics_.update(store_->state(), parts_.clock.wall());
  const Result<LogId> durable = store_->applied_durable();
  if (!durable) {
    ASPEN_MAYBE(retry_later(durable.error()));
    return;
  }
  ASPEN_ASSERT(durable->index <= store_->applied().index);
  durable_ = std::max(durable_, durable->index);
  if (mutant_active(Mutant::state_reported_durable)) durable_ = store_->applied().index;
  maybe_flush(context);
  if (ended_) return;
  defragment(context);
  report(context);
}

void Applier::report(Context& context) noexcept {
  const Index applied = store_->applied().index;
  if (applied == reported_.applied && durable_ == reported_.durable && !sizes_.has_value()) return;
  const LeaseNews leases{store_->state().lease_clock_ms, lease_commands_, store_->lease_end_ms(),
                         store_->state().role() != ClusterRole::primary};
  const Result<void> told = parts_.raft.tell(AppliedUpTo{
      parts_.boot, applied, durable_, store_->revision(), sizes_, leases, store_->state().alarms});
  if (!told) return;  // the next tick tells again
  reported_ = {applied, durable_, context.now(), store_->state().alarms};
  sizes_.reset();
}

// The client may open a watch next, and the RaftActor must know by then that the state has caught
// up (Freshness::answers_at). The report is urgent, so no request overtakes it.
void Applier::report_before_first_answer(Context& context) noexcept {
  if (!std::exchange(answered_, true)) report(context);
}

void Applier::post_stop(Context&) noexcept {
  // Committed, so it takes effect; when, the caller cannot know.
  for (Waiting& waiting : waiting_) waiting.responder.fail(error_ended);
  compactions_.answer_all();
  defragmenter_.fail(error_stopping);
  revocations_.fail(error_ended);
  for (ExecuteReads& asked : reads_) {
    for (PendingRead& read : asked.reads) read.responder.fail(error_stopping);
  }
}

void Applier::describe(actor::Description& of) const {
  if (!store_.has_value()) return;
  of.show("revision", store_->revision());
  of.show("compacted", store_->compact_revision());
  of.show("may apply up to", committed_.value);
  of.show("entries that wait", entries_.size());
  of.show("reads that wait", reads_waiting_);
}

ReplyHeader Applier::header(Term term) const noexcept {
  return ReplyHeader{parts_.cluster, parts_.self, store_->revision(), term};
}

bool Applier::retry_later(const Error& error) noexcept {
  if (error.code == Code::no_space) return true;
  if (report_if_damage(parts_.state, error)) {
    stop_applying();
    return false;
  }
  ended_ = true;
  parts_.fatal.fail("state", error);
  return false;
}

// What is committed takes effect on the other members, so its outcome is unknown here.
void Applier::stop_applying(const Error& for_reads) noexcept {
  parts_.disk->set_state_refused(false);
  ended_ = true;
  damaged_ = true;
  entries_.clear();
  for (Waiting& waiting : std::exchange(waiting_, {})) waiting.responder.fail(error_timed_out);
  compactions_.fail(error_timed_out);
  for (ExecuteReads& asked : std::exchange(reads_, {})) {
    for (PendingRead& read : asked.reads) read.responder.fail(for_reads);
  }
  reads_waiting_ = 0;
  defragmenter_.fail(for_reads);
  revocations_.fail(error_timed_out);
}

}  // namespace aspen::replica
