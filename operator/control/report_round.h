// Asks a cluster's members for their reports without holding a worker: the reconcile is suspended,
// and its key is queued again when the last member has answered or timed out.
//
// Owner: the cluster's record. Thread: one at a time; the answer arrives on any.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/port/clock.h"
#include "operator/port/node_control.h"

namespace aspen::control {

struct ReportQuestion {
  NodeTargets targets;
  // Safety: a report is never taken for that of a pod that has replaced the one that was asked.
  std::vector<std::string> pod_uids;
  friend bool operator==(const ReportQuestion&, const ReportQuestion&) = default;
};

class ReportRound {
 public:
  struct Ports {
    NodeControl& nodes;
    const Clock& clock;
    ReportLane lane;
    std::function<void()> resume;  // not called once the round is destroyed
  };
  ReportRound() = default;
  ~ReportRound() { abandon(); }
  ReportRound(const ReportRound&) = delete;
  ReportRound& operator=(const ReportRound&) = delete;

  // Whether the reconcile has to wait for reports. Drops those that are too old to act on. With
  // `ask_ahead`, it repeats the last question if it has no reports.
  [[nodiscard]] bool awaits(const Ports& ports, bool ask_ahead);
  // The reports, once. Nothing: the members are being asked.
  [[nodiscard]] std::optional<std::vector<api::NodeReport>> take(const Ports& ports,
                                                                 ReportQuestion question);
  // Whether the key was queued while the members were asked, so that the reports may be older than
  // its cause. True once.
  [[nodiscard]] bool missed_change() { return std::exchange(missed_change_, false); }

  // Whether a member did not answer the last time.
  [[nodiscard]] bool had_silence() const noexcept { return had_silence_; }

 private:
  struct Answer;
  // Whether the reports are there at once.
  bool ask(const Ports& ports);
  void abandon();

  ReportQuestion question_;
  std::shared_ptr<Answer> answer_;
  ReportLane lane_ = ReportLane::healthy;
  bool missed_change_ = false;
  bool had_silence_ = false;
};

}  // namespace aspen::control
