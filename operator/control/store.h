// The operator's copy of the objects of one kind, as its informers saw them last. It may be behind
// the server, never ahead; resource versions say how far it is.
//
// Owner: the assembly; it outlives its informers. Thread: any; readers get objects that do not
// change. Bound: limits::kube_objects_max, beyond which objects are refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/control/names.h"

namespace aspen::control {

using Json = nlohmann::json;
using Object = std::shared_ptr<const Json>;

// The label that says which cluster an object is part of.
inline constexpr const char* cluster_label = "aspen.io/cluster";

enum class ChangeKind : std::uint8_t { added, modified, removed };

struct Change {
  const ApiResource* resource;  // one of `resources`
  ChangeKind kind;
  NamespacedName name;
  Object object;  // the newest that is known; of a removed one the last
  Object before;  // null for an added one
};

// Resource versions compare as integers. Null if it is none.
[[nodiscard]] std::optional<std::uint64_t> parse_resource_version(std::string_view text);

class Store {
 public:
  explicit Store(const ApiResource& resource) : resource_(resource) {}
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  [[nodiscard]] const ApiResource& resource() const noexcept { return resource_; }

  // ---- readers
  [[nodiscard]] Object find(const NamespacedName& name) const;  // null if there is none
  // Those with the label cluster_label, by name.
  [[nodiscard]] std::vector<Object> of_cluster(const NamespacedName& cluster) const;
  [[nodiscard]] std::vector<Object> all() const;
  [[nodiscard]] std::size_t size() const;
  // Whether the scope of this namespace was listed at least once.
  [[nodiscard]] bool synced(std::string_view space) const;
  // Whether everything up to this version has been seen in that namespace. A version that is no
  // integer counts as reached.
  [[nodiscard]] bool has_reached(std::string_view space, std::string_view version) const;

  // ---- informers. A scope is a namespace, or all of them: empty. Either one is the only one.
  void add_scope(const std::string& space);
  // The newest list of a scope: what is not in it was removed. Gives the changes, removed ones
  // first. `refused` of them did not fit.
  struct Replaced {
    std::vector<Change> changes;
    std::size_t refused = 0;
  };
  Replaced replace(const std::string& scope, std::vector<Json> objects, std::string_view version);
  // One event of a watch. Null if it changes nothing: older than what is here, or no room.
  std::optional<Change> put(const std::string& scope, Json object);
  std::optional<Change> remove(const std::string& scope, Json object);
  // A bookmark's version.
  void reach(const std::string& scope, std::string_view version);

 private:
  struct Entry {
    Object object;
    std::optional<std::uint64_t> version;
    std::string cluster;
  };
  struct Scope {
    bool listed = false;
    std::optional<std::uint64_t> reached;
  };

  using Scopes = std::map<std::string, Scope, std::less<>>;

  // The one that has the objects of that namespace. Precondition: the mutex is held.
  [[nodiscard]] Scopes::const_iterator scope_of(std::string_view space) const;
  void advance(const std::string& scope, std::string_view version);
  std::optional<Change> put_locked(Json object);
  std::optional<Change> remove_locked(const NamespacedName& name, Object last);
  void index(const NamespacedName& name, const std::string& cluster);
  void unindex(const NamespacedName& name, const std::string& cluster);

  const ApiResource& resource_;
  mutable std::mutex mutex_;
  std::map<NamespacedName, Entry> objects_;
  std::map<NamespacedName, std::set<std::string>> clusters_;  // names of a cluster's objects
  Scopes scopes_;
};

}  // namespace aspen::control
