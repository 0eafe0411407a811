#include "operator/kube/own_writes.h"

#include <algorithm>
#include <utility>

#include "node/base/limits.h"
#include "operator/kube/fields.h"

namespace aspen::kube {

void OwnWrites::add(Write write) {
  // A newer write of the same object says all that the older one said.
  std::erase_if(writes_, [&write](const Write& other) {
    return other.store == write.store && other.object == write.object;
  });
  writes_.push_back(std::move(write));
}

void OwnWrites::wrote(const Store& store, const Json& object, Instant now) {
  const std::string version = version_of(object);
  if (!parse_resource_version(version)) return;
  add(Write{&store, namespaced_name(object), version, {}, now});
}

void OwnWrites::removed(const Store& store, const Json& object, Instant now) {
  const std::string uid = uid_of(object);
  if (uid.empty()) return;
  add(Write{&store, namespaced_name(object), {}, uid, now});
}

bool OwnWrites::is_shown(const Write& write) {
  if (!write.version.empty()) return write.store->has_reached(write.object.space, write.version);
  const Object object = write.store->find(write.object);
  return !object || uid_of(*object) != write.uid || is_deleting(*object);
}

bool OwnWrites::shown(Instant now) {
  std::erase_if(writes_, [now](const Write& write) {
    return is_shown(write) ||
           now - write.at > std::chrono::seconds(limits::own_write_wait_seconds_max);
  });
  return writes_.empty();
}

std::optional<std::string> OwnWrites::ahead(const Store& store) const {
  std::optional<std::string> version;
  for (const Write& write : writes_) {
    if (write.store == &store && !is_shown(write)) version = write.version;
  }
  return version;
}

}  // namespace aspen::kube
