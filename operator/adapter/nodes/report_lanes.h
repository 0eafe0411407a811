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
    std::deque<std::shared_ptr<Round>> waiting;
  };
  // Runs it in a place of its lane, and its successors for as long as they end at once.
  void run(std::shared_ptr<Round> round);
  // If the round has ended with this part, returns the next one of its lane; otherwise null.
  std::shared_ptr<Round> close_part(Round& round);

  Connections& connections_;
  const std::size_t width_;
  std::mutex mutex_;
  std::map<ReportLane, Lane> lanes_;
  client::MemberProber prober_;  // last: its thread uses the rest
};

}  // namespace aspen::adapter::nodes
