// The node's established peer links, for aspen.v1.Cluster/State and the metric
// aspen_peer_link_info.
//
// Owner: the assembly. Threads: the NodeServer's sets, any gets. Bound: one link for each member.
#pragma once

#include <mutex>
#include <vector>

#include "node/port/peer_link.h"
#include "node/port/telemetry.h"

namespace aspen {

class LinkBoard {
 public:
  explicit LinkBoard(Telemetry& telemetry) : telemetry_(telemetry) {}

  // Replaces all links. The series of a link that is gone ends.
  void set(std::vector<PeerLink> links);
  [[nodiscard]] std::vector<PeerLink> get() const;

 private:
  Telemetry& telemetry_;
  mutable std::mutex mutex_;
  std::vector<PeerLink> links_;
};

}  // namespace aspen
