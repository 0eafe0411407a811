#include "node/kv/floor.h"

#include "node/base/assert.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"

namespace aspen::kv {

void raise_floor(State& state, Revision to) {
  ASPEN_ASSERT(state.compact_revision < to && to <= state.revision);
  // Deletion may stand among the rows of the old floor, which it has left where they are: they go
  // with the new one, so it begins with them again.
  if (state.clean_next_revision == state.compact_revision) state.clean_next_sub = 0;
  state.compact_revision = to;
  ASPEN_ASSERT(state.cleaned_revision < state.compact_revision);
}

Result<Revision> raise_revision(StateStore& store, Revision by) {
  ASPEN_ASSERT(by > 0);
  Result<State> state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  if (by > raised_revision_max || state->revision > raised_revision_max - by) {
    return fail(Code::invalid_argument, "the revision would be too large");
  }
  state->revision += by;
  raise_floor(*state, state->revision);
  state->alarms.clear();  // of members that the new cluster does not have
  StateBatch batch;
  batch.put(layout::state_row, layout::encode(*state));
  if (const auto written = store.write(batch); !written) return tl::unexpected(written.error());
  return state->revision;
}

Result<void> clear_alarms(StateStore& store) {
  Result<State> state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  state->alarms.clear();
  StateBatch batch;
  batch.put(layout::state_row, layout::encode(*state));
  return store.write(batch);
}

}  // namespace aspen::kv
