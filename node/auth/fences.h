// The fenced key prefixes of a cluster, and the compaction floors that fences have left.
// They apply to every caller, with or without authentication.
//
// A watch of more than a prefix still sees its changes, so that backups of all keys go on.
//
// Thread: a value. Bound: fences_max fences and floors together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/auth/types.h"
#include "node/base/error.h"

namespace aspen::auth {

struct Footprint;
struct KeyRange;

inline constexpr std::size_t fences_max = 10'000;

[[nodiscard]] const char* name_of(Fence::State state) noexcept;

// Tokens with these high bits hide their copy until it is complete. The mark is part of the token
// because stored fences have it there, and members of 0.5.0 look for it there.
inline constexpr std::uint64_t hiding_token_bits = 0xffff'ff00'0000'0000;
[[nodiscard]] constexpr bool is_hidden(const Fence& fence) noexcept {
  return fence.state == Fence::State::restoring && fence.frozen_at == 0 &&
         fence.token >= hiding_token_bits;
}

// A token whose top 16 bits are these belongs to a migration, whose copy clients may read. Only
// such a fence may have the empty prefix, which is every key and has no floor.
inline constexpr std::uint64_t import_token_bits = 0xe7cd'0000'0000'0000;
// The Kubernetes operator's, for spec.bootstrap.etcd.
inline constexpr std::uint64_t operator_import_token = import_token_bits | 1;
[[nodiscard]] constexpr bool is_import_token(std::uint64_t token) noexcept {
  return token >> 48 == import_token_bits >> 48;
}
[[nodiscard]] constexpr bool is_import(const Fence& fence) noexcept {
  return fence.state == Fence::State::restoring && is_import_token(fence.token);
}

// What the fence answers to a client's write.
[[nodiscard]] Error refusal_by(const Fence& fence);

// Below `revision`, the history of the prefix counts as compacted: its clients come from another
// history, and must list again.
struct PrefixFloor {
  std::string prefix;
  std::int64_t revision = 0;
  friend bool operator==(const PrefixFloor&, const PrefixFloor&) = default;
};

struct Fences {
  std::vector<Fence> fences{};  // ascending; no prefix begins with another
  std::vector<PrefixFloor> floors{};

  [[nodiscard]] bool empty() const noexcept { return fences.empty() && floors.empty(); }
  // The first fence that shares a key with the range; null if there is none.
  [[nodiscard]] const Fence* overlapping(KeyRange range) const;
  // Of a range that lies within one prefix; 0 if there is none.
  [[nodiscard]] std::int64_t floor_of(KeyRange range) const;

  // An administrator may delete a moved prefix as a whole.
  // Possible errors: those of refusal_by(), prefix_compacted.
  [[nodiscard]] Result<void> permit(const Footprint& footprint, bool admin = false) const;
  // No read touches a hidden copy without its token. Commands are not checked where they are
  // applied, because members of 0.5.0 would decide otherwise. Possible errors: prefix_incomplete.
  [[nodiscard]] Result<void> permit_reads(const Footprint& footprint,
                                          std::uint64_t token = 0) const;
  // A watch of more than a fenced prefix passes. Possible errors: prefix_moved, prefix_incomplete.
  [[nodiscard]] Result<void> permit_watch(KeyRange range) const;
  // Whether the fence is that of a restore with this token, and the footprint writes only its keys.
  // Possible errors: fence_lost.
  [[nodiscard]] Result<void> permit_holder(const Fence& held, const Footprint& footprint) const;

  // Moves a prefix to `wanted.state` at this revision. Repeating it changes nothing. Possible
  // errors, and then nothing has changed: fence_overlaps, fence_lost, too_many_fences,
  // those of refusal_by().
  //
  //   restoring  from any state, and takes the fence over
  //   restoring  with `frozen_at`: from restoring with its token; it records a complete copy
  //   read_only  from none or read_only, and takes the fence over
  //   moved      from read_only, with its token, if the writes have stayed stopped since the copy
  //   none       from restoring or read_only with its token; from any state with the token 0
  //
  // The beginning and end of `restoring`, and the end of `moved`, raise the prefix's floor.
  [[nodiscard]] Result<void> set(const Fence& wanted, std::int64_t revision);

  friend bool operator==(const Fences&, const Fences&) = default;
};

// Null: there are none.
using FencesPtr = std::shared_ptr<const Fences>;

[[nodiscard]] std::int64_t prefix_floor(const FencesPtr& fences, KeyRange range);

}  // namespace aspen::auth
