#include "operator/plan/stall.h"

#include <algorithm>

#include "node/base/assert.h"
#include "operator/plan/enforcement.h"

namespace aspen::plan {
namespace {

// A Job and a snapshot transfer take as long as the data needs, and report their own failures. The
// soak time may follow such a transfer.
bool operation_stalls(const View& view, const Decision& decision) {
  ASPEN_ASSERT(!decision.operation.empty());
  for (const char* const stage : {"Restoring", "TakingOver", "Soaking"}) {
    if (decision.stage == stage) return false;
  }
  for (const auto& [ordinal, report] : view.facts().reports) {
    if (report.snapshot) return false;
  }
  return view.lasts(decision.operation, decision.subject);
}

bool auth_stalls(const View& view) {
  const api::Condition* const ready = view.cluster().status.condition("Ready");
  return auth_is_pending(view) && ready != nullptr && ready->reason == "AuthPending" &&
         view.facts().now - ready->transition >= noticed_seconds;
}

// Kubelets hand a changed Secret to their pods within two minutes or so.
bool rotation_stalls(const View& view) {
  const auto& authority = view.facts().authority;
  if (!authority || view.facts().now - authority->since < noticed_seconds) return false;
  return std::ranges::any_of(view.facts().reports, [&authority](const auto& each) {
    const auto stale = [&authority](const api::PortCertificates& port) {
      return port.certificate != 0 && (port.certificate != authority->certificate ||
                                       port.authorities != authority->authorities);
    };
    return stale(each.second.client_port) || stale(each.second.peer_port);
  });
}

}  // namespace

std::string stall_message(const View& view, const Decision& decision) {
  const std::string lasted =
      " has made no progress for " + std::to_string(noticed_seconds / 60) + " minutes: ";
  if (view.spec().paused) return {};
  if (!decision.operation.empty())
    return operation_stalls(view, decision) ? decision.operation + lasted + decision.message : "";
  if (!decision.aside.empty() && rotation_stalls(view))
    return "The CA rotation" + lasted + decision.aside;
  if (!auth_stalls(view)) return {};
  ASPEN_ASSERT(view.spec().auth.has_value());
  return "The change of spec.auth.enabled" + lasted + "the Event AuthNotApplied has the cause";
}

}  // namespace aspen::plan
