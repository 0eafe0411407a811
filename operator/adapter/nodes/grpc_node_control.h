// The nodes of clusters over gRPC.
//
// Owner: the assembly. Thread: any; changes block until answered or until their deadline. Bound:
// limits::members_max endpoints of a report.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "node/port/clock.h"
#include "operator/port/node_control.h"

namespace aspen::adapter::nodes {

// Their headers would show gRPC to every user of this one.
class Connections;
class ReportLanes;

struct NodeControlOptions {
  Duration change_timeout = std::chrono::seconds(10);  // of a change, all endpoints together
  Duration unused_max = std::chrono::minutes(5);       // then a connection is closed
  // A gRPC channel with TLS takes about 300 KiB. A larger fleet connects for each report.
  std::size_t connections_max = 64;
  std::size_t lane_width = 16;  // clusters that are asked at a time
};

class GrpcNodeControl final : public NodeControl {
 public:
  // `clock` outlives it.
  explicit GrpcNodeControl(const Clock& clock, NodeControlOptions options = {});
  ~GrpcNodeControl() override;

  // Endpoints over limits::members_max are unreachable.
  void report(const NodeTargets& targets, Duration deadline, ReportLane lane,
              TakeReports done) override;
  [[nodiscard]] ChangeResult init(const NodeTargets& targets, std::uint64_t cluster_id,
                                  const std::vector<MemberAddresses>& members,
                                  ClusterRole role) override;
  [[nodiscard]] ChangeResult add_learner(const NodeTargets& targets, const api::LogPosition& expect,
                                         const MemberAddresses& member,
                                         std::uint64_t replaces) override;
  [[nodiscard]] ChangeResult change_voters(const NodeTargets& targets,
                                           const VoterChange& change) override;
  [[nodiscard]] ChangeResult remove(const NodeTargets& targets, const api::LogPosition& expect,
                                    std::uint64_t node_id) override;
  [[nodiscard]] ChangeResult transfer(const NodeTargets& targets, std::uint64_t to) override;
  [[nodiscard]] PolicyResult read_policy(const NodeTargets& targets,
                                         std::uint64_t known_version) override;
  [[nodiscard]] ChangeResult change_auth(const NodeTargets& targets,
                                         const auth::Change& change) override;
  [[nodiscard]] RoleResult read_role(const NodeTargets& targets) override;
  [[nodiscard]] ChangeResult change_role(const NodeTargets& targets,
                                         const api::RoleChange& change) override;
  [[nodiscard]] TargetResult read_target(const NodeTargets& targets) override;
  [[nodiscard]] ChangeResult change_target(const NodeTargets& targets,
                                           TargetChange change) override;

  [[nodiscard]] std::size_t connections() const;

 private:
  // `call(client, within)` at the endpoints in turn, until one may have applied it.
  template <class Call>
  [[nodiscard]] ChangeResult change(const NodeTargets& targets, const Call& call);

  const Clock& clock_;
  const NodeControlOptions options_;
  const std::unique_ptr<Connections> connections_;
  const std::unique_ptr<ReportLanes> lanes_;
};

}  // namespace aspen::adapter::nodes
