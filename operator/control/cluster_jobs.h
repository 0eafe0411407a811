// The Jobs of one cluster and their pods, as the reconcilers of backups and volume Jobs see them.
//
// Owner and thread: one reconcile.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "operator/control/cluster_api.h"
#include "operator/control/reconciler.h"
#include "operator/plan/backups.h"

namespace aspen::control {

class ClusterJobs {
 public:
  // What outlives a reconcile.
  struct Memory {
    OwnWrites own_writes;
    LastErrors errors;
  };
  ClusterJobs(const ReconcilerPorts& ports, const NamespacedName& cluster, Memory& memory,
              const std::stop_token& stop);

  [[nodiscard]] ClusterApi& api() noexcept { return api_; }
  [[nodiscard]] std::int64_t now() const { return unix_seconds(ports_.clock); }
  // The cached pods of one component: backup, changes, standby or takeover.
  [[nodiscard]] std::vector<Json> pods_of(const char* component) const;
  // Null if its pods cannot be listed.
  [[nodiscard]] std::optional<plan::BackupJob> observe(const Json& job);
  // Why the pod of a Job or Deployment cannot be created or does not start; empty: no reason yet.
  [[nodiscard]] std::string start_obstacle(const Json& owner, const std::vector<Json>& pods);
  // Logs an error once. An empty one reports success.
  void log_error(const std::string& subject, const std::string& error);
  // Returns whether it succeeded.
  template <class Value>
  bool check(const std::string& subject, const ApiResult<Value>& result) {
    log_error(subject, result ? "" : to_string(result.error()));
    failed_ = failed_ || !result;
    return result.has_value();
  }
  // Whether a check has failed, so that the reconcile must be repeated.
  [[nodiscard]] bool failed() const noexcept { return failed_; }

 private:
  // The newest warning among an object's events.
  [[nodiscard]] std::string latest_warning(const Json& object);

  const ReconcilerPorts& ports_;
  NamespacedName cluster_;
  LastErrors& errors_;
  ClusterApi api_;
  bool failed_ = false;
};

// A merge patch. An object that is gone is no failure.
[[nodiscard]] ApiResult<void> patch_status(ClusterApi& api, const ApiResource& resource,
                                           const std::string& name, Json status);

// A Job that does not start, or that the API server refuses, causes no events.
inline constexpr Duration job_recheck = std::chrono::seconds(5);

}  // namespace aspen::control
