// A store inside the program: all keys in memory, and a journal in one directory. A write is
// answered after it is synced to disk; concurrent writes share one sync. It is not replicated, and
// one process at a time can open it. Leases, and their keys, end with that process.
//
// Owner: its actor, which has a thread of its own.
#pragma once

#include <cstddef>
#include <string>

#include "node/actors/runtime/system.h"
#include "node/actors/store/store.h"
#include "node/base/error.h"

namespace aspen::storage {

struct EmbeddedStoreOptions {
  std::string directory;  // created if it is missing
  // Of keys and values. Beyond it, and on a full disk, puts fail with no_space.
  std::size_t quota_bytes = std::size_t{2} << 30U;
};

// Blocks while it reads the journal. Possible errors: invalid_argument (no directory), unavailable
// (another process has it open), corrupt (detail: the offset), unsupported (a newer format),
// no_space, io_error, those of System::spawn.
[[nodiscard]] Result<store::StoreRef> open_store(actor::System& system,
                                                 const EmbeddedStoreOptions& options);

}  // namespace aspen::storage
