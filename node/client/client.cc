#include "node/client/client.h"

#include <optional>

#include "node/base/assert.h"
#include "node/client/auth_calls.h"
#include "node/client/server.h"
#include "node/wire/snapshot_request.h"

namespace aspen::client {
namespace {

struct Limits {
  Repeat repeat = Repeat::freely;
  Client::Within within;

  Limits(Repeat how, Client::Within time = std::nullopt)  // NOLINT(google-explicit-constructor)
      : repeat(how), within(time) {}
};

using KvStub = etcdserverpb::KV::Stub;
using LeaseStub = etcdserverpb::Lease::Stub;
using MaintenanceStub = etcdserverpb::Maintenance::Stub;
using EtcdClusterStub = etcdserverpb::Cluster::Stub;
using AuthStub = etcdserverpb::Auth::Stub;
using AccessStub = aspen::v1::Access::Stub;
using StandbyStub = aspen::v1::Standby::Stub;
using ClusterStub = aspen::v1::Cluster::Stub;
using ActorsStub = aspen::v1::Actors::Stub;

template <class Stub, class Request, class Response>
Invoke<Response> unary(std::unique_ptr<Stub> Server::*stub,
                       ::grpc::Status (Stub::*method)(::grpc::ClientContext*, const Request&,
                                                      Response*),
                       const Request& request = Request::default_instance()) {
  const auto send = [stub, method, &request](Server& to, ::grpc::ClientContext& context,
                                             Response& response) {
    return (*(to.*stub).*method)(&context, request, &response);
  };
  return {send, &request};
}

}  // namespace

struct Client::State {
  std::unique_ptr<Servers> servers;
  std::vector<std::string> names;

  template <class Response>
  Outcome<Response> at(std::size_t i, Limits limits, const Invoke<Response>& invoke) {
    Response response;
    const Outcome<void> sent = send_to(i, limits, {invoke, response});
    if (!sent) return tl::unexpected(sent.error());
    return response;
  }

  template <class Response>
  Outcome<Response> anywhere(Limits limits, const Invoke<Response>& invoke) {
    Response response;
    const Outcome<void> sent = send_anywhere(limits, {invoke, response});
    if (!sent) return tl::unexpected(sent.error());
    return response;
  }

  [[nodiscard]] Outcome<void> send_to(std::size_t i, Limits limits, BoundCall call) const {
    return concluded(attempt(*servers, i, deadline_of(limits), call), limits.repeat);
  }

  [[nodiscard]] SystemTime deadline_of(const Limits& limits) const {
    return std::chrono::system_clock::now() + limits.within.value_or(servers->timeout);
  }

  // What may be repeated freely has no effect whose outcome could be unknown.
  static Outcome<void> concluded(Outcome<void> outcome, Repeat repeat) {
    if (outcome || repeat != Repeat::freely) return outcome;
    if (outcome.error().conclusion == Conclusion::unknown) {
      outcome.error().conclusion = Conclusion::refused;
    }
    return outcome;
  }

  // Each endpoint once, beginning with the next in turn.
  [[nodiscard]] Outcome<void> send_anywhere(Limits limits, BoundCall call) const {
    const SystemTime deadline = deadline_of(limits);
    const Repeat repeat = limits.repeat;
    const std::size_t first = servers->next.load();
    Outcome<void> outcome = tl::unexpected(Failure{Conclusion::unreachable, "", "", Code::ok});
    std::vector<Failure> silent;
    for (std::size_t tried = 0; tried < servers->all.size(); ++tried) {
      const std::size_t i = (first + tried) % servers->all.size();
      Outcome<void> latest = attempt(*servers, i, deadline, call);
      if (latest) servers->next.store(i);
      if (!latest && latest.error().status == ::grpc::StatusCode::DEADLINE_EXCEEDED) {
        // It may have stopped without a word: the next call begins elsewhere.
        servers->next.store((i + 1) % servers->all.size());
      }
      if (!latest && latest.error().conclusion == Conclusion::unreachable) {
        silent.push_back(latest.error());
      }
      if (latest || substance(latest.error()) >= substance(outcome.error())) {
        outcome = std::move(latest);
      }
      if (outcome || !elsewhere(outcome.error(), repeat)) break;
      if (std::chrono::system_clock::now() >= deadline) break;
    }
    if (!outcome && outcome.error().conclusion == Conclusion::unreachable) {
      outcome = tl::unexpected(joined(silent));
    }
    return concluded(std::move(outcome), repeat);
  }

