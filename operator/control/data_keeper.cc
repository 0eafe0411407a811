#include "operator/control/data_keeper.h"

#include <utility>

#include "node/base/assert.h"
#include "operator/control/ca_issuer.h"
#include "operator/control/child_writer.h"
#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/ownership.h"
#include "operator/plan/pods.h"

namespace aspen::control {

namespace {

Json owners_to_set(const Json& object, const api::Cluster& cluster) {
  Json owners = plan::data_owners(cluster);
  for (const Json& owner : list_field(object, {"metadata", "ownerReferences"})) {
    if (text_field(owner, {"uid"}) != cluster.uid) owners.push_back(owner);
  }
  return owners;
}

// A merge patch, because an apply would not remove a reference that the object was created with.
StepResult<> keep_object(ClusterApi& api, const api::Cluster& cluster, const ApiResource& resource,
                         const Json& object) {
  const bool goes = plan::deletes_data(cluster.spec);
  const bool owned = is_owned_by(object, cluster.uid);
  const bool protects = cluster.spec.deletion_protection;
  const bool labelled = field(object, {"metadata", "labels", plan::protected_label}) != nullptr;
  if (owned == goes && labelled == protects) return {};
  if (goes && !owned) {
    if (StepResult<> alive = confirm_owner(api, cluster); !alive) return alive;
  }
  const std::string name = text_field(object, {"metadata", "name"});
  Patch patch;
  patch.body["metadata"]["ownerReferences"] = owners_to_set(object, cluster);
  patch.body["metadata"]["labels"][plan::protected_label] = protects ? Json("true") : Json();
  only_as_seen(patch.body, uid_of(object), version_of(object));
  const ApiResult<Json> written = api.patch(resource, name, patch);
  if (written || written.error().kind == ApiErrorKind::not_found) return {};
  return Obstacle::of(resource, name, written.error());
}

// The API server knows Services from its start, and AspenClusters only some time later.
StepResult<> label_service(ClusterApi& api, const api::Cluster& cluster) {
  const std::string name = cluster.name + "-peer";
  const Object service = api.seen(resources::services, name);
  if (service == nullptr || !is_controlled_by(*service, cluster.uid)) return {};
  const bool protects = cluster.spec.deletion_protection;
  const bool labelled =
      text_field(*service, {"metadata", "labels", plan::protected_label}) == "true";
  if (labelled == protects) return {};
  Patch patch;
  patch.body["metadata"]["labels"][plan::protected_label] = protects ? Json("true") : Json();
  only_as_seen(patch.body, uid_of(*service), version_of(*service));
  const ApiResult<Json> written = api.patch(resources::services, name, patch);
  if (written || written.error().kind == ApiErrorKind::not_found) return {};
  return Obstacle::of(resources::services, name, written.error());
}

// Not a probe, and not one that goes with a former cluster of this name, as that cluster asked.
bool is_members_claim(const Json& claim, const api::Cluster& cluster) {
  const std::string name = text_field(claim, {"metadata", "name"});
  return (name.starts_with("data-") || name.starts_with("log-")) &&
         plan::ordinal_of(cluster, name.substr(name.find('-') + 1)).has_value() &&
         !is_deleting(claim) && !is_owned_by_another(claim, cluster.uid);
}

// No cache has Certificates. CaIssuer writes the owners unless the cluster is paused.
StepResult<> keep_certificate(ClusterApi& api, const api::Cluster& cluster) {
  const std::string name = issued_ca_name(cluster);
  if (!cluster.spec.paused || api.seen(resources::secrets, name) == nullptr) return {};
  const ApiResult<Json> found = api.get(resources::certificates, name);
  if (!found && found.error().kind == ApiErrorKind::not_found) return {};
  if (!found) return Obstacle::of(resources::certificates, name, found.error());
  if (!is_kept_for(*found, cluster)) return {};
  return keep_object(api, cluster, resources::certificates, *found);
}

}  // namespace

bool is_kept_for(const Json& object, const api::Cluster& cluster) {
  return is_controlled_by(object, cluster.uid) ||
         (is_orphan_of(object, cluster) && !is_owned_by_another(object, cluster.uid));
}

// Safety: every object is tried, whatever became of the others.
StepResult<> keep_data(ClusterApi& api, const api::Cluster& cluster) {
  ASPEN_ASSERT(!cluster.uid.empty());
  // First, because the deletion of the namespace may follow the end of the protection at once.
  StepResult<> all = label_service(api, cluster);
  if (StepResult<> kept = keep_certificate(api, cluster); all) all = std::move(kept);
  const auto keep = [&](const ApiResource& resource, const Json& object) {
    StepResult<> kept = keep_object(api, cluster, resource, object);
    if (all) all = std::move(kept);
  };
  for (const Object& claim : api.all_seen(resources::claims)) {
    if (is_members_claim(*claim, cluster)) keep(resources::claims, *claim);
  }
  for (const std::string& name :
       {secret_name(cluster, SecretKind::authority), plan::crl_secret_name(cluster.name)}) {
    const Object secret = api.seen(resources::secrets, name);
    if (secret != nullptr && is_kept_for(*secret, cluster)) keep(resources::secrets, *secret);
  }
  return all;
}

StepResult<> keep_data_of_invalid(ClusterApi& api, Json resource) {
  if (!resource.is_object()) return {};
  Json spec = {{"paused", true},
               {"deletionProtection", is_true(resource, {"spec", "deletionProtection"})}};
  if (text_field(resource, {"spec", "storage", "whenDeleted"}) == "Delete")
    spec["storage"]["whenDeleted"] = "Delete";
  resource["spec"] = std::move(spec);
  const auto cluster = api::decode_cluster(resource);
  return cluster && !cluster->deleting ? keep_data(api, *cluster) : StepResult<>();
}

}  // namespace aspen::control
