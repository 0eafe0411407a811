#include "node/replica/state/history_hold.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/pull.h"

namespace aspen::replica {

void HistoryHold::pulled(const kv::PullRequest& request, Instant now) {
  const bool fits = followers_.size() < followers_max || followers_.contains(request.follower);
  if (request.follower != 0 && fits) followers_[request.follower] = {request.after, now};
  ASPEN_ASSERT(followers_.size() <= followers_max);
}

// The next miss needs the deletion to pass a newer revision, so holds do not starve it.
void HistoryHold::compared(const kv::DigestRequest& request, const kv::State& state, Instant now) {
  if (request.revision >= kv::oldest_digest_revision(state)) return;
  const std::optional<Instant> previous = std::exchange(missed_at_, now);
  const bool recurs = previous && now - *previous <= miss_interval_max;
  if (!recurs || now < comparison_holds_until_ || state.role() != ClusterRole::primary) return;
  comparison_holds_until_ = now + comparison_hold;
  headroom_floor_bytes_ = comparison_budget_bytes_ = headroom_bytes_ / 2;
}

void HistoryHold::measured(std::uint64_t headroom_bytes) {
  headroom_bytes_ = headroom_bytes;
  if (headroom_bytes <= headroom_floor_bytes_) comparison_budget_bytes_ = 0;
}

void HistoryHold::applied(std::uint64_t bytes) {
  comparison_budget_bytes_ -= std::min(bytes, comparison_budget_bytes_);
}

bool HistoryHold::holds(const kv::State& state, Space space, Instant now) {
  ASPEN_ASSERT(state.cleaned_revision <= state.compact_revision);
  std::erase_if(followers_, [now](const auto& each) { return now - each.second.at > silence_max; });
  if (state.cleaned_revision == state.compact_revision) {
    pending_since_.reset();
    return false;
  }
  pending_since_ = pending_since_.value_or(now);
  if (now - *pending_since_ >= (space == Space::awaited ? awaited_hold_max : hold_max))
    return false;
  if (comparison_budget_bytes_ > 0 && now < comparison_holds_until_) return true;
  return std::ranges::any_of(followers_, [&state](const auto& each) {
    const kv::Revision after = each.second.after;
    return after >= kv::history_after(state) && after + 1 < state.compact_revision;
  });
}

}  // namespace aspen::replica
