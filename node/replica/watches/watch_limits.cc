// Watches: the memory limit. A watch gathers a revision whole before it sends it. If the revision
// does not fit, the watch takes it back and lags. Then:
//
//   it fits once other clients have read      the watch waits; streams that do not read are ended
//   it never fits, and fragments are allowed  it is streamed (watch_fragments.cc)
//   it never fits                             the watch is cancelled as compacted
//
// Clients resume an ended stream at their last revision, and list again after a compaction. So
// none misses an event without knowing it.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/watches/watch_parts.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {

namespace {

// A stream is stalled if one message takes longer than this, plus its time at 2 MB/s.
constexpr Duration stall_time = std::chrono::seconds(5);
constexpr Duration stall_time_per_byte = std::chrono::nanoseconds(500);
constexpr Duration memory_wait_max = std::chrono::minutes(2);
// A stream may have one unread message for so much of the budget.
constexpr std::size_t budget_per_message_bytes = 512;

constexpr const char* revision_too_large =
    "the events of one revision exceed the member's memory for watches: list the keys again, or "
    "watch with fragment=true";
constexpr Error stream_stalled{Code::unavailable,
                               "etcdserver: the client is not reading this watch stream, and its "
                               "memory is needed: resume the watches"};

}  // namespace

void Watches::gather(Watch& watch, const Bytes& piece) {
  ASPEN_ASSERT(watch.telling > 0);
  watch.events.push_back(piece);
  watch.gathered.bytes += memory_.hold(piece);
  watch.stream.outstanding_bytes += piece.size();
  watch.last_event = watch.telling;
  watch.busy = true;
}

void Watches::drop_pieces(Watch& watch, std::size_t kept) {
  for (; watch.events.size() > kept; watch.events.pop_back()) {
    const Bytes& piece = watch.events.back();
    ASPEN_ASSERT(watch.stream.outstanding_bytes >= piece.size());
    watch.stream.outstanding_bytes -= piece.size();
    memory_.release(piece);
  }
  watch.events.shrink_to_fit();
}

std::size_t Watches::allowance(const Watch& watch) const noexcept {
  const std::size_t bytes = watch.gathered.bytes;
  const std::size_t most = memory_.revision_bytes_max(watch.fragments);
  return std::min(most - std::min(most, bytes), memory_.left_bytes(bytes));
}

void Watches::postpone(Watch& watch) {
  const Watch::Gathered gathered = watch.gathered;
  ASPEN_ASSERT(gathered.bytes > 0);
  ASPEN_ASSERT(!watch.streamed);
  drop_pieces(watch, gathered.pieces_before);
  watch.event_count = gathered.events_before;
  watch.last_event = gathered.revision_before;
  if (watch.in_page && large_) leave_large_delete(watch);
  watch.in_page = false;
  const std::size_t most = memory_.revision_bytes_max(watch.fragments);
  if (gathered.bytes < most) {
    // The whole size is not known. Doubling bounds the number of attempts.
    wait_for_memory(watch, std::min(2 * gathered.bytes, most));
  } else if (watch.fragments) {
    watch.streamed = Watch::Cursor{};
  } else {
    // end_waits() cancels it, after its earlier revisions are sent.
    wait_for_memory(watch, SIZE_MAX);
  }
  fall_behind(watch, std::exchange(watch.telling, 0));
  unblock(watch.stream);
}

void Watches::wait_for_memory(Watch& watch, std::size_t bytes) {
  ASPEN_ASSERT(!watch.ready && watch.needs_bytes == 0 && bytes > 0);
  watch.needs_bytes = bytes;
  watch.waits_since = Instant::never();
  waiting_.emplace(std::pair(bytes, watch.number), &watch);
}

bool Watches::wait_is_over() const noexcept {
  if (waiting_.empty()) return false;
  return waiting_.rbegin()->first.first == SIZE_MAX || memory_.fits(waiting_.begin()->first.first);
}

// All that fit by themselves go on together, because they may share their events.
void Watches::end_waits() {
  while (wait_is_over()) {
    if (Watch& last = *waiting_.rbegin()->second; last.needs_bytes == SIZE_MAX) {
      cancel_compacted(last, last.next + 1, revision_too_large);
      continue;
    }
    Watch& watch = *waiting_.begin()->second;
    ASPEN_ASSERT(watch.events.empty());
    waiting_.erase(waiting_.begin());
    watch.needs_bytes = 0;
    make_ready(watch);
  }
}

void Watches::relieve(Instant now) {
  ASPEN_ASSERT(touched_.empty());
  const bool needed = memory_.check_pressure() || !waiting_.empty();
  for (auto at = streams_.begin(); at != streams_.end();) {
    Stream& stream = *(at++)->second;
    if (stream.unread.empty()) continue;
    stream.stalled_since = std::min(stream.stalled_since, now);
    const auto bytes = static_cast<std::int64_t>(stream.unread.front().size_bytes);
    if (needed && now - stream.stalled_since > stall_time + bytes * stall_time_per_byte)
      evict(stream);
  }
  // Unread responses can hold the memory for any time.
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    Watch& watch = *(at++)->second;
    ASPEN_ASSERT(watch.lags);
    watch.waits_since = std::min(watch.waits_since, now);
    if (now - watch.waits_since > memory_wait_max)
      cancel_compacted(watch, watch.next + 1, revision_too_large);
  }
}

void Watches::report_lag(const Stream& stream, Instant now) const {
  const bool stalled = stream.stalled_since < now;
  if (!stalled && lagging_ == 0) return;
  const auto lag_of = [this](const auto& each) {
    return each.second->lags ? std::max<Revision>(revision_ - each.second->next + 1, 0) : 0;
  };
  const auto worst = std::ranges::max_element(stream.watches, {}, lag_of);
  if (worst == stream.watches.end() || (!stalled && lag_of(*worst) == 0)) return;
  const KeyRange& range = worst->second->range;
  std::string_view end = range.end ? std::string_view(*range.end) : std::string_view("\0", 1);
  if (range.end == range.begin + '\0') end = {};
  stream.sink->lags({range.begin, end, lag_of(*worst), stream.outstanding_bytes,
                     stalled ? now - stream.stalled_since : Duration::zero()});
}

Watches::Stream* Watches::find_asking(StreamId id) {
  Stream* const stream = find(id);
  if (stream == nullptr) return nullptr;
  ASPEN_ASSERT(stream->messages.empty());
  const std::size_t messages = stream->unread.size() + stream->deferred.size();
  if (messages <= tuning_.memory_bytes / budget_per_message_bytes) return stream;
  evict(*stream);
  return nullptr;
}

void Watches::evict(Stream& stream) {
  const std::shared_ptr<WatchSink> sink = stream.sink;
  close(stream.id);
  sink->abort(stream_stalled);
}

}  // namespace aspen::replica