  // How much a failure says of the cluster: one endpoint that cannot be reached, or that has no
  // cluster, says less than another one that refused.
  static int substance(const Failure& failure) {
    if (failure.conclusion == Conclusion::unreachable) return 0;
    return failure.code == Code::uninitialised ? 1 : 2;
  }

  // Whether another endpoint may be tried.
  static bool elsewhere(const Failure& failure, Repeat repeat) {
    if (failure.conclusion == Conclusion::unreachable) return true;
    if (failure.conclusion == Conclusion::unknown) return repeat == Repeat::freely;
    return of_one_endpoint(failure.code) || failure.reason == Reason::not_primary;
  }
};

bool of_one_endpoint(Code code) noexcept {
  return code == Code::no_leader || code == Code::shutting_down || code == Code::not_leader ||
         code == Code::unavailable || code == Code::overwritten || code == Code::uninitialised;
}

bool may_pass(const Failure& failure) noexcept {
  return failure.conclusion != Conclusion::refused || of_one_endpoint(failure.code) ||
         failure.code == Code::overloaded || failure.status == ::grpc::StatusCode::UNAVAILABLE ||
         failure.status == ::grpc::StatusCode::DEADLINE_EXCEEDED;
}

Failure joined(const std::vector<Failure>& failures) {
  ASPEN_ASSERT(!failures.empty());
  Failure all = failures.front();
  std::string each;
  bool alike = true;
  for (const Failure& one : failures) {
    each.append(each.empty() ? "" : "; ").append(one.endpoint).append(": ").append(one.message);
    if (all.reason == Reason::none) all.reason = one.reason;
    alike = alike && one.message == all.message;
    if (&one != &failures.front()) all.endpoint.append(", ").append(one.endpoint);
  }
  if (alike) return all;
  all.message = each;
  all.endpoint.clear();
  return all;
}

Outcome<std::unique_ptr<Client>> Client::create(const Options& options) {
  auto servers = open_servers(options);
  if (!servers) return tl::unexpected(servers.error());
  auto state = std::make_unique<State>();
  state->servers = std::move(*servers);
  for (const Server& server : state->servers->all) state->names.push_back(server.name);
  return std::make_unique<Client>(std::move(state));
}

Client::Client(std::unique_ptr<State> state) : state_(std::move(state)) {
  ASPEN_ASSERT(!state_->names.empty());
}
Client::~Client() = default;

Outcome<etcdserverpb::RangeResponse> Client::range(const etcdserverpb::RangeRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::kv, &KvStub::Range, request));
}

Outcome<etcdserverpb::PutResponse> Client::put(const etcdserverpb::PutRequest& request) {
  return state_->anywhere(Repeat::if_not_applied, unary(&Server::kv, &KvStub::Put, request));
}

Outcome<etcdserverpb::DeleteRangeResponse> Client::delete_range(
    const etcdserverpb::DeleteRangeRequest& request) {
  return state_->anywhere(Repeat::if_not_applied,
                          unary(&Server::kv, &KvStub::DeleteRange, request));
}

Outcome<etcdserverpb::TxnResponse> Client::txn(const etcdserverpb::TxnRequest& request,
                                               Repeat repeat) {
  return state_->anywhere(repeat, unary(&Server::kv, &KvStub::Txn, request));
}

Outcome<etcdserverpb::CompactionResponse> Client::compact(
    const etcdserverpb::CompactionRequest& request) {
  return state_->anywhere(Repeat::if_not_applied, unary(&Server::kv, &KvStub::Compact, request));
}

