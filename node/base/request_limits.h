// How large a request may be: etcd's --max-request-bytes and --max-txn-ops. Only the member that
// takes a request applies them. The log and the state machine accept up to the ceilings, so members
// with different settings hold the same state.
#pragma once

#include <cstddef>

#include "node/base/limits.h"

namespace aspen {

struct RequestLimits {
  std::size_t request_bytes = limits::request_bytes_max;    // up to limits::request_bytes_ceiling
  std::size_t txn_operations = limits::txn_operations_max;  // up to limits::txn_operations_ceiling
};

}  // namespace aspen
