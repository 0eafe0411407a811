#include "operator/kube/store.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "operator/kube/fields.h"

namespace aspen::kube {

Object Store::find(const NamespacedName& name) const {
  std::unique_lock lock(mutex_);
  const auto found = objects_.find(name);
  if (found == objects_.end()) return nullptr;
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the copy outlives the lock
  const PackedObject packed = *found;
  lock.unlock();
  return packed.unpack();
}

std::vector<Object> Store::of_cluster(const NamespacedName& cluster) const {
  std::unique_lock lock(mutex_);
  const auto found = clusters_.find(cluster);
  if (found == clusters_.end()) return {};
  const std::vector<PackedObject> packed(found->second.begin(), found->second.end());
  lock.unlock();
  std::vector<Object> objects;
  objects.reserve(packed.size());
  for (const PackedObject& each : packed) objects.push_back(each.unpack());
  return objects;
}

std::vector<PackedObject> Store::all() const {
  const std::lock_guard lock(mutex_);
  return {objects_.begin(), objects_.end()};
}

std::size_t Store::size() const {
  const std::lock_guard lock(mutex_);
  return objects_.size();
}

bool Store::synced(std::string_view space) const {
  const std::lock_guard lock(mutex_);
  const auto scope = scope_of(space);
  return scope != scopes_.end() && scope->second.listed;
}

std::set<std::string> Store::synced_scopes() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> listed;
  for (const auto& [name, scope] : scopes_) {
    if (scope.listed) listed.insert(name);
  }
  return listed;
}

std::size_t Store::scope_count() const {
  const std::lock_guard lock(mutex_);
  return scopes_.size();
}

Store::Scopes::const_iterator Store::scope_of(std::string_view space) const {
  const auto own = scopes_.find(space);
  return own == scopes_.end() ? scopes_.find(std::string_view()) : own;
}

bool Store::has_reached(std::string_view space, std::string_view version) const {
  const auto wanted = parse_resource_version(version);
  if (!wanted) return true;
  const std::lock_guard lock(mutex_);
  const auto scope = scope_of(space);
  return scope != scopes_.end() && scope->second.reached && *scope->second.reached >= *wanted;
}

void Store::add_scope(const std::string& space) {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(!scopes_.contains(space));
  ASPEN_ASSERT(scopes_.empty() || (!space.empty() && !scopes_.contains(std::string_view())));
  scopes_[space];
}

void Store::advance(const std::string& scope, std::string_view version) {
  const auto found = scopes_.find(scope);
  ASPEN_ASSERT(found != scopes_.end());
  const auto parsed = parse_resource_version(version);
  auto& reached = found->second.reached;
  if (parsed && (!reached || *parsed > *reached)) reached = parsed;
}

void Store::reach(const std::string& scope, std::string_view version) {
  const std::lock_guard lock(mutex_);
  advance(scope, version);
}

void Store::erase_locked(const PackedObject& object) {
  const auto erased = objects_.erase(object);
  ASPEN_ASSERT(erased == 1);
  const auto cluster = clusters_.find(object.cluster());
  if (cluster == clusters_.end()) return;
  cluster->second.erase(object);
  if (cluster->second.empty()) clusters_.erase(cluster);
}

std::optional<Change> Store::put_locked(const PackedObject& object) {
  if (object.name().name.empty()) return std::nullopt;
  std::optional<PackedObject> before;
  if (const auto found = objects_.find(object); found != objects_.end()) before = *found;
  if (before) erase_locked(*before);
  if (objects_.size() >= limits::kube_objects_max) return std::nullopt;
  objects_.insert(object);
  if (!object.cluster().name.empty()) clusters_[object.cluster()].insert(object);
  return Change{&resource_, before ? ChangeKind::modified : ChangeKind::added, object, before};
}

Store::Replaced Store::replace(const std::string& scope, const std::vector<PackedObject>& objects,
                               std::string_view version) {
  const Objects listed(objects.begin(), objects.end());
  const std::lock_guard lock(mutex_);
  Replaced replaced;
  for (const PackedObject& each : objects_) {
    if ((scope.empty() || each.name().space == scope) && !listed.contains(each))
      replaced.changes.push_back({&resource_, ChangeKind::removed, each, each});
  }
  for (const Change& removal : replaced.changes) erase_locked(removal.object);
  for (const PackedObject& object : objects) {
    // A list is the newest state even if its versions are older: the server's own may have been
    // set back to a backup.
    const auto found = objects_.find(object);
    if (found != objects_.end() && object.version() && found->version() == object.version())
      continue;
    auto change = put_locked(object);
    if (change) replaced.changes.push_back(std::move(*change));
    if (!change) ++replaced.refused;
  }
  const auto found = scopes_.find(scope);
  ASPEN_ASSERT(found != scopes_.end());
  found->second = Scope{true, parse_resource_version(version)};
  return replaced;
}

std::optional<Change> Store::put(const std::string& scope, Json object) {
  const std::string version = version_of(object);
  const PackedObject packed(resource_, std::move(object));
  const std::lock_guard lock(mutex_);
  advance(scope, version);
  const auto found = objects_.find(packed);
  // An event that was on its way for longer than a newer one.
  if (found != objects_.end() && packed.version() && packed.version() <= found->version())
    return std::nullopt;
  return put_locked(packed);
}

std::optional<Change> Store::remove(const std::string& scope, Json object) {
  const std::string version = version_of(object);
  const PackedObject last(resource_, std::move(object));
  const std::lock_guard lock(mutex_);
  advance(scope, version);
  const auto found = objects_.find(last);
  if (found == objects_.end() || (last.version() && last.version() < found->version()))
    return std::nullopt;
  Change change{&resource_, ChangeKind::removed, last, *found};
  erase_locked(*change.before);
  return change;
}

}  // namespace aspen::kube
