// What large deletes have taken. They leave no tombstones: a version is gone from the revision on
// of the first large delete behind it that covers its key.
//
// A value. Bound: the large deletes that are not compacted, each of which took more keys than a
// single command can.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/kv/layout.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class ErasedRanges {
 public:
  // Possible errors: io_error, corrupt.
  [[nodiscard]] static Result<ErasedRanges> read(const StateView& view);

  // When the version under this row was taken, if no later one of its key came before; 0: it was
  // not. Precondition: `mod` is the row's.
  [[nodiscard]] Revision erased_at(std::string_view version_row, Revision mod) const noexcept;
  [[nodiscard]] std::size_t size() const noexcept { return ranges_.size(); }
  // 0 if there is none.
  [[nodiscard]] Revision newest() const noexcept {
    return ranges_.empty() ? 0 : ranges_.back().revision;
  }

 private:
  struct Range {
    Revision revision = 0;
    layout::RowRange versions;
  };
  std::vector<Range> ranges_;  // ascending
};

}  // namespace aspen::kv
