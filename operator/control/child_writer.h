// Applies the objects of a cluster as they should be, and only where something is to be changed:
// what was applied last is remembered together with the object's generation or version, so that a
// cluster at rest costs no write, and a change by somebody else is set right.
//
// An object of our name that somebody else controls is never written: the obstacle is `foreign`.
// One with our labels and no controller is adopted, except the CA and its revocation list:
// keep_data() sets their owners.
//
// Owner: the pass.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "operator/api/aspen_cluster.h"
#include "operator/control/cluster_api.h"
#include "operator/control/step_result.h"

namespace aspen::control {

struct AppliedChild {
  std::uint64_t intent = 0;  // checksum
  std::string state;         // uid and generation, or version
  friend bool operator==(const AppliedChild&, const AppliedChild&) = default;
};
// By plural and name.
using AppliedChildren = std::map<std::pair<std::string_view, std::string>, AppliedChild>;

// Of an object: changes with every change that concerns us, the generation where the kind has one.
[[nodiscard]] std::string state_of(const Json& object);

// An orphan with the label of this cluster.
[[nodiscard]] bool is_orphan_of(const Json& object, const api::Cluster& cluster);
// Asks the server whether the cluster still exists and is not being deleted; `outdated` otherwise.
// Call it before the cluster becomes an owner. During `--cascade=orphan` the caches may show the
// orphans before they show the deletion, and the garbage collector would delete what was adopted.
[[nodiscard]] StepResult<> confirm_owner(ClusterApi& api, const api::Cluster& cluster);

class ChildWriter {
 public:
  ChildWriter(ClusterApi& api, const api::Cluster& cluster, AppliedChildren& applied)
      : api_(api), cluster_(cluster), applied_(applied) {}

  // With metadata.uid and metadata.resourceVersion in `intent`: only over that version.
  [[nodiscard]] StepResult<> apply(const ApiResource& resource, const Json& intent);
  // The object of that name, or null. One that lost our label, and so is in no cache, gets it back.
  [[nodiscard]] StepResult<Object> find(const ApiResource& resource, const std::string& name);
  // Makes an object that must not be there yet; `outdated` if it is by now. Gives it as it is then.
  [[nodiscard]] StepResult<Json> create(const ApiResource& resource, const Json& object);
  // Ends an object that should not be; one that is not there or not ours stays as it is.
  [[nodiscard]] StepResult<> drop(const ApiResource& resource, const std::string& name);

 private:
  [[nodiscard]] StepResult<Object> adopt(const ApiResource& resource, const Json& object);
  [[nodiscard]] StepResult<> label(const ApiResource& resource, const Json& object);

  ClusterApi& api_;
  const api::Cluster& cluster_;
  AppliedChildren& applied_;
};

}  // namespace aspen::control
