#include <utility>

#include "node/api/services/etcd_membership.h"
#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

using pipeline::Call;
using pipeline::Effect;
using pipeline::Shape;

constexpr const char* etcd_cluster = "etcdserverpb.Cluster";

template <class Response>
void encode_members(pipeline::Reply<Config>&& reply, const wire::Schemes& schemes, Response& out) {
  // Headers of this service carry no revision.
  reply.header.revision = 0;
  set_header(reply.header, *out.mutable_header());
  for (const Member& member : reply.body.members) {
    wire::encode(member, schemes, *out.add_members());
  }
}

// The member that the change was about goes into responses that have a place for it.
void encode_subject(NodeId subject, etcdserverpb::MemberAddResponse& out) {
  for (const etcdserverpb::Member& member : out.members()) {
    if (member.id() == subject.value) *out.mutable_member() = member;
  }
}
template <class Response>
void encode_subject(NodeId, Response&) {}

struct Wanted {
  pipeline::Service& service;
  wire::Schemes schemes;
  membership::Change request;
};

template <class Response>
void change(Wanted wanted, Call& call) {
  wanted.service.change_membership(
      std::move(wanted.request), call.caller(),
      [to = &call, schemes = wanted.schemes](Result<pipeline::Reply<membership::Changed>>&& reply) {
        if (!reply) return to->refuse(reply.error());
        answer_with<Response>(*to, [&](Response& out) {
          encode_members({reply->header, std::move(reply->body.config.config)}, schemes, out);
          encode_subject(reply->body.subject, out);
        });
      });
}

// Changes what `may(config)` does not refuse.
template <class Response, class May>
void change_if(Wanted wanted, Call& call, May may) {
  pipeline::Service& service = wanted.service;
  auto judge = [wanted = std::move(wanted), to = &call,
                may](Result<pipeline::Reply<pipeline::NodeView>>&& view) {
    // After the server's stop nobody may use the service, but no call is unfinished.
    if (to->finished()) return to->refuse(Error{Code::cancelled});
    if (!view) return to->refuse(view.error(), etcd_status);
    const Result<void> allowed = may(view->body.config);
    if (!allowed) return to->refuse(allowed.error());
    change<Response>(wanted, *to);
  };
  service.view(call.caller(), std::move(judge));
}

pipeline::ServeCall add(pipeline::Service& service, const wire::Schemes& schemes) {
  using etcdserverpb::MemberAddRequest;
  return on<MemberAddRequest>([&service, schemes](Call& call, MemberAddRequest&& request) {
    const Result<membership::AddMember> decoded = decode_member_add(request);
    if (!decoded) return call.refuse(decoded.error());
    const auto may = [wanted = *decoded](const Config& config) { return may_add(wanted, config); };
    change_if<etcdserverpb::MemberAddResponse>({service, schemes, {*decoded, std::nullopt}}, call,
                                               may);
  });
}

pipeline::ServeCall remove(pipeline::Service& service, const wire::Schemes& schemes) {
  using etcdserverpb::MemberRemoveRequest;
  return on<MemberRemoveRequest>([&service, schemes](Call& call, MemberRemoveRequest&& request) {
    const NodeId id(request.id());
    const auto may = [id](const Config& config) { return may_remove(id, config); };
    change_if<etcdserverpb::MemberRemoveResponse>(
        {service, schemes, {membership::RemoveMember{id}, std::nullopt}}, call, may);
  });
}

pipeline::ServeCall update(pipeline::Service& service, const wire::Schemes& schemes) {
  using etcdserverpb::MemberUpdateRequest;
  return on<MemberUpdateRequest>([&service, schemes](Call& call, MemberUpdateRequest&& request) {
    const Result<std::string> address = decode_peer_url(request.peerurls());
    if (!address) return call.refuse(address.error());
    const membership::UpdateMember wanted{NodeId(request.id()), *address, {}};
    change<etcdserverpb::MemberUpdateResponse>({service, schemes, {wanted, std::nullopt}}, call);
  });
}

pipeline::ServeCall promote(pipeline::Service& service, const wire::Schemes& schemes) {
  using etcdserverpb::MemberPromoteRequest;
  return on<MemberPromoteRequest>([&service, schemes](Call& call, MemberPromoteRequest&& request) {
    const membership::PromoteMember wanted{NodeId(request.id())};
    change<etcdserverpb::MemberPromoteResponse>({service, schemes, {wanted, std::nullopt}}, call);
  });
}

pipeline::ServeCall list(pipeline::Service& service, const wire::Schemes& schemes) {
  using etcdserverpb::MemberListRequest;
  using etcdserverpb::MemberListResponse;
  return on<MemberListRequest>([&service, schemes](Call& call, MemberListRequest&& request) {
    const auto consistency = request.linearizable() ? pipeline::Consistency::linearizable
                                                    : pipeline::Consistency::serializable;
    auto done = [to = &call, schemes](Result<pipeline::Reply<Config>>&& reply) {
      if (!reply) return to->refuse(reply.error());
      answer_with<MemberListResponse>(
          *to, [&](MemberListResponse& out) { encode_members(std::move(*reply), schemes, out); });
    };
    service.members(consistency, call.caller(), std::move(done));
  });
}

}  // namespace

pipeline::MethodTable etcd_cluster_methods(pipeline::Service& service,
                                           const wire::Schemes& schemes) {
  const auto changing = [](const char* name, pipeline::ServeCall serve) -> pipeline::Method {
    return {{etcd_cluster, name},
            Shape::unary,
            std::move(serve),
            etcd_member_status,
            Effect::etcd_write};
  };
  return {
      changing("MemberAdd", add(service, schemes)),
      changing("MemberRemove", remove(service, schemes)),
      changing("MemberUpdate", update(service, schemes)),
      changing("MemberPromote", promote(service, schemes)),
      {{etcd_cluster, "MemberList"}, Shape::unary, list(service, schemes), etcd_status},
  };
}

}  // namespace aspen::services
