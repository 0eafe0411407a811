// What members say to each other to find out whether their data is the same: the leader asks for
// the digest of a part of the keys, and each member answers with its own. A member whose state is
// damaged asks for a snapshot. Payload of a cast `cast_digest`; pure.
//
// Possible errors of the decoder: invalid_argument (malformed or out of limits), unsupported (a
// newer format).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/kv/messages.h"

namespace aspen::wire {

// Where a member's state comes from: one of these, or the number of an unverified copy.
using Provenance = std::uint64_t;
inline constexpr Provenance independent_state = 0;
inline constexpr Provenance unknown_provenance = UINT64_MAX;

struct DigestQuestion {
  std::uint64_t number = 0;  // the leader's; the answer has the same
  kv::DigestRequest part;
  friend bool operator==(const DigestQuestion&, const DigestQuestion&) = default;
};
struct DigestAnswer {
  std::uint64_t number = 0;
  std::uint64_t spent_us = 0;
  std::optional<kv::Digest> digest;  // none: this member cannot say
  Provenance provenance = unknown_provenance;
  // Without a digest: the member's revision with all committed entries applied. If that is below
  // the part's, some member has diverged. 0: unknown.
  kv::Revision reached = 0;
  friend bool operator==(const DigestAnswer&, const DigestAnswer&) = default;
};
// From the leader: a majority of the independent states has other data than the receiver.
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
// From the leader: how far the comparison is, so that the next leader resumes it.
struct ScrubProgress {
  using States = std::map<NodeId, Provenance>;
  Term term{};
  std::string from{};            // where the next part begins; empty: a pass begins
  kv::Revision revision = 0;     // that is compared; 0: not chosen yet
  std::set<NodeId> suspected{};  // differed at the first look at that part
  States confirmed{};            // in every part before `from`
  States verified{};             // in every part of the last complete pass
  std::uint32_t pass_s = 0;      // since this pass began, which is when the last one completed
  friend bool operator==(const ScrubProgress&, const ScrubProgress&) = default;
};
using DigestMessage = std::variant<DigestQuestion, DigestAnswer, StateOutvoted, SnapshotWanted,
                                   SnapshotPromised, ScrubProgress>;

[[nodiscard]] Bytes encode(const DigestMessage& message);
[[nodiscard]] Result<DigestMessage> decode_digest(const Bytes& bytes);

}  // namespace aspen::wire
