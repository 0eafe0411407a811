#include "operator/plan/enforcement.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

namespace {

constexpr const char* last_seen_enforced = "LastSeenEnforced";  // a rule of the CRD reads it

auto count_denials(const View& view) {
  return std::ranges::count_if(view.facts().reports,
                               [](const auto& each) { return each.second.denied; });
}

std::optional<bool> observed_enforcement(const View& view) {
  if (view.leader() != nullptr) return view.leader()->auth_enforced;
  return count_denials(view) > 0 ? std::optional(true) : std::nullopt;
}

// Without reports, only the readiness of the other pods shows that the quorum survives a restart.
bool others_are_ready(const View& view, int except) {
  ASPEN_ASSERT(view.facts().workload.has_value());
  for (int ordinal = 0; ordinal < view.facts().workload->replicas; ++ordinal) {
    if (ordinal == except) continue;
    if (!view.ready(ordinal)) return false;
    if (view.facts().now - view.pod(ordinal)->ready_since < soak_seconds) return false;
  }
  return true;
}

}  // namespace

std::optional<bool> last_enforced(const api::Status& status) {
  const api::Condition* const found = status.condition(auth_condition);
  if (found == nullptr) return std::nullopt;
  return found->status == api::Truth::yes || found->reason == last_seen_enforced;
}

std::optional<bool> last_enforced(const View& view) {
  const std::optional<bool> observed = observed_enforcement(view);
  return observed.has_value() ? observed : last_enforced(view.cluster().status);
}

bool auth_is_pending(const View& view) {
  return view.spec().auth && last_enforced(view) != view.spec().auth->enabled;
}

std::optional<api::Condition> auth_condition_of(const View& view) {
  const std::optional<bool> enforced = last_enforced(view);
  if (!enforced.has_value()) return std::nullopt;
  const auto with = [](api::Truth truth, const char* reason, const char* message) {
    return api::Condition{auth_condition, truth, reason, message, 0, 0};
  };
  if (!observed_enforcement(view).has_value()) {
    ASPEN_ASSERT(view.cluster().status.condition(auth_condition) != nullptr);
    return with(api::Truth::unknown, *enforced ? last_seen_enforced : "LastSeenDisabled",
                "No leader has reported the state of authentication");
  }
  return *enforced
             ? with(api::Truth::yes, "AuthEnabled", "Authentication is enforced")
             : with(api::Truth::no, "AuthDisabled",
                    "Authentication is off: every client that can connect has all permissions");
}

Ruling regain_access(const View& view) {
  const auto denials = count_denials(view);
  if (view.leader() != nullptr || denials == 0 || !view.facts().workload) return std::nullopt;
  if (Ruling mend = unblock(view)) return mend;
  Decision decision{.trouble = "AccessDenied", .again_seconds = 2};
  decision.message = "The members deny the operator access. ";
  if (view.spec().tls == api::TlsMode::disabled) {
    decision.message +=
        "The data has authentication enabled, which needs certificates. Delete this AspenCluster, "
        "which keeps the volumes, and apply it with spec.auth and without tls.mode: Disabled";
    return decision;
  }
  if (!view.spec().auth) {
    decision.message += unmanaged_auth;
    return decision;
  }
  decision.message +=
      "They restart with spec.auth one at a time, while all other pods are ready. If a pod stays "
      "unready, delete the other pods one at a time";
  // A restored cluster has one member. The other pods are blank, and use up the disruption budget.
  const bool restored = denials == 1 && !view.cluster().status.is("Initialized");
  for (const auto& [ordinal, pod] : view.facts().pods) {
    const api::NodeReport* const report = view.report(ordinal);
    if (report == nullptr || !report->denied || !view.outdated(pod) || pod.terminating) continue;
    ASPEN_ASSERT(report->condition == api::NodeCondition::unreachable);
    if (view.volume_leaves(ordinal) || !(restored || others_are_ready(view, ordinal))) continue;
    DeletePod step = end_of(pod, "it denies the operator access until it restarts with spec.auth");
    if (restored) step.how = PodEnd::deletion;
    ASPEN_ASSERT(step.how != PodEnd::force);
    decision.step = std::move(step);
    break;
  }
  return decision;
}

}  // namespace aspen::plan
