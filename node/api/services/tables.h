// The methods of each service, over the gateway. What a table refers to outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "node/api/pipeline/actors.h"
#include "node/api/pipeline/method.h"
#include "node/api/pipeline/service.h"
#include "node/api/services/background.h"
#include "node/port/certificates.h"
#include "node/port/clock.h"
#include "node/port/disk_space.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {

[[nodiscard]] pipeline::MethodTable etcd_kv_methods(pipeline::Service& service);
[[nodiscard]] pipeline::MethodTable etcd_watch_methods(pipeline::Service& service);
[[nodiscard]] pipeline::MethodTable etcd_lease_methods(pipeline::Service& service);
// The holder of a lock is the first under its name (node/api/pipeline/contender.h).
[[nodiscard]] pipeline::MethodTable etcd_lock_methods(pipeline::Service& service);
// The leader is the first under the election's name, and the value of its key is what it proclaims.
[[nodiscard]] pipeline::MethodTable etcd_election_methods(pipeline::Service& service);
// A member added here is bound to a data directory when one answers at its peer address; before
// that it has no name and no client address, as in etcd.
[[nodiscard]] pipeline::MethodTable etcd_cluster_methods(pipeline::Service& service,
                                                         const wire::Schemes& schemes);
[[nodiscard]] pipeline::MethodTable etcd_maintenance_methods(pipeline::Service& service,
                                                             Background& background);
// Of a cluster that has no users and roles, and cannot have any: what etcd answers there. Clients
// that were given a user and a password ask for a token first, and go on without one when they hear
// that authentication is not enabled.
[[nodiscard]] pipeline::MethodTable etcd_auth_methods(pipeline::Service& service);

struct AspenClusterPorts {
  pipeline::Service& service;
  Clock& clock;
  Background& background;
  std::string version;  // Aspen's own
  // Of both ports; null: plaintext.
  const CertificateSource* client_certificates = nullptr;
  const CertificateSource* peer_certificates = nullptr;
  std::function<void()> on_drained = {};  // the node was drained; called while the server lives
  std::function<DiskSpace()> disk = {};   // empty: not known
};
[[nodiscard]] pipeline::MethodTable aspen_cluster_methods(const AspenClusterPorts& ports);

struct AspenActorsPorts {
  pipeline::Service& service;
  Clock& clock;
  pipeline::Actors* actors;  // null: everything is refused as unsupported
};
// Served everywhere, but for Kill: on the control socket alone.
[[nodiscard]] pipeline::MethodTable aspen_actors_methods(const AspenActorsPorts& ports);

struct HealthPorts {
  pipeline::Service& service;
  Background& background;
  const std::atomic<bool>& stopping;  // the server is about to stop
  std::vector<std::string> services;  // the full names that are known beside ""
};
// grpc.health.v1: SERVING while the node is live, as the whole server ("") and for each service.
[[nodiscard]] pipeline::MethodTable health_methods(const HealthPorts& ports);

// grpc.reflection, v1 and the older v1alpha: what these services look like.
[[nodiscard]] pipeline::MethodTable reflection_methods(std::vector<std::string> services);

}  // namespace aspen::services
