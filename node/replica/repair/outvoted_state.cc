#include "node/replica/repair/outvoted_state.h"

#include "node/base/assert.h"
#include "node/kv/read_state.h"
#include "node/replica/snapshots/checkpoint.h"
#include "node/replica/state/alarms.h"

namespace aspen::replica {

std::string outvoted_directory(const std::string& snapshots) {
  ASPEN_ASSERT(!snapshots.empty());
  return snapshots + "/outvoted";
}

bool keeps_outvoted_state(FileSystem& files, const std::string& snapshots) {
  const auto names = files.list(outvoted_directory(snapshots));
  return names && !names->empty();
}

bool is_disputed(const StateStore& state, NodeId self) {
  if (const auto damage = state.damage()) return damage->ends_with(outvoted_damage);
  const Result<kv::State> row = kv::read_state(state);
  return row && raised(row->alarms, self, kv::AlarmKind::corrupt);
}

Result<bool> keep_outvoted_state(StateStore& state, FileSystem& files, const std::string& snapshots,
                                 const std::string& scratch) {
  if (state.unverified_copy() != 0 && keeps_outvoted_state(files, snapshots)) return false;
  const std::string kept = outvoted_directory(snapshots);
  ASPEN_ASSERT(scratch != kept);
  Result<void> done = state.checkpoint(scratch);
  if (done) done = remove_with_files(files, kept);
  if (done) done = files.rename(scratch, kept);
  if (done) done = files.sync_directory(snapshots);
  if (!done) ASPEN_MAYBE(remove_with_files(files, scratch));
  return done.map([] { return true; });
}

}  // namespace aspen::replica