Outcome<etcdserverpb::LeaseGrantResponse> Client::grant_lease(
    const etcdserverpb::LeaseGrantRequest& request, Repeat repeat) {
  return state_->anywhere(repeat, unary(&Server::lease, &LeaseStub::LeaseGrant, request));
}

Outcome<etcdserverpb::LeaseRevokeResponse> Client::revoke_lease(std::int64_t id) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id);
  return state_->anywhere(Repeat::if_not_applied,
                          unary(&Server::lease, &LeaseStub::LeaseRevoke, request));
}

Outcome<etcdserverpb::LeaseKeepAliveResponse> Client::renew_lease(std::int64_t id, Within within) {
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(id);
  const auto send = [&request](Server& endpoint, auto& context, auto& response) {
    const auto stream = endpoint.lease->LeaseKeepAlive(&context);
    const bool answered = stream->Write(request) && stream->Read(&response);
    if (answered) context.TryCancel();  // a server need not end the stream when its client does
    const ::grpc::Status status = stream->Finish();
    if (answered) return ::grpc::Status::OK;
    return status.ok()
               ? ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "the server sent no response")
               : status;
  };
  return state_->anywhere<etcdserverpb::LeaseKeepAliveResponse>({Repeat::freely, within},
                                                                {send, &request});
}

Outcome<etcdserverpb::LeaseTimeToLiveResponse> Client::lease_time_to_live(
    const etcdserverpb::LeaseTimeToLiveRequest& request) {
  return state_->anywhere(Repeat::freely,
                          unary(&Server::lease, &LeaseStub::LeaseTimeToLive, request));
}

Outcome<etcdserverpb::LeaseLeasesResponse> Client::leases() {
  return state_->anywhere(Repeat::freely, unary(&Server::lease, &LeaseStub::LeaseLeases));
}

Outcome<etcdserverpb::AlarmResponse> Client::alarm(const etcdserverpb::AlarmRequest& request) {
  return state_->anywhere(Repeat::freely,
                          unary(&Server::maintenance, &MaintenanceStub::Alarm, request));
}

Outcome<etcdserverpb::MemberListResponse> Client::member_list() {
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  return state_->anywhere(Repeat::freely,
                          unary(&Server::etcd_cluster, &EtcdClusterStub::MemberList, request));
}

Outcome<void> Client::change_auth(const auth::Change& change) {
  // Each kind of change has its own response, and none holds more than a header.
  return state_
      ->anywhere<etcdserverpb::ResponseHeader>(
          Repeat::if_not_applied,
          [&change](Server& to, auto& context, auto&) { return send_change(to, context, change); })
      .map([](const auto&) {});
}

Outcome<etcdserverpb::AuthStatusResponse> Client::auth_status(Within within) {
  return state_->anywhere({Repeat::freely, within}, unary(&Server::auth, &AuthStub::AuthStatus));
}

Outcome<etcdserverpb::AuthUserGetResponse> Client::user(const std::string& name) {
  etcdserverpb::AuthUserGetRequest request;
  request.set_name(name);
  return state_->anywhere(Repeat::freely, unary(&Server::auth, &AuthStub::UserGet, request));
}

Outcome<etcdserverpb::AuthUserListResponse> Client::users() {
  return state_->anywhere(Repeat::freely, unary(&Server::auth, &AuthStub::UserList));
}

Outcome<etcdserverpb::AuthRoleGetResponse> Client::role(const std::string& name) {
  etcdserverpb::AuthRoleGetRequest request;
  request.set_role(name);
  return state_->anywhere(Repeat::freely, unary(&Server::auth, &AuthStub::RoleGet, request));
}

Outcome<etcdserverpb::AuthRoleListResponse> Client::roles() {
  return state_->anywhere(Repeat::freely, unary(&Server::auth, &AuthStub::RoleList));
}

Outcome<aspen::v1::RoleUsage> Client::role_limits(const std::string& name) {
  aspen::v1::GetLimitsRequest request;
  request.set_role(name);
  return state_->anywhere(Repeat::freely, unary(&Server::access, &AccessStub::GetLimits, request));
}

