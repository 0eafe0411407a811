#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/kv/erased_ranges.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/snapshot.h"

// Checksums of the state, the same on every member. Versions are taken in the order of the version
// table. A version is left out if a compaction at the floor removes it: whether that has happened
// physically is no difference between members.
namespace aspen::kv {
namespace {

constexpr std::size_t hash_step_bytes = std::size_t{1024} * 1024;

std::uint32_t folded(std::uint64_t sum) {
  return static_cast<std::uint32_t>(sum ^ (sum >> 32U));
}

class VersionSum {
 public:
  VersionSum(Revision revision, Revision compact_revision, ErasedRanges erased, HashProgress& at)
      : revision_(revision),
        compact_revision_(compact_revision),
        erased_(std::move(erased)),
        at_(at) {}

  // Rows come in table order: by key, newest first.
  Result<void> add(std::string_view row, std::string_view text) {
    const auto prefix = layout::prefix_of_version_row(row);
    const auto mod = layout::mod_of_version_row(row);
    if (!mod) return tl::unexpected(mod.error());
    ASPEN_ASSERT(prefix.has_value());  // the revision behind it was read
    const auto version = layout::decode_version(*mod, text);
    if (!version) return tl::unexpected(version.error());
    if (*prefix != at_.prefix) {
      at_.prefix = *prefix;
      at_.kept_at_floor = false;
      at_.revision = std::numeric_limits<Revision>::max();
    }
    ASPEN_ASSERT(*mod < at_.revision);
    // A large delete counts as if it had left its tombstones.
    const Revision erased = version->tombstone ? 0 : erased_.erased_at(row, *mod);
    if (erased != 0 && erased < at_.revision) {
      std::string tombstone = at_.prefix;
      layout::append_inverted(tombstone, erased);
      add_one(tombstone, layout::encode_tombstone(), erased, true);
    }
    at_.revision = *mod;
    add_one(row, text, *mod, version->tombstone);
    return {};
  }

 private:
  void add_one(std::string_view row, std::string_view text, Revision mod, bool tombstone) {
    if (mod > revision_) return;
    if (mod <= compact_revision_) {
      const bool newest = !std::exchange(at_.kept_at_floor, true);
      if (!newest || tombstone) return;
    }
    at_.sum = checksum64(text, checksum64(row, at_.sum));
  }

  Revision revision_;
  Revision compact_revision_;
  ErasedRanges erased_;
  HashProgress& at_;
};

}  // namespace

Result<HashKvResponse> Snapshot::hash_kv(Revision revision, HashScope scope,
                                         HashProgress* progress) const {
  ASPEN_ASSERT(state_.compact_revision <= state_.revision);
  if (revision > state_.revision) return tl::unexpected(errors::future_revision);
  const Revision through = revision > 0 ? revision : state_.revision;
  if (through < state_.compact_revision) return tl::unexpected(errors::compacted);
  auto erased = ErasedRanges::read(*view_);
  if (!erased) return tl::unexpected(erased.error());
  // A compaction at `through` keeps exactly the keys that exist there.
  const Revision floor = scope == HashScope::keys ? through : state_.compact_revision;
  HashProgress whole;
  HashProgress& at = progress != nullptr ? *progress : whole;
  VersionSum sum(through, floor, std::move(*erased), at);
  const auto rows = view_->iterator("v", "w");
  rows->seek(at.under_way() ? std::exchange(at.next_row, {}) : "v");
  for (std::size_t bytes = 0; rows->valid(); rows->next()) {
    if (progress != nullptr && bytes >= hash_step_bytes) {
      at.next_row = rows->key();
      break;
    }
    bytes += rows->key().size() + rows->value().size();
    const auto added = sum.add(rows->key(), rows->value());
    if (!added) return tl::unexpected(added.error());
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  ASPEN_ASSERT(through <= state_.revision);
  // JSON omits a hash of 0, which scripts that compare members do not expect of an empty store.
  const std::uint32_t hash = std::max(folded(at.sum), scope == HashScope::keys ? 1U : 0U);
  return HashKvResponse{state_.revision, hash, state_.compact_revision, through};
}

Result<HashResponse> Snapshot::hash(HashProgress* progress) const {
  const auto kv = hash_kv(0, HashScope::history, progress);
  if (!kv) return tl::unexpected(kv.error());
  ASPEN_ASSERT(kv->hash_revision == state_.revision);
  Writer text;
  text.u32(kv->hash).u64(static_cast<std::uint64_t>(state_.revision));
  text.u64(static_cast<std::uint64_t>(state_.compact_revision));
  return HashResponse{state_.revision, folded(checksum64(text.view()))};
}

}  // namespace aspen::kv
