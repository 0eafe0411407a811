// Changes and pairs as etcd's clients read them, in protobuf's encoding, without its message
// objects: each value is copied at most once, and the result is sent as it is, to any number of
// clients.
#pragma once

#include <span>
#include <vector>

#include "node/base/bytes.h"
#include "node/kv/history.h"

namespace aspen::wire {

// The field `events` of a WatchResponse. `before`: the pair that the change replaced, for those who
// asked for it; null: none.
[[nodiscard]] Bytes encode_event(const kv::Event& event, const kv::Replaced* before = nullptr);
// The field `kvs` of a RangeResponse, in pieces. Large values become pieces without a copy.
[[nodiscard]] std::vector<Bytes> encode_range_pairs(std::vector<kv::KeyValue>&& pairs);
[[nodiscard]] std::size_t range_pairs_bytes(std::span<const kv::KeyValue> pairs);

}  // namespace aspen::wire
