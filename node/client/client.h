// A small client of a cluster: endpoints in turn, deadlines, and for every failure the one thing a
// caller must know, whether the request may have taken effect. It speaks etcd's KV, Lease, Auth,
// Cluster and Maintenance services, and those of aspen.v1.
//
// Owner: the caller. Thread: any; calls block until answered or until their deadline.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

#include "aspen/v1/access.pb.h"
#include "aspen/v1/actors.pb.h"
#include "aspen/v1/cluster.pb.h"
#include "aspen/v1/diagnostics.pb.h"
#include "aspen/v1/standby.pb.h"
#include "etcd/rpc.pb.h"
#include "node/auth/types.h"
#include "node/base/error.h"
#include "node/base/reason.h"
#include "node/base/time.h"
#include "node/client/endpoint.h"

namespace aspen::client {

// Each of the three as a file or, where that is empty, as PEM.
struct Credentials {
  std::string ca_file{};    // without a CA: the machine's roots
  std::string cert_file{};  // with a key: the client's own certificate
  std::string key_file{};
  std::string ca{};
  std::string cert{};
  std::string key{};
  // A login, with or without TLS. The client logs in again when its token expires.
  std::string user{};
  std::string password{};
  std::string token_file{};  // a bearer token, instead of a user
};

// Whether connections use the HTTP proxy that the environment selects: see http_proxy.h.
enum class Proxy { from_environment, none };

class Transport;

struct Options {
  // At least one, as parse_endpoint() takes them. TLS is spoken with https:// and, without a
  // scheme, when credentials are given.
  std::vector<std::string> endpoints;
  Credentials credentials;
  Duration timeout = std::chrono::seconds(5);  // of a call, all endpoints together
  Proxy proxy = Proxy::from_environment;
  Transport* transport = nullptr;  // null: gRPC
};

enum class Conclusion {
  refused,      // certainly not applied, or a definite answer about the stored state
  unknown,      // may have been applied, or may still be
  unreachable,  // no endpoint answered, nothing was sent
};

struct Failure {
  Conclusion conclusion = Conclusion::refused;
  std::string message;   // the server's own where it gave one
  std::string endpoint;  // the last one tried
  Code code = Code::ok;  // as the server named it; ok if it did not
  int status = 0;        // gRPC's code; 0 if there was no answer
  Reason reason = Reason::none;
};

template <class T>
using Outcome = tl::expected<T, Failure>;

// A failure that no server was involved in.
[[nodiscard]] inline tl::unexpected<Failure> refused(std::string message, Code code = Code::ok) {
  return tl::unexpected(Failure{Conclusion::refused, std::move(message), "", code});
}

// One failure of those of several endpoints; a reason that they share is said once. Precondition:
// there is one. Its conclusion is that of the first.
[[nodiscard]] Failure joined(const std::vector<Failure>& failures);

// Whether a refusal with this code says something of the endpoint alone: another one may answer
// otherwise.
[[nodiscard]] bool of_one_endpoint(Code code) noexcept;

// Whether the same request may succeed later or elsewhere, though nobody changes anything: what is
// to go on for hours, as a watch, tries again.
[[nodiscard]] bool may_pass(const Failure& failure) noexcept;

struct Servers;

// Whether a request may be sent again when the outcome of the first one is unknown.
enum class Repeat { freely, if_not_applied };

class Client {
 public:
  using Within = std::optional<Duration>;

