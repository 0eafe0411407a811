#include "node/api/services/client_services.h"

#include "node/api/services/diagnostics.h"
#include "node/api/services/services.h"

namespace aspen::services {

ClientServices::ClientServices(const Options& options, const Ports& ports)
    : router_({ports.pipeline, ports.clock, ports.telemetry, ports.pages,
               ports.diagnostics != nullptr ? &ports.diagnostics->monitor : nullptr},
              options.answers_bytes_max, options.client_memory),
      environment_(std::make_unique<Environment>(options, ports)) {
  add_kv_services(router_);
  add_cluster_service(router_, *environment_);
  add_maintenance_service(router_, *environment_);
  add_lease_service(router_);
  add_lock_service(router_);
  add_election_service(router_);
  add_auth_service(router_);
  add_access_service(router_, *environment_);
  add_standby_service(router_, *environment_);
  add_aspen_cluster_service(router_, *environment_);
  add_actors_service(router_, *environment_);
  add_diagnostics_service(router_, *environment_);
  add_health_service(router_, *environment_);
  if (options.reflection == Reflection::on) add_reflection_service(router_);
}

ClientServices::~ClientServices() = default;

void ClientServices::stop() {
  environment_->stopping = true;
  router_.end_streams();
}

}  // namespace aspen::services
