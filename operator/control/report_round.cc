#include "operator/control/report_round.h"

#include <algorithm>
#include <chrono>
#include <mutex>

#include "node/base/assert.h"

namespace aspen::control {

namespace {
constexpr Duration report_deadline = std::chrono::seconds(2);
constexpr Duration report_age_max = std::chrono::seconds(3);
}  // namespace

struct ReportRound::Answer {
  std::mutex mutex;
  std::function<void()> resume;
  std::optional<std::vector<api::NodeReport>> reports;
  Instant arrived;
};

void ReportRound::abandon() {
  const std::shared_ptr<Answer> answer = std::exchange(answer_, nullptr);
  if (answer == nullptr) return;
  const std::lock_guard lock(answer->mutex);
  answer->resume = nullptr;
  answer->reports.emplace();
}

bool ReportRound::ask(const Ports& ports) {
  abandon();
  answer_ = std::make_shared<Answer>();
  lane_ = ports.lane;
  ports.nodes.report(
      question_.targets, report_deadline, lane_,
      [answer = answer_, &clock = ports.clock](std::vector<api::NodeReport> reports) {
        const std::lock_guard lock(answer->mutex);
        if (answer->reports) return;
        answer->reports = std::move(reports);
        answer->arrived = clock.now();
        if (answer->resume) answer->resume();
      });
  const std::lock_guard lock(answer_->mutex);
  if (!answer_->reports) answer_->resume = ports.resume;
  return answer_->reports.has_value();
}

bool ReportRound::awaits(const Ports& ports, bool ask_ahead) {
  if (answer_ != nullptr) {
    const std::lock_guard lock(answer_->mutex);
    // What a user has just asked for does not wait in another lane.
    const bool overtakes = ports.lane == ReportLane::changed && lane_ != ReportLane::changed;
    if (!answer_->reports && !overtakes) {
      missed_change_ = true;
      return true;
    }
    if (answer_->reports && ports.clock.now() - answer_->arrived <= report_age_max) return false;
  }
  abandon();
  return ask_ahead && !question_.pod_uids.empty() && !ask(ports);
}

std::optional<std::vector<api::NodeReport>> ReportRound::take(const Ports& ports,
                                                              ReportQuestion question) {
  if (answer_ == nullptr || question != question_) {
    question_ = std::move(question);
    missed_change_ = false;
    if (!ask(ports)) return std::nullopt;
  }
  const std::shared_ptr<Answer> answer = std::exchange(answer_, nullptr);
  const std::lock_guard lock(answer->mutex);
  ASPEN_ASSERT(answer->reports && answer->reports->size() == question_.pod_uids.size());
  had_silence_ = std::ranges::count(*answer->reports, api::NodeCondition::unreachable,
                                    &api::NodeReport::condition) > 0;
  return std::move(answer->reports);
}

}  // namespace aspen::control
