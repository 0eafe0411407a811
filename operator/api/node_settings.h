// Validates the durations and sizes of spec.settings with the node's own parsers. The CRD checks
// the ranges only for the spellings that CEL can evaluate. Pure.
#pragma once

#include <optional>

#include "operator/api/aspen_cluster.h"

namespace aspen::api {

// Returns what a node would refuse. Otherwise rewrites each value into a spelling that nodes of
// every release accept. A value that has such a spelling stays unchanged, so no pod restarts.
[[nodiscard]] std::optional<Complaint> normalize_settings(Settings& settings);

}  // namespace aspen::api