  // Fails if a credentials file cannot be read, a certificate lacks its key or the reverse,
  // credentials are given for http://, or no endpoint is given or one is none; connects to nothing
  // yet.
  // Connections end with the client; a name is resolved anew each time that one is made.
  [[nodiscard]] static Outcome<std::unique_ptr<Client>> create(const Options& options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Any endpoint serves these; one that is down or has no leader is passed over as long as the
  // request has certainly not been applied. Reads are repeated freely.
  [[nodiscard]] Outcome<etcdserverpb::RangeResponse> range(
      const etcdserverpb::RangeRequest& request);
  [[nodiscard]] Outcome<etcdserverpb::PutResponse> put(const etcdserverpb::PutRequest& request);
  [[nodiscard]] Outcome<etcdserverpb::DeleteRangeResponse> delete_range(
      const etcdserverpb::DeleteRangeRequest& request);
  [[nodiscard]] Outcome<etcdserverpb::TxnResponse> txn(const etcdserverpb::TxnRequest& request,
                                                       Repeat repeat);
  [[nodiscard]] Outcome<etcdserverpb::CompactionResponse> compact(
      const etcdserverpb::CompactionRequest& request);
  [[nodiscard]] Outcome<etcdserverpb::MemberListResponse> member_list();

  // Repeated freely, a grant may leave a lease behind that nobody knows: it ends by itself.
  [[nodiscard]] Outcome<etcdserverpb::LeaseGrantResponse> grant_lease(
      const etcdserverpb::LeaseGrantRequest& request, Repeat repeat);
  [[nodiscard]] Outcome<etcdserverpb::LeaseRevokeResponse> revoke_lease(std::int64_t id);
  // Once. Its TTL is 0 if the lease is gone.
  [[nodiscard]] Outcome<etcdserverpb::LeaseKeepAliveResponse> renew_lease(
      std::int64_t id, Within within = std::nullopt);
  // Its TTL is -1 if the lease is gone.
  [[nodiscard]] Outcome<etcdserverpb::LeaseTimeToLiveResponse> lease_time_to_live(
      const etcdserverpb::LeaseTimeToLiveRequest& request);
  [[nodiscard]] Outcome<etcdserverpb::LeaseLeasesResponse> leases();
  [[nodiscard]] Outcome<etcdserverpb::AlarmResponse> alarm(
      const etcdserverpb::AlarmRequest& request);

  // `change.secret` is a password.
  [[nodiscard]] Outcome<void> change_auth(const auth::Change& change);
  [[nodiscard]] Outcome<etcdserverpb::AuthStatusResponse> auth_status(Within within = std::nullopt);
  [[nodiscard]] Outcome<etcdserverpb::AuthUserGetResponse> user(const std::string& name);
  [[nodiscard]] Outcome<etcdserverpb::AuthUserListResponse> users();
  [[nodiscard]] Outcome<etcdserverpb::AuthRoleGetResponse> role(const std::string& name);
  [[nodiscard]] Outcome<etcdserverpb::AuthRoleListResponse> roles();
  [[nodiscard]] Outcome<aspen::v1::RoleUsage> role_limits(const std::string& name);
  [[nodiscard]] Outcome<aspen::v1::ExportResponse> export_auth(std::uint64_t known_version,
                                                               Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::SetFenceResponse> set_fence(
      const aspen::v1::SetFenceRequest& request);
  [[nodiscard]] Outcome<aspen::v1::ListFencesResponse> fences();
  // Repeated freely.
  [[nodiscard]] Outcome<etcdserverpb::TxnResponse> fenced_txn(
      const aspen::v1::FencedTxnRequest& request);

  // All are repeated freely.
  [[nodiscard]] Outcome<aspen::v1::StandbyStatus> standby_status(Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::StandbyStatus> demote(const aspen::v1::DemoteRequest& request,
                                                         Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::StandbyStatus> promote_standby(
      const aspen::v1::PromoteRequest& request, Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::StandbyStatus> follow(const aspen::v1::FollowRequest& request);
  [[nodiscard]] Outcome<aspen::v1::PullResponse> pull(const aspen::v1::PullRequest& request);
  [[nodiscard]] Outcome<aspen::v1::ReplayResponse> replay(const aspen::v1::ReplayRequest& request);

  // The state of the first node that knows of a leader; if none does, of the first that answers.
  [[nodiscard]] Outcome<aspen::v1::StateResponse> any_state();
  // Changes of the cluster. Any endpoint serves them; one whose outcome is unknown is not repeated.
  // `within`, here and below: of this call, instead of Options::timeout.
  [[nodiscard]] Outcome<aspen::v1::AddLearnerResponse> add_learner(
      const aspen::v1::AddLearnerRequest& request, Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::ChangeMembershipResponse> change_membership(
      const aspen::v1::ChangeMembershipRequest& request, Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::RemoveNodeResponse> remove_node(
      const aspen::v1::RemoveNodeRequest& request, Within within = std::nullopt);
  [[nodiscard]] Outcome<etcdserverpb::MemberPromoteResponse> promote(std::uint64_t node_id);
  [[nodiscard]] Outcome<aspen::v1::TransferLeadershipResponse> transfer_leadership(
      std::uint64_t node_id, Within within = std::nullopt);

  // To one endpoint: 0 <= endpoint < endpoints().size().
  [[nodiscard]] Outcome<aspen::v1::InitResponse> init(std::size_t endpoint,
                                                      const aspen::v1::InitRequest& request,
                                                      Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::StateResponse> state(std::size_t endpoint,
                                                        Within within = std::nullopt);
  [[nodiscard]] Outcome<aspen::v1::DrainResponse> drain(std::size_t endpoint);
  [[nodiscard]] Outcome<aspen::v1::TreeResponse> actors(std::size_t endpoint);
  [[nodiscard]] Outcome<aspen::v1::TopResponse> busiest_actors(
      std::size_t endpoint, const aspen::v1::TopRequest& request);
  [[nodiscard]] Outcome<aspen::v1::InspectResponse> inspect_actor(
      std::size_t endpoint, const aspen::v1::InspectRequest& request);
  // Served on control sockets alone.
  [[nodiscard]] Outcome<aspen::v1::KillResponse> kill_actor(std::size_t endpoint,
                                                            const aspen::v1::KillRequest& request);
  [[nodiscard]] Outcome<aspen::v1::MetricsResponse> metrics(std::size_t endpoint,
                                                            Within within = std::nullopt);
  [[nodiscard]] Outcome<etcdserverpb::StatusResponse> status(std::size_t endpoint);
  [[nodiscard]] Outcome<aspen::v1::UsageResponse> usage(std::size_t endpoint);
  [[nodiscard]] Outcome<aspen::v1::ActivityResponse> activity(std::size_t endpoint,
                                                              Duration window);
  [[nodiscard]] Outcome<aspen::v1::DescribeResponse> describe(std::size_t endpoint,
                                                              Duration window);
  // It has no deadline once it is connected. `progress` gets the total so far.
  [[nodiscard]] Outcome<aspen::v1::KeyUsageResponse> key_usage(
      std::size_t endpoint, const aspen::v1::KeyUsageRequest& request,
      const std::function<void(const aspen::v1::SpaceUsage&)>& progress);

  // The endpoint's snapshot file, piece by piece, until `take` gives false; there is no deadline.
  using TakePiece = std::function<bool(std::string_view piece, std::uint64_t remaining_bytes)>;
  [[nodiscard]] Outcome<etcdserverpb::SnapshotResponse> snapshot(std::size_t endpoint,
                                                                 const TakePiece& take);

  // Without a scheme.
  [[nodiscard]] const std::vector<std::string>& endpoints() const noexcept;
  // For the streams of this library.
  [[nodiscard]] Servers& servers() const noexcept;

 private:
  struct State;

 public:
  // For create() alone.
  explicit Client(std::unique_ptr<State> state);

 private:
  std::unique_ptr<State> state_;
};

}  // namespace aspen::client
