// The compaction floor: how it moves up, and how a new cluster that is made of an old state begins
// above all that the old one has given out.
#pragma once

#include <limits>

#include "node/base/error.h"
#include "node/kv/snapshot.h"
#include "node/kv/types.h"
#include "node/port/state_store.h"

namespace aspen::kv {

// No revision is raised above this, so that half of all revisions stay for writes.
inline constexpr Revision raised_revision_max = std::numeric_limits<Revision>::max() / 2;

// Precondition: the floor is below `to`, and `to` is not above the revision.
void raise_floor(State& state, Revision to);

// Raises the revision by `by` and the floor with it. Clients know revisions of the lost cluster
// that this state has never seen: whoever watches from one of them is told `compacted`. Pairs keep
// their revisions. The store's only writer calls it. Returns the new revision. Precondition: by >
// 0. Possible errors: invalid_argument (too few revisions would be left), io_error, corrupt,
// unsupported, no_space.
[[nodiscard]] Result<Revision> raise_revision(StateStore& store, Revision by);
// For a new cluster that keeps its revision; raise_revision() does it too. Possible errors: the
// store's.
[[nodiscard]] Result<void> clear_alarms(StateStore& store);

}  // namespace aspen::kv
