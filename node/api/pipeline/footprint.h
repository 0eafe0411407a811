// What a typed request touches and needs: the columns of the table of operations that depend on the
// request's content. operations.cc defines them beside the table.
//
// Thread: pure functions.
#pragma once

#include <string_view>
#include <vector>

#include "node/api/pipeline/operations.h"
#include "node/api/pipeline/requests.h"

namespace aspen::pipeline {

// As in etcd: an empty `end` is the single key, and "\0" is every key from `key` on.
struct KeyRange {
  std::string_view key;
  std::string_view end;
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

// It points into the request. It covers both branches of a transaction, at every depth, because the
// branch is chosen only when the command is applied.
struct Footprint {
  std::vector<KeyRange> reads{};  // compares and previous values are reads
  std::vector<KeyRange> writes{};
  // Only the state machine knows which keys a lease holds. A request that lists them reads them. A
  // request that attaches a key to the lease, renews it or revokes it decides when they are
  // deleted.
  std::vector<kv::LeaseId> lease_reads{};
  std::vector<kv::LeaseId> lease_writes{};
  bool frees_space = false;  // admitted although the disk or the quota is full
};

[[nodiscard]] Footprint footprint_of(const RequestRef& request);

// The bit of the request's type.
[[nodiscard]] RequestSet type_of(const RequestRef& request) noexcept;

}  // namespace aspen::pipeline
