#include "operator/control/status_writer.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/enforcement.h"

namespace aspen::control {

namespace {

void tell_changes(ClusterEvents& events, const api::Status& before, const api::Status& after) {
  const bool enforced = plan::last_enforced(after).value_or(false);
  if (enforced != plan::last_enforced(before).value_or(false)) {
    if (enforced) events.tell("AuthEnabled", "Observe", "Authentication is enforced");
    if (!enforced) events.warn("AuthDisabled", "Observe", "Authentication was turned off");
  }
  for (const api::Condition& condition : after.conditions) {
    const api::Condition* const former = before.condition(condition.type);
    const bool turned = former == nullptr ? condition.status == api::Truth::yes
                                          : former->status != condition.status ||
                                                former->reason != condition.reason;
    if (!turned) continue;
    const bool yes = condition.status == api::Truth::yes;
    const bool leaderless = condition.type == "Available" && !yes && condition.reason == "NoLeader";
    if (leaderless || (condition.type == "Degraded" && yes)) {
      events.warn(condition.reason, "Observe", condition.message);
    } else if (yes && (condition.type == "Ready" || condition.type == "Hibernated")) {
      events.tell(condition.type, "Observe", condition.message);
    }
  }
}

}  // namespace

StepResult<> write_status(ClusterApi& api, ClusterEvents& events, const api::Cluster& cluster,
                          const api::Status& status) {
  ASPEN_ASSERT(!cluster.uid.empty() && !cluster.resource_version.empty());
  const Json object = {{"apiVersion", api::group_version},
                       {"kind", api::kind},
                       {"metadata",
                        {{"name", cluster.name},
                         {"namespace", cluster.space},
                         {"uid", cluster.uid},
                         {"resourceVersion", cluster.resource_version}}},
                       {"status", api::encode(status)}};
  const ApiResult<Json> written = api.apply_status(resources::aspen_clusters, object);
  if (!written && written.error().kind == ApiErrorKind::conflict) return Obstacle::outdated();
  if (!written) return Obstacle::failed(to_string(written.error()));
  tell_changes(events, cluster.status, status);
  return {};
}

api::Status unobserved(api::Status status, const std::string& why, std::int64_t now) {
  ASPEN_ASSERT(!why.empty());
  const auto set = [&](const char* type, api::Truth truth, const char* reason) {
    auto found = std::ranges::find(status.conditions, type, &api::Condition::type);
    if (found == status.conditions.end())
      found = status.conditions.insert(found, {type, truth, {}, {}, now, 0});
    *found = {type,
              truth,
              reason,
              why,
              found->status == truth ? found->transition : now,
              found->observed_generation};
  };
  set("Degraded", api::Truth::yes, "ReconcileFailed");
  if (!status.is("Hibernated")) set("Ready", api::Truth::unknown, "NotObserved");
  set("Available", api::Truth::unknown, "NotObserved");
  set("Progressing", api::Truth::unknown, "NotObserved");
  if (const std::optional<bool> enforced = plan::last_enforced(status); enforced.has_value())
    set(plan::auth_condition, api::Truth::unknown,
        *enforced ? "LastSeenEnforced" : "LastSeenDisabled");
  status.leader.clear();
  status.ready_members.clear();
  return status;
}

}  // namespace aspen::control
