// Counts the keys of a range without walking over them, at any revision that is not compacted.
// etcd's API reports with every page of a list how many keys remain, so counting by a walk would
// make a paginated list quadratic.
//
// It remembers the counts of spans of keys that it has walked once, and brings them up to date from
// the change rows when it is next asked. So it is only a cache: writes pay nothing for it, nothing
// of it is stored, and a count is exact whatever it holds. A journal of recent creations and
// deletions corrects the count back to a past revision. And the count of what a page leaves is
// carried to the next page, so a list that outlives the journal does not count again.
//
// Owner and thread: one reader, which shows it views of one history. Bound: Tuning, however many
// keys there are; beyond it, spans are merged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/kv/cursor.h"
#include "node/kv/types.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class KeyCounts {
 public:
  struct Tuning {
    std::int64_t span_keys = 256;  // at first; a range with fewer keys is simply walked
    std::size_t spans_bytes_max = std::size_t{2} << 20U;
    std::size_t journal_bytes_max = std::size_t{8} << 20U;
  };
  // The state as of `current`, whose change rows after `compacted` are all there.
  struct Source {
    const StateView& view;
    Revision current = revision_initial;
    Revision compacted = compact_revision_initial;
  };

  KeyCounts() = default;
  explicit KeyCounts(const Tuning& tuning) : tuning_(tuning) {}

  // The keys that were live at `revision`. Nothing if a walk over the range is cheaper.
  // Preconditions: !range.empty(); compacted <= revision <= current.
  // Possible errors: those of the view. Spans that were counted by then are kept.
  [[nodiscard]] Result<std::optional<std::int64_t>> count(const Source& source, KeyInterval range,
                                                          Revision revision);
  // The keys of the range that were deleted after `revision`, ascending; views until the next call.
  // Nothing if the journal cannot reach back so far. Preconditions and errors: as count().
  [[nodiscard]] Result<std::optional<std::vector<std::string_view>>> deleted_since(
      const Source& source, KeyInterval range, Revision revision);

  // A count at a revision never changes. The last few that are remembered can be recalled once.
  void remember(KeyInterval range, Revision revision, std::int64_t keys);
  [[nodiscard]] std::optional<std::int64_t> recall(KeyInterval range, Revision revision);

  [[nodiscard]] std::size_t memory_bytes() const noexcept { return spans_bytes_ + journal_bytes_; }

 private:
  struct Span {
    std::string upper;  // empty: no bound
    std::int64_t keys = 0;
  };
  using Spans = std::map<std::string, Span, std::less<>>;  // disjoint, by lower bound
  // A key was created (+1) or deleted (-1).
  struct Event {
    Revision revision = 0;
    std::string key;
    int delta = 0;
  };

  struct Carried {
    std::string lower;
    std::string upper;
    Revision revision = 0;
    std::int64_t keys = 0;
  };

  [[nodiscard]] Result<void> catch_up(const Source& source);
  void clear(Revision revision);
  [[nodiscard]] Result<std::int64_t> count_current(const StateView& view, KeyInterval range);
  [[nodiscard]] Result<std::int64_t> count_gap(const StateView& view, KeyInterval gap);
  // By how many keys the range has grown since `revision`.
  [[nodiscard]] Result<std::int64_t> growth(const StateView& view, KeyInterval range,
                                            Revision revision);
  // The span that holds the key, or else the next one.
  [[nodiscard]] Spans::iterator span_from(std::string_view key);
  void add_span(KeyInterval range, std::int64_t keys);
  Spans::iterator erase_span(Spans::iterator span);
  void merge_spans();
  void trim_journal();

  Tuning tuning_;
  Revision revision_ = 0;  // of the spans
  Spans spans_;
  std::size_t spans_bytes_ = 0;
  std::int64_t span_keys_ = tuning_.span_keys;  // of new spans; it doubles with each merge
  std::int64_t counted_keys_ = 0;               // in all spans
  std::deque<Event> journal_;                   // all events after `journal_after_`
  Revision journal_after_ = 0;
  std::size_t journal_bytes_ = 0;
  Revision too_old_ = 0;         // the journal cannot be extended back to this revision
  std::deque<Carried> carried_;  // oldest first
};

}  // namespace aspen::kv
