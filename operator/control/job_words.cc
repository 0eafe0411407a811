#include "operator/control/job_words.h"

#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/base/timestamp.h"
#include "operator/control/observe.h"
#include "operator/plan/client_pod.h"

namespace aspen::control {

ApiResult<void> made(const ApiResult<Json>& created) {
  if (created || created.error().kind == ApiErrorKind::already_exists) return {};
  return tl::unexpected(created.error());
}

ApiResult<void> gone(const ApiResult<void>& removed) {
  const bool done = removed || removed.error().kind == ApiErrorKind::not_found ||
                    removed.error().kind == ApiErrorKind::conflict;
  return done ? ApiResult<void>() : removed;
}

namespace {

struct LastWords {
  std::string at;
  std::string message;
};

// A container that was begun again has those of its last end in lastState.
LastWords last_words_of(const Json& container) {
  for (const char* const state : {"state", "lastState"}) {
    std::string at = text_field(container, {state, "terminated", "finishedAt"});
    if (!at.empty())
      return {std::move(at), text_field(container, {state, "terminated", "message"})};
  }
  return {};
}

// The status of aspenctl's container; an empty object if there is none yet.
const Json& client_status(const Json& pod) {
  static const Json none = Json::object();
  const Json& statuses = list_field(pod, {"status", "containerStatuses"});
  for (const Json& each : statuses) {
    if (text_field(each, {"name"}) == plan::client_container) return each;
  }
  return statuses.empty() ? none : statuses.front();
}

// aspenctl has failed, and a sidecar keeps the Job from noticing.
bool is_held_by_sidecar(const Json& pod) {
  const Json* const containers = field(pod, {"spec", "containers"});
  return containers != nullptr && containers->size() > 1 &&
         text_field(pod, {"status", "phase"}) == "Running" &&
         field(client_status(pod), {"state", "terminated"}) != nullptr;
}

}  // namespace

JobMessage newest_message(const std::vector<Json>& pods) {
  LastWords newest;
  for (const Json& pod : pods) {
    LastWords words = last_words_of(client_status(pod));
    if (!words.at.empty() && words.at >= newest.at) newest = std::move(words);
  }
  while (newest.message.ends_with('\n')) newest.message.pop_back();
  const std::size_t last_line = newest.message.rfind('\n') + 1;
  const Json line = parse_json(newest.message.substr(last_line)).value_or(Json());
  if (last_line == 0 || !line.contains("reason")) return {newest.message, Reason::none};
  return {newest.message.substr(0, last_line - 1), parse_reason(text_field(line, {"reason"}))};
}

bool has_succeeded(const Json& pod) {
  return text_field(pod, {"status", "phase"}) == "Succeeded" ||
         number_field(client_status(pod), {"state", "terminated", "exitCode"}) == 0;
}

std::string wish_hash(const Json& object) {
  return annotation_of(object, plan::wish_annotation);
}

std::int64_t creation_time(const Json& object) {
  return created_at(object).value_or(0);
}

const Json* pending_pod(const std::vector<Json>& pods) {
  const auto found = std::ranges::find_if(pods, [](const Json& pod) {
    return text_field(pod, {"status", "phase"}) == "Pending" && !is_deleting(pod);
  });
  return found == pods.end() ? nullptr : &*found;
}

std::string waiting_reason(const Json& pod) {
  const plan::Pod seen = observe_pod(pod);
  return seen.message.empty() ? seen.waiting : seen.waiting + ": " + seen.message;
}

plan::BackupJob observe_backup_job(const Json& job, const std::vector<Json>& pods) {
  plan::BackupJob out;
  out.uid = uid_of(job);
  out.created_at = creation_time(job);
  const JobMessage message = newest_message(pods);
  out.report = message.text;
  const Json* const failed = condition_that_holds(job, "Failed");
  if (condition_that_holds(job, "Complete") != nullptr ||
      std::ranges::any_of(pods, has_succeeded)) {
    out.state = plan::BackupJob::State::succeeded;
  } else if (failed != nullptr || std::ranges::any_of(pods, is_held_by_sidecar)) {
    out.state = plan::BackupJob::State::failed;
    if (out.report.empty() && failed != nullptr) out.report = text_field(*failed, {"message"});
  } else if (const Json* const pending = pending_pod(pods)) {
    out.waiting_since = creation_time(*pending);
    out.obstacle = waiting_reason(*pending);
  } else if (pods.empty()) {
    out.waiting_since = out.created_at;
  }
  if (out.state != plan::BackupJob::State::succeeded) out.reason = message.reason;
  return out;
}

plan::ChangeLog read_change_log(std::string_view log, std::int64_t now) {
  constexpr std::int64_t retry_seconds_max = 60;  // aspenctl reports each attempt
  plan::ChangeLog out;
  for (const std::string_view line : split_at(log, "\n")) {
    const std::size_t blank = line.find(' ');
    if (blank == std::string_view::npos) continue;
    const Json row = parse_json(line.substr(blank + 1)).value_or(Json());
    if (const auto until = parse_time(text_field(row, {"until"}))) out.saved_until = *until;
    const std::int64_t at = parse_time(line.substr(0, blank)).value_or(0);
    const bool retrying = parse_reason(text_field(row, {"reason"})) == Reason::retrying;
    if (retrying && now - at <= retry_seconds_max) out.error = text_field(row, {"error"});
  }
  return out;
}

}  // namespace aspen::control
