// The history that a cluster retains if spec.settings.autoCompaction is unset. It is decided once,
// when the cluster is created, and recorded in the status and on the claims, which outlive the
// resource. Data without such a record keeps all its history.
#pragma once

#include <string>

#include "operator/plan/facts.h"

namespace aspen::plan {

inline constexpr const char* compaction_annotation = "aspen.io/default-auto-compaction";
// Twelve times what kube-apiserver retains. A standby or a continuous backup that is away for
// longer starts again from a new copy.
inline constexpr const char* new_cluster_compaction = "1h";

// Empty: the history is kept.
[[nodiscard]] std::string default_compaction(const Facts& facts);

}  // namespace aspen::plan
