#include "operator/adapter/nodes/grpc_node_control.h"

#include <algorithm>
#include <utility>

#include "node/auth/codec.h"
#include "node/auth/fences.h"
#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "operator/adapter/nodes/connections.h"
#include "operator/adapter/nodes/report_lanes.h"

namespace aspen::adapter::nodes {

namespace {

using client::Conclusion;
using client::Failure;

// Whoever asks for a change names what it follows; without a configuration there is none.
void put(const api::LogPosition& position, aspen::v1::LogId& out) {
  out.set_term(position.term);
  out.set_index(position.index);
}

void put(const MemberAddresses& member, aspen::v1::MemberSpec& out) {
  out.set_name(member.name);
  out.set_peer_address(member.peer);
  for (const std::string& address : member.client) out.add_client_addresses(address);
}

ChangeFailure failure_of(const Failure& failure) {
  std::string message = failure.endpoint + ": " + failure.message;
  switch (failure.conclusion) {
    case Conclusion::refused:
      return {ChangeConclusion::refused, std::move(message)};
    case Conclusion::unknown:
      return {ChangeConclusion::unknown, std::move(message)};
    case Conclusion::unreachable:
      return {ChangeConclusion::unreachable, std::move(message)};
  }
  ASPEN_UNREACHABLE();
}

// Another node may answer otherwise, and this one has certainly not applied it.
bool elsewhere(const Failure& failure) {
  if (failure.conclusion == Conclusion::unreachable) return true;
  return failure.conclusion == Conclusion::refused && client::of_one_endpoint(failure.code);
}

}  // namespace

GrpcNodeControl::GrpcNodeControl(const Clock& clock, NodeControlOptions options)
    : clock_(clock),
      options_(options),
      connections_(
          std::make_unique<Connections>(clock, options.unused_max, options.connections_max)),
      lanes_(std::make_unique<ReportLanes>(*connections_, options.lane_width)) {}

GrpcNodeControl::~GrpcNodeControl() = default;

std::size_t GrpcNodeControl::connections() const {
  return connections_->count();
}

void GrpcNodeControl::report(const NodeTargets& targets, Duration deadline, ReportLane lane,
                             TakeReports done) {
  if (targets.endpoints.empty()) return done({});
  const auto round = std::make_shared<ReportLanes::Round>();
  round->targets = targets;
  round->deadline = deadline;
  round->lane = lane;
  round->done = std::move(done);
  lanes_->add(round);
}

template <class Call>
ChangeResult GrpcNodeControl::change(const NodeTargets& targets, const Call& call) {
  const Instant until = clock_.now() + options_.change_timeout;
  ChangeFailure last{ChangeConclusion::unreachable, "no member to send the request to"};
  for (const std::string& endpoint : targets.endpoints) {
    const Duration left = until - clock_.now();
    if (left <= Duration::zero()) break;
    const auto client = connections_->get(endpoint, targets.credentials);
    if (!client) return tl::unexpected(failure_of(client.error()));
    const auto outcome = call(**client, left);
    if (outcome) return {};
    if (is_stale(outcome.error())) connections_->drop(*client);
    // That one node cannot be reached says less than what another one answered.
    const bool answered = outcome.error().conclusion != Conclusion::unreachable;
    if (answered || last.conclusion == ChangeConclusion::unreachable) {
      last = failure_of(outcome.error());
    }
    if (!elsewhere(outcome.error())) break;
  }
  return tl::unexpected(std::move(last));
}

ChangeResult GrpcNodeControl::init(const NodeTargets& targets, std::uint64_t cluster_id,
                                   const std::vector<MemberAddresses>& members, ClusterRole role) {
  aspen::v1::InitRequest request;
  request.set_cluster_id(cluster_id);
  request.set_standby(is_standby(role));
  for (const MemberAddresses& member : members) put(member, *request.add_members());
  NodeTargets first{{}, targets.credentials};
  if (!targets.endpoints.empty()) first.endpoints = {targets.endpoints.front()};
  return change(first, [&request](client::Client& client, Duration left) {
    return client.init(0, request, left);
  });
}

ChangeResult GrpcNodeControl::add_learner(const NodeTargets& targets,
                                          const api::LogPosition& expect,
                                          const MemberAddresses& member, std::uint64_t replaces) {
  aspen::v1::AddLearnerRequest request;
  put(expect, *request.mutable_expect());
  put(member, *request.mutable_member());
  request.set_replaces(replaces);
  return change(targets, [&request](client::Client& client, Duration left) {
    return client.add_learner(request, left);
  });
}

ChangeResult GrpcNodeControl::change_voters(const NodeTargets& targets, const VoterChange& change) {
  using Request = aspen::v1::ChangeMembershipRequest;
  Request request;
  put(change.expect, *request.mutable_expect());
  for (const std::uint64_t voter : change.voters) request.add_voters(voter);
  request.set_leaving(change.leaving == Leaving::learner ? Request::LEAVING_LEARNER
                                                         : Request::LEAVING_REMOVED);
  return this->change(targets, [&request](client::Client& client, Duration left) {
    return client.change_membership(request, left);
  });
}

ChangeResult GrpcNodeControl::remove(const NodeTargets& targets, const api::LogPosition& expect,
                                     std::uint64_t node_id) {
  aspen::v1::RemoveNodeRequest request;
  put(expect, *request.mutable_expect());
  request.set_node_id(node_id);
  return change(targets, [&request](client::Client& client, Duration left) {
    return client.remove_node(request, left);
  });
}

ChangeResult GrpcNodeControl::transfer(const NodeTargets& targets, std::uint64_t to) {
  return change(targets, [to](client::Client& client, Duration left) {
    return client.transfer_leadership(to, left);
  });
}

PolicyResult GrpcNodeControl::read_policy(const NodeTargets& targets, std::uint64_t known_version) {
  std::string encoded;
  const ChangeResult read = change(targets, [&](client::Client& client, Duration left) {
    // A member that hangs must not hold up a revocation.
    const Duration within = std::min<Duration>(left, std::chrono::seconds(1));
    auto exported = client.export_auth(known_version, within);
    if (exported) encoded = std::move(*exported->mutable_policy());
    if (!exported) exported.error().conclusion = Conclusion::unreachable;  // so: ask the next one
    return exported;
  });
  if (!read) return tl::unexpected(read.error());
  if (encoded.empty()) return std::nullopt;
  Result<auth::Update> policy = auth::decode<auth::Update>(encoded);
  if (!policy) return tl::unexpected(ChangeFailure{ChangeConclusion::refused, policy.error().what});
  return *std::move(policy);
}

ChangeResult GrpcNodeControl::change_auth(const NodeTargets& targets, const auth::Change& change) {
  return this->change(
      targets, [&change](client::Client& client, Duration) { return client.change_auth(change); });
}

RoleResult GrpcNodeControl::read_role(const NodeTargets& targets) {
  aspen::v1::StandbyStatus status;
  const ChangeResult read = change(targets, [&status](client::Client& client, Duration left) {
    auto answer = client.standby_status(std::min<Duration>(left, std::chrono::seconds(1)));
    if (answer) status = *answer;
    if (!answer) answer.error().conclusion = Conclusion::unreachable;  // so: ask the next one
    return answer;
  });
  if (!read) return tl::unexpected(read.error());
  if (status.timelines().empty() || !aspen::v1::ClusterRole_IsValid(status.role()))
    return tl::unexpected(ChangeFailure{ChangeConclusion::refused, "the member's role is unknown"});
  Writer history;
  history.u64(status.header().cluster_id());
  for (const aspen::v1::Timeline& each : status.timelines())
    history.u64(each.cluster_id())
        .u64(static_cast<std::uint64_t>(each.after_revision()))
        .u64(each.nonce());
  return api::RoleReport{static_cast<ClusterRole>(status.role()),
                         status.header().cluster_id(),
                         status.timelines().rbegin()->cluster_id(),
                         status.timelines_size(),
                         status.header().revision(),
                         status.demotion_token(),
                         status.lag_revisions(),
                         static_cast<std::int64_t>(status.lag_seconds()),
                         checksum64(history.view())};
}

ChangeResult GrpcNodeControl::change_role(const NodeTargets& targets,
                                          const api::RoleChange& change) {
  aspen::v1::DemoteRequest demote;
  demote.set_timeline(static_cast<std::uint64_t>(change.timeline));
  aspen::v1::PromoteRequest promote;
  promote.set_demotion_token(change.token);
  if (change.kind == api::RoleChange::Kind::fail_over)
    promote.mutable_failover()->set_timeline(demote.timeline());
  return this->change(targets, [&](client::Client& client, Duration left) {
    return change.kind == api::RoleChange::Kind::demote ? client.demote(demote, left)
                                                        : client.promote_standby(promote, left);
  });
}

TargetResult GrpcNodeControl::read_target(const NodeTargets& targets) {
  const RoleResult role = read_role(targets);
  if (!role) return tl::unexpected(role.error());
  const bool never_followed = role->timeline == 1 && role->primary_id == role->cluster_id;
  if (role->role == ClusterRole::copying && never_followed) return api::MigrationTarget::awaiting;
  if (role->role != ClusterRole::primary) return api::MigrationTarget::standby;
  bool closed = false;
  const ChangeResult read = change(targets, [&closed](client::Client& client, Duration) {
    auto list = client.fences();
    if (!list) list.error().conclusion = Conclusion::unreachable;  // so: ask the next one
    closed =
        list && list->fences_size() == 1 && list->fences(0).token() == auth::operator_import_token;
    return list;
  });
  if (!read) return tl::unexpected(read.error());
  return closed ? api::MigrationTarget::closed : api::MigrationTarget::open;
}

ChangeResult GrpcNodeControl::change_target(const NodeTargets& targets, TargetChange change) {
  aspen::v1::SetFenceRequest request;
  request.mutable_fence()->set_token(auth::operator_import_token);
  if (change == TargetChange::claim)
    request.mutable_fence()->set_state(aspen::v1::FENCE_STATE_RESTORING);
  request.set_require_empty(change == TargetChange::claim);
  return this->change(
      targets, [&request](client::Client& client, Duration) { return client.set_fence(request); });
}

}  // namespace aspen::adapter::nodes
