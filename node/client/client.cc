#include "node/client/client.h"

#include <optional>

#include "aspen/v1/diagnostics.grpc.pb.h"
#include "etcd/rpc.grpc.pb.h"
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

using Message = Transport::Message;
namespace pb = etcdserverpb;

}  // namespace

struct Client::State {
  std::unique_ptr<Servers> servers;
  std::vector<std::string> names;

  template <class Response>
  Outcome<Response> at(std::size_t i, Limits limits, const Message& request) const {
    Response response;
    return send_to(i, limits, {request, response}).map([&] { return std::move(response); });
  }

  template <class Response>
  Outcome<Response> anywhere(Limits limits, const Message& request) const {
    Response response;
    return send_anywhere(limits, {request, response}).map([&] { return std::move(response); });
  }

  [[nodiscard]] Outcome<void> send_to(std::size_t i, Limits limits, const MethodCall& call) const {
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
  [[nodiscard]] Outcome<void> send_anywhere(Limits limits, const MethodCall& call) const {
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

Outcome<pb::RangeResponse> Client::range(const pb::RangeRequest& request) {
  return state_->anywhere<pb::RangeResponse>(Repeat::freely, request);
}

Outcome<pb::PutResponse> Client::put(const pb::PutRequest& request) {
  return state_->anywhere<pb::PutResponse>(Repeat::if_not_applied, request);
}

Outcome<pb::DeleteRangeResponse> Client::delete_range(const pb::DeleteRangeRequest& request) {
  return state_->anywhere<pb::DeleteRangeResponse>(Repeat::if_not_applied, request);
}

Outcome<pb::TxnResponse> Client::txn(const pb::TxnRequest& request, Repeat repeat) {
  return state_->anywhere<pb::TxnResponse>(repeat, request);
}

Outcome<pb::CompactionResponse> Client::compact(const pb::CompactionRequest& request) {
  return state_->anywhere<pb::CompactionResponse>(Repeat::if_not_applied, request);
}

Outcome<pb::LeaseGrantResponse> Client::grant_lease(const pb::LeaseGrantRequest& request,
                                                    Repeat repeat) {
  return state_->anywhere<pb::LeaseGrantResponse>(repeat, request);
}

Outcome<pb::LeaseRevokeResponse> Client::revoke_lease(std::int64_t id) {
  pb::LeaseRevokeRequest request;
  request.set_id(id);
  return state_->anywhere<pb::LeaseRevokeResponse>(Repeat::if_not_applied, request);
}

Outcome<pb::LeaseKeepAliveResponse> Client::renew_lease(std::int64_t id, Within within) {
  pb::LeaseKeepAliveRequest request;
  request.set_id(id);
  pb::LeaseKeepAliveResponse response;
  const auto send = [&](Server& to, ::grpc::ClientContext& context) {
    const auto stream = pb::Lease::Stub(to.channel).LeaseKeepAlive(&context);
    const bool answered = stream->Write(request) && stream->Read(&response);
    if (answered) context.TryCancel();  // a server need not end the stream when its client does
    const ::grpc::Status status = stream->Finish();
    if (answered) return ::grpc::Status::OK;
    return status.ok()
               ? ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "the server sent no response")
               : status;
  };
  const MethodCall call{request, response, send};
  return state_->send_anywhere({Repeat::freely, within}, call).map([&] { return response; });
}

Outcome<pb::LeaseTimeToLiveResponse> Client::lease_time_to_live(
    const pb::LeaseTimeToLiveRequest& request) {
  return state_->anywhere<pb::LeaseTimeToLiveResponse>(Repeat::freely, request);
}

Outcome<pb::LeaseLeasesResponse> Client::leases() {
  return state_->anywhere<pb::LeaseLeasesResponse>(Repeat::freely, pb::LeaseLeasesRequest());
}

Outcome<pb::AlarmResponse> Client::alarm(const pb::AlarmRequest& request) {
  return state_->anywhere<pb::AlarmResponse>(Repeat::freely, request);
}

Outcome<pb::MemberListResponse> Client::member_list() {
  pb::MemberListRequest request;
  request.set_linearizable(true);
  return state_->anywhere<pb::MemberListResponse>(Repeat::freely, request);
}

Outcome<void> Client::change_auth(const auth::Change& change) {
  // Each kind of change has its own response, and none holds more than a header.
  pb::AuthEnableResponse response;
  return state_->send_anywhere(Repeat::if_not_applied, {*request_for(change), response});
}

Outcome<pb::AuthStatusResponse> Client::auth_status(Within within) {
  return state_->anywhere<pb::AuthStatusResponse>({Repeat::freely, within},
                                                  pb::AuthStatusRequest());
}

Outcome<pb::AuthUserGetResponse> Client::user(const std::string& name) {
  pb::AuthUserGetRequest request;
  request.set_name(name);
  return state_->anywhere<pb::AuthUserGetResponse>(Repeat::freely, request);
}

Outcome<pb::AuthUserListResponse> Client::users() {
  return state_->anywhere<pb::AuthUserListResponse>(Repeat::freely, pb::AuthUserListRequest());
}

Outcome<pb::AuthRoleGetResponse> Client::role(const std::string& name) {
  pb::AuthRoleGetRequest request;
  request.set_role(name);
  return state_->anywhere<pb::AuthRoleGetResponse>(Repeat::freely, request);
}

Outcome<pb::AuthRoleListResponse> Client::roles() {
  return state_->anywhere<pb::AuthRoleListResponse>(Repeat::freely, pb::AuthRoleListRequest());
}

Outcome<v1::RoleUsage> Client::role_limits(const std::string& name) {
  v1::GetLimitsRequest request;
  request.set_role(name);
  return state_->anywhere<v1::RoleUsage>(Repeat::freely, request);
}

Outcome<v1::ExportResponse> Client::export_auth(std::uint64_t known_version, Within within) {
  v1::ExportRequest request;
  request.set_known_version(known_version);
  return state_->anywhere<v1::ExportResponse>({Repeat::freely, within}, request);
}

Outcome<v1::SetFenceResponse> Client::set_fence(const v1::SetFenceRequest& request) {
  return state_->anywhere<v1::SetFenceResponse>(Repeat::freely, request);
}

Outcome<v1::ListFencesResponse> Client::fences() {
  return state_->anywhere<v1::ListFencesResponse>(Repeat::freely, v1::ListFencesRequest());
}

Outcome<pb::TxnResponse> Client::fenced_txn(const v1::FencedTxnRequest& request) {
  return state_->anywhere<pb::TxnResponse>(Repeat::freely, request);
}

Outcome<v1::StandbyStatus> Client::standby_status(Within within) {
  return state_->anywhere<v1::StandbyStatus>({Repeat::freely, within}, v1::GetRoleRequest());
}

Outcome<v1::StandbyStatus> Client::demote(const v1::DemoteRequest& request, Within within) {
  return state_->anywhere<v1::StandbyStatus>({Repeat::freely, within}, request);
}

Outcome<v1::StandbyStatus> Client::promote_standby(const v1::PromoteRequest& request,
                                                   Within within) {
  return state_->anywhere<v1::StandbyStatus>({Repeat::freely, within}, request);
}

Outcome<v1::StandbyStatus> Client::follow(const v1::FollowRequest& request) {
  return state_->anywhere<v1::StandbyStatus>(Repeat::freely, request);
}

Outcome<v1::PullResponse> Client::pull(const v1::PullRequest& request) {
  return state_->anywhere<v1::PullResponse>(Repeat::freely, request);
}

Outcome<v1::ReplayResponse> Client::replay(const v1::ReplayRequest& request) {
  return state_->anywhere<v1::ReplayResponse>(Repeat::freely, request);
}

Outcome<v1::UsageResponse> Client::usage(std::size_t endpoint) {
  return state_->at<v1::UsageResponse>(endpoint, Repeat::freely, v1::UsageRequest());
}

Outcome<v1::ActivityResponse> Client::activity(std::size_t endpoint, Duration window) {
  v1::ActivityRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  return state_->at<v1::ActivityResponse>(endpoint, Repeat::freely, request);
}

Outcome<v1::DescribeResponse> Client::describe(std::size_t endpoint, Duration window) {
  v1::DescribeRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  return state_->at<v1::DescribeResponse>(endpoint, Repeat::freely, request);
}

Outcome<v1::KeyUsageResponse> Client::key_usage(
    std::size_t endpoint, const v1::KeyUsageRequest& request,
    const std::function<void(const v1::SpaceUsage&)>& progress) {
  v1::KeyUsageResponse response;
  const auto send = [&](Server& to, ::grpc::ClientContext& context) {
    context.set_deadline(SystemTime::max());
    const auto stream = v1::Diagnostics::Stub(to.channel).KeyUsage(&context, request);
    for (v1::KeyUsageResponse next; stream->Read(&next);) {
      progress(next.total());
      response = next;
    }
    return stream->Finish();
  };
  const MethodCall call{request, response, send};
  return state_->send_to(endpoint, Repeat::freely, call).map([&] { return response; });
}

Outcome<v1::StateResponse> Client::any_state() {
  std::optional<v1::StateResponse> fallback;
  const v1::StateRequest request;
  v1::StateResponse response;
  const auto send = [&](Server& to, ::grpc::ClientContext& context) {
    ::grpc::Status status = call_unary(to, context, request, response);
    if (!status.ok() || response.has_leader()) return status;
    // Who knows of no leader, as a removed member, knows an old membership, or none.
    if (!fallback || fallback->members_size() == 0) fallback = response;
    return ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "the node has no leader");
  };
  const Outcome<void> sent = state_->send_anywhere(Repeat::freely, {request, response, send});
  if (!sent && fallback) return *fallback;
  return sent.map([&] { return response; });
}

Outcome<v1::AddLearnerResponse> Client::add_learner(const v1::AddLearnerRequest& request,
                                                    Within within) {
  return state_->anywhere<v1::AddLearnerResponse>({Repeat::if_not_applied, within}, request);
}

Outcome<v1::ChangeMembershipResponse> Client::change_membership(
    const v1::ChangeMembershipRequest& request, Within within) {
  return state_->anywhere<v1::ChangeMembershipResponse>({Repeat::if_not_applied, within}, request);
}

Outcome<v1::RemoveNodeResponse> Client::remove_node(const v1::RemoveNodeRequest& request,
                                                    Within within) {
  return state_->anywhere<v1::RemoveNodeResponse>({Repeat::if_not_applied, within}, request);
}

Outcome<pb::MemberPromoteResponse> Client::promote(std::uint64_t node_id) {
  pb::MemberPromoteRequest request;
  request.set_id(node_id);
  return state_->anywhere<pb::MemberPromoteResponse>(Repeat::if_not_applied, request);
}

Outcome<v1::TransferLeadershipResponse> Client::transfer_leadership(std::uint64_t node_id,
                                                                    Within within) {
  v1::TransferLeadershipRequest request;
  request.set_node_id(node_id);
  return state_->anywhere<v1::TransferLeadershipResponse>({Repeat::if_not_applied, within},
                                                          request);
}

Outcome<v1::DrainResponse> Client::drain(std::size_t endpoint) {
  return state_->at<v1::DrainResponse>(endpoint, Repeat::if_not_applied, v1::DrainRequest());
}

Outcome<v1::TreeResponse> Client::actors(std::size_t endpoint) {
  return state_->at<v1::TreeResponse>(endpoint, Repeat::freely, v1::TreeRequest());
}

Outcome<v1::TopResponse> Client::busiest_actors(std::size_t endpoint,
                                                const v1::TopRequest& request) {
  const Duration within =
      state_->servers->timeout + std::chrono::milliseconds(request.interval_milliseconds());
  return state_->at<v1::TopResponse>(endpoint, {Repeat::freely, within}, request);
}

Outcome<v1::InspectResponse> Client::inspect_actor(std::size_t endpoint,
                                                   const v1::InspectRequest& request) {
  return state_->at<v1::InspectResponse>(endpoint, Repeat::freely, request);
}

Outcome<v1::KillResponse> Client::kill_actor(std::size_t endpoint, const v1::KillRequest& request) {
  return state_->at<v1::KillResponse>(endpoint, Repeat::if_not_applied, request);
}

Outcome<v1::InitResponse> Client::init(std::size_t endpoint, const v1::InitRequest& request,
                                       Within within) {
  return state_->at<v1::InitResponse>(endpoint, {Repeat::if_not_applied, within}, request);
}

Outcome<v1::StateResponse> Client::state(std::size_t endpoint, Within within) {
  return state_->at<v1::StateResponse>(endpoint, {Repeat::freely, within}, v1::StateRequest());
}

Outcome<v1::MetricsResponse> Client::metrics(std::size_t endpoint, Within within) {
  return state_->at<v1::MetricsResponse>(endpoint, {Repeat::freely, within}, v1::MetricsRequest());
}

Outcome<pb::StatusResponse> Client::status(std::size_t endpoint) {
  return state_->at<pb::StatusResponse>(endpoint, Repeat::freely, pb::StatusRequest());
}

Outcome<pb::SnapshotResponse> Client::snapshot(std::size_t endpoint, const TakePiece& take) {
  if (Transport* other = servers().transport) return other->snapshot(endpoints()[endpoint], take);
  pb::SnapshotRequest request;
  const bool parsed = request.ParseFromString(std::string(wire::aspen_snapshot_request));
  ASPEN_ASSERT(parsed);
  pb::SnapshotResponse response;
  const auto send = [&](Server& to, ::grpc::ClientContext& context) {
    constexpr auto patience = std::chrono::hours(24);
    context.set_deadline(std::chrono::system_clock::now() + patience);
    const auto pieces = pb::Maintenance::Stub(to.channel).Snapshot(&context, request);
    while (pieces->Read(&response)) {
      if (!take(response.blob(), response.remaining_bytes())) context.TryCancel();
    }
    return pieces->Finish();
  };
  const MethodCall call{request, response, send};
  return state_->send_to(endpoint, Repeat::freely, call).map([&] { return response; });
}

const std::vector<std::string>& Client::endpoints() const noexcept {
  return state_->names;
}

Servers& Client::servers() const noexcept {
  return *state_->servers;
}

}  // namespace aspen::client
