#include "node/history/revision_bump.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/history/mutants.h"

namespace aspen::history {

std::int64_t bumped_revision(std::int64_t known, WallTime now) noexcept {
  constexpr std::int64_t epoch_ms = 1'704'067'200'000;  // the start of 2024
  ASPEN_ASSERT(known >= 0);
  if (mutant_active(Mutant::bump_ignores_clock)) return known + constant_bump;
  const std::int64_t by_clock =
      (now.ns / 1'000'000 - epoch_ms) * (clock_revisions_per_second / 1000);
  if (by_clock > std::max(known, constant_bump)) return by_clock;
  // The clock is behind, or earlier bumps were larger. The result still grows with time.
  return known + std::max(by_clock, constant_bump);
}

std::int64_t revision_ahead(std::int64_t known, std::int64_t headroom, WallTime now) noexcept {
  ASPEN_ASSERT(headroom > 0);
  return std::min(known + headroom, bumped_revision(known, now));
}

}  // namespace aspen::history
