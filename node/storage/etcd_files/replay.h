// Applies the WAL entries that etcd's backend lacks to a copy of that backend, with the outcome
// that they have in etcd (server/etcdserver/apply).
//
// Thread: any; it blocks.
#pragma once

#include "node/base/error.h"
#include "node/port/entropy.h"
#include "node/port/state_store.h"
#include "node/storage/etcd_files/stopped_member.h"

namespace aspen::etcd_files {

// Leaves the state's applied index wherever the commands took it. Possible errors:
// failed_precondition (see convert()), corrupt, no_space, io_error.
[[nodiscard]] Result<void> replay(const StoppedMember& member, StateStore& state, Entropy& entropy);

}  // namespace aspen::etcd_files
