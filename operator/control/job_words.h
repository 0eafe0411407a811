// What Jobs and their pods say of themselves, and how their ends are read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "operator/control/kube.h"
#include "operator/plan/backups.h"

namespace aspen::control {

struct JobMessage {
  std::string text;  // without the line that names the reason, and without its last newline
  Reason reason = Reason::none;
};
// The termination message of the container that ended last, in pods of one Job.
[[nodiscard]] JobMessage newest_message(const std::vector<Json>& pods);
// Whether aspenctl exited with 0 in this pod. An injected sidecar may keep the pod running.
[[nodiscard]] bool has_succeeded(const Json& pod);
[[nodiscard]] std::int64_t creation_time(const Json& object);
// The hash of the pod template that a Job or Deployment was created with.
[[nodiscard]] std::string wish_hash(const Json& object);
// A pod that has not started and is not being deleted; null if there is none.
[[nodiscard]] const Json* pending_pod(const std::vector<Json>& pods);
// Why its status says that it does not start; may be empty.
[[nodiscard]] std::string waiting_reason(const Json& pod);
// A Job with its own pods. The obstacle is empty where only events tell it.
[[nodiscard]] plan::BackupJob observe_backup_job(const Json& job, const std::vector<Json>& pods);
// The log of `aspenctl -o json backup follow`, with a timestamp before each line: until when it has
// saved changes, and an error that it is still retrying.
[[nodiscard]] plan::ChangeLog read_change_log(std::string_view log, std::int64_t now);

// 200 and "already there" are the same: names are fixed.
[[nodiscard]] ApiResult<void> made(const ApiResult<Json>& created);
// As is what another one removed, or put in its place.
[[nodiscard]] ApiResult<void> gone(const ApiResult<void>& removed);

}  // namespace aspen::control
