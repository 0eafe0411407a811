#include "operator/adapter/nodes/report_lanes.h"

#include <algorithm>
#include <utility>

#include "node/base/limits.h"
#include "operator/adapter/nodes/node_report.h"

namespace aspen::adapter::nodes {

namespace {

api::NodeReport report_of(const client::Outcome<client::MemberProbe>& probe) {
  if (!probe) {
    api::NodeReport refused = unreachable(probe.error().message);
    refused.denied = probe.error().code == Code::permission_denied;
    return refused;
  }
  api::NodeReport found = node_report_of(probe->state, probe->metrics);
  if (!found.leads || !probe->auth) return found;
  found.auth_enforced = probe->auth->enabled();
  found.auth_version =
      auth::Settings{probe->auth->authrevision(), probe->auth->enabled()}.version();
  return found;
}

}  // namespace

ReportLanes::~ReportLanes() {
  const std::lock_guard lock(mutex_);
  for (auto& [name, lane] : lanes_) lane.waiting.clear();
}

void ReportLanes::add(const std::shared_ptr<Round>& round) {
  {
    const std::lock_guard lock(mutex_);
    Lane& lane = lanes_[round->lane];
    if (lane.running == width_) return lane.waiting.push_back(round);
    ++lane.running;
  }
  run(round);
}

void ReportLanes::run(std::shared_ptr<Round> round) {
  for (; round != nullptr; round = close_part(*round)) {
    const NodeTargets& targets = round->targets;
    round->reports.assign(targets.endpoints.size(), unreachable("too many members to query"));
    for (std::size_t i = 0; i < std::min(targets.endpoints.size(), limits::members_max); ++i) {
      const auto client = connections_.get(targets.endpoints[i], targets.credentials);
      if (!client) {
        round->reports[i] = unreachable(client.error().message);
        continue;
      }
      ++round->open;
      prober_.start(*client, round->deadline, [this, round, i, used = *client](const auto& probe) {
        if (!probe && is_stale(probe.error())) connections_.drop(used);
        round->reports[i] = report_of(probe);
        run(close_part(*round));
      });
    }
  }
}

std::shared_ptr<ReportLanes::Round> ReportLanes::close_part(Round& round) {
  if (--round.open > 0) return nullptr;
  round.done(std::move(round.reports));
  const std::lock_guard lock(mutex_);
  Lane& lane = lanes_.at(round.lane);
  if (lane.waiting.empty()) {
    --lane.running;
    return nullptr;
  }
  std::shared_ptr<Round> next = std::move(lane.waiting.front());
  lane.waiting.pop_front();
  return next;
}

}  // namespace aspen::adapter::nodes
