// etcd's clients resume a watch by its revision alone. One that comes from a replaced primary has
// seen writes that this cluster lacks, and must list again.
#include <algorithm>
#include <cstdlib>
#include <string>
#include "node/base/assert.h"
#include "node/history/revision_bump.h"
#include "node/kv/floor.h"
#include "node/kv/layout.h"
#include "node/replica/watches/watch_parts.h"
#include "node/replica/watches/watches.h"

namespace aspen::replica {
namespace {

// Under half a second of the clock revision. A member that lags further makes its clients list
// again.
constexpr kv::Revision future_revisions_max = 100'000;

}  // namespace

// The compaction at a bump catches lower revisions. Higher ones exist if the replaced primary has
// jumped since, for a prefix move or restore.
bool Watches::is_foreign(Revision start, Revision newest) const {
  if (compacted_ < history::constant_bump || start <= compacted_ + 1) return false;
  if (start >= newest)
    return start - newest > future_revisions_max && start < kv::raised_revision_max;
  ASPEN_ASSERT(start > kv::revision_initial);
  const auto is_adjacent = [start](const auth::PrefixFloor& jump) {
    return std::abs(jump.revision - start) <= 1;
  };
  if (fences_ != nullptr && std::ranges::any_of(fences_->floors, is_adjacent)) return false;
  const std::string lower = kv::layout::change_row({start - 1, 0});
  const std::string upper = kv::layout::change_row({start + 2, 0});
  ASPEN_ASSERT(lower < upper);
  const auto changes = state_.iterator(lower, upper);
  changes->seek(lower);
  return !changes->valid() && changes->status().has_value();
}

// For watches that waited for a future revision when the cluster bumped or jumped.
void Watches::cancel_skipped(const kv::History& history, Revision newest) {
  const auto events = kv::events_of(history);
  const Revision end =
      events && !events->empty() ? std::min(events->front().meta.mod, compacted_) : compacted_;
  awaited_ = INT64_MAX;
  for (const auto& [id, stream] : streams_) {
    for (auto at = stream->watches.begin(); at != stream->watches.end();) {
      Watch& watch = *(at++)->second;
      if (watch.next > newest + 1) awaited_ = std::min(awaited_, watch.next);
      if (watch.next > revision_ + 1 && (watch.next < end || is_foreign(watch.next, newest)))
        cancel_compacted(watch, compacted_);
    }
  }
}

}  // namespace aspen::replica
