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
    refused.denied = probe.error().code == Code::permission_denied ||
                     probe.error().reason == Reason::login_required;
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
    lanes_[round->lane].waiting.push_back(round);
  }
  run(round->lane);
}

std::shared_ptr<ReportLanes::Round> ReportLanes::admit(ReportLane name) {
  const std::lock_guard lock(mutex_);
  Lane& lane = lanes_.at(name);
  if (lane.waiting.empty() || lane.running == width_ || lane.connecting == connecting_max)
    return nullptr;
  ++lane.running;
  ++lane.connecting;
  std::shared_ptr<Round> next = std::move(lane.waiting.front());
  lane.waiting.pop_front();
  return next;
}

void ReportLanes::run(ReportLane lane) {
  while (const std::shared_ptr<Round> round = admit(lane)) {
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
        close_part(*round, probe.has_value());
        run(round->lane);
      });
    }
    close_part(*round, false);
  }
}

void ReportLanes::close_part(Round& round, bool answered) {
  const bool last = --round.open == 0;
  if (last) round.done(std::move(round.reports));
  const std::lock_guard lock(mutex_);
  Lane& lane = lanes_.at(round.lane);
  if (last) --lane.running;
  if ((last || answered) && std::exchange(round.connecting, false)) --lane.connecting;
}

}  // namespace aspen::adapter::nodes
