#include "operator/control/child_writer.h"

#include <memory>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "operator/control/observe.h"
#include "operator/control/secrets.h"
#include "operator/plan/children.h"

namespace aspen::control {

namespace {

// What is asked for, whatever version it is asked for over.
std::uint64_t intent_of(Json intent) {
  intent["metadata"].erase("uid");
  intent["metadata"].erase("resourceVersion");
  return checksum64(to_text(intent));
}

std::string name_of(const api::Cluster& cluster) {
  return std::string(api::kind) + " " + cluster.name;
}

// A CA that has lost its labels has no owner to tell by, but the members' Secret trusts it.
bool is_trusted_ca(const ClusterApi& api, const api::Cluster& cluster, const Json& ca) {
  const Object nodes = api.seen(resources::secrets, secret_name(cluster, SecretKind::nodes));
  if (nodes == nullptr || !is_controlled_by(*nodes, cluster.uid) || has_controller(ca))
    return false;
  const auto trusted = read_secret(*nodes);
  const auto found = read_secret(ca);
  return trusted && found && trusted->authorities == found->authorities;
}

}  // namespace

std::string state_of(const Json& object) {
  const auto generation = number_field(object, {"metadata", "generation"});
  const std::string uid = uid_of(object);
  if (generation) return uid + " " + std::to_string(*generation);
  return uid + " v" + version_of(object);
}

bool is_orphan_of(const Json& object, const api::Cluster& cluster) {
  return is_orphan(object) &&
         text_field(object, {"metadata", "labels", cluster_label}) == cluster.name;
}

// The operator may list AspenClusters, but not get one.
StepResult<> confirm_owner(ClusterApi& api, const api::Cluster& cluster) {
  const ApiResult<ObjectList> clusters = api.list(resources::aspen_clusters);
  if (!clusters) return Obstacle::of(resources::aspen_clusters, cluster.name, clusters.error());
  for (const Json& each : clusters->items) {
    if (uid_of(each) == cluster.uid && !is_deleting(each)) return {};
  }
  return Obstacle::outdated();
}

StepResult<Object> ChildWriter::adopt(const ApiResource& resource, const Json& object) {
  if (const StepResult<> alive = confirm_owner(api_, cluster_); !alive) {
    return tl::unexpected<Obstacle>(alive.error());
  }
  const std::string name = text_field(object, {"metadata", "name"});
  Json owners = plan::metadata_of(cluster_, name).at("ownerReferences");
  for (const Json& other : list_field(object, {"metadata", "ownerReferences"})) {
    if (text_field(other, {"uid"}) != cluster_.uid) owners.push_back(other);
  }
  Patch patch;
  patch.body["metadata"]["ownerReferences"] = std::move(owners);
  only_as_seen(patch.body, uid_of(object), version_of(object));
  ApiResult<Json> adopted = api_.patch(resource, name, patch);
  if (!adopted) return Obstacle::of(resource, name, adopted.error());
  return std::make_shared<const Json>(*std::move(adopted));
}

StepResult<Object> ChildWriter::find(const ApiResource& resource, const std::string& name) {
  Object object = api_.seen(resource, name);
  if (object == nullptr) {
    ApiResult<Json> live = api_.get(resource, name);
    if (!live && live.error().kind == ApiErrorKind::not_found) return Object();
    if (!live) return Obstacle::of(resource, name, live.error());
    object = std::make_shared<const Json>(std::move(*live));
  }
  const std::string what = std::string(resource.kind) + " " + name;
  if (is_controlled_by(*object, cluster_.uid)) {
    if (StepResult<> shown = label(resource, *object); !shown) {
      return tl::unexpected<Obstacle>(shown.error());
    }
    return object;
  }
  const bool orphan = is_orphan_of(*object, cluster_);
  const bool is_ca =
      resource == resources::secrets && name == secret_name(cluster_, SecretKind::authority);
  const bool is_crl =
      resource == resources::secrets && name == plan::crl_secret_name(cluster_.name);
  if (orphan && !is_ca && !is_crl) return adopt(resource, *object);
  const bool of_former = is_owned_by_another(*object, cluster_.uid);
  if (orphan && !of_former) return object;
  if (is_ca && !of_former && is_trusted_ca(api_, cluster_, *object)) {
    Patch patch;
    patch.body["metadata"]["labels"] = plan::labels_of(cluster_);
    const ApiResult<Json> labelled = api_.patch(resource, name, patch);
    return labelled ? Obstacle::outdated() : Obstacle::of(resource, name, labelled.error());
  }
  if (of_former && (orphan || controller_of(*object) == name_of(cluster_))) {
    return Obstacle::failed(what + " of a deleted cluster with the same name still exists");
  }
  return tl::unexpected<Obstacle>(Obstacle{
      Obstacle::Kind::foreign, what + " already exists and belongs to " + controller_of(*object) +
                                   ": delete or rename it, or give this cluster another name"});
}

StepResult<> ChildWriter::label(const ApiResource& resource, const Json& object) {
  if (text_field(object, {"metadata", "labels", cluster_label}) == cluster_.name) return {};
  const std::string name = text_field(object, {"metadata", "name"});
  Patch patch;
  patch.body = {{"metadata", {{"labels", {{cluster_label, cluster_.name}}}}}};
  const ApiResult<Json> labelled = api_.patch(resource, name, patch);
  if (!labelled) return Obstacle::of(resource, name, labelled.error());
  return {};
}

StepResult<> ChildWriter::apply(const ApiResource& resource, const Json& intent) {
  const std::string name = text_field(intent, {"metadata", "name"});
  ASPEN_ASSERT(!name.empty());
  AppliedChild child{intent_of(intent), {}};
  AppliedChild& last = applied_[{resource.plural, name}];
  const Object live = api_.seen(resource, name);
  if (live != nullptr) {
    child.state = state_of(*live);
    if (child == last && has_controller(*live)) return {};
  }
  if (const auto own = find(resource, name); !own) return tl::unexpected<Obstacle>(own.error());
  const ApiResult<Json> written = api_.apply(resource, intent);
  if (!written) return Obstacle::of(resource, name, written.error());
  child.state = state_of(*written);
  last = std::move(child);
  return {};
}

StepResult<Json> ChildWriter::create(const ApiResource& resource, const Json& object) {
  const std::string name = text_field(object, {"metadata", "name"});
  ASPEN_ASSERT(!name.empty());
  const auto own = find(resource, name);
  if (!own) return tl::unexpected<Obstacle>(own.error());
  if (*own != nullptr) return Obstacle::outdated();
  ApiResult<Json> made = api_.create(resource, object);
  if (!made) return Obstacle::of(resource, name, made.error());
  return *std::move(made);
}

StepResult<> ChildWriter::drop(const ApiResource& resource, const std::string& name) {
  const Object live = api_.seen(resource, name);
  ASPEN_ASSERT(!name.empty());
  if (live == nullptr) return {};
  if (!is_controlled_by(*live, cluster_.uid) && !is_orphan_of(*live, cluster_)) return {};
  RemoveOptions options;
  options.uid = uid_of(*live);
  const ApiResult<void> removed = api_.remove(resource, name, options);
  if (!removed && removed.error().kind != ApiErrorKind::not_found) {
    return Obstacle::of(resource, name, removed.error());
  }
  return {};
}

}  // namespace aspen::control
