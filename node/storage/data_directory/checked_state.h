// The state in a snapshot, checked by content: every row was read. Restoring and saving a snapshot
// share this check.
//
// Owner: the caller. Thread: one at a time; calls block on the disk.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/lineage.h"
#include "node/port/state_store.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::data_directory {

// Reads every row, and compares the last applied entry with `applied`. Possible errors: corrupt,
// unsupported (a newer format), io_error.
[[nodiscard]] Result<void> check_state(const StateView& view, LogId applied);

using kv::Descent;

class CheckedState {
 public:
  // The manifest's files are in `checkpoint`. `work` is an existing folder that this call may write
  // to. Both outlive the result. Possible errors: as check_state(), no_space.
  [[nodiscard]] static Result<CheckedState> open(const std::string& checkpoint,
                                                 const std::string& work,
                                                 const snapshot::Manifest& manifest);

  [[nodiscard]] const StateView& view() const noexcept { return *view_; }
  // See node/kv/lineage.h for both.
  [[nodiscard]] const std::vector<ClusterId>& lineage() const noexcept { return lineage_; }
  [[nodiscard]] Result<Descent> descent_from(const CheckedState& older) const;

 private:
  CheckedState() = default;

  std::unique_ptr<StateStore> store_;  // empty; it supplies the view's settings and cache
  std::unique_ptr<StateView> view_;
  kv::Revision revision_ = 0;
  std::vector<ClusterId> lineage_;
};

}  // namespace aspen::data_directory
