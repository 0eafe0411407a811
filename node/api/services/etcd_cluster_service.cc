#include <string>
#include <utility>

#include "node/api/services/etcd_membership.h"
#include "node/api/services/services.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

template <class Response>
void encode_members(pipeline::Header header, const Config& config, const wire::Schemes& schemes,
                    Response& out) {
  header.revision = 0;  // as in etcd, for this service
  set_header(header, *out.mutable_header());
  for (const Member& member : config.members) wire::encode(member, schemes, *out.add_members());
}

template <class Response>
void change_members(const CallPtr& call, const wire::Schemes& schemes,
                    decltype(membership::Change::what) what) {
  const auto encode = [call, schemes](const pipeline::Reply<membership::Changed>& reply) {
    Response out;
    encode_members(reply.header, reply.body.config.config, schemes, out);
    if constexpr (requires { out.mutable_member(); }) {
      for (const etcdserverpb::Member& member : out.members()) {
        if (member.id() == reply.body.subject.value) *out.mutable_member() = member;
      }
    }
    respond(*call, out);
  };
  submit(call, pipeline::ChangeMembers{{std::move(what), std::nullopt}}, encode);
}

// Changes the members unless `allowed(config)` returns an error.
template <class Response, class What, class Allowed>
void change_members_if(const CallPtr& call, const wire::Schemes& schemes, const What& what,
                       Allowed allowed) {
  const auto judge = [call, schemes, what, allowed](const auto& status) {
    if (!status) return call->end(status.error(), etcd_status);
    if (call->ended()) return;
    const Result<void> verdict = allowed(status->body.config);
    if (!verdict) return call->end(verdict.error());
    change_members<Response>(call, schemes, what);
  };
  call->pipeline().submit(pipeline::GetStatus{}, call->context(), judge);
}

void member_add(const wire::Schemes& schemes, const CallPtr& call,
                const etcdserverpb::MemberAddRequest& request) {
  const Result<membership::AddMember> add = decode_member_add(request);
  if (!add) return call->end(add.error());
  change_members_if<etcdserverpb::MemberAddResponse>(
      call, schemes, *add, [add](const Config& config) { return may_add(*add, config); });
}

void member_remove(const wire::Schemes& schemes, const CallPtr& call,
                   const etcdserverpb::MemberRemoveRequest& request) {
  const NodeId id(request.id());
  change_members_if<etcdserverpb::MemberRemoveResponse>(
      call, schemes, membership::RemoveMember{id},
      [id](const Config& config) { return may_remove(id, config); });
}

void member_update(const wire::Schemes& schemes, const CallPtr& call,
                   const etcdserverpb::MemberUpdateRequest& request) {
  const Result<std::string> address = decode_peer_url(request.peerurls());
  if (!address) return call->end(address.error());
  change_members<etcdserverpb::MemberUpdateResponse>(
      call, schemes, membership::UpdateMember{NodeId(request.id()), *address, {}});
}

void member_promote(const wire::Schemes& schemes, const CallPtr& call,
                    const etcdserverpb::MemberPromoteRequest& request) {
  change_members<etcdserverpb::MemberPromoteResponse>(
      call, schemes, membership::PromoteMember{NodeId(request.id())});
}

void member_list(const wire::Schemes& schemes, const CallPtr& call,
                 const etcdserverpb::MemberListRequest& request) {
  const auto consistency = request.linearizable() ? pipeline::Consistency::linearizable
                                                  : pipeline::Consistency::serializable;
  submit(call, pipeline::ListMembers{consistency},
         [call, schemes](const pipeline::Reply<Config>& reply) {
           etcdserverpb::MemberListResponse out;
           encode_members(reply.header, reply.body, schemes, out);
           respond(*call, out);
         });
}

}  // namespace

void add_cluster_service(rpc::Router& router, const Environment& environment) {
  const Ports& ports = environment.ports;
  const wire::Schemes schemes{ports.certificates != nullptr ? "https://" : "http://",
                              ports.peer_certificates != nullptr ? "https://" : "http://"};
  const ServiceRoutes routes{router, pipeline::cluster_service, etcd_member_status};
  routes.add("MemberAdd", on<etcdserverpb::MemberAddRequest>(member_add, schemes));
  routes.add("MemberRemove", on<etcdserverpb::MemberRemoveRequest>(member_remove, schemes));
  routes.add("MemberUpdate", on<etcdserverpb::MemberUpdateRequest>(member_update, schemes));
  routes.add("MemberPromote", on<etcdserverpb::MemberPromoteRequest>(member_promote, schemes));
  routes.add("MemberList", on<etcdserverpb::MemberListRequest>(member_list, schemes), etcd_status);
}

}  // namespace aspen::services
