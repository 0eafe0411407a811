// Each service adds a handler for each of its rows in the table of operations.
#pragma once

#include <atomic>
#include <chrono>
#include <string_view>
#include <utility>

#include "node/api/pipeline/operations.h"
#include "node/api/rpc/router.h"
#include "node/api/services/client_services.h"
#include "node/api/services/handler.h"
#include "node/api/services/status.h"
#include "node/base/assert.h"
#include "node/platform/posix/background_thread.h"

namespace aspen::services {

// What services use beside the pipeline. It outlives every call that has not ended.
struct Environment {
  Environment(Options given_options, Ports given_ports)
      : options(std::move(given_options)), ports(std::move(given_ports)) {}

  const Options options;
  const Ports ports;
  std::atomic<bool> stopping{false};  // the server is about to stop
  // Reads snapshots from the disk, and polls for WatchNodes and Health.Watch.
  platform::posix::BackgroundThread background{"services", std::chrono::milliseconds(250)};
};

// The routes of one service.
struct ServiceRoutes {
  rpc::Router& router;
  std::string_view service;
  rpc::StatusOf status_of = etcd_status;

  // Precondition: the method has a row in the table of operations.
  void add(std::string_view method, rpc::Handler handler,
           const rpc::StatusOf& own = nullptr) const {
    const pipeline::Operation* row = pipeline::find_operation(service, method);
    ASPEN_ASSERT(row != nullptr);
    router.add(*row, std::move(handler), own ? own : status_of);
  }
};

// KV and Watch.
void add_kv_services(rpc::Router& router);
void add_lease_service(rpc::Router& router);
// The holder of a lock is the oldest key under its name (contender.h).
void add_lock_service(rpc::Router& router);
// The leader is the oldest key under the election's name, and its value is what it proclaims.
void add_election_service(rpc::Router& router);
// A member added here is bound to a data directory when one answers at its peer address. Until then
// it has no name and no client address, as in etcd.
void add_cluster_service(rpc::Router& router, const Environment& environment);
void add_maintenance_service(rpc::Router& router, Environment& environment);
void add_auth_service(rpc::Router& router);
void add_access_service(rpc::Router& router, const Environment& environment);
void add_standby_service(rpc::Router& router, const Environment& environment);
void add_aspen_cluster_service(rpc::Router& router, Environment& environment);
void add_actors_service(rpc::Router& router, const Environment& environment);
void add_diagnostics_service(rpc::Router& router, Environment& environment);
// SERVING while the node is live, for the whole server ("") and for each service.
void add_health_service(rpc::Router& router, Environment& environment);
// v1, and the older v1alpha.
void add_reflection_service(rpc::Router& router);

}  // namespace aspen::services