Outcome<aspen::v1::ExportResponse> Client::export_auth(std::uint64_t known_version, Within within) {
  aspen::v1::ExportRequest request;
  request.set_known_version(known_version);
  return state_->anywhere({Repeat::freely, within},
                          unary(&Server::access, &AccessStub::Export, request));
}

Outcome<aspen::v1::SetFenceResponse> Client::set_fence(const aspen::v1::SetFenceRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::access, &AccessStub::SetFence, request));
}

Outcome<aspen::v1::ListFencesResponse> Client::fences() {
  return state_->anywhere(Repeat::freely, unary(&Server::access, &AccessStub::ListFences));
}

Outcome<etcdserverpb::TxnResponse> Client::fenced_txn(const aspen::v1::FencedTxnRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::access, &AccessStub::FencedTxn, request));
}

Outcome<aspen::v1::StandbyStatus> Client::standby_status(Within within) {
  return state_->anywhere({Repeat::freely, within}, unary(&Server::standby, &StandbyStub::GetRole));
}

Outcome<aspen::v1::StandbyStatus> Client::demote(const aspen::v1::DemoteRequest& request,
                                                 Within within) {
  return state_->anywhere({Repeat::freely, within},
                          unary(&Server::standby, &StandbyStub::Demote, request));
}

Outcome<aspen::v1::StandbyStatus> Client::promote_standby(const aspen::v1::PromoteRequest& request,
                                                          Within within) {
  return state_->anywhere({Repeat::freely, within},
                          unary(&Server::standby, &StandbyStub::Promote, request));
}

Outcome<aspen::v1::StandbyStatus> Client::follow(const aspen::v1::FollowRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::standby, &StandbyStub::Follow, request));
}

Outcome<aspen::v1::PullResponse> Client::pull(const aspen::v1::PullRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::standby, &StandbyStub::Pull, request));
}

Outcome<aspen::v1::ReplayResponse> Client::replay(const aspen::v1::ReplayRequest& request) {
  return state_->anywhere(Repeat::freely, unary(&Server::standby, &StandbyStub::Replay, request));
}

Outcome<aspen::v1::UsageResponse> Client::usage(std::size_t endpoint) {
  return state_->at(endpoint, Repeat::freely, unary(&Server::access, &AccessStub::Usage));
}

Outcome<aspen::v1::StateResponse> Client::any_state() {
  std::optional<aspen::v1::StateResponse> fallback;
  auto outcome = state_->anywhere<aspen::v1::StateResponse>(
      Repeat::freely, [&fallback](Server& endpoint, auto& context, auto& response) {
        const ::grpc::Status status = endpoint.cluster->State(&context, {}, &response);
        if (!status.ok() || response.has_leader()) return status;
        // Who knows of no leader, as a removed member, knows an old membership, or none.
        if (!fallback || fallback->members_size() == 0) fallback = response;
        return ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "the node has no leader");
      });
  if (!outcome && fallback) return *fallback;
  return outcome;
}

Outcome<aspen::v1::AddLearnerResponse> Client::add_learner(
    const aspen::v1::AddLearnerRequest& request, Within within) {
  return state_->anywhere({Repeat::if_not_applied, within},
                          unary(&Server::cluster, &ClusterStub::AddLearner, request));
}

Outcome<aspen::v1::ChangeMembershipResponse> Client::change_membership(
    const aspen::v1::ChangeMembershipRequest& request, Within within) {
  return state_->anywhere({Repeat::if_not_applied, within},
                          unary(&Server::cluster, &ClusterStub::ChangeMembership, request));
}

Outcome<aspen::v1::RemoveNodeResponse> Client::remove_node(
    const aspen::v1::RemoveNodeRequest& request, Within within) {
  return state_->anywhere({Repeat::if_not_applied, within},
                          unary(&Server::cluster, &ClusterStub::RemoveNode, request));
}

Outcome<etcdserverpb::MemberPromoteResponse> Client::promote(std::uint64_t node_id) {
  etcdserverpb::MemberPromoteRequest request;
  request.set_id(node_id);
  return state_->anywhere(Repeat::if_not_applied,
                          unary(&Server::etcd_cluster, &EtcdClusterStub::MemberPromote, request));
}

