// Looks after backups, apart from the passes over members: what is wrong here, such as a right or a
// definition that is missing, stops nothing else. Each round reads the AspenBackups and their Jobs,
// asks plan::plan_backups(), and takes its steps. It also runs the Jobs that work on members'
// volumes: one fills the first volume of a cluster that begins with a backup, another makes a new
// cluster of what a lost one has left.
//
// Owner: the controller. Thread: its own, while the lease is held; calls block as those of KubeApi.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "node/port/clock.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "operator/control/caches.h"
#include "operator/control/event_recorder.h"
#include "operator/control/kube_api.h"
#include "operator/plan/backups.h"
#include "operator/plan/pods.h"
#include "operator/port/sleeper.h"
#include "operator/port/time_zones.h"

namespace aspen::control {

class BackupKeeper {
 public:
  struct Ports {
    KubeApi& api;
    const Caches& caches;
    EventRecorder& events;
    const Clock& clock;
    Sleeper& sleeper;
    LogSink& log;
    Telemetry& telemetry;
    std::function<bool()> leads;
    TimeZones time_zones{};  // empty: none is known
  };
  // `namespaces`: as of the caches.
  BackupKeeper(Ports ports, std::vector<std::string> namespaces, plan::Defaults defaults);

  // Until stopped.
  void run(const std::stop_token& stop);
  // Whether something is under way that is worth another look soon.
  bool round(const std::stop_token& stop);

 private:
  struct Found {
    std::map<NamespacedName, std::vector<api::Backup>> backups;  // by cluster
    std::map<NamespacedName, Json> jobs;
    std::map<NamespacedName, Json> followers;  // Deployments that keep changes
  };

  // Nothing: the server does not give them, which is said once.
  [[nodiscard]] std::optional<Found> look(const std::stop_token& stop);
  [[nodiscard]] bool collect(const ApiResource& resource, const Selection& selection,
                             std::vector<Json>& out, const std::stop_token& stop);
  void tell_orphans(const Found& found, const std::stop_token& stop);
  void look_after(const Object& resource, const Found& found, const std::stop_token& stop);
  [[nodiscard]] std::int64_t now() const;
  // Nothing: its pods cannot be listed.
  [[nodiscard]] std::optional<plan::BackupJob> observe_job(const Json& job,
                                                           const std::stop_token& stop);
  // The newest warning among an object's events.
  [[nodiscard]] std::string refusal_of(const Json& object, const std::stop_token& stop);
  // Adds the backup's Job to the facts, if it has one. False: it cannot be observed.
  [[nodiscard]] bool add_job(const api::Backup& backup, const Found& found,
                             plan::BackupFacts& facts, const std::stop_token& stop);
  void start_job(const api::Cluster& cluster, const api::Backup& backup,
                 const std::stop_token& stop);
  // Writes api::result_annotation.
  void record_result(const api::Backup& backup, const std::stop_token& stop);
  void publish(const api::Cluster& cluster, const Object& resource, const api::BackupRecord& record,
               const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> take(const plan::BackupStep& step, const api::Cluster& cluster,
                                     const Object& resource, const std::stop_token& stop);
  [[nodiscard]] ApiResult<void> tell(const ApiResource& resource, const NamespacedName& name,
                                     Json status, const std::stop_token& stop);
  void announce(const api::Backup& backup, const Object& resource);
  [[nodiscard]] plan::ChangeLog keep_changes(const api::Cluster& cluster, const Found& found,
                                             const std::stop_token& stop);
  [[nodiscard]] plan::ChangeLog observe_changes(const api::Cluster& cluster, const Json& deployment,
                                                const std::stop_token& stop);
  // Whether the cluster has a StatefulSet or a claim other than `own`, or that cannot be told.
  [[nodiscard]] bool may_have_data(const api::Cluster& cluster, const std::string& own,
                                   const std::stop_token& stop);
  void restore(const api::Cluster& cluster, const Found& found, const std::stop_token& stop);
  void recover(const api::Cluster& cluster, const Found& found, const std::stop_token& stop);
  // A Job on the volume of a member whose pod is not there.
  struct VolumeWork {
    std::string about;  // for the log
    NamespacedName claim;
    const char* annotation = nullptr;  // of the claim: what became of it
    std::string state;                 // and what stands there
    Json job;
    std::string owner;  // the cluster's uid
  };
  // One that has done its work.
  void let_go(const NamespacedName& job, const Found& found, const std::stop_token& stop);
  void mark_claim(const VolumeWork& work, const std::string& state, const std::stop_token& stop);
  void work_on(const VolumeWork& work, const Found& found, const std::stop_token& stop);
  void measure(const NamespacedName& cluster, const api::BackupRecord& record,
               std::int64_t late_since);
  // A trouble is said when it is new.
  void complain(const std::string& about, const std::string& why);

  Ports ports_;
  const std::vector<std::string> namespaces_;
  const plan::Defaults defaults_;
  std::set<NamespacedName> measured_;
  // Jobs that the API server refuses to create, by the uid of their AspenBackup.
  std::map<std::string, plan::BackupJob> refused_;
  struct SeenChanges {
    std::int64_t at = 0;
    plan::ChangeLog log;
  };
  std::map<std::string, SeenChanges> changes_;  // by the uid of the Deployment
  bool busy_ = false;
  std::map<std::string, std::string> complaints_;
};

}  // namespace aspen::control
