// Looks after clusters that take over a running etcd: runs the Job that copies and follows it,
// tells in status.etcd how far that is, and passes on the word that ends it. What is to be done is
// up to plan::plan_takeover(). Where no cluster does so, nothing is asked of the API server.
//
// Owner: the controller. Thread: its own, while the lease is held; calls block as those of KubeApi.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>

#include "node/port/log.h"
#include "operator/control/caches.h"
#include "operator/control/event_recorder.h"
#include "operator/control/kube_api.h"
#include "operator/plan/takeover.h"
#include "operator/port/sleeper.h"

namespace aspen::control {

class TakeoverKeeper {
 public:
  struct Ports {
    KubeApi& api;
    const Caches& caches;
    EventRecorder& events;
    Sleeper& sleeper;
    LogSink& log;
    std::function<bool()> leads;
  };
  TakeoverKeeper(Ports ports, plan::Defaults defaults);

  // Until stopped.
  void run(const std::stop_token& stop);
  // Whether a cluster waits to switch, or to begin.
  bool round(const std::stop_token& stop);

 private:
  // Whether it is worth another look soon.
  [[nodiscard]] ApiResult<bool> look_after(const api::Cluster& cluster, const Object& resource,
                                           const std::stop_token& stop);
  // Reads the members' claims while the migration may run, and marks them once it is over.
  [[nodiscard]] ApiResult<plan::TakeoverClaims> check_claims(const api::Cluster& cluster,
                                                             const std::stop_token& stop);
  // The Job and its pods; nothing: there is none.
  struct Seen {
    Json job;
    std::vector<Json> pods;
    std::string lingers;  // as plan::TakeoverJob has it
  };
  [[nodiscard]] ApiResult<std::optional<Seen>> look(const api::Cluster& cluster,
                                                    const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> take(plan::TakeoverStep step, const api::Cluster& cluster,
                                     const std::optional<Seen>& seen, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> let_run(const Json& job, bool runs, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> tell(const api::Cluster& cluster, const Object& resource,
                                     const api::TakeoverRecord& record,
                                     const std::stop_token& stop);

  Ports ports_;
  const plan::Defaults defaults_;
  std::map<NamespacedName, std::string> complaints_;  // a trouble is said when it is new
};

}  // namespace aspen::control
