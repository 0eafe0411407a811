// The planned replacement of volumes, for a larger size or another storage class: what is left to
// do, and how the status records it. exchange.cc has its steps.
#pragma once

#include <optional>
#include <string>

#include "operator/plan/view.h"

namespace aspen::plan {

// Present from the deletion of a claim until its member is back. Its message is the member's name.
inline constexpr const char* replacing_condition = "ReplacingVolume";
// In status.appliedStorageClass. It is written before anything changes, so that a revert of the
// spec is a change too.
inline constexpr const char* changing_class = "(changing)";

// Whether storage.className was changed, and that is not fully applied. A difference between the
// spec and the volumes alone moves no data: a restore may have mapped their class to another one.
[[nodiscard]] bool changes_class(const api::Cluster& cluster);
// Whether the StatefulSet has yet to follow that change.
[[nodiscard]] bool makes_old_class(const Facts& facts);
// Whether the claim has to be replaced for that change.
[[nodiscard]] bool has_old_class(const api::Cluster& cluster, const Claim& claim);
// For status.appliedStorageClass.
[[nodiscard]] std::string applied_class(const View& view);
// Names a volume that keeps another class than the spec has; empty: there is none.
[[nodiscard]] std::string kept_class_message(const View& view);

// spec.replicas, or three while the volume of a single voter is replaced.
[[nodiscard]] int replicas_needed(const Facts& facts);
// The member whose planned replacement has begun and not ended.
[[nodiscard]] std::optional<int> planned_replacement(const View& view);
// The member reports that it has its data, and its claim is not being deleted.
[[nodiscard]] bool keeps_its_data(const View& view, int ordinal);

}  // namespace aspen::plan
