#include "node/replica/snapshots/log_retention.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/snapshots/work.h"

namespace aspen::replica {

namespace {
// Replaying a log of many times the state's size takes longer than a new snapshot does.
constexpr std::uint64_t retention_factor = 4;
}  // namespace

Index LogRetention::snapshot_requested(NodeId member, Index applied, Instant now) {
  // The lowest index of all, so that retries and members that join together share a checkpoint.
  Index at_least = applied;
  for (const auto& [id, other] : tracked_) {
    if (!other.overtaken) at_least = std::min(at_least, other.needs_after);
  }
  tracked_[member] = {at_least, now};
  return at_least;
}

void LogRetention::update(const std::vector<raft::PeerMetrics>& peers, Instant now) {
  for (const raft::PeerMetrics& peer : peers) {
    const auto found = tracked_.find(peer.peer.id);
    if (found == tracked_.end()) continue;
    Tracked& member = found->second;
    if (peer.active) member.heard = now;
    member.needs_after = std::max(member.needs_after, peer.match);
    member.caught_up = peer.state == raft::ProgressState::replicate && peer.caught_up;
  }
  std::erase_if(tracked_, [now](const auto& each) {
    return now - each.second.heard >= snapshot_resume_timeout;
  });
}

void LogRetention::heard(NodeId member, Instant now) {
  if (const auto found = tracked_.find(member); found != tracked_.end()) found->second.heard = now;
}

LogRetention::Purge LogRetention::purge(const LogStore& log, const Sizes& sizes) {
  Purge purge{log.purge_for(std::min(options_.keep_bytes, sizes.disk_bytes_max))};
  // `caught_up` counts entries, and a few large ones can exceed keep_bytes.
  std::erase_if(tracked_, [&purge](const auto& each) {
    return each.second.caught_up && each.second.needs_after >= purge.through;
  });
  if (tracked_.empty()) return purge;
  // The other half of the space is for the state, which grows while a checkpoint pins its files.
  const std::uint64_t by_disk = log.size_bytes() / 2 + sizes.headroom_bytes / 2;
  const std::uint64_t by_state = retention_factor * (options_.keep_bytes + sizes.state_bytes);
  const std::uint64_t wanted = std::max(retention_factor * options_.keep_bytes,
                                        std::min({by_state, by_disk, options_.bytes_max}));
  const std::uint64_t limit = std::min(wanted, sizes.disk_bytes_max);
  const Index forced = log.size_bytes() > limit ? log.purge_for(limit) : Index();
  for (auto& [id, member] : tracked_) {
    purge.through = std::min(purge.through, std::max(member.needs_after, forced));
    if (forced > member.needs_after && !std::exchange(member.overtaken, true)) {
      purge.overtakes = true;
    }
  }
  ASPEN_ASSERT(purge.through >= forced);
  return purge;
}

}  // namespace aspen::replica
