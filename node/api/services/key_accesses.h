// The keys of a request, as the statistics count them. Pure.
#pragma once

#include <vector>

#include "node/kv/messages.h"
#include "node/observability/request_observer.h"

namespace aspen::services {

using KeyAccesses = std::vector<observability::KeyAccess>;

[[nodiscard]] KeyAccesses accesses_of(const kv::RangeRequest& request);
[[nodiscard]] KeyAccesses accesses_of(const kv::PutRequest& request);
[[nodiscard]] KeyAccesses accesses_of(const kv::DeleteRangeRequest& request);
// Those of its success branch; if that has none, of the other branch, or else of its comparisons.
[[nodiscard]] KeyAccesses accesses_of(const kv::TxnRequest& request);
[[nodiscard]] inline KeyAccesses accesses_of(const kv::CompactRequest&) {
  return {};
}

}  // namespace aspen::services
