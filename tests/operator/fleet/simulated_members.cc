// Answers the operator, over TLS, for the three members of each of many healthy clusters. Member 0
// leads. Users and roles follow the real rules, and each deleted user is printed.
//
// usage: simulated-members HOST:PORT FOLDER, which has NAME.crt and NAME.key for each cluster
#include <grpcpp/grpcpp.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <mutex>
#include <string>

#include "aspen/v1/access.grpc.pb.h"
#include "aspen/v1/cluster.grpc.pb.h"
#include "etcd/rpc.grpc.pb.h"
#include "node/auth/codec.h"
#include "node/auth/policy.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"

namespace aspen {
namespace {

namespace pb = etcdserverpb;
using Call = ::grpc::ServerContext*;
using Kind = auth::Change::Kind;
using ::grpc::Status;

constexpr std::uint64_t members = 3;

// From CLUSTER-ORDINAL.CLUSTER-peer.NAMESPACE.svc:2379.
struct Addressee {
  explicit Addressee(Call call) {
    const auto authority = call->ExperimentalGetAuthority();
    const std::string host(authority.data(), authority.size());
    const std::size_t dot = host.find('.');
    cluster = host.substr(0, dot - 2);
    ordinal = static_cast<std::uint64_t>(host.at(dot - 1) - '0');
    domain = host.substr(dot, host.find(':') - dot);
  }
  [[nodiscard]] std::string name_of(std::uint64_t member) const {
    return cluster + "-" + std::to_string(member);
  }
  [[nodiscard]] v1::RaftState role() const {
    return ordinal == 0 ? v1::RAFT_STATE_LEADER : v1::RAFT_STATE_FOLLOWER;
  }

  std::string cluster;
  std::uint64_t ordinal = 0;
  std::string domain;
};

std::string incarnation_of(std::uint64_t member) {
  return to_hex(0) + to_hex(member + 1);
}

class ClusterService final : public v1::Cluster::Service {
  Status State(Call call, const v1::StateRequest*, v1::StateResponse* out) override {
    const Addressee to(call);
    out->set_state(v1::NODE_STATE_RUNNING);
    out->set_cluster_id(checksum64(to.cluster));
    out->set_node_id(to.ordinal + 1);
    out->set_name(to.name_of(to.ordinal));
    out->set_incarnation(incarnation_of(to.ordinal));
    out->mutable_leader()->set_node_id(1);
    out->set_term(1);
    out->set_raft_state(to.role());
    out->set_version("0.6.0");
    out->mutable_config_id()->set_term(1);
    out->mutable_config_id()->set_index(1);
    for (std::uint64_t i = 0; i < members; ++i) {
      v1::Member& member = *out->add_members();
      member.set_node_id(i + 1);
      member.set_name(to.name_of(i));
      member.set_peer_address(to.name_of(i) + to.domain + ":2380");
      member.set_incarnation(incarnation_of(i));
      member.set_role(v1::MEMBER_ROLE_VOTER);
    }
    return Status::OK;
  }

  Status Metrics(Call call, const v1::MetricsRequest*, v1::MetricsResponse* out) override {
    out->set_raft_state(Addressee(call).role());
    out->mutable_commit()->set_index(10);
    out->mutable_applied()->set_index(10);
    for (std::uint64_t id = 2; id <= members; ++id) {
      v1::PeerMetrics& peer = *out->add_peers();
      peer.set_node_id(id);
      peer.set_match_index(10);
      peer.set_active(true);
    }
    return Status::OK;
  }
};

class Policies {
 public:
  auth::Policy of(Call call) {
    const std::lock_guard lock(mutex_);
    return policies_[Addressee(call).cluster];
  }
  Status change(Call call, const auth::Change& change) {
    const std::lock_guard lock(mutex_);
    auth::Policy& policy = policies_[Addressee(call).cluster];
    const Result<auth::Update> update = policy.plan(change);
    if (!update) return {::grpc::StatusCode::FAILED_PRECONDITION, update.error().what};
    policy = policy.with(*update);
    if (change.kind == Kind::delete_user)
      std::cout << "deleted " << change.user << '\n' << std::flush;
    return Status::OK;
  }

