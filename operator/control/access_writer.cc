#include "operator/control/access_writer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "operator/control/secrets.h"
#include "operator/plan/facts.h"

namespace aspen::control {

bool is_open_to(const api::Cluster& cluster, const std::string& space) {
  const auto& open = cluster.spec.client_namespaces;
  return space == cluster.space || std::ranges::find(open, space) != open.end() ||
         std::ranges::find(open, "*") != open.end();
}

AccessWriter::Errors AccessWriter::write(const std::vector<api::Client>& clients,
                                         const std::string& space, const std::stop_token& stop) {
  Errors errors;
  std::set<std::string> live;
  for (const Object& resource : ports_.caches.store(resources::aspen_clusters).all()) {
    if (!resource->contains("/spec/auth"_json_pointer)) continue;
    const auto cluster = api::decode_cluster(*resource);
    if (!cluster || !cluster->spec.auth || cluster->deleting) continue;
    const NamespacedName name{cluster->space, cluster->name};
    live.insert(cluster->status.cluster_id);
    if (cluster->spec.paused || !cluster->status.is("Available")) {
      errors[name] = cluster->spec.paused ? "the cluster is paused" : "the cluster is unavailable";
      continue;
    }
    const std::string& error = errors[name] = write_cluster(*cluster, clients, space, stop);
    if (errors_.is_new(cluster->uid, error)) {
      ports_.events.record({EventType::warning, "AuthNotApplied", "ApplyAuth",
                            "Cannot update users and roles: " + error,
                            ObjectReference::of(*resource)});
    }
  }
  std::erase_if(policies_, [&live](const auto& each) { return !live.contains(each.first); });
  return errors;
}

std::string AccessWriter::write_cluster(const api::Cluster& cluster,
                                        const std::vector<api::Client>& clients,
                                        const std::string& space, const std::stop_token& stop) {
  const Object secret = ports_.caches.store(resources::secrets)
                            .find({cluster.space, secret_name(cluster, SecretKind::clients)});
  const auto content = secret == nullptr ? std::nullopt : read_secret(*secret);
  if (!content) return "the cluster has no client certificate yet";
  NodeTargets targets{{}, credentials_of(*content)};
  for (int ordinal = 0; ordinal < cluster.spec.replicas; ++ordinal) {
    const bool leads = cluster.status.leader == cluster.name + "-" + std::to_string(ordinal);
    targets.endpoints.insert(leads ? targets.endpoints.begin() : targets.endpoints.end(),
                             plan::client_address(cluster, ordinal));
  }
  auth::Policy& policy = policies_[cluster.status.cluster_id];
  auto newer = ports_.nodes.read_policy(targets, policy.settings().version());
  if (!newer) return newer.error().message;
  if (*newer) policy = auth::Policy().with(**std::move(newer));
  std::vector<plan::ClientGrant> grants;
  for (const api::Client& client : clients) {
    const bool own = client.cluster_space == cluster.space && client.cluster == cluster.name;
    if (own && is_open_to(cluster, client.space)) {
      grants.push_back(plan::grant_of(client, *cluster.spec.auth));
    }
  }
  for (const auth::Change& change : plan::plan_access(cluster, policy, grants, space)) {
    if (stop.stop_requested() || !ports_.leads()) return "the operator is stopping";
    const ChangeResult changed = ports_.nodes.change_auth(targets, change);
    if (!changed) return changed.error().message;
  }
  return {};
}

}  // namespace aspen::control
