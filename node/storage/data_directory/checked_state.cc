#include "node/storage/data_directory/checked_state.h"

#include <utility>

#include "node/kv/audit.h"
#include "node/kv/read_state.h"
#include "node/storage/data_directory/founding.h"

namespace aspen::data_directory {

Result<void> check_state(const StateView& view, LogId applied) {
  if (Result<void> sound = kv::audit(view); !sound) return sound;
  const Result<kv::State> state = kv::read_state(view);
  if (!state) return tl::unexpected<Error>(state.error());
  if (state->applied != applied) {
    return fail(Code::corrupt, "the snapshot's state does not match its manifest");
  }
  if (state->role() == ClusterRole::copying) {
    return fail(Code::corrupt, "the snapshot is of a standby whose base copy was incomplete");
  }
  return {};
}

Result<CheckedState> CheckedState::open(const std::string& checkpoint, const std::string& work,
                                        const snapshot::Manifest& manifest) {
  auto store = open_state(work);
  if (!store) return tl::unexpected<Error>(store.error());
  auto view = (*store)->view_checkpoint(checkpoint);
  if (!view) return tl::unexpected<Error>(view.error());
  if (Result<void> sound = check_state(**view, manifest.id); !sound) {
    return tl::unexpected<Error>(sound.error());
  }
  auto lineage = kv::read_lineage(**view);
  if (!lineage) return tl::unexpected<Error>(lineage.error());
  CheckedState state;
  state.store_ = std::move(*store);
  state.view_ = std::move(*view);
  state.revision_ = manifest.revision;
  state.lineage_ = std::move(*lineage);
  return state;
}

Result<Descent> CheckedState::descent_from(const CheckedState& older) const {
  return kv::descent(*view_, *older.view_, older.revision_);
}

}  // namespace aspen::data_directory
