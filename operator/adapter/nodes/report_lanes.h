// Asks members for their reports, with a limited number of clusters in flight in each lane.
//
// Owner: GrpcNodeControl. Thread: any. Bound: the caller has few rounds for each cluster.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "node/client/member_prober.h"
#include "operator/adapter/nodes/connections.h"

namespace aspen::adapter::nodes {

class ReportLanes {
 public:
  struct Round {
    NodeTargets targets;
    Duration deadline;
    ReportLane lane;
    NodeControl::TakeReports done;
    std::vector<api::NodeReport> reports{};
    std::atomic<std::size_t> open = 1;  // the probes, and the loop that starts them
    bool connecting = true;             // no member has answered yet
  };

  // `connections` outlives it.
  ReportLanes(Connections& connections, std::size_t width)
      : connections_(connections), width_(width) {}
  // Drops the rounds that wait, and cancels the others.
  ~ReportLanes();
  ReportLanes(const ReportLanes&) = delete;
  ReportLanes& operator=(const ReportLanes&) = delete;

  void add(const std::shared_ptr<Round>& round);

 private:
  struct Lane {
    std::size_t running = 0;
    std::size_t connecting = 0;
    std::deque<std::shared_ptr<Round>> waiting;
  };
  // TLS handshakes share one thread. With more at once, healthy members miss their deadline, and
  // the checks that follow keep the overload going.
  static constexpr std::size_t connecting_max = 3;

  // Null if no round of the lane may start.
  std::shared_ptr<Round> admit(ReportLane name);
  void run(ReportLane lane);
  void close_part(Round& round, bool answered);

  Connections& connections_;
  const std::size_t width_;
  std::mutex mutex_;
  std::map<ReportLane, Lane> lanes_;
  client::MemberProber prober_;  // last: its thread uses the rest
};

}  // namespace aspen::adapter::nodes
