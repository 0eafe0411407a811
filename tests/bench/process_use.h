// What the processes of a cluster have used since their start, so that a benchmark can say what a
// request costs.
#pragma once

#include <string>

#include "tests/support/cluster.h"

namespace aspen::bench {

struct Use {
  double cpu_seconds = 0;
  double switches = 0;  // of threads, wanted or not
  double syncs = 0;     // of logs to the disk

  friend Use operator-(const Use& a, const Use& b) noexcept {
    return {a.cpu_seconds - b.cpu_seconds, a.switches - b.switches, a.syncs - b.syncs};
  }
};

// The sum over all nodes. `syncs_metric` names the metric that counts the fsyncs of a node's log.
[[nodiscard]] Use use_of(const support::Cluster& cluster, const std::string& syncs_metric);
// The resident memory of the largest node.
[[nodiscard]] double resident_bytes_max(const support::Cluster& cluster);

}  // namespace aspen::bench
