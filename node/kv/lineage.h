// The clusters that a state has belonged to. A restore or a recovery records them in one row, which
// travels with every snapshot; a standby has those of its source. A cluster that Init made has
// no such row, and neither has one that an older release restored.
//
// Thread: any; calls block on the store.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/types.h"
#include "node/port/state_store.h"

namespace aspen::kv {

// Oldest first. Possible errors: io_error, corrupt.
[[nodiscard]] Result<std::vector<ClusterId>> read_lineage(const StateView& view);

// Adds to the batch the row that has these clusters too, unless the view's has them all. Ignores
// the id 0. Possible errors: io_error, corrupt.
[[nodiscard]] Result<void> add_to_lineage(const StateView& view, std::span<const ClusterId> added,
                                          StateBatch& batch);

struct Succession {
  ClusterId from;  // 0: the data comes from etcd
  ClusterId to;
};
// Possible errors: io_error, corrupt, no_space.
[[nodiscard]] Result<void> extend_lineage(StateStore& store, const Succession& succession);

enum class Descent : std::uint8_t { contradicted, no_evidence, confirmed };
// Tells by content whether `view` continues the state `older`. A live key that was created at or
// before the revision of `older` must be there too. Possible errors: io_error, corrupt.
[[nodiscard]] Result<Descent> descent(const StateView& view, const StateView& older,
                                      Revision older_revision);

}  // namespace aspen::kv
