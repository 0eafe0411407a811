// The nodes of a cluster as the operator asks and changes them: aspen.v1.Cluster over gRPC.
//
// Owner: the assembly; it outlives its users. Thread: any; changes block until their deadline.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/auth/types.h"
#include "node/base/time.h"
#include "operator/api/node_report.h"

namespace aspen {

// PEM; all empty: plaintext.
struct NodeCredentials {
  std::string ca;
  std::string certificate;
  std::string key;
  friend bool operator==(const NodeCredentials&, const NodeCredentials&) = default;
};

// Whom to ask. The endpoints are host:port of client ports; for a change, any one may serve it.
struct NodeTargets {
  std::vector<std::string> endpoints;
  NodeCredentials credentials;
  friend bool operator==(const NodeTargets&, const NodeTargets&) = default;
};

struct MemberAddresses {
  std::string name;
  std::string peer;                 // host:port
  std::vector<std::string> client;  // host:port
  friend bool operator==(const MemberAddresses&, const MemberAddresses&) = default;
};

// What becomes of voters that a change takes the vote from.
enum class Leaving { removed, learner };

struct VoterChange {
  api::LogPosition expect;            // the configuration that the change follows
  std::vector<std::uint64_t> voters;  // node ids
  Leaving leaving = Leaving::removed;
};

enum class ChangeConclusion {
  refused,      // certainly not applied; the message says why
  unknown,      // may have been applied: look again
  unreachable,  // nothing was sent
};

struct ChangeFailure {
  ChangeConclusion conclusion = ChangeConclusion::refused;
  std::string message;
};

using ChangeResult = tl::expected<void, ChangeFailure>;

// Nothing: the known version is current.
using PolicyResult = tl::expected<std::optional<auth::Update>, ChangeFailure>;

using RoleResult = tl::expected<api::RoleReport, ChangeFailure>;

// What a cluster does with clients' writes, as far as a migration into it is concerned.
using TargetResult = tl::expected<api::MigrationTarget, ChangeFailure>;
enum class TargetChange : std::uint8_t {
  claim,  // fences a cluster that is `awaiting`, and no other
  open,
};

// A connection takes memory, so only so many clusters of each lane are asked at a time. Silent
// members then delay no cluster of another lane. `suspect`: a member missed a report although all
// pods are ready. That is often transient, and revocations and backups wait for the next report.
enum class ReportLane : std::uint8_t { changed, operating, healthy, suspect, degraded };

class NodeControl {
 public:
  virtual ~NodeControl() = default;

  // One report for each endpoint, in their order; all are asked at once, when the lane has room. A
  // node that does not answer within `deadline` from then is `unreachable`. It does not block:
  // `done` is called at most once, on any thread, and must not block either.
  using TakeReports = std::function<void(std::vector<api::NodeReport>)>;
  virtual void report(const NodeTargets& targets, Duration deadline, ReportLane lane,
                      TakeReports done) = 0;

  // Asks the first endpoint. The same Init again succeeds. `role` is primary or copying.
  [[nodiscard]] virtual ChangeResult init(const NodeTargets& targets, std::uint64_t cluster_id,
                                          const std::vector<MemberAddresses>& members,
                                          ClusterRole role) = 0;
  // `expect`: the configuration that the change follows. `replaces`: the node id of the member
  // whose data directory is lost and whose address the new one has; 0 if there is none.
  [[nodiscard]] virtual ChangeResult add_learner(const NodeTargets& targets,
                                                 const api::LogPosition& expect,
                                                 const MemberAddresses& member,
                                                 std::uint64_t replaces) = 0;
  // One joint change to these voters.
  [[nodiscard]] virtual ChangeResult change_voters(const NodeTargets& targets,
                                                   const VoterChange& change) = 0;
  [[nodiscard]] virtual ChangeResult remove(const NodeTargets& targets,
                                            const api::LogPosition& expect,
                                            std::uint64_t node_id) = 0;
  [[nodiscard]] virtual ChangeResult transfer(const NodeTargets& targets, std::uint64_t to) = 0;

  // All users and roles.
  [[nodiscard]] virtual PolicyResult read_policy(const NodeTargets& targets,
                                                 std::uint64_t known_version) = 0;
  [[nodiscard]] virtual ChangeResult change_auth(const NodeTargets& targets,
                                                 const auth::Change& change) = 0;

  [[nodiscard]] virtual RoleResult read_role(const NodeTargets& targets) = 0;
  [[nodiscard]] virtual ChangeResult change_role(const NodeTargets& targets,
                                                 const api::RoleChange& change) = 0;

  [[nodiscard]] virtual TargetResult read_target(const NodeTargets& targets) = 0;
  [[nodiscard]] virtual ChangeResult change_target(const NodeTargets& targets,
                                                   TargetChange change) = 0;
};

}  // namespace aspen
