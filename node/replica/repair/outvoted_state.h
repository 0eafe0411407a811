// A state that only differs from the other members' may still be the right one. Before a snapshot
// replaces it, a checkpoint of it is kept in `outvoted` under the snapshot directory.
//
// Thread: any; calls that take a file system block on the disk. Bound: one checkpoint.
#pragma once

#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/port/file_system.h"
#include "node/port/state_store.h"

namespace aspen::replica {

// What an outvoted state is marked as damaged with.
inline constexpr std::string_view outvoted_damage =
    "its data differs from that of a majority of the members";

[[nodiscard]] std::string outvoted_directory(const std::string& snapshots);
[[nodiscard]] bool keeps_outvoted_state(FileSystem& files, const std::string& snapshots);
// Whether the state of member `self` is intact, but outvoted or under a CORRUPT alarm.
[[nodiscard]] bool is_disputed(const StateStore& state, NodeId self);
// Durable when it returns true. False: the state is an unverified copy, which never displaces a
// state that was kept earlier. `scratch` is a path for a checkpoint. Possible errors: no_space,
// io_error, corrupt.
[[nodiscard]] Result<bool> keep_outvoted_state(StateStore& state, FileSystem& files,
                                               const std::string& snapshots,
                                               const std::string& scratch);

}  // namespace aspen::replica
