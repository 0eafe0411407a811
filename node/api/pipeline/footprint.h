// What a typed request touches and needs: the columns of the table of operations that depend on the
// request's content. operations.cc defines them beside the table, and node/kv/footprint.cc
// those of the store's own requests.
//
// Thread: pure functions.
#pragma once

#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/requests.h"
#include "node/auth/rights.h"

namespace aspen::pipeline {

using auth::Footprint;
using auth::KeyRange;

[[nodiscard]] Footprint footprint_of(const RequestRef& request);

// The bit of the request's type.
[[nodiscard]] RequestSet type_of(const RequestRef& request) noexcept;

}  // namespace aspen::pipeline
