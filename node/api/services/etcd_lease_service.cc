#include <utility>

#include "node/api/services/lease_keep_alive.h"
#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"

namespace aspen::services {
namespace {

using pipeline::Call;
using pipeline::Effect;
using pipeline::Shape;

constexpr const char* lease_service = "etcdserverpb.Lease";

pipeline::ServeCall grant(pipeline::Service& service) {
  using etcdserverpb::LeaseGrantRequest;
  return on<LeaseGrantRequest>([&service](Call& call, LeaseGrantRequest&& request) {
    const auto fill = [](kv::LeaseGrantResponse&& granted, auto& out) {
      out.set_id(granted.id);
      out.set_ttl(granted.ttl_s);
    };
    service.grant_lease(
        {request.id(), request.ttl()}, call.caller(),
        etcd_done<etcdserverpb::LeaseGrantResponse, kv::LeaseGrantResponse>(call, fill));
  });
}

pipeline::ServeCall revoke(pipeline::Service& service) {
  using etcdserverpb::LeaseRevokeRequest;
  return on<LeaseRevokeRequest>([&service](Call& call, LeaseRevokeRequest&& request) {
    const auto fill = [](kv::LeaseRevokeResponse&&, auto&) {};
    service.revoke_lease(
        request.id(), call.caller(),
        etcd_done<etcdserverpb::LeaseRevokeResponse, kv::LeaseRevokeResponse>(call, fill));
  });
}

pipeline::ServeCall time_to_live(pipeline::Service& service) {
  using etcdserverpb::LeaseTimeToLiveRequest;
  return on<LeaseTimeToLiveRequest>([&service](Call& call, LeaseTimeToLiveRequest&& request) {
    const auto fill = [](kv::LeaseView&& lease, auto& out) {
      out.set_id(lease.id);
      out.set_ttl(lease.left_s);
      out.set_grantedttl(lease.granted_s);
      for (std::string& key : lease.keys) out.add_keys(std::move(key));
    };
    service.lease(request.id(), request.keys(), call.caller(),
                  etcd_done<etcdserverpb::LeaseTimeToLiveResponse, kv::LeaseView>(call, fill));
  });
}

pipeline::ServeCall leases(pipeline::Service& service) {
  using etcdserverpb::LeaseLeasesRequest;
  return on<LeaseLeasesRequest>([&service](Call& call, LeaseLeasesRequest&&) {
    const auto fill = [](kv::LeaseList&& list, auto& out) {
      for (const kv::LeaseId id : list.ids) out.add_leases()->set_id(id);
    };
    service.leases(call.caller(),
                   etcd_done<etcdserverpb::LeaseLeasesResponse, kv::LeaseList>(call, fill));
  });
}

}  // namespace

pipeline::MethodTable etcd_lease_methods(pipeline::Service& service) {
  const auto keep_alive = [&service](std::shared_ptr<pipeline::Stream> stream, std::string_view) {
    return std::make_shared<LeaseKeepAlive>(service, std::move(stream));
  };
  return {
      {{lease_service, "LeaseGrant"},
       Shape::unary,
       grant(service),
       etcd_status,
       Effect::etcd_write},
      {{lease_service, "LeaseRevoke"},
       Shape::unary,
       revoke(service),
       etcd_status,
       Effect::etcd_write},
      {{lease_service, "LeaseKeepAlive"}, Shape::bidi, keep_alive, etcd_status},
      {{lease_service, "LeaseTimeToLive"}, Shape::unary, time_to_live(service), etcd_status},
      {{lease_service, "LeaseLeases"}, Shape::unary, leases(service), etcd_status},
  };
}

}  // namespace aspen::services
