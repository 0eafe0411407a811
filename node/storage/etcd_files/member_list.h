// The members of an etcd cluster as of the last entry of a WAL. Since 3.6 etcd keeps them in the
// backend. Before, the v2 store counts (member/snap/*.snap), and the backend may list members of a
// cluster that it was restored from.
//
// Thread: any; it blocks.
#pragma once

#include <vector>

#include "node/base/error.h"
#include "node/port/file_system.h"
#include "node/storage/etcd_files/etcd_directory.h"
#include "node/storage/etcd_files/stopped_member.h"

namespace aspen::etcd_files {

// Ascending by id. Possible errors: corrupt, failed_precondition (the v2 store has keys), io_error.
[[nodiscard]] Result<std::vector<EtcdMember>> read_members(FileSystem& files,
                                                           const StoppedMember& member);

}  // namespace aspen::etcd_files
