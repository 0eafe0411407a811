#include "operator/control/revocation.h"

#include <algorithm>
#include <vector>

#include "operator/plan/pods.h"
#include "operator/plan/release.h"

namespace aspen::control {
namespace {

bool lacks_crl_volume(const Object& pod) {
  const Json* const volumes = field(*pod, {"spec", "volumes"});
  return volumes != nullptr && std::ranges::none_of(*volumes, [](const Json& volume) {
           return text_field(volume, {"name"}) == plan::crl_volume;
         });
}

}  // namespace

std::string revocation_obstacle(const ClusterApi& api, const api::Cluster& cluster) {
  if (cluster.spec.tls == api::TlsMode::disabled) return {};
  const std::string name = plan::crl_secret_name(cluster.name);
  const Object crl = api.seen(resources::secrets, name);
  // A kubelet stops watching an immutable Secret.
  if (crl != nullptr && is_true(*crl, {"immutable"}))
    return "Secret " + name + " is immutable: delete it, and then restart the pods";
  const bool may_restart = !cluster.spec.paused && plan::unsupported_version(cluster.spec).empty();
  if (may_restart || std::ranges::none_of(api.all_seen(resources::pods), lacks_crl_volume))
    return {};
  return "the members of " + cluster.name + " must restart to load the revocation list: " +
         (cluster.spec.paused ? "resume the paused cluster" : "raise the cluster's spec.version");
}

}  // namespace aspen::control
