// What successive revisions changed, for those who watch: taken from the batch that wrote it, or
// read from the store. Both hold the same rows, and give the same events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/kv/layout.h"
#include "node/kv/recent_keys.h"
#include "node/kv/types.h"
#include "node/port/state_store.h"

namespace aspen::kv {

// Revisions of which the changes are wanted. `change` > 0: `from` is a large delete, and the first
// of its changes have been read.
struct HistoryRange {
  Revision from = 0;
  Revision last = 0;
  std::uint32_t change = 0;
};

// All changes of the revisions from `first` to `last`; none if `last` is below `first`.
struct History {
  Revision first = 1;
  Revision last = 0;
  StateBatch rows;  // as layout.h describes them: each change behind the version that it made
  // > 0: this is a part of one large delete, and the rest of it begins with this change.
  std::uint32_t next_change = 0;
  // Versions that these changes replaced, by key: those that the writer had in memory anyway.
  std::vector<Replaced> replaced{};

  [[nodiscard]] bool empty() const noexcept { return last < first; }
  [[nodiscard]] std::size_t size_bytes() const noexcept;
};

// One change of one key. The views point into the History.
struct Event {
  bool erased = false;
  layout::Meta meta;      // of a deleted key: mod only
  Revision previous = 0;  // the version before, 0 if there was none
  std::string_view key;
  std::string_view value;  // empty for a deleted key
};

// In the order of their revisions, and within one in the order of its changes. A key that a
// revision deletes and puts, in either order, has an event for each. Possible errors: corrupt.
[[nodiscard]] Result<std::vector<Event>> events_of(const History& history);

// Reads whole revisions up to bytes_max or some hundred changes, and at least one. Only a large
// delete comes in parts, alone. Preconditions: 0 < from <= last, and `view` shows a state whose
// floor is not above `from`. Possible errors: io_error, corrupt.
[[nodiscard]] Result<History> read_history(const StateView& view, const HistoryRange& range,
                                           std::size_t bytes_max);

// Null if it is not among `history.replaced`; then pair_before() reads it.
[[nodiscard]] const Replaced* replaced_by(const History& history, const Event& event) noexcept;

// The pair as it was before `event`; none if there was none, or a compaction has removed it.
// Possible errors: io_error, corrupt.
[[nodiscard]] Result<std::optional<Replaced>> pair_before(const StateView& view,
                                                          const Event& event);

}  // namespace aspen::kv