 private:
  std::mutex mutex_;
  std::map<std::string, auth::Policy> policies_;
};

class AuthService final : public pb::Auth::Service {
 public:
  explicit AuthService(Policies& policies) : policies_(policies) {}

 private:
  Status AuthStatus(Call call, const pb::AuthStatusRequest*, pb::AuthStatusResponse* out) override {
    const auth::Policy policy = policies_.of(call);
    out->set_enabled(policy.enabled());
    out->set_authrevision(policy.settings().revision);
    return Status::OK;
  }
  Status AuthEnable(Call call, const pb::AuthEnableRequest*, pb::AuthEnableResponse*) override {
    return policies_.change(
        call, {.kind = Kind::enable, .secret = std::string(auth::token_key_bytes, 'k')});
  }
  Status UserAdd(Call call, const pb::AuthUserAddRequest* in, pb::AuthUserAddResponse*) override {
    return policies_.change(call,
                            {.kind = Kind::add_user, .user = in->name(), .no_password = true});
  }
  Status UserDelete(Call call, const pb::AuthUserDeleteRequest* in,
                    pb::AuthUserDeleteResponse*) override {
    return policies_.change(call, {Kind::delete_user, in->name()});
  }
  Status UserGrantRole(Call call, const pb::AuthUserGrantRoleRequest* in,
                       pb::AuthUserGrantRoleResponse*) override {
    return policies_.change(call, {Kind::grant_role, in->user(), in->role()});
  }
  Status RoleAdd(Call call, const pb::AuthRoleAddRequest* in, pb::AuthRoleAddResponse*) override {
    return policies_.change(call, {Kind::add_role, {}, in->name()});
  }
  Status RoleDelete(Call call, const pb::AuthRoleDeleteRequest* in,
                    pb::AuthRoleDeleteResponse*) override {
    return policies_.change(call, {Kind::delete_role, {}, in->role()});
  }
  Status RoleGrantPermission(Call call, const pb::AuthRoleGrantPermissionRequest* in,
                             pb::AuthRoleGrantPermissionResponse*) override {
    const auth::Permission permission{static_cast<auth::Mode>(in->perm().permtype()),
                                      in->perm().key(), in->perm().range_end()};
    return policies_.change(
        call, {.kind = Kind::grant_permission, .role = in->name(), .permission = permission});
  }

  Policies& policies_;
};

class AccessService final : public v1::Access::Service {
 public:
  explicit AccessService(Policies& policies) : policies_(policies) {}

 private:
  Status Export(Call call, const v1::ExportRequest* in, v1::ExportResponse* out) override {
    const auth::Policy policy = policies_.of(call);
    out->set_version(policy.settings().version());
    if (in->known_version() != out->version()) out->set_policy(auth::encode(policy.dump()));
    return Status::OK;
  }

  Policies& policies_;
};

std::string content_of(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

void serve(const std::string& address, const std::filesystem::path& folder) {
  ::grpc::SslServerCredentialsOptions tls(GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_BUT_DONT_VERIFY);
  for (std::filesystem::path file : std::filesystem::directory_iterator(folder)) {
    if (file.extension() != ".key") continue;
    std::string key = content_of(file);
    tls.pem_key_cert_pairs.push_back({std::move(key), content_of(file.replace_extension(".crt"))});
  }
  Policies policies;
  ClusterService cluster;
  AuthService auth(policies);
  AccessService access(policies);
  ::grpc::ServerBuilder builder;
  builder.AddListeningPort(address, ::grpc::SslServerCredentials(tls));
  builder.RegisterService(&cluster).RegisterService(&auth).RegisterService(&access);
  builder.BuildAndStart()->Wait();
}

}  // namespace
}  // namespace aspen

int main(int count, char** arguments) {
  if (count != 3) return 2;
  aspen::serve(arguments[1], arguments[2]);
}
