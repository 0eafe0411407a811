#include "node/kv/key_counts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/layout.h"

namespace aspen::kv {
namespace {

// What a span or an event takes beside its keys.
constexpr std::size_t entry_overhead_bytes = 96;
// A span that insertions have made this many times too large is split when it has to be walked.
constexpr std::int64_t span_growth_max = 4;
// A walk at a past revision reads values, so a key costs about as much as this many change rows.
constexpr std::int64_t changes_per_walked_key = 16;

// For as many lists at a time, if their bounds are no longer.
constexpr std::size_t carried_max = 128;
constexpr std::size_t carried_key_bytes_max = 4096;

// An empty upper bound is beyond every key.
bool below(std::string_view key, std::string_view upper) noexcept {
  return upper.empty() || key < upper;
}

bool holds(KeyInterval range, std::string_view key) noexcept {
  return key >= range.lower && below(key, range.upper);
}

std::string_view lesser_upper(std::string_view a, std::string_view b) noexcept {
  return !a.empty() && below(a, b) ? a : b;
}

// Stops at `keys_max`.
Result<std::int64_t> walk_keys(const StateView& view, KeyInterval range, std::int64_t keys_max) {
  std::int64_t keys = 0;
  LatestCursor cursor(view, nullptr, range);
  for (; cursor.valid() && keys < keys_max; cursor.next()) ++keys;
  return cursor.status().map([keys] { return keys; });
}

// Calls `use(revision, key, delta)` for each change of the revisions (after, last] that changed the
// number of keys. Where one revision changed a key several times, the deltas add up to its effect:
// only the first of them has a previous version, and only the last is not superseded.
template <class Use>
Result<void> for_each_event(const StateView& view, Revision after, Revision last, Use use) {
  ASPEN_ASSERT(after > 0 && after <= last);
  if (after == last) return {};
  const std::string first = layout::change_row({after + 1, 0});
  const auto rows = view.iterator(first, layout::change_row({last + 1, 0}));
  for (rows->seek(first); rows->valid(); rows->next()) {
    const auto id = layout::id_of_change_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    ASPEN_ASSERT(id->revision > after && id->revision <= last);
    if (layout::holds_erased_keys(rows->value())) {
      const auto erased = layout::decode_erased_keys(rows->value());
      if (!erased) return tl::unexpected(erased.error());
      for (const layout::ErasedKey& each : *erased) use(id->revision, each.key, -1);
      continue;
    }
    const auto change = layout::decode_change(rows->value());
    if (!change) return tl::unexpected(change.error());
    const bool stays = !change->tombstone && !change->superseded;
    if (stays != (change->previous > 0)) use(id->revision, change->key, stays ? 1 : -1);
  }
  return rows->status();
}

}  // namespace

Result<std::optional<std::int64_t>> KeyCounts::count(const Source& source, KeyInterval range,
                                                     Revision revision) {
  ASPEN_ASSERT(!range.empty());
  ASPEN_ASSERT(revision >= source.compacted && revision <= source.current);
  // A small range pays neither for catching up nor for a long way back.
  if (revision_ != source.current || revision != source.current) {
    const auto keys = walk_keys(source.view, range, tuning_.span_keys);
    if (!keys) return tl::unexpected(keys.error());
    const bool few = *keys < tuning_.span_keys;
    if (few && revision == source.current) return *keys;
    if (few && source.current - revision > changes_per_walked_key * tuning_.span_keys) {
      return std::nullopt;
    }
  }
  if (const auto caught = catch_up(source); !caught) return tl::unexpected(caught.error());
  const auto keys = count_current(source.view, range);
  while (spans_bytes_ > tuning_.spans_bytes_max) merge_spans();
  if (!keys) return tl::unexpected(keys.error());
  const std::int64_t walk_cost = changes_per_walked_key * std::max(*keys, tuning_.span_keys);
  if (journal_after_ - revision > walk_cost) return std::nullopt;
  return growth(source.view, range, revision).map([&keys](std::int64_t grown) {
    return std::optional(*keys - grown);
  });
}

Result<std::optional<std::vector<std::string_view>>> KeyCounts::deleted_since(const Source& source,
                                                                              KeyInterval range,
                                                                              Revision revision) {
  ASPEN_ASSERT(revision < source.current);
  if (revision <= too_old_) return std::nullopt;
  const auto covered = [&] { return revision_ == source.current && journal_after_ <= revision; };
  if (!covered()) {
    // Counting brings the journal up to date and extends it, where that is cheaper than a walk.
    if (const auto keys = count(source, range, revision); !keys)
      return tl::unexpected(keys.error());
    if (!covered()) return std::nullopt;
  }
  std::vector<std::string_view> keys;
  for (auto event = journal_.rbegin(); event != journal_.rend(); ++event) {
    if (event->revision <= revision) break;
    if (event->delta < 0 && holds(range, event->key)) keys.emplace_back(event->key);
  }
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

void KeyCounts::remember(KeyInterval range, Revision revision, std::int64_t keys) {
  ASPEN_ASSERT(keys > 0);
  if (range.lower.size() + range.upper.size() > carried_key_bytes_max) return;
  if (carried_.size() == carried_max) carried_.pop_front();
  carried_.push_back({std::string(range.lower), std::string(range.upper), revision, keys});
}

std::optional<std::int64_t> KeyCounts::recall(KeyInterval range, Revision revision) {
  const auto found = std::ranges::find_if(carried_, [&](const Carried& each) {
    return each.revision == revision && each.lower == range.lower && each.upper == range.upper;
  });
  if (found == carried_.end()) return std::nullopt;
  const std::int64_t keys = found->keys;
  carried_.erase(found);
  return keys;
}

void KeyCounts::clear(Revision revision) {
  std::deque<Carried> carried = std::move(carried_);
  *this = KeyCounts(tuning_);
  carried_ = std::move(carried);
  revision_ = journal_after_ = revision;
}

Result<void> KeyCounts::catch_up(const Source& source) {
  ASPEN_ASSERT(journal_after_ <= revision_);
  const bool changes_are_there = revision_ >= source.compacted && revision_ <= source.current;
  // Counting again is cheaper than reading more changes than there are keys.
  if (revision_ == 0 || !changes_are_there || source.current - revision_ > counted_keys_) {
    clear(source.current);
    return {};
  }
  const auto apply = [this](Revision revision, std::string_view key, int delta) {
    journal_.push_back({revision, std::string(key), delta});
    journal_bytes_ += entry_overhead_bytes + key.size();
    trim_journal();
    const auto span = span_from(key);
    if (span == spans_.end() || key < span->first) return;
    span->second.keys += delta;
    counted_keys_ += delta;
  };
  const auto read = for_each_event(source.view, revision_, source.current, apply);
  revision_ = source.current;
  if (!read) clear(0);
  ASPEN_ASSERT(journal_bytes_ <= tuning_.journal_bytes_max);
  return read;
}

// It drops whole revisions.
void KeyCounts::trim_journal() {
  while (!journal_.empty() && (journal_bytes_ > tuning_.journal_bytes_max ||
                               journal_.front().revision <= journal_after_)) {
    journal_after_ = std::max(journal_after_, journal_.front().revision);
    journal_bytes_ -= entry_overhead_bytes + journal_.front().key.size();
    journal_.pop_front();
  }
}

Result<std::int64_t> KeyCounts::growth(const StateView& view, KeyInterval range,
                                       Revision revision) {
  ASPEN_ASSERT(revision <= revision_);
  std::int64_t grown = 0;
  const Revision after = std::max(revision, journal_after_);
  for (auto event = journal_.rbegin(); event != journal_.rend(); ++event) {
    if (event->revision <= after) break;
    if (holds(range, event->key)) grown += event->delta;
  }
  if (revision >= journal_after_) return grown;
  // The journal is extended backwards if that fits, for the next page of the same list.
  std::deque<Event> older;
  std::size_t bytes = journal_bytes_;
  const auto add = [&](Revision at, std::string_view key, int delta) {
    if (holds(range, key)) grown += delta;
    bytes += entry_overhead_bytes + key.size();
    if (bytes <= tuning_.journal_bytes_max) older.push_back({at, std::string(key), delta});
  };
  const auto read = for_each_event(view, revision, journal_after_, add);
  if (!read) return tl::unexpected(read.error());
  if (bytes > tuning_.journal_bytes_max) {
    too_old_ = std::max(too_old_, revision);
    return grown;
  }
  std::move(older.rbegin(), older.rend(), std::front_inserter(journal_));
  journal_after_ = revision;
  journal_bytes_ = bytes;
  ASPEN_ASSERT(journal_.empty() || journal_.front().revision > journal_after_);
  return grown;
}

// ---- spans

KeyCounts::Spans::iterator KeyCounts::span_from(std::string_view key) {
  const auto next = spans_.upper_bound(key);
  if (next == spans_.begin()) return next;
  return below(key, std::prev(next)->second.upper) ? std::prev(next) : next;
}

Result<std::int64_t> KeyCounts::count_current(const StateView& view, KeyInterval range) {
  std::int64_t total = 0;
  auto span = span_from(range.lower);
  // Views into the range and into spans that are behind `span`, which stay.
  for (std::string_view from = range.lower;;) {
    ASPEN_ASSERT(span == spans_.end() || below(from, span->second.upper));
    const bool in_span = span != spans_.end() && span->first <= from;
    const std::string_view next = span == spans_.end() ? std::string_view() : span->first;
    const KeyInterval piece{from, lesser_upper(in_span ? span->second.upper : next, range.upper)};
    ASPEN_ASSERT(!piece.empty());
    const bool whole = in_span && span->first == from && span->second.upper == piece.upper;
    if (in_span && !whole && span->second.keys > span_growth_max * span_keys_) {
      // `from` may be a view of this span's bound.
      const std::string rest(from);
      erase_span(span);
      return count_current(view, {rest, range.upper}).map([total](auto n) { return total + n; });
    }
    const Result<std::int64_t> keys = whole     ? span->second.keys
                                      : in_span ? walk_keys(view, piece, INT64_MAX)
                                                : count_gap(view, piece);
    if (!keys) return keys;
    total += *keys;
    if (piece.upper == range.upper) return total;
    from = piece.upper;
    if (in_span) ++span;
  }
}

// A gap with few keys gets no span, or many small ranges would crowd out the large ones.
Result<std::int64_t> KeyCounts::count_gap(const StateView& view, KeyInterval gap) {
  ASPEN_ASSERT(!gap.empty());
  std::int64_t total = 0;
  std::string lower(gap.lower);
  std::int64_t keys = 0;
  LatestCursor cursor(view, nullptr, gap);
  for (; cursor.valid(); cursor.next(), ++keys) {
    if (keys < span_keys_) continue;
    add_span({lower, cursor.key()}, keys);
    total += std::exchange(keys, 0);
    lower = cursor.key();
    // Even a first walk over very many keys stays within the bound.
    if (spans_bytes_ > tuning_.spans_bytes_max) span_keys_ += span_keys_ / 2 + 1;
  }
  if (const auto sound = cursor.status(); !sound) return tl::unexpected(sound.error());
  if (total > 0) add_span({lower, gap.upper}, keys);
  ASPEN_ASSERT(keys <= span_keys_);
  return total + keys;
}

void KeyCounts::add_span(KeyInterval range, std::int64_t keys) {
  const bool added = spans_.emplace(range.lower, Span{std::string(range.upper), keys}).second;
  ASPEN_ASSERT(added);
  spans_bytes_ += entry_overhead_bytes + range.lower.size() + range.upper.size();
  counted_keys_ += keys;
}

KeyCounts::Spans::iterator KeyCounts::erase_span(Spans::iterator span) {
  spans_bytes_ -= entry_overhead_bytes + span->first.size() + span->second.upper.size();
  counted_keys_ -= span->second.keys;
  return spans_.erase(span);
}

// Halves the number of spans: of each pair, the second is added to the first if they are adjacent,
// and forgotten if they are not.
void KeyCounts::merge_spans() {
  ASPEN_ASSERT(!spans_.empty());
  if (spans_.size() == 1) erase_span(spans_.begin());
  for (auto span = spans_.begin(); span != spans_.end() && std::next(span) != spans_.end();) {
    const auto second = std::next(span);
    const bool adjacent = span->second.upper == second->first;
    const std::string lower = span->first;
    const Span merged{second->second.upper, span->second.keys + second->second.keys};
    if (adjacent) erase_span(span);
    span = erase_span(second);
    if (adjacent) add_span({lower, merged.upper}, merged.keys);
  }
  const auto spans = static_cast<std::int64_t>(std::max<std::size_t>(spans_.size(), 1));
  span_keys_ = std::max(tuning_.span_keys, counted_keys_ / spans);
  ASPEN_ASSERT(span_keys_ > 0);
}

}  // namespace aspen::kv
