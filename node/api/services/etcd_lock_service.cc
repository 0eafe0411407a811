#include <memory>

#include "etcd/lock.pb.h"
#include "node/api/services/contender_handler.h"
#include "node/api/services/services.h"

namespace aspen::services {
namespace {

void acquire_lock(const CallPtr& call, const v3lockpb::LockRequest& request) {
  const auto acquired = [call](const pipeline::Reply<FirstPlace>& first) {
    v3lockpb::LockResponse response;
    set_header(first.header, *response.mutable_header());
    response.set_key(first.body.key);
    respond(*call, response);
  };
  call->attach(std::make_shared<ContenderHandler>(
      call, Candidacy{request.name(), request.lease(), {}}, acquired));
}

// The key names a lease, so this cannot release a lock that another client has acquired since.
void release_lock(const CallPtr& call, const v3lockpb::UnlockRequest& request) {
  serve<v3lockpb::UnlockResponse>(call, kv::DeleteRangeRequest{request.key(), {}, false}, no_body);
}

}  // namespace

void add_lock_service(rpc::Router& router) {
  const ServiceRoutes routes{router, pipeline::lock_service, recipe_status};
  routes.add("Lock", on<v3lockpb::LockRequest>(acquire_lock));
  routes.add("Unlock", on<v3lockpb::UnlockRequest>(release_lock));
}

}  // namespace aspen::services
