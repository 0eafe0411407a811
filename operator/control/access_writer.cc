#include "operator/control/access_writer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "operator/control/secrets.h"
#include "operator/plan/facts.h"

namespace aspen::control {

namespace {

AccessWriter::RoleErrors cluster_error(const std::string& why) {
  return {{std::string(auth::root), why}};
}

// A copy of the volumes has the id of its original, and a recovery changes the id.
std::string policy_key(const api::Cluster& cluster) {
  return cluster.uid + "/" + cluster.status.cluster_id;
}

}  // namespace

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
    live.insert(policy_key(*cluster));
    if (!cluster->status.is("Available")) {
      errors[name] = cluster_error("the cluster is unavailable");
      continue;
    }
    const RoleErrors& failed = errors[name] = write_cluster(*cluster, clients, space, stop);
    const std::string error = failed.empty() ? std::string() : failed.begin()->second;
    if (errors_.is_new(cluster->uid + space, error)) {
      ports_.events.record({EventType::warning, "AuthNotApplied", "ApplyAuth",
                            "Cannot update users and roles: " + error,
                            ObjectReference::of(*resource)});
    }
  }
  std::erase_if(policies_, [&live](const auto& each) { return !live.contains(each.first); });
  return errors;
}

AccessWriter::RoleErrors AccessWriter::write_cluster(const api::Cluster& cluster,
                                                     const std::vector<api::Client>& clients,
                                                     const std::string& space,
                                                     const std::stop_token& stop) {
  const Object secret = ports_.caches.store(resources::secrets)
                            .find({cluster.space, secret_name(cluster, SecretKind::clients)});
  const auto content = secret == nullptr ? std::nullopt : read_secret(*secret);
  if (!content) return cluster_error("the cluster has no client certificate yet");
  NodeTargets targets{{}, credentials_of(*content)};
  for (int ordinal = 0; ordinal < cluster.spec.replicas; ++ordinal) {
    const bool leads = cluster.status.leader == cluster.name + "-" + std::to_string(ordinal);
    targets.endpoints.insert(leads ? targets.endpoints.begin() : targets.endpoints.end(),
                             plan::client_address(cluster, ordinal));
  }
  auth::Policy& policy = policies_[policy_key(cluster)];
  auto newer = ports_.nodes.read_policy(targets, policy.settings().version());
  if (!newer) return cluster_error(newer.error().message);
  if (*newer) policy = auth::Policy().with(**std::move(newer));
  std::vector<plan::ClientGrant> grants;
  for (const api::Client& client : clients) {
    const bool own = client.cluster_space == cluster.space && client.cluster == cluster.name;
    if (own && is_open_to(cluster, client.space)) {
      grants.push_back(plan::grant_of(client, *cluster.spec.auth));
    }
  }
  return apply(cluster, targets, plan::plan_access(cluster, policy, grants, space), stop);
}

AccessWriter::RoleErrors AccessWriter::apply(const api::Cluster& cluster,
                                             const NodeTargets& targets,
                                             const std::vector<plan::AccessStep>& steps,
                                             const std::stop_token& stop) {
  constexpr Duration refusal_time_max = std::chrono::seconds(2);
  RoleErrors errors;
  std::string outage;
  for (const plan::AccessStep& step : steps) {
    if (stop.stop_requested() || !ports_.leads()) return cluster_error("the operator is stopping");
    if (!step.withdraws && cluster.spec.paused) errors.emplace(step.role, "the cluster is paused");
    if (!outage.empty()) errors.emplace(step.role, outage);
    if (!outage.empty() || (!step.withdraws && errors.contains(step.role))) continue;
    const Instant began = ports_.clock.now();
    const ChangeResult changed = ports_.nodes.change_auth(targets, step.change);
    if (changed) continue;
    errors.emplace(step.role, changed.error().message);
    // The next steps would time out too, and delay the withdrawals of other clusters.
    if (changed.error().conclusion == ChangeConclusion::unreachable ||
        ports_.clock.now() - began > refusal_time_max) {
      outage = changed.error().message;
    }
  }
  return errors;
}

}  // namespace aspen::control
