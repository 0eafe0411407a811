// The keys of a request, as the statistics count them. Pure.
#pragma once

#include <vector>

#include "node/kv/messages.h"
#include "node/observability/request_observer.h"

namespace aspen::services {

using KeyAccesses = std::vector<observability::KeyAccess>;

void add_accesses(const kv::RangeRequest& request, KeyAccesses& out);
void add_accesses(const kv::PutRequest& request, KeyAccesses& out);
void add_accesses(const kv::DeleteRangeRequest& request, KeyAccesses& out);
// Those of its success branch; if that has none, of the other branch, or else of its comparisons.
void add_accesses(const kv::TxnRequest& request, KeyAccesses& out);
inline void add_accesses(const kv::CompactRequest&, KeyAccesses&) {}

}  // namespace aspen::services
