// The revision at which a cluster continues after it has lost writes. It must exceed every revision
// that clients know, also one after a bump that this cluster never saw. So it comes from the wall
// clock, which runs faster than a cluster writes. Pure.
#pragma once

#include <cstdint>

#include "node/base/time.h"

namespace aspen::history {

// A cluster must write less than this, on average since its last bump. Revisions stay below 2^53,
// up to which JSON's readers are exact, for a thousand years.
inline constexpr std::int64_t clock_revisions_per_second = 250'000;

// The default bump of releases up to 0.4.0, and that of a machine whose clock is not set.
inline constexpr std::int64_t constant_bump = 10'000'000'000'000;

// A moved prefix's return revision is at least this far above the destination's. Stored fences
// include the margin, and members, also those of 0.5.0, subtract it when they lift the fence.
inline constexpr std::int64_t return_margin = 1'000'000'000;

// Above `known`, the highest revision that the cluster has heard of.
[[nodiscard]] std::int64_t bumped_revision(std::int64_t known, WallTime now) noexcept;
// Up to `headroom` above `known`, but not ahead of the clock, which a later bump could miss.
[[nodiscard]] std::int64_t revision_ahead(std::int64_t known, std::int64_t headroom,
                                          WallTime now) noexcept;

}  // namespace aspen::history
