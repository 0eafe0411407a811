#include <memory>
#include <string>
#include <utility>

#include "node/api/services/lease_keep_alive.h"
#include "node/api/services/services.h"

namespace aspen::services {
namespace {

void grant(const CallPtr& call, const etcdserverpb::LeaseGrantRequest& request) {
  const auto encode = [](const kv::LeaseGrantResponse& granted, auto& out) {
    out.set_id(granted.id);
    out.set_ttl(granted.ttl_s);
  };
  serve<etcdserverpb::LeaseGrantResponse>(call, kv::LeaseGrantRequest{request.id(), request.ttl()},
                                          encode);
}

void revoke(const CallPtr& call, const etcdserverpb::LeaseRevokeRequest& request) {
  serve<etcdserverpb::LeaseRevokeResponse>(call, kv::LeaseRevokeRequest{request.id()}, no_body);
}

void keep_alive(const CallPtr& call, std::string_view) {
  call->attach(std::make_shared<LeaseKeepAlive>(call));
}

void time_to_live(const CallPtr& call, const etcdserverpb::LeaseTimeToLiveRequest& request) {
  const auto encode = [](kv::LeaseView& lease, auto& out) {
    out.set_id(lease.id);
    out.set_ttl(lease.left_s);
    out.set_grantedttl(lease.granted_s);
    for (std::string& key : lease.keys) out.add_keys(std::move(key));
  };
  serve<etcdserverpb::LeaseTimeToLiveResponse>(
      call, pipeline::GetLease{request.id(), request.keys()}, encode);
}

void list_leases(const CallPtr& call, const etcdserverpb::LeaseLeasesRequest&) {
  const auto encode = [](const kv::LeaseList& list, auto& out) {
    for (const kv::LeaseId id : list.ids) out.add_leases()->set_id(id);
  };
  serve<etcdserverpb::LeaseLeasesResponse>(call, pipeline::ListLeases{}, encode);
}

}  // namespace

void add_lease_service(rpc::Router& router) {
  const ServiceRoutes routes{router, pipeline::lease_service};
  routes.add("LeaseGrant", on<etcdserverpb::LeaseGrantRequest>(grant));
  routes.add("LeaseRevoke", on<etcdserverpb::LeaseRevokeRequest>(revoke));
  routes.add("LeaseKeepAlive", keep_alive);
  routes.add("LeaseTimeToLive", on<etcdserverpb::LeaseTimeToLiveRequest>(time_to_live));
  routes.add("LeaseLeases", on<etcdserverpb::LeaseLeasesRequest>(list_leases));
}

}  // namespace aspen::services
