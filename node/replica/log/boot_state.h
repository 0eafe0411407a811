// What the core starts from: what the log recovered, and how far the state is.
#pragma once

#include <cstdint>
#include <vector>

#include "node/base/error.h"
#include "node/kv/types.h"
#include "node/port/log_store.h"
#include "node/port/state_store.h"
#include "node/raft/core.h"

namespace aspen::replica {

struct Booted {
  raft::BootState core;
  kv::Revision revision = 0;  // of the state
  std::vector<kv::Alarm> alarms;
};

// `begun` says who the node is, with its tuning and seed. A state that is damaged or ends before
// the log begins is marked as damaged, and the core starts at the purge point. Possible errors:
// corrupt (the log has lost its end: the member has to be replaced), invalid_argument (the tuning),
// io_error, unsupported.
[[nodiscard]] Result<Booted> boot_state(raft::BootState begun, const LogRecovered& recovered,
                                        StateStore& state);

}  // namespace aspen::replica
