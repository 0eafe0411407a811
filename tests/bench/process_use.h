// What the processes of a cluster have used since their start, so that a benchmark can say what a
// request costs.
#pragma once

#include <map>
#include <string>

#include "tests/support/cluster.h"

namespace aspen::bench {

struct ThreadUse {
  std::string name;
  double cpu_seconds = 0;
};

struct Use {
  double cpu_seconds = 0;
  double switches = 0;  // of threads, wanted or not
  double syncs = 0;     // of logs to the disk
  // By /proc/PID/io. Linux counts a whole folio when it becomes dirty, so small synced writes to a
  // file with large folios count many times over.
  double written_bytes = 0;
  double device_bytes = 0;  // written by any process to the block device that holds the data
  std::map<std::string, ThreadUse> threads;  // by thread id

  [[nodiscard]] ThreadUse busiest_thread() const;
};

[[nodiscard]] Use operator-(Use later, const Use& earlier);

// The sum over all nodes. `syncs_metric` names the metric that counts the fsyncs of a node's log;
// if it is empty, the nodes get no request.
[[nodiscard]] Use use_of(const support::Cluster& cluster, const std::string& syncs_metric);
// The resident memory of the largest node.
[[nodiscard]] double resident_bytes_max(const support::Cluster& cluster);
// The highest resident memory of any node since the previous call, or since its start.
[[nodiscard]] double take_peak_resident_bytes(const support::Cluster& cluster);

}  // namespace aspen::bench
