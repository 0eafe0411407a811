// The basic values of the key-value store: revisions, pairs, alarms, digests and leases.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/base/ids.h"
#include "node/base/replication.h"

namespace aspen::kv {

// etcd's revisions are signed. An empty store has revision 1, a store without compaction the floor
// -1; the first change gets revision 2.
using Revision = std::int64_t;
inline constexpr Revision revision_initial = 1;
inline constexpr Revision compact_revision_initial = -1;

using LeaseId = std::int64_t;  // 0: no lease

struct KeyValue {
  std::string key;
  Revision create_revision = 0;
  Revision mod_revision = 0;
  std::int64_t version = 0;
  std::string value;
  LeaseId lease = 0;
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// What is wrong with a member, or with the room of all. The numbers are etcd's.
enum class AlarmKind : std::uint8_t { no_space = 1, corrupt = 2 };
struct Alarm {
  NodeId member;  // any number, as in etcd
  AlarmKind kind = AlarmKind::no_space;
  // The leader raised it, and ends it when its cause has gone; others end by a client's word alone.
  bool found = false;
  friend bool operator==(const Alarm&, const Alarm&) noexcept = default;
};
[[nodiscard]] constexpr bool is_known(AlarmKind kind) noexcept {
  return kind == AlarmKind::no_space || kind == AlarmKind::corrupt;
}
// What a cluster that has a Replication record keeps beside it, and changes often.
struct StandbyState {
  ClusterRole role = ClusterRole::primary;
  std::uint64_t sequence = 0;    // of the follower's last command
  Revision source_revision = 0;  // the highest that the source is known to have
  std::int64_t synced_ms = 0;    // it has all that the primary had at this Unix time
  friend bool operator==(const StandbyState&, const StandbyState&) noexcept = default;
};

// A part of the keys as they were at a revision: from the first on, until one of the bounds is
// reached. What counts are keys and values, so that equal data gives equal parts.
struct DigestRequest {
  std::string from;  // the first key; empty: of all
  Revision revision = 0;
  std::uint64_t keys_max = 0;
  std::uint64_t bytes_max = 0;
  friend bool operator==(const DigestRequest&, const DigestRequest&) = default;
};
struct Digest {
  std::uint64_t sum = 0;
  std::uint64_t keys = 0;
  std::string next;  // where the next part begins; empty: this was the last
  friend bool operator==(const Digest&, const Digest&) = default;
};

// A lease that was renewed for `ttl_s`; 0: there is none.
struct LeaseRenewal {
  LeaseId id = 0;
  std::int64_t ttl_s = 0;
  friend bool operator==(const LeaseRenewal&, const LeaseRenewal&) = default;
};
struct LeaseView {
  LeaseId id = 0;
  std::int64_t left_s = -1;       // -1: there is no such lease
  std::int64_t granted_s = 0;     // when it was granted or last renewed
  std::vector<std::string> keys;  // attached to it, ascending; only if asked for
  friend bool operator==(const LeaseView&, const LeaseView&) = default;
};
struct LeaseList {
  std::vector<LeaseId> ids;
  friend bool operator==(const LeaseList&, const LeaseList&) = default;
};

}  // namespace aspen::kv
