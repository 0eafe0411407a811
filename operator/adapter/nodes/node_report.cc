#include "operator/adapter/nodes/node_report.h"

#include <utility>

namespace aspen::adapter::nodes {

namespace {

using api::NodeCondition;

NodeCondition condition_of(aspen::v1::NodeState state) {
  switch (static_cast<int>(state)) {
    case aspen::v1::NODE_STATE_UNINITIALISED:
      return NodeCondition::uninitialised;
    case aspen::v1::NODE_STATE_STARTING:
      return NodeCondition::starting;
    case aspen::v1::NODE_STATE_RUNNING:
      return NodeCondition::running;
    case aspen::v1::NODE_STATE_DRAINING:
      return NodeCondition::draining;
    case aspen::v1::NODE_STATE_STOPPING:
      return NodeCondition::stopping;
    case aspen::v1::NODE_STATE_REMOVED:
      return NodeCondition::removed;
    case aspen::v1::NODE_STATE_IDENTITY_LOST:
      return NodeCondition::identity_lost;
    default:
      return NodeCondition::unreachable;
  }
}

api::ReportedMember member_of(const aspen::v1::Member& member) {
  api::ReportedMember out;
  out.node_id = member.node_id();
  out.name = member.name();
  out.peer_address = member.peer_address();
  out.voter = member.role() == aspen::v1::MEMBER_ROLE_VOTER;
  out.outgoing = member.outgoing_role() == aspen::v1::MEMBER_ROLE_VOTER;
  out.incarnation = member.incarnation();
  return out;
}

api::PortCertificates certificates_of(const aspen::v1::PortCertificates& port) {
  return {port.certificate(), port.authorities(), port.in_use_seconds()};
}

SnapshotProgress snapshot_progress_of(const aspen::v1::SnapshotProgress& progress) {
  SnapshotProgress out{progress.received_bytes(), progress.size_bytes()};
  if (progress.has_seconds_left()) out.seconds_left = progress.seconds_left();
  return out;
}

}  // namespace

api::NodeReport node_report_of(const aspen::v1::StateResponse& state,
                               const aspen::v1::MetricsResponse& metrics) {
  api::NodeReport report;
  report.condition = condition_of(state.state());
  if (report.condition == NodeCondition::unreachable) {
    return unreachable("the member reports a state that this operator version does not know");
  }
  report.cluster_id = state.cluster_id();
  report.node_id = state.node_id();
  report.name = state.name();
  report.incarnation = state.incarnation();
  report.leader = state.leader().node_id();
  report.leads = state.raft_state() == aspen::v1::RAFT_STATE_LEADER;
  report.term = state.term();
  report.config_id = {state.config_id().term(), state.config_id().index()};
  for (const auto& member : state.members()) report.members.push_back(member_of(member));
  report.version = state.version();
  report.reason = state.reason();
  report.disk_full = state.disk_full();
  report.warning = state.warning();
  report.disk_size_bytes = state.disk_size_bytes();
  const std::uint64_t least = state.disk_free_least_bytes();
  report.disk_free_bytes = least == 0 ? state.disk_free_bytes() : least;
  report.last = {metrics.last().term(), metrics.last().index()};
  report.commit_index = metrics.commit().index();
  report.applied_index = metrics.applied().index();
  report.client_port = certificates_of(state.client_certificates());
  report.peer_port = certificates_of(state.peer_certificates());
  if (state.has_snapshot()) report.snapshot = snapshot_progress_of(state.snapshot());
  if (!report.leads || metrics.raft_state() != aspen::v1::RAFT_STATE_LEADER) return report;
  for (const auto& peer : metrics.peers()) {
    report.peers.push_back(
        {peer.node_id(), peer.match_index(), peer.active(), peer.needs_snapshot()});
  }
  return report;
}

api::NodeReport unreachable(std::string error) {
  api::NodeReport report;
  report.error = std::move(error);
  return report;
}

}  // namespace aspen::adapter::nodes
