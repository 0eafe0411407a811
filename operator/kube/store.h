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
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/packed_object.h"

namespace aspen::kube {

enum class ChangeKind : std::uint8_t { added, modified, removed };

struct Change {
  const ApiResource* resource;  // one of `resources`
  ChangeKind kind;
  PackedObject object;                 // the newest that is known; of a removed one the last
  std::optional<PackedObject> before;  // nothing for an added one
};

class Store {
 public:
  explicit Store(const ApiResource& resource) : resource_(resource) {}
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  [[nodiscard]] const ApiResource& resource() const noexcept { return resource_; }

  // ---- readers
  [[nodiscard]] Object find(const NamespacedName& name) const;  // null if there is none
  // By name; see PackedObject::cluster().
  [[nodiscard]] std::vector<Object> of_cluster(const NamespacedName& cluster) const;
  [[nodiscard]] std::vector<PackedObject> all() const;
  [[nodiscard]] std::size_t size() const;
  // Whether the scope of this namespace was listed at least once.
  [[nodiscard]] bool synced(std::string_view space) const;
  [[nodiscard]] std::set<std::string> synced_scopes() const;
  [[nodiscard]] std::size_t scope_count() const;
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
  Replaced replace(const std::string& scope, const std::vector<PackedObject>& objects,
                   std::string_view version);
  // One event of a watch. Null if it changes nothing: older than what is here, or no room.
  std::optional<Change> put(const std::string& scope, Json object);
  std::optional<Change> remove(const std::string& scope, Json object);
  // A bookmark's version.
  void reach(const std::string& scope, std::string_view version);

 private:
  struct ByName {
    using is_transparent = void;
    bool operator()(const PackedObject& a, const PackedObject& b) const {
      return a.name() < b.name();
    }
    bool operator()(const PackedObject& a, const NamespacedName& b) const { return a.name() < b; }
    bool operator()(const NamespacedName& a, const PackedObject& b) const { return a < b.name(); }
  };
  using Objects = std::set<PackedObject, ByName>;
  struct Scope {
    bool listed = false;
    std::optional<std::uint64_t> reached;
  };

  using Scopes = std::map<std::string, Scope, std::less<>>;

  // The one that has the objects of that namespace. Precondition: the mutex is held.
  [[nodiscard]] Scopes::const_iterator scope_of(std::string_view space) const;
  void advance(const std::string& scope, std::string_view version);
  // Whatever its version. Null if there is no room.
  std::optional<Change> put_locked(const PackedObject& object);
  void erase_locked(const PackedObject& object);

  const ApiResource& resource_;
  mutable std::mutex mutex_;
  Objects objects_;
  std::map<NamespacedName, Objects> clusters_;
  Scopes scopes_;
};

}  // namespace aspen::kube
