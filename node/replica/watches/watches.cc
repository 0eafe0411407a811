#include "node/replica/watches/watches.h"

#include <algorithm>
#include <utility>

#include "node/auth/rights.h"
#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/kv/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/watches/watch_parts.h"
#include "node/wire/event_codec.h"

namespace aspen::replica {

namespace {

// Changes stay in memory at least this long, size permitting, for a client that reconnects.
constexpr Duration recent_age = std::chrono::seconds(5);
constexpr const char* range_is_empty = "mvcc: watcher range is empty";
constexpr const char* id_in_use = "mvcc: duplicate watch ID provided on the WatchStream";

constexpr Error too_many_watches{Code::overloaded,
                                 "etcdserver: too many watches for this member's --memory-limit"};

// The range is in the watch and in the index.
std::size_t registered_bytes(const KeyRange& range) {
  constexpr std::size_t watch_bytes = 512;
  return watch_bytes + 2 * (range.begin.size() + (range.end ? range.end->size() : 0));
}

// etcd's ranges: without an end one key, with the end "\0" all from the key on.
KeyRange range_of(const WatchSpec& spec) {
  const std::string all(1, '\0');
  if (spec.range_end.empty()) return {spec.key, spec.key + '\0'};
  if (spec.range_end == all) return {spec.key, std::nullopt};
  return {spec.key, spec.range_end};
}

// Where a watch goes on that had no room for a revision.
kv::Revision first_untold(kv::Revision revision) {
  if (mutant_active(Mutant::slow_goes_on_behind_change)) return revision + 1;
  if (mutant_active(Mutant::slow_told_again)) return revision - 1;
  return revision;
}

}  // namespace

// The encodings of one event, made when somebody wants them.
struct Watches::Encoded {
  const kv::History& history;
  std::optional<Bytes> plain{};
  std::optional<Bytes> with_previous{};
};

Watches::Watches(const StateView& state, const WatchTuning& tuning, MemoryBudget* client_memory)
    : state_(state),
      tuning_(tuning),
      memory_(tuning.memory_bytes, client_memory),
      registered_(tuning.memory_bytes / 2, client_memory) {}

Watches::~Watches() {
  registered_.give_back(registered_.size_bytes() - registered_.left_bytes());
}

// ---- streams

Watches::StreamId Watches::open(std::shared_ptr<WatchSink> sink, bool needs_leader) {
  auto stream = std::make_unique<Stream>();
  stream->id = ++last_stream_;
  stream->sink = std::move(sink);
  stream->needs_leader = needs_leader;
  streams_.emplace(last_stream_, std::move(stream));
  return last_stream_;
}

Watches::Stream* Watches::find(StreamId id) noexcept {
  const auto at = streams_.find(id);
  return at == streams_.end() ? nullptr : at->second.get();
}

void Watches::close(StreamId id) {
  Stream* stream = find(id);
  if (stream == nullptr) return;
  stream->deferred.clear();
  while (!stream->watches.empty()) remove(*stream, stream->watches.begin());
  for (const WatchMemory::Unread& message : stream->unread) memory_.release(message);
  streams_.erase(id);
}

void Watches::end(StreamId id, const Error& error) {
  const std::shared_ptr<WatchSink> sink = streams_.at(id)->sink;
  close(id);
  sink->end(error);
}

void Watches::end_all(const Error& error) {
  // A failed read may have left a revision half gathered. No part of it is sent.
  for (Watch* watch : std::exchange(touched_, {})) drop_pieces(*watch, 0);
  while (!streams_.empty()) end(streams_.begin()->first, error);
  ASPEN_ASSERT(watches_ == 0 && index_.empty());
}

void Watches::end_for_want_of_leader(const Error& error) {
  for (auto at = streams_.begin(); at != streams_.end();) {
    const StreamId id = at->first;
    const bool ends = at->second->needs_leader;
    ++at;
    if (ends) end(id, error);
  }
}

void Watches::send(Stream& stream, WatchMessage&& message) {
  ASPEN_ASSERT(message.events.empty());
  if (stream.streaming != nullptr) return stream.deferred.push_back(std::move(message));
  stream.messages.push_back(std::move(message));
  deliver(stream);
}

void Watches::deliver(Stream& stream) {
  if (stream.messages.empty()) return;
  for (WatchMessage& message : stream.messages) {
    message.term = term_;
    // What the events take is counted already.
    stream.outstanding_bytes += WatchMessage{message.id}.size_bytes();
    stream.unread.push_back(memory_.delivered(message));
  }
  ASPEN_ASSERT(stream.outstanding_bytes >= stream.unread.back().size_bytes);
  ASPEN_FAILPOINT("beforeSendWatchResponse");
  stream.sink->deliver(std::exchange(stream.messages, {}));
}

// ---- requests

void Watches::refuse(Stream& stream, const char* reason, const Error& refusal) {
  WatchMessage message{watch_id_none, revision_};
  message.refusal = refusal;
  message.created = true;
  message.cancelled = true;
  message.reason = reason;
  send(stream, std::move(message));
}

void Watches::create(StreamId id, WatchSpec&& spec, Instant now) {
  Stream* stream = find_asking(id);
  if (stream == nullptr) return;
  if (spec.refusal.code != Code::ok) return refuse(*stream, "", spec.refusal);
  if (spec.key.empty()) spec.key.assign(1, '\0');
  KeyRange range = range_of(spec);
  if (spec.start_revision < 0) return refuse(*stream, kv::errors::compacted.what);
  Result<std::vector<auth::RoleId>> roles = admit(spec);
  if (spec.on_verdict) spec.on_verdict(roles ? Error{} : roles.error());
  if (!roles) return refuse(*stream, "", roles.error());
  if (range.end && *range.end <= range.begin) return refuse(*stream, range_is_empty);
  if (spec.id == 0) {
    while (stream->watches.contains(stream->next_id)) ++stream->next_id;
    spec.id = stream->next_id++;
  } else if (stream->watches.contains(spec.id)) {
    return refuse(*stream, id_in_use);
  }
  // Clients do not retry a refused watch, so a passing shortage of the node's memory refuses none.
  if (registered_bytes(range) > registered_.left_bytes()) {
    return refuse(*stream, "", too_many_watches);
  }
  registered_.charge(registered_bytes(range));
  auto watch = std::make_unique<Watch>(Watch{*stream, ++last_watch_, spec.id, std::move(range),
                                             spec.previous, spec.progress, spec.fragments,
                                             spec.puts, spec.deletes});
  watch->next = spec.start_revision;
  watch->asked = now;
  watch->caller = std::move(spec.caller);
  watch->roles = std::move(*roles);
  for (const auth::RoleId role : watch->roles) ++watches_by_role_[role];
  index_.insert(watch->range, watch.get());
  ++watches_;
  Watch& placed = *stream->watches.emplace(spec.id, std::move(watch)).first->second;
  WatchMessage message{spec.id, revision_};
  message.created = true;
  send(*stream, std::move(message));
  const bool past = spec.start_revision > 0 && spec.start_revision <= revision_;
  const Revision floor = prefix_floor(fences_, {spec.key, spec.range_end});
  if (spec.start_revision > 0 && spec.start_revision < floor)
    return cancel_compacted(placed, floor);
  if ((past && spec.start_revision < compacted_) || is_foreign(spec.start_revision, revision_))
    return cancel_compacted(placed, compacted_);
  if (past) fall_behind(placed, spec.start_revision);
  if (spec.start_revision > revision_ + 1) awaited_ = std::min(awaited_, spec.start_revision);
}

void Watches::remove(Stream& stream, std::map<WatchId, std::unique_ptr<Watch>>::iterator at) {
  Watch& watch = *at->second;
  if (watch.in_page) leave_large_delete(watch);
  ASPEN_ASSERT(watch.events.empty());
  if (watch.ready) ready_.erase({watch.next, watch.number});
  waiting_.erase({watch.needs_bytes, watch.number});
  if (stream.streaming == &watch) end_fragments(stream);
  registered_.give_back(registered_bytes(watch.range));
  if (watch.lags) one_lags_no_more();
  index_.erase(watch.range, &watch);
  --watches_;
  for (const auth::RoleId role : watch.roles) {
    if (--watches_by_role_[role] == 0) watches_by_role_.erase(role);
  }
  stream.watches.erase(at);
}

void Watches::cancel(StreamId id, WatchId watch) {
  Stream* stream = find(id);
  if (stream == nullptr) return;
  const auto at = stream->watches.find(watch);
  if (at == stream->watches.end()) return;
  remove(*stream, at);
  WatchMessage message{watch, revision_};
  message.cancelled = true;
  send(*stream, std::move(message));
}

void Watches::cancel_compacted(Watch& watch, Revision first, const char* reason) {
  WatchMessage message{watch.id, revision_};
  message.cancelled = true;
  message.compact_revision = std::max(first, compacted_);
  message.reason = reason;
  Stream& stream = watch.stream;
  remove(stream, stream.watches.find(watch.id));
  send(stream, std::move(message));
}

void Watches::ask_progress(StreamId id) {
  Stream* stream = find_asking(id);
  if (stream == nullptr || stream->watches.empty()) return;
  for (const auto& [number, watch] : stream->watches) {
    if (mutant_active(Mutant::progress_while_behind)) continue;
    if (watch->lags || revision_ < watch->next) return;
  }
  send(*stream, {watch_id_none, revision_});
}

void Watches::taken(StreamId id, std::size_t bytes) {
  Stream* stream = find(id);
  if (stream == nullptr) return;
  ASPEN_ASSERT(stream->outstanding_bytes >= bytes);
  stream->outstanding_bytes -= bytes;
  stream->taken_bytes += bytes;
  stream->stalled_since = Instant::never();
  while (!stream->unread.empty() && stream->unread.front().size_bytes <= stream->taken_bytes) {
    stream->taken_bytes -= stream->unread.front().size_bytes;
    memory_.release(stream->unread.front());
    stream->unread.pop_front();
  }
  unblock(*stream);
}

void Watches::unblock(Stream& stream) {
  if (!stream.blocked || stream.outstanding_bytes > window_of(stream) / 2) return;
  stream.blocked = false;
  // The client reads, and the window was in its way.
  stream.window_factor = std::min(2 * stream.window_factor, tuning_.window_factor_max);
  for (const auto& [number, watch] : stream.watches) {
    const bool queued = watch->ready || watch->in_page || watch->needs_bytes > 0;
    if (watch->lags && !queued) make_ready(*watch);
  }
}

void Watches::tick(Instant now) {
  relieve(now);
  if (now >= recent_expires_ && lagging_ == 0) {
    while (!recent_.empty() && recent_.front()->last <= expiring_) drop_oldest_recent();
    expiring_ = revision_;
    recent_expires_ = now + recent_age;
  }
  for (const auto& [id, stream] : streams_) {
    report_lag(*stream, now);
    for (const auto& [number, watch] : stream->watches) {
      const bool due = watch->progress && now - watch->asked >= tuning_.progress_interval;
      if (!due) continue;
      watch->asked = now;
      const bool busy = std::exchange(watch->busy, false);
      if (busy || !has_room(*watch) || watch->lags || revision_ < watch->next) continue;
      send(*stream, {watch->id, revision_});
    }
  }
}

// ---- who lags

void Watches::fall_behind(Watch& watch, Revision next) {
  ASPEN_ASSERT(!watch.ready);
  if (!watch.lags) ++lagging_;
  watch.lags = true;
  watch.next = next;
  if (watch.needs_bytes == 0) make_ready(watch);
}

std::size_t Watches::window_of(const Stream& stream) const noexcept {
  return tuning_.window_bytes * (memory_.plentiful() ? stream.window_factor : 1);
}

bool Watches::has_room(const Watch& watch) const noexcept {
  const Stream& stream = watch.stream;
  return stream.outstanding_bytes < window_of(stream) &&
         (stream.streaming == nullptr || stream.streaming == &watch);
}

void Watches::make_ready(Watch& watch) {
  ASPEN_ASSERT(watch.lags && !watch.ready);
  if (!has_room(watch)) {
    watch.stream.blocked = true;
    return;
  }
  watch.ready = true;
  ready_.emplace(Position(watch.next, watch.number), &watch);
}

// Revisions up to `newest` came without their changes.
void Watches::all_fall_behind(Revision newest) {
  for (const auto& [id, stream] : streams_) {
    for (const auto& [number, watch] : stream->watches) {
      const Revision next = std::max(watch->next, revision_ + 1);
      if (!watch->lags && next <= newest) fall_behind(*watch, next);
    }
  }
}

void Watches::keep_recent(std::shared_ptr<const kv::History> history) {
  recent_bytes_ += history->size_bytes();
  recent_.push_back(std::move(history));
  while (recent_bytes_ > tuning_.recent_bytes && recent_.size() > 1) drop_oldest_recent();
}

void Watches::drop_oldest_recent() noexcept {
  recent_bytes_ -= recent_.front()->size_bytes();
  recent_.pop_front();
}

void Watches::one_lags_no_more() noexcept {
  if (--lagging_ == 0) read_.clear();
}

// ---- changes

Result<void> Watches::changed(kv::History&& history, Revision revision, Revision compacted) {
  compacted_ = std::max(compacted_, compacted);
  if (revision <= revision_) return {};
  const bool follows = !history.empty() && history.first == revision_ + 1;
  if (!follows) {
    // Of what came before nobody knows more than the disk.
    if (!mutant_active(Mutant::leap_passes_watches)) all_fall_behind(revision);
    recent_.clear();
    recent_bytes_ = 0;
  }
  if (compacted_ > revision_ + 2 || revision >= awaited_) cancel_skipped(history, revision);
  revision_ = revision;
  if (history.empty()) return {};
  ASPEN_ASSERT(history.last == revision);
  const auto kept = std::make_shared<kv::History>(std::move(history));
  Result<void> told;
  if (follows && watches_ != lagging_) told = spread(*kept, true);
  if (lagging_ == 0) kept->replaced = std::vector<kv::Replaced>();
  keep_recent(kept);
  return told;
}

Result<void> Watches::spread(const kv::History& history, bool live) {
  const auto events = kv::events_of(history);
  if (!events) return tl::unexpected(events.error());
  Result<void> sound;
  for (const kv::Event& event : *events) {
    Encoded encoded{history};
    index_.for_each(event.key, [&](Watch* watch) {
      const bool meant = live ? !watch->lags : watch->in_page;
      const bool early = event.meta.mod < watch->next && !mutant_active(Mutant::told_before_start);
      if (!meant || early || !sound) return;
      sound = offer(*watch, event, encoded);
    });
    if (!sound) return sound;
  }
  flush(history.last);
  return {};
}

Result<void> Watches::offer(Watch& watch, const kv::Event& event, Encoded& encoded) {
  if (event.erased ? !watch.deletes : !watch.puts) return {};
  const Revision revision = event.meta.mod;
  const bool begins = watch.telling != revision || mutant_active(Mutant::revision_divided);
  if (begins && !has_room(watch)) {
    if (mutant_active(Mutant::change_of_slow_dropped)) return {};
    // A revision is told whole or not at all.
    watch.in_page = false;
    fall_behind(watch, first_untold(revision));
    return {};
  }
  if (begins) watch.begin_revision(revision);
  const bool with_previous = watch.previous && event.previous > 0 && revision > compacted_;
  std::optional<Bytes>& bytes = with_previous ? encoded.with_previous : encoded.plain;
  if (!bytes) {
    const kv::Replaced* before = with_previous ? kv::replaced_by(encoded.history, event) : nullptr;
    Result<Bytes> made =
        before != nullptr ? wire::encode_event(event, before) : encode_stored(event, with_previous);
    if (!made) return tl::unexpected(made.error());
    bytes = std::move(*made);
  }
  if (watch.events.empty()) touched_.push_back(&watch);
  gather(watch, *bytes);
  ++watch.event_count;
  if (allowance(watch) == 0) postpone(watch);
  return {};
}

Result<Bytes> Watches::encode_stored(const kv::Event& event, bool previous) const {
  if (!previous) return wire::encode_event(event, nullptr);
  const auto before = kv::pair_before(state_, event);
  if (!before) return tl::unexpected(before.error());
  return wire::encode_event(event, *before ? &**before : nullptr);
}

// Sends what spread() has gathered; `revision`: what those that keep up have been told by then.
void Watches::flush(Revision revision) {
  for (Watch* watch : touched_) {
    Stream& stream = watch->stream;
    std::vector<Bytes> events = std::exchange(watch->events, {});
    if (events.empty()) continue;  // it was postponed
    events_ += std::exchange(watch->event_count, 0);
    const Revision told = watch->lags ? watch->last_event : revision;
    std::size_t bytes = 0;
    WatchMessage message{watch->id, told};
    for (Bytes& event : events) {
      if (watch->fragments && bytes > 0 && bytes + event.size() > tuning_.fragment_bytes) {
        message.fragment = true;
        stream.messages.push_back(std::exchange(message, WatchMessage{watch->id, told}));
        bytes = 0;
      }
      bytes += event.size();
      message.events.push_back(std::move(event));
    }
    stream.messages.push_back(std::move(message));
  }
  for (Watch* watch : touched_) deliver(watch->stream);
  touched_.clear();
}

Watches::Counts Watches::counts() const noexcept {
  Counts counts{streams_.size(), watches_, lagging_, 0, events_};
  if (lagging_ == 0) return counts;
  for (const auto& [id, stream] : streams_) {
    for (const auto& [number, watch] : stream->watches) {
      if (watch->lags) counts.lag = std::max(counts.lag, revision_ - watch->next + 1);
    }
  }
  return counts;
}

}  // namespace aspen::replica
