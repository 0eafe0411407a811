// `aspenctl top` and `aspenctl slow`: the recent traffic of all members together.
//
// Thread: one; calls block.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>

#include "node/cli/cluster/cluster_status.h"
#include "node/cli/core/report.h"

namespace aspen::cli {

struct TrafficView {
  Duration window = std::chrono::minutes(1);
  int rows_max = 10;  // of each list of keys, prefixes, watches or requests
};

struct TopArguments {
  TrafficView view;
  Duration interval = std::chrono::seconds(1);  // over which clients are sampled
  // If set, it gets a report after each interval, until it returns false or `stop` is requested.
  std::function<bool(Report)> redraw{};
  std::stop_token stop{};
  bool limits_clients = false;  // to the rows of `view`, which a redrawn report always does
};
[[nodiscard]] client::Outcome<Report> top(const ClusterAccess& access,
                                          const TopArguments& arguments);

// A table names only the longest stages of each.
[[nodiscard]] client::Outcome<Report> slow_requests(const ClusterAccess& access,
                                                    const TrafficView& view, Format format);

}  // namespace aspen::cli
