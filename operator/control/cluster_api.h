// The Kubernetes API as a pass over one cluster uses it: what the caches show, and calls past them.
// Each write is remembered in OwnWrites until the caches show it. Names are those of the cluster's
// namespace, or of none where the kind has none.
//
// Owner: the pass. Thread: its one. Calls block as those of KubeApi do, and end when it is stopped.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "node/port/clock.h"
#include "operator/control/kube.h"

namespace aspen::control {

// A write of the object changes this version alone, if one is given.
void only_as_seen(Json& object, const std::string& uid, const std::string& version);

class ClusterApi {
 public:
  struct Ports {
    KubeApi& api;
    const Caches& caches;
    const Clock& clock;
  };
  ClusterApi(const Ports& ports, NamespacedName cluster, OwnWrites& own_writes,
             std::stop_token stop);
  ClusterApi(const ClusterApi&) = delete;
  ClusterApi& operator=(const ClusterApi&) = delete;

  // ---- what the caches show: nothing of a kind that none of them follows
  [[nodiscard]] Object seen(const ApiResource& resource, const std::string& name) const;
  // Those of the cluster. Precondition: there is a cache of the kind, also for the next.
  [[nodiscard]] std::vector<Object> all_seen(const ApiResource& resource) const;
  // The version of the last write of that kind, if its cache does not show it yet.
  [[nodiscard]] std::optional<std::string> unseen_version(const ApiResource& resource) const;

  // ---- reads past the caches
  [[nodiscard]] ApiResult<Json> get(const ApiResource& resource, const std::string& name);
  [[nodiscard]] ApiResult<std::string> log_tail(const std::string& pod,
                                                const std::string& container);
  // `selection.space` is ignored.
  [[nodiscard]] ApiResult<ObjectList> list(const ApiResource& resource, Selection selection = {});

  // ---- writes, as in KubeApi
  [[nodiscard]] ApiResult<Json> try_create(const ApiResource& resource, const Json& object);
  [[nodiscard]] ApiResult<Json> create(const ApiResource& resource, const Json& object);
  [[nodiscard]] ApiResult<Json> apply(const ApiResource& resource, const Json& object);
  [[nodiscard]] ApiResult<Json> apply_status(const ApiResource& resource, const Json& object);
  [[nodiscard]] ApiResult<Json> patch(const ApiResource& resource, const std::string& name,
                                      const Patch& patch);
  [[nodiscard]] ApiResult<void> remove(const ApiResource& resource, const std::string& name,
                                       const RemoveOptions& options);
  [[nodiscard]] ApiResult<void> evict(const std::string& pod, const std::string& uid);

 private:
  [[nodiscard]] NamespacedName place_of(const ApiResource& resource, const std::string& name) const;
  ApiResult<Json> wrote(const ApiResource& resource, ApiResult<Json> written);
  // `before`: the object as the caches showed it then; may be null.
  ApiResult<void> removed(const ApiResource& resource, const Object& before,
                          ApiResult<void> result);

  Ports ports_;
  NamespacedName cluster_;
  OwnWrites& own_writes_;
  std::stop_token stop_;
};

}  // namespace aspen::control
