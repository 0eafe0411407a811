#include "operator/control/cluster_api.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::control {

void only_as_seen(Json& object, const std::string& uid, const std::string& version) {
  if (uid.empty() || version.empty()) return;
  object["metadata"]["uid"] = uid;
  object["metadata"]["resourceVersion"] = version;
}

ClusterApi::ClusterApi(const Ports& ports, NamespacedName cluster, OwnWrites& own_writes,
                       std::stop_token stop)
    : ports_(ports), cluster_(std::move(cluster)), own_writes_(own_writes), stop_(std::move(stop)) {
  ASPEN_ASSERT(!cluster_.name.empty());
}

NamespacedName ClusterApi::place_of(const ApiResource& resource, const std::string& name) const {
  const bool global = resource.scope == ResourceScope::cluster;
  return {global ? std::string() : cluster_.space, name};
}

Object ClusterApi::seen(const ApiResource& resource, const std::string& name) const {
  if (!ports_.caches.has(resource)) return nullptr;
  return ports_.caches.store(resource).find(place_of(resource, name));
}

std::vector<Object> ClusterApi::all_seen(const ApiResource& resource) const {
  return ports_.caches.store(resource).of_cluster(cluster_);
}

std::optional<std::string> ClusterApi::unseen_version(const ApiResource& resource) const {
  return own_writes_.ahead(ports_.caches.store(resource));
}

ApiResult<Json> ClusterApi::get(const ApiResource& resource, const std::string& name) {
  return ports_.api.get(resource, place_of(resource, name), stop_);
}

ApiResult<std::string> ClusterApi::log_tail(const std::string& pod, const std::string& container) {
  return ports_.api.log_tail(place_of(resources::pods, pod), container, stop_);
}

ApiResult<ObjectList> ClusterApi::list(const ApiResource& resource, Selection selection) {
  selection.space = place_of(resource, {}).space;
  return ports_.api.list(resource, selection, stop_);
}

ApiResult<Json> ClusterApi::wrote(const ApiResource& resource, ApiResult<Json> written) {
  if (written && ports_.caches.has(resource)) {
    own_writes_.wrote(ports_.caches.store(resource), *written, ports_.clock.now());
  }
  return written;
}

ApiResult<Json> ClusterApi::try_create(const ApiResource& resource, const Json& object) {
  return ports_.api.try_create(resource, object, stop_);
}

ApiResult<Json> ClusterApi::create(const ApiResource& resource, const Json& object) {
  return wrote(resource, ports_.api.create(resource, object, stop_));
}

ApiResult<Json> ClusterApi::apply(const ApiResource& resource, const Json& object) {
  return wrote(resource, ports_.api.apply(resource, object, stop_));
}

ApiResult<Json> ClusterApi::apply_status(const ApiResource& resource, const Json& object) {
  return wrote(resource, ports_.api.apply_status(resource, object, stop_));
}

ApiResult<Json> ClusterApi::patch(const ApiResource& resource, const std::string& name,
                                  const Patch& patch) {
  return wrote(resource, ports_.api.patch(resource, place_of(resource, name), patch, stop_));
}

ApiResult<void> ClusterApi::removed(const ApiResource& resource, const Object& before,
                                    ApiResult<void> result) {
  const bool gone = result || result.error().kind == ApiErrorKind::not_found;
  if (gone && before != nullptr) {
    own_writes_.removed(ports_.caches.store(resource), *before, ports_.clock.now());
  }
  return result;
}

ApiResult<void> ClusterApi::remove(const ApiResource& resource, const std::string& name,
                                   const RemoveOptions& options) {
  ASPEN_ASSERT(!options.uid.empty());
  const Object before = seen(resource, name);
  return removed(resource, before,
                 ports_.api.remove(resource, place_of(resource, name), options, stop_));
}

ApiResult<void> ClusterApi::evict(const std::string& pod, const std::string& uid) {
  ASPEN_ASSERT(!uid.empty());
  const Object before = seen(resources::pods, pod);
  return removed(resources::pods, before,
                 ports_.api.evict(place_of(resources::pods, pod), uid, stop_));
}

}  // namespace aspen::control
