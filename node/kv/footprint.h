// The keys and leases that each request of the store touches. A type without an overload in
// footprint.cc does not compile, so no request escapes the permission check.
//
// Thread: pure functions.
#pragma once

#include "node/auth/rights.h"
#include "node/kv/request.h"

namespace aspen::kv {

// The result points into the request. Depth: limits::txn_depth_max, once it is validated.
[[nodiscard]] auth::Footprint footprint_of(const Request& request);
[[nodiscard]] auth::Footprint footprint_of(const RangeRequest& request);
[[nodiscard]] auth::Footprint footprint_of(const TxnRequest& request);

}  // namespace aspen::kv
