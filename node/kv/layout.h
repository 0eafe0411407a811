// The rows of the store: how keys, versions and changes are laid out in the one ordered key space
// of a StateStore. Part of the on-disk format: see format_number. Foreign bytes give `corrupt`.
//
//   m name                              state (format first), configuration, fences, replication
//   k key                               Meta of the newest version, live keys only
//   v escaped(key) be64(~mod)           one version: a tombstone, or Meta and value; newest first
//   r be64(revision) be32(sub)          one change: flags, superseded mod revision, key; or some of
//                                       the keys that a large delete took
//   s be64(revision) be32(sub)          the version that a superseded put wrote, for watches.
//                                       Optional: older releases neither write nor delete it, so
//                                       members may differ in these rows
//   e be64(revision)                    one large delete: the versions that it took lie between
//                                       two rows, and have no tombstones
//   l be64(lease)                       one lease: its time, and when it ends
//   a be64(lease) key                   a live key that is attached to the lease
//   u ...                               users and roles: auth_state.h
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/kv/snapshot.h"
#include "node/kv/types.h"

namespace aspen::kv::layout {

// Stands at the beginning of the state row, as a varint; a newer one is refused. A state is of the
// oldest that can say it: the second has leases, deletes that are under way, and alarms; the
// third has the same fields, and users or roles; the fourth has fences, and says whether it has
// users; the fifth has a role in replication, and says whether it has fences.
inline constexpr std::uint32_t format_first = 1;
inline constexpr std::uint32_t format_leases = 2;
inline constexpr std::uint32_t format_auth = 3;
inline constexpr std::uint32_t format_fences = 4;
inline constexpr std::uint32_t format_number = 5;
inline constexpr std::string_view state_row = "mstate";
inline constexpr std::string_view config_row = "mconfig";
inline constexpr std::string_view fences_row = "mfences";            // auth::Fences
inline constexpr std::string_view lineage_row = "mlineage";          // lineage.h
inline constexpr std::string_view replication_row = "mreplication";  // Replication

inline constexpr std::size_t version_suffix_bytes = 8;

// What is known of a live key without its value.
struct Meta {
  Revision create = 0;
  Revision mod = 0;
  std::int64_t version = 0;
  LeaseId lease = 0;
  friend bool operator==(const Meta&, const Meta&) noexcept = default;
};

struct Version {
  bool tombstone = false;
  Meta meta;               // of a tombstone: mod only
  std::string_view value;  // a view into the row
};

struct Change {
  bool tombstone = false;
  // A later change of the same revision wrote the key again: no `v` row belongs to this one.
  bool superseded = false;
  Revision previous = 0;  // the version that this one superseded, 0 if there was none
  std::string_view key;   // a view into the row
};

// A key that a large delete took.
struct ErasedKey {
  Revision previous = 0;  // its last version
  std::string_view key;   // a view into the row
};

inline constexpr std::uint64_t ms_per_second = 1000;

struct Lease {
  std::int64_t ttl_s = 0;
  std::uint64_t ends_ms = 0;  // by the lease clock; 0: it has, and only its last keys are left
  // No grant or renewal up to this time of the lease clock can have written it.
  [[nodiscard]] bool outlasts_ttl(std::uint64_t clock_ms) const noexcept {
    return ends_ms > clock_ms &&
           ends_ms - clock_ms > static_cast<std::uint64_t>(ttl_s) * ms_per_second;
  }
  friend bool operator==(const Lease&, const Lease&) noexcept = default;
};

struct ChangeId {
  Revision revision = 0;
  std::uint32_t sub = 0;
};

// A range of rows, [lower, upper).
struct RowRange {
  std::string lower;
  std::string upper;
};

// ---- row keys. Preconditions: revisions are positive, keys have no bound here.
[[nodiscard]] std::string key_row(std::string_view key);
[[nodiscard]] std::string version_row(std::string_view key, Revision mod);
[[nodiscard]] std::string change_row(ChangeId id);
[[nodiscard]] std::string superseded_row(ChangeId id);
// What the rows of all versions of `key` begin with, and nothing else does.
[[nodiscard]] std::string version_prefix(std::string_view key);
void append_inverted(std::string& row, Revision mod);

[[nodiscard]] std::string erased_range_row(Revision revision);
// The parts of a ReplicationBatch that wait for its last one.
[[nodiscard]] inline std::string staged_row(std::uint32_t part) {
  return "mstaged/" + std::to_string(part);
}
[[nodiscard]] std::string lease_row(LeaseId id);
[[nodiscard]] std::string attached_row(LeaseId id, std::string_view key);

// Large deletes below a revision; 0: all.
[[nodiscard]] RowRange erased_range_rows(Revision below);
// Superseded puts below a revision.
[[nodiscard]] RowRange superseded_rows(Revision below);
[[nodiscard]] RowRange lease_rows();
[[nodiscard]] RowRange attached_rows(LeaseId id);

// Rows of the keys in [lower, upper); an empty upper means no bound.
[[nodiscard]] RowRange key_rows(std::string_view lower, std::string_view upper);
[[nodiscard]] RowRange version_rows(std::string_view lower, std::string_view upper);
[[nodiscard]] RowRange change_rows(ChangeId from);

// ---- rows back to what they stand for. Possible errors: corrupt.
[[nodiscard]] inline std::string_view key_of_key_row(std::string_view row) {
  return row.substr(1);
}
// The prefix that version_prefix() made.
[[nodiscard]] Result<std::string_view> prefix_of_version_row(std::string_view row);
[[nodiscard]] Result<Revision> mod_of_version_row(std::string_view row);
[[nodiscard]] Result<std::string> key_of_version_row(std::string_view row);
[[nodiscard]] Result<ChangeId> id_of_change_row(std::string_view row);
[[nodiscard]] Result<Revision> revision_of_erased_range_row(std::string_view row);
[[nodiscard]] Result<LeaseId> id_of_lease_row(std::string_view row);
[[nodiscard]] Result<LeaseId> id_of_attached_row(std::string_view row);
// Precondition: a row of attached_rows().
[[nodiscard]] std::string_view key_of_attached_row(std::string_view row);

// ---- row values. Possible errors of the decoders: corrupt.
[[nodiscard]] std::string encode(const Meta& meta);
[[nodiscard]] Result<Meta> decode_meta(std::string_view text);
[[nodiscard]] std::string encode_version(const Meta& meta, std::string_view value);
[[nodiscard]] std::string encode_tombstone();
// `mod` comes from the row's key.
[[nodiscard]] Result<Version> decode_version(Revision mod, std::string_view text);
[[nodiscard]] std::string encode(const Change& change);
[[nodiscard]] Result<Change> decode_change(std::string_view text);
// The value of a change row with many keys is made key by key; decode_change() refuses it.
void append(Writer& row, const ErasedKey& erased);
[[nodiscard]] bool holds_erased_keys(std::string_view text) noexcept;
[[nodiscard]] Result<std::vector<ErasedKey>> decode_erased_keys(std::string_view text);
// The versions that a large delete took.
[[nodiscard]] std::string encode(const RowRange& versions);
[[nodiscard]] Result<RowRange> decode_row_range(std::string_view text);
[[nodiscard]] std::string encode(const Lease& lease);
[[nodiscard]] Result<Lease> decode_lease(std::string_view text);
// With the format before it.
[[nodiscard]] std::string encode(const State& state);
// Without it. Precondition: format_first <= format <= format_number.
[[nodiscard]] Result<State> decode_state(std::uint64_t format, std::string_view text);

}  // namespace aspen::kv::layout
