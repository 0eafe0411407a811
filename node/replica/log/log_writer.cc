#include "node/replica/log/log_writer.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/log/disk_metrics.h"
#include "node/replica/log/log_reset.h"

namespace aspen::replica {

namespace {
constexpr Duration retry_delay = std::chrono::milliseconds(50);
// After the last write: a note for each would cost as much as the writes. The second note takes an
// fsync, which would delay the next write of a client that only pauses.
constexpr std::array<Duration, 2> quiet_delays{std::chrono::milliseconds(20),
                                               std::chrono::milliseconds(200)};
}  // namespace

LogWriter::LogWriter(Parts parts)
    : parts_(std::move(parts)),
      fsync_seconds_(fsync_seconds_of(parts_.telemetry)),
      recent_fsync_seconds_(recent_fsync_seconds_of(parts_.telemetry)),
      log_bytes_(log_bytes_of(parts_.telemetry)) {
  ASPEN_ASSERT(parts_.log != nullptr);
}

void LogWriter::on(WriteLog&& message, Context&) noexcept {
  const raft::IoId last = waiting_.empty() ? appended_ : waiting_.back().id;
  ASPEN_ASSERT(last < message.io.id);
  raft::LogIo& io = message.io;
  LogBatch batch{io.truncate_from, io.hard_state, std::move(io.append)};
  if (io.reset) batch.reset = log_reset(*io.reset);
  waiting_.push_back({io.id, std::move(batch)});
}

void LogWriter::on(PurgeLog&& message, Context&) noexcept {
  if (ended_) return;
  const Result<void> purged = parts_.log->purge(message.through);
  // A later permission repeats this one.
  if (!purged && purged.error().code != Code::no_space) return end(purged.error());
  log_bytes_.set(static_cast<double>(parts_.log->size_bytes()));
}

void LogWriter::on(RetryWrite&&, Context&) noexcept {
  stalled_ = false;
}

void LogWriter::batch_end(Context& context) noexcept {
  if (ended_) return;
  if (!stalled_) write_waiting();
  if (!ended_ && durable_ < appended_) sync();
  if (!ended_ && next_note_at() <= parts_.clock.now()) note_quiet();
  if (!ended_) report(context);
}

// A failure changes nothing that was acknowledged, and the next start notes the end again.
void LogWriter::post_stop(Context&) noexcept {
  if (ended_ || durable_ != appended_) return;
  for (; notes_due_ > 0; --notes_due_) parts_.log->sync([](const Result<void>&) {});
}

void LogWriter::write_waiting() noexcept {
  while (!waiting_.empty()) {
    const WaitingBatch& next = waiting_.front();
    const Result<void> appended = parts_.log->append(next.batch);
    if (!appended && appended.error().code == Code::no_space) {
      stalled_ = true;
      return;
    }
    if (!appended) return end(appended.error());
    ASPEN_ASSERT(appended_ < next.id);
    appended_ = next.id;
    waiting_.pop_front();
  }
}

void LogWriter::sync() noexcept {
  const Instant start = parts_.clock.now();
  bool called = false;
  // The segment log syncs inside the call, which is why this actor has a worker of its own.
  parts_.log->sync([this, &called](Result<void> result) {
    called = true;
    if (!result) end(result.error());
  });
  ASPEN_ASSERT(called);
  if (ended_) return;
  durable_ = appended_;
  synced_at_ = parts_.clock.now();
  notes_due_ = quiet_delays.size();
  std::shift_right(recent_fsyncs_.begin(), recent_fsyncs_.end(), 1);
  recent_fsyncs_.front() = std::chrono::duration<double>(synced_at_ - start).count();
  fsync_seconds_.observe(recent_fsyncs_.front());
  auto sorted = recent_fsyncs_;
  std::ranges::sort(sorted);
  recent_fsync_seconds_.set(sorted[sorted.size() / 2]);
}

void LogWriter::report(Context& context) noexcept {
  ASPEN_ASSERT(reported_ <= durable_);
  if (told_stalled_ != stalled_ && parts_.raft.tell(LogStalled{parts_.boot, stalled_}))
    told_stalled_ = stalled_;
  if (reported_ < durable_ && parts_.raft.tell(LogDone{parts_.boot, durable_}))
    reported_ = durable_;
  const bool open = reported_ < durable_ || stalled_ || told_stalled_ != stalled_;
  if (!open && notes_due_ == 0) return;
  const Duration delay = open ? retry_delay : next_note_at() - parts_.clock.now();
  retry_ = context.after(std::max<Duration>(delay, std::chrono::milliseconds(1)), RetryWrite{});
}

Instant LogWriter::next_note_at() const noexcept {
  if (notes_due_ == 0) return Instant::never();
  return synced_at_ + quiet_delays.at(quiet_delays.size() - notes_due_);
}

void LogWriter::note_quiet() noexcept {
  ASPEN_ASSERT(notes_due_ > 0 && durable_ == appended_);
  --notes_due_;
  parts_.log->sync([this](Result<void> result) {
    if (!result) end(result.error());
  });
}

void LogWriter::end(const Error& error) noexcept {
  ended_ = true;
  parts_.fatal.fail("log", error);
}

}  // namespace aspen::replica
