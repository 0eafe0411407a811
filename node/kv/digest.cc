#include <algorithm>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/kv/cursor.h"
#include "node/kv/errors.h"
#include "node/kv/pull.h"
#include "node/kv/snapshot.h"

// Members of different releases compare these sums: what is summed up, and where a part ends, may
// never change for the request that there is.
namespace aspen::kv {

// A base copy replaces a standby's history below the floor.
Revision oldest_digest_revision(const State& state) noexcept {
  const bool primary = state.role() == ClusterRole::primary;
  return std::max<Revision>(primary ? history_after(state) + 1 : state.compact_revision, 1);
}

Result<Digest> Snapshot::digest(const DigestRequest& request) const {
  if (request.revision > state_.revision) return tl::unexpected(errors::future_revision);
  if (request.revision < oldest_digest_revision(state_)) return tl::unexpected(errors::compacted);
  ASPEN_ASSERT(state_.cleaned_revision <= request.revision);
  Digest digest;
  std::uint64_t bytes = 0;
  std::string last;
  HistoryCursor cursor(*view_, {request.from, {}}, request.revision);
  for (; cursor.valid(); cursor.next()) {
    if (digest.keys >= request.keys_max || bytes >= request.bytes_max) break;
    auto key = cursor.key();
    if (!key) return tl::unexpected(key.error());
    const layout::Version& version = cursor.version();
    Writer head;
    head.u64(key->size()).u64(static_cast<std::uint64_t>(version.meta.create));
    head.u64(static_cast<std::uint64_t>(version.meta.mod));
    head.u64(static_cast<std::uint64_t>(version.meta.version));
    head.u64(static_cast<std::uint64_t>(version.meta.lease));
    digest.sum = checksum64(head.view(), digest.sum);
    digest.sum = checksum64(version.value, checksum64(*key, digest.sum));
    bytes += key->size() + version.value.size();
    last = std::move(*key);
    ++digest.keys;
  }
  if (const auto sound = cursor.status(); !sound) return tl::unexpected(sound.error());
  if (cursor.valid() && digest.keys > 0) digest.next = last + '\0';
  ASPEN_ASSERT(digest.next.empty() || digest.next > request.from);
  return digest;
}

}  // namespace aspen::kv
