// What is to be done about the backups of a cluster: which one is due, which Job is to be started,
// and what became of it. Pure and level-triggered, as the planner of members: an operator that is
// killed at any point goes on from what it finds.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "node/base/reason.h"
#include "operator/api/aspen_cluster.h"
#include "operator/plan/schedule.h"

namespace aspen::plan {

// A pod that has not started after this long holds up no backup to another location.
inline constexpr std::int64_t job_stuck_seconds = 15;
// After this long its backup fails. An autoscaler has the time to add a Node.
inline constexpr std::int64_t job_start_seconds_max = 600;

// A Job, by the name of the AspenBackup that it belongs to.
struct BackupJob {
  enum class State : std::uint8_t { running, succeeded, failed } state = State::running;
  std::string uid;
  std::string report;           // what its pod left behind: aspenctl's report, or its last words
  std::int64_t created_at = 0;  // 0: unknown
  // Since when its pod waits to start, and why, as Kubernetes says; 0: it does not wait.
  std::int64_t waiting_since = 0;
  std::string obstacle{};
  bool outdated = false;         // the specification asks for another pod
  Reason reason = Reason::none;  // of the failure in `report`

  [[nodiscard]] bool stuck(std::int64_t now) const noexcept {
    return state == State::running && waiting_since != 0 &&
           now - waiting_since >= job_stuck_seconds;
  }
  // Why a Job that still runs has not succeeded so far; empty: nothing has gone wrong.
  [[nodiscard]] std::string trouble(std::int64_t now) const;
};

// What is known of continuous backup.
struct ChangeLog {
  std::int64_t lost_since = 0;   // changes are not saved since then; 0: they are, or are not wanted
  std::int64_t saved_until = 0;  // 0: unknown
  std::string error{};           // why they are not saved; may be empty
  Reason reason = Reason::none;
};

struct BackupFacts {
  const api::Cluster& cluster;
  std::int64_t now = 0;              // Unix seconds
  std::vector<api::Backup> backups;  // of this cluster
  std::map<std::string, BackupJob> jobs;
  ChangeLog changes{};
  UtcOffset zone{};          // of spec.backup.timeZone; empty: there is none of that name
  std::uint64_t spread = 0;  // a hash of the cluster, which sets the delay of its scheduled runs
  bool may_start = true;     // false: the operator runs as many backups as it may
};

// All may be repeated without harm: names are fixed.
struct MakeBackup {
  std::string name;
};
struct StartJob {
  api::Backup backup;
};
struct TellBackup {
  api::Backup backup;  // with the status that it is to have
};
struct RemoveJob {
  std::string name;
  std::string uid;
};
struct RemoveBackup {
  std::string name;
  std::string uid;
};
using BackupStep = std::variant<MakeBackup, StartJob, TellBackup, RemoveJob, RemoveBackup>;

struct BackupPlan {
  std::vector<BackupStep> steps;
  api::BackupRecord record;     // for status.backup, once the steps are taken
  std::int64_t late_since = 0;  // a backup has been due since then and is not there; 0: none is
  std::int64_t next_run = 0;    // of the schedule; 0: there is none
  bool running = false;         // a Job runs or is started, and is not stuck
};

[[nodiscard]] BackupPlan plan_backups(const BackupFacts& facts);

}  // namespace aspen::plan
