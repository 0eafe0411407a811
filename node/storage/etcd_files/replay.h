// Applies the WAL entries that etcd's backend lacks to a copy of that backend, with the outcome
// that they have in etcd (server/etcdserver/apply).
//
// Thread: any; it blocks.
#pragma once

#include <cstdint>

#include "node/base/error.h"
#include "node/port/entropy.h"
#include "node/port/state_store.h"
#include "node/storage/etcd_files/stopped_member.h"

namespace aspen::etcd_files {

// Leaves the state's applied index wherever the commands took it. Precondition: continues(wal,
// database). Possible errors: failed_precondition (see data_directory::convert()), corrupt,
// no_space, io_error.
[[nodiscard]] Result<void> replay(const EtcdBackup& database, const WalReader& wal,
                                  StateStore& state, Entropy& entropy);

struct Replayed {
  std::uint64_t requests = 0;  // that were applied
  const char* gap = nullptr;   // why acknowledged writes may still be missing; null: none are
};
// The same for a restore, which takes what it can get: it ignores a WAL that is missing, damaged or
// another member's, and stops at a request whose outcome is uncertain. Possible errors: those of
// `state`.
[[nodiscard]] Result<Replayed> replay_available(const EtcdBackup& database,
                                                const Result<WalReader>& wal, StateStore& state,
                                                Entropy& entropy);

}  // namespace aspen::etcd_files