Outcome<aspen::v1::TransferLeadershipResponse> Client::transfer_leadership(std::uint64_t node_id,
                                                                           Within within) {
  aspen::v1::TransferLeadershipRequest request;
  request.set_node_id(node_id);
  return state_->anywhere({Repeat::if_not_applied, within},
                          unary(&Server::cluster, &ClusterStub::TransferLeadership, request));
}

Outcome<aspen::v1::DrainResponse> Client::drain(std::size_t endpoint) {
  return state_->at(endpoint, Repeat::if_not_applied, unary(&Server::cluster, &ClusterStub::Drain));
}

Outcome<aspen::v1::TreeResponse> Client::actors(std::size_t endpoint) {
  return state_->at(endpoint, Repeat::freely, unary(&Server::actors, &ActorsStub::Tree));
}

Outcome<aspen::v1::TopResponse> Client::busiest_actors(std::size_t endpoint,
                                                       const aspen::v1::TopRequest& request) {
  const Duration within =
      state_->servers->timeout + std::chrono::milliseconds(request.interval_milliseconds());
  return state_->at(endpoint, {Repeat::freely, within},
                    unary(&Server::actors, &ActorsStub::Top, request));
}

Outcome<aspen::v1::InspectResponse> Client::inspect_actor(
    std::size_t endpoint, const aspen::v1::InspectRequest& request) {
  return state_->at(endpoint, Repeat::freely,
                    unary(&Server::actors, &ActorsStub::Inspect, request));
}

Outcome<aspen::v1::KillResponse> Client::kill_actor(std::size_t endpoint,
                                                    const aspen::v1::KillRequest& request) {
  return state_->at(endpoint, Repeat::if_not_applied,
                    unary(&Server::actors, &ActorsStub::Kill, request));
}

Outcome<aspen::v1::InitResponse> Client::init(std::size_t endpoint,
                                              const aspen::v1::InitRequest& request,
                                              Within within) {
  return state_->at(endpoint, {Repeat::if_not_applied, within},
                    unary(&Server::cluster, &ClusterStub::Init, request));
}

Outcome<aspen::v1::StateResponse> Client::state(std::size_t endpoint, Within within) {
  return state_->at(endpoint, {Repeat::freely, within},
                    unary(&Server::cluster, &ClusterStub::State));
}

Outcome<aspen::v1::MetricsResponse> Client::metrics(std::size_t endpoint, Within within) {
  return state_->at(endpoint, {Repeat::freely, within},
                    unary(&Server::cluster, &ClusterStub::Metrics));
}

Outcome<etcdserverpb::StatusResponse> Client::status(std::size_t endpoint) {
  return state_->at(endpoint, Repeat::freely,
                    unary(&Server::maintenance, &MaintenanceStub::Status));
}

Outcome<etcdserverpb::SnapshotResponse> Client::snapshot(std::size_t endpoint,
                                                         const TakePiece& take) {
  if (Transport* other = servers().transport) return other->snapshot(endpoints()[endpoint], take);
  return state_->at<etcdserverpb::SnapshotResponse>(
      endpoint, Repeat::freely, [&take](Server& to, auto& context, auto& response) {
        constexpr auto patience = std::chrono::hours(24);
        context.set_deadline(std::chrono::system_clock::now() + patience);
        etcdserverpb::SnapshotRequest request;
        const bool parsed = request.ParseFromString(std::string(wire::aspen_snapshot_request));
        ASPEN_ASSERT(parsed);
        const auto pieces = to.maintenance->Snapshot(&context, request);
        while (pieces->Read(&response)) {
          if (!take(response.blob(), response.remaining_bytes())) context.TryCancel();
        }
        return pieces->Finish();
      });
}

const std::vector<std::string>& Client::endpoints() const noexcept {
  return state_->names;
}

Servers& Client::servers() const noexcept {
  return *state_->servers;
}

}  // namespace aspen::client
