#include "operator/control/wakeups.h"

#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/enforcement.h"

namespace aspen::control {
namespace {

std::optional<std::int64_t> generation_of(const Json& object) {
  return number_field(object, {"metadata", "generation"});
}

// What the ClientReconciler depends on. It calls the members, so it skips the rest of the status.
Json client_inputs(const Json& cluster) {
  const Json* const enforced = condition_of(cluster, plan::auth_condition);
  return {uid_of(cluster),
          generation_of(cluster).value_or(0),
          annotation_of(cluster, api::paused_annotation),
          text_field(cluster, {"status", "clusterId"}),
          text_field(cluster, {"status", "standby", "role"}),
          condition_that_holds(cluster, "Available") != nullptr,
          enforced == nullptr ? "" : text_field(*enforced, {"reason"})};
}

Wakeups wakeups_of_cluster(const Change& change) {
  const NamespacedName& key = change.object.name();
  const Object cluster = change.object.unpack();
  const bool unobserved =
      generation_of(*cluster) != number_field(*cluster, {"status", "observedGeneration"});
  const Priority priority = unobserved ? Priority::urgent : Priority::routine;
  Wakeups keys;
  for (const WorkKind kind : {WorkKind::cluster, WorkKind::backups, WorkKind::migration,
                              WorkKind::volume_jobs, WorkKind::standby}) {
    keys.push_back({{kind, key}, priority});
  }
  if (change.kind != ChangeKind::modified ||
      client_inputs(*cluster) != client_inputs(*change.before->unpack()))
    keys.push_back({{WorkKind::clients, key}, priority});
  return keys;
}

// A deletion or an edit may withdraw access.
Priority priority_of_client(const Change& change) {
  const bool edited =
      change.kind == ChangeKind::modified &&
      generation_of(*change.object.unpack()) != generation_of(*change.before->unpack());
  return edited || change.kind == ChangeKind::removed ? Priority::urgent : Priority::routine;
}

// It names only its AspenClient, which may be in another namespace than the cluster.
Wakeups wakeups_of_client_secret(const PackedObject& packed, const Caches& caches) {
  Wakeups keys;
  const Object secret = packed.unpack();
  for (const Json& owner : list_field(*secret, {"metadata", "ownerReferences"})) {
    const Object client = caches.store(resources::aspen_clients)
                              .find({packed.name().space, text_field(owner, {"name"})});
    if (client == nullptr) continue;
    keys.push_back({{WorkKind::clients, PackedObject(resources::aspen_clients, *client).cluster()},
                    Priority::routine});
  }
  return keys;
}

std::vector<WorkKind> readers_of(const ApiResource& resource) {
  using enum WorkKind;
  if (resource == resources::aspen_clients) return {clients};
  if (resource == resources::aspen_backups) return {backups};
  if (resource == resources::deployments) return {backups, standby};
  if (resource == resources::jobs) return {backups, migration, volume_jobs};
  if (resource == resources::job_pods) return {backups, migration, volume_jobs, standby};
  if (resource == resources::claims) return {cluster, migration, volume_jobs};
  if (resource == resources::stateful_sets) return {cluster, volume_jobs};
  if (resource == resources::secrets) return {cluster, clients};
  return {cluster};
}

}  // namespace

void add_caches(Caches& caches) {
  caches.add(resources::aspen_clusters, {});
  const Selection members{{}, cluster_label, {}};
  for (const ApiResource* resource :
       {&resources::stateful_sets, &resources::pods, &resources::claims, &resources::services,
        &resources::config_maps, &resources::secrets, &resources::disruption_budgets}) {
    caches.add(*resource, members);
  }
  caches.add(resources::network_policies, members, Need::optional);
  caches.add(resources::aspen_backups, {}, Need::optional);
  caches.add(resources::aspen_clients, {}, Need::optional);
  caches.add(resources::client_secrets, {{}, client_selector, {}}, Need::optional);
  for (const ApiResource* resource :
       {&resources::jobs, &resources::job_pods, &resources::deployments}) {
    caches.add(*resource, {{}, "app.kubernetes.io/managed-by=aspen-operator,!aspen.io/cluster", {}},
               Need::optional);
  }
}

Wakeups keys_to_wake(const Change& change, const Caches& caches) {
  const ApiResource& resource = *change.resource;
  if (resource == resources::aspen_clusters) return wakeups_of_cluster(change);
  if (resource == resources::client_secrets)
    return wakeups_of_client_secret(change.before.value_or(change.object), caches);
  const Priority priority =
      resource == resources::aspen_clients ? priority_of_client(change) : Priority::routine;
  Wakeups keys;
  for (const WorkKind kind : readers_of(resource)) {
    const NamespacedName& cluster = change.object.cluster();
    if (!cluster.name.empty()) keys.push_back({{kind, cluster}, priority});
    if (change.before && change.before->cluster() != cluster &&
        !change.before->cluster().name.empty())
      keys.push_back({{kind, change.before->cluster()}, priority});
  }
  return keys;
}

}  // namespace aspen::control
