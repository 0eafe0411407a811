// The nodes of clusters over gRPC.
//
// Owner: the assembly. Thread: any; calls block until answered or until their deadline. Bound:
// limits::members_max endpoints of a report, limits::node_connections_max connections.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "node/port/clock.h"
#include "operator/port/node_control.h"

namespace aspen::adapter::nodes {

class Connections;  // its header would show gRPC to every user of this one

struct NodeControlOptions {
  Duration change_timeout = std::chrono::seconds(10);  // of a change, all endpoints together
  Duration unused_max = std::chrono::minutes(5);       // then a connection is closed
};

class GrpcNodeControl final : public NodeControl {
 public:
  // `clock` outlives it.
  explicit GrpcNodeControl(const Clock& clock, NodeControlOptions options = {});
  ~GrpcNodeControl() override;

  // Endpoints over limits::members_max are unreachable.
  [[nodiscard]] std::vector<api::NodeReport> report(const NodeTargets& targets,
                                                    Duration deadline) override;
  [[nodiscard]] ChangeResult init(const NodeTargets& targets, std::uint64_t cluster_id,
                                  const std::vector<MemberAddresses>& members) override;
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

  [[nodiscard]] std::size_t connections() const;

 private:
  [[nodiscard]] api::NodeReport report_of(const std::string& endpoint,
                                          const NodeCredentials& credentials, Instant until);
  // `call(client, within)` at the endpoints in turn, until one may have applied it.
  template <class Call>
  [[nodiscard]] ChangeResult change(const NodeTargets& targets, const Call& call);

  const Clock& clock_;
  const NodeControlOptions options_;
  const std::unique_ptr<Connections> connections_;
};

}  // namespace aspen::adapter::nodes
