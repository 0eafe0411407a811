#include "operator/control/store.h"

#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "operator/control/fields.h"

namespace aspen::control {
namespace {

std::string cluster_of(const Json& object) {
  return text_field(object, {"metadata", "labels", cluster_label});
}

// What nobody here reads: notes of the server, which are half of many objects, and how the
// containers of pods are made, which is most of the rest.
void strip(const ApiResource& resource, Json& object) {
  if (const auto metadata = object.find("metadata");
      metadata != object.end() && metadata->is_object()) {
    metadata->erase("managedFields");
  }
  const auto spec = object.find("spec");
  const bool of_pod = resource.plural == resources::pods.plural;
  if (!of_pod || spec == object.end() || !spec->is_object()) return;
  for (auto each = spec->begin(); each != spec->end();) {
    each = each->is_structured() ? spec->erase(each) : std::next(each);
  }
}

}  // namespace

std::optional<std::uint64_t> parse_resource_version(std::string_view text) {
  return parse_number<std::uint64_t>(text);
}

Object Store::find(const NamespacedName& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = objects_.find(name);
  return found == objects_.end() ? nullptr : found->second.object;
}

std::vector<Object> Store::of_cluster(const NamespacedName& cluster) const {
  const std::lock_guard lock(mutex_);
  std::vector<Object> objects;
  const auto found = clusters_.find(cluster);
  if (found == clusters_.end()) return objects;
  for (const std::string& name : found->second) {
    const auto entry = objects_.find({cluster.space, name});
    ASPEN_ASSERT(entry != objects_.end());
    objects.push_back(entry->second.object);
  }
  return objects;
}

std::vector<Object> Store::all() const {
  const std::lock_guard lock(mutex_);
  std::vector<Object> objects;
  objects.reserve(objects_.size());
  for (const auto& [name, entry] : objects_) objects.push_back(entry.object);
  return objects;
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

void Store::index(const NamespacedName& name, const std::string& cluster) {
  if (!cluster.empty()) clusters_[{name.space, cluster}].insert(name.name);
}

void Store::unindex(const NamespacedName& name, const std::string& cluster) {
  if (cluster.empty()) return;
  const auto found = clusters_.find({name.space, cluster});
  ASPEN_ASSERT(found != clusters_.end());
  const auto erased = found->second.erase(name.name);
  ASPEN_ASSERT(erased == 1);
  if (found->second.empty()) clusters_.erase(found);
}

std::optional<Change> Store::put_locked(Json object) {
  const NamespacedName name = namespaced_name(object);
  if (name.name.empty()) return std::nullopt;
  strip(resource_, object);
  const auto version = parse_resource_version(version_of(object));
  const auto found = objects_.find(name);
  if (found == objects_.end() && objects_.size() >= limits::kube_objects_max) return std::nullopt;
  Object before;
  std::string cluster = cluster_of(object);
  auto stored = std::make_shared<const Json>(std::move(object));
  if (found == objects_.end()) {
    objects_.emplace(name, Entry{stored, version, cluster});
  } else {
    Entry& entry = found->second;
    // An event that was on its way for longer than a newer one.
    if (version && entry.version && *version <= *entry.version) return std::nullopt;
    before = entry.object;
    unindex(name, entry.cluster);
    entry = Entry{stored, version, cluster};
  }
  index(name, cluster);
  const ChangeKind kind = before ? ChangeKind::modified : ChangeKind::added;
  return Change{&resource_, kind, name, std::move(stored), std::move(before)};
}

std::optional<Change> Store::remove_locked(const NamespacedName& name, Object last) {
  const auto found = objects_.find(name);
  if (found == objects_.end()) return std::nullopt;
  Object before = found->second.object;
  unindex(name, found->second.cluster);
  objects_.erase(found);
  if (!last) last = before;
  return Change{&resource_, ChangeKind::removed, name, std::move(last), std::move(before)};
}

Store::Replaced Store::replace(const std::string& scope, std::vector<Json> objects,
                               std::string_view version) {
  const std::lock_guard lock(mutex_);
  Replaced replaced;
  std::set<NamespacedName> listed;
  for (const Json& object : objects) listed.insert(namespaced_name(object));
  std::vector<NamespacedName> gone;
  for (const auto& [name, entry] : objects_) {
    const bool in_scope = scope.empty() || name.space == scope;
    if (in_scope && !listed.contains(name)) gone.push_back(name);
  }
  for (const NamespacedName& name : gone) {
    if (auto change = remove_locked(name, nullptr)) replaced.changes.push_back(std::move(*change));
  }
  for (Json& object : objects) {
    const NamespacedName name = namespaced_name(object);
    const auto found = objects_.find(name);
    // A list is the newest state whatever its versions say: the server's own may have been set
    // back to a backup.
    if (found != objects_.end() &&
        found->second.version != parse_resource_version(version_of(object))) {
      found->second.version.reset();
    }
    if (auto change = put_locked(std::move(object))) {
      replaced.changes.push_back(std::move(*change));
    } else if (!objects_.contains(name)) {
      ++replaced.refused;
    }
  }
  const auto found = scopes_.find(scope);
  ASPEN_ASSERT(found != scopes_.end());
  found->second = Scope{true, parse_resource_version(version)};
  return replaced;
}

std::optional<Change> Store::put(const std::string& scope, Json object) {
  const std::lock_guard lock(mutex_);
  const std::string version = version_of(object);
  auto change = put_locked(std::move(object));
  advance(scope, version);
  return change;
}

std::optional<Change> Store::remove(const std::string& scope, Json object) {
  const std::lock_guard lock(mutex_);
  const NamespacedName name = namespaced_name(object);
  const std::string version = version_of(object);
  const auto found = objects_.find(name);
  const auto parsed = parse_resource_version(version);
  std::optional<Change> change;
  const bool stale = found != objects_.end() && parsed && found->second.version &&
                     *parsed < *found->second.version;
  strip(resource_, object);
  if (!stale) change = remove_locked(name, std::make_shared<const Json>(std::move(object)));
  advance(scope, version);
  return change;
}

}  // namespace aspen::control
