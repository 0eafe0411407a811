// What travels from a source to a standby: as the answer to a pull, as the state file of a backup
// location, and in the standby's log. The encoding is part of those formats. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/base/limits.h"
#include "node/base/replication.h"
#include "node/kv/messages.h"

namespace aspen::kv {

// Of a ReplayRequest; it fits the default request limit.
inline constexpr std::size_t replay_part_bytes_max = std::size_t{1024} * 1024;
// A batch holds at least one whole revision, whose changes take under limits::change_bytes_max.
inline constexpr std::uint32_t replay_parts_max = 64;

struct ReplicatedLease {
  LeaseId id = 0;
  std::int64_t ttl_s = 0;  // 0: it ended before it was read
  std::string roles{};     // whose limits it counts against, as encode_role_ids() writes them
  friend bool operator==(const ReplicatedLease&, const ReplicatedLease&) = default;
};

// For field_codec.h.
inline constexpr auto replicated_lease_fields = [](auto& io, auto& m) {
  io(m.id, m.ttl_s, m.roles);
  io.require(m.id != 0 && m.ttl_s >= 0 && m.ttl_s <= limits::lease_seconds_max);
};

struct CopiedRow {
  std::string key;
  std::string value;
  friend bool operator==(const CopiedRow&, const CopiedRow&) = default;
};

// The source at one moment.
struct SourceState {
  ClusterId cluster{};
  ClusterRole role = ClusterRole::primary;
  Revision revision = 0;
  Revision compact_revision = 0;
  Timelines timelines{};
  std::uint64_t nonce = 0;  // as in Replication
  std::uint64_t policy_version = 0;
  Revision history_after = 0;  // it has all changes after this revision
  friend bool operator==(const SourceState&, const SourceState&) = default;
};

// What changes without a revision.
struct SyncState {
  bool present = false;
  std::vector<ReplicatedLease> leases{};  // all of them
  // An auth::Fences; empty: there are none. Unless `present`: their checksum, or empty.
  std::string fences{};
  std::vector<ClusterId> lineage{};  // with the source itself
  friend bool operator==(const SyncState&, const SyncState&) = default;
};

struct ReplicationBatch {
  // The numbers are part of the format.
  enum class Kind : std::uint8_t {
    changes,     // applies `changes`, or else `sync`
    begin_copy,  // deletes all keys, and replaces the users and the timelines
    copy_rows,   // `rows`
    end_copy,    // `state_row` and `sync`
  };
  Kind kind = Kind::changes;
  SourceState source{};
  std::int64_t synced_ms = 0;  // as in StandbyState
  // It has all changes of the revisions in (after, through].
  Revision after = 0;
  Revision through = 0;
  std::vector<KeyValue> changes{};  // version 0: a delete
  // If it has a key: `through` is a large delete, and the only change.
  EraseRequest erase{};
  std::vector<ReplicatedLease> leases{};  // of the changes
  std::string policy{};                   // an auth::Update; empty: no change
  std::string token_key{};                // with `policy`, for a standby that needs a new one
  SyncState sync{};
  std::vector<CopiedRow> rows{};
  std::string state_row{};
  friend bool operator==(const ReplicationBatch&, const ReplicationBatch&) = default;
};

// The tables of layout.h that a base copy takes as they are.
inline constexpr std::string_view copied_tables = "aekrsv";

[[nodiscard]] std::string encode(const ReplicationBatch& batch);
// Possible errors: invalid_argument, unsupported (a newer format).
[[nodiscard]] Result<ReplicationBatch> decode_batch(std::string_view text);

[[nodiscard]] std::string fences_checksum(std::string_view fences);

}  // namespace aspen::kv
