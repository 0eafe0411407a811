#include "node/base/assert.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/ownership.h"
#include "operator/plan/rules.h"

namespace aspen::plan {

Ruling await_restore(const View& view) {
  const api::Status& status = view.cluster().status;
  // Pods may be left of one whose status was lost.
  const bool begun =
      !status.cluster_id.empty() || status.is("Initialized") || view.leader() != nullptr;
  if (!view.spec().restore || begun || view.facts().workload) return std::nullopt;
  if (is_bootstrapped(view.facts())) return std::nullopt;
  ASPEN_ASSERT(view.spec().replicas >= 1);
  Decision decision{.operation = "Bootstrap", .stage = "Restoring"};
  decision.subject = restore_job_name(view.cluster());
  decision.message = "Restoring the backup with Job " + decision.subject;
  // What the volumes of a former cluster hold may be newer than any backup.
  std::vector<int> former;
  for (const auto& [ordinal, claim] : view.facts().claims) {
    ASPEN_ASSERT(ordinal >= 0);
    const bool awaits_job = !claim.restore.empty() && !claim.restore.starts_with(restore_done);
    if (!awaits_job || claim.terminating || claim.of_former) former.push_back(ordinal);
  }
  if (!former.empty()) {
    decision.trouble = "VolumesExist";
    decision.message = former_volumes_message(view, former, "the backup");
    return decision;
  }
  const Claim* const first = view.claim(0);
  if (first != nullptr && first->restore.starts_with("failed")) {
    decision.trouble = "RestoreFailed";
    decision.message = "Job " + decision.subject + " " + first->restore;
  }
  return decision;
}

}  // namespace aspen::plan
