// Decides how much log a replica retains for members that lag.
//
// A member that gets a snapshot then needs every entry written since, or it needs another snapshot
// and never catches up. So the leader retains those entries from the request for the snapshot until
// the member has replayed them, within limits that grow with the state and protect the disk.
//
// Owner: the RaftActor. Bound: one entry per member heard within snapshot_resume_timeout.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "node/base/ids.h"
#include "node/base/time.h"
#include "node/port/log_store.h"
#include "node/raft/status.h"

namespace aspen::replica {

class LogRetention {
 public:
  struct Options {
    std::uint64_t keep_bytes = 0;  // for any member that lags
    std::uint64_t bytes_max = 0;   // what the log store can hold open
  };
  struct Sizes {
    std::uint64_t state_bytes = 0;
    std::uint64_t headroom_bytes = 0;           // until the log's disk counts as full
    std::uint64_t disk_bytes_max = UINT64_MAX;  // of the log; it outranks every member's needs
  };
  struct Purge {
    Index through;
    bool overtakes = false;  // drops entries that a tracked member needs; set once per snapshot
  };

  explicit LogRetention(const Options& options) noexcept : options_(options) {}

  // Starts to track a member. Returns the lowest index that its snapshot may have: the entries
  // after an older one may already be released for purging.
  [[nodiscard]] Index snapshot_requested(NodeId member, Index applied, Instant now);
  // A member stays tracked for snapshot_resume_timeout after its last contact, so that its
  // transfer survives its restart, and the re-election of this leader.
  void update(const std::vector<raft::PeerMetrics>& peers, Instant now);
  // The member goes on with a transfer, which a former leader's metrics do not show.
  void heard(NodeId member, Instant now);
  // How far the log may be purged. Stops tracking members that have caught up.
  [[nodiscard]] Purge purge(const LogStore& log, const Sizes& sizes);

 private:
  struct Tracked {
    Index needs_after;
    Instant heard;
    bool caught_up = false;
    bool overtaken = false;
  };

  const Options options_;
  std::map<NodeId, Tracked> tracked_;
};

}  // namespace aspen::replica
