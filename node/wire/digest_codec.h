// What members say to each other to find out whether their data is the same: the leader asks for
// the digest of a part of the keys, and each member answers with its own. A member whose state is
// damaged asks for a snapshot. Payload of a cast `cast_digest`; pure.
//
// Possible errors of the decoder: invalid_argument (malformed or out of limits), unsupported (a
// newer format).
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/request.h"

namespace aspen::wire {

struct DigestQuestion {
  std::uint64_t number = 0;  // the leader's; the answer has the same
  kv::DigestRequest part;
  friend bool operator==(const DigestQuestion&, const DigestQuestion&) = default;
};
struct DigestAnswer {
  std::uint64_t number = 0;
  std::uint64_t spent_us = 0;
  std::optional<kv::Digest> digest;  // none: this member cannot say
  friend bool operator==(const DigestAnswer&, const DigestAnswer&) = default;
};
// Release 0.2.0 drops the three that follow as malformed.
// From the leader: a majority of the members has other data than the receiver.
struct StateOutvoted {
  friend bool operator==(const StateOutvoted&, const StateOutvoted&) = default;
};
struct SnapshotWanted {
  Index at_least;
  friend bool operator==(const SnapshotWanted&, const SnapshotWanted&) = default;
};
// The answer of a member that can send one; the others stay silent.
struct SnapshotPromised {
  friend bool operator==(const SnapshotPromised&, const SnapshotPromised&) = default;
};
using DigestMessage =
    std::variant<DigestQuestion, DigestAnswer, StateOutvoted, SnapshotWanted, SnapshotPromised>;

[[nodiscard]] Bytes encode(const DigestMessage& message);
[[nodiscard]] Result<DigestMessage> decode_digest(const Bytes& bytes);

}  // namespace aspen::wire
