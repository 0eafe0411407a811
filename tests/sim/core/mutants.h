// The simulator judged by the mistakes it notices: the core is built with known bugs of other
// implementations, one in force at a time, where ASPEN_MUTANTS is defined; those of its driver and
// disk are the simulator's own (slips.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/raft/mutants.h"
#include "node/replica/mutants.h"
#include "tests/sim/mistakes.h"
#include "tests/sim/core/runner.h"
#include "tests/sim/core/slips.h"

namespace aspen::sim {

// Of the replica, those of the objects that this rung has from the product.
[[nodiscard]] inline Mistakes mutants_of_leases_and_watches() {
  using enum replica::Mutant;
  return mutants_of({change_of_slow_dropped, slow_goes_on_behind_change, slow_told_again,
                     revision_divided, leap_passes_watches, compaction_not_told, told_before_start,
                     progress_while_behind, lease_clock_never_earlier, lease_clock_rules_too_early,
                     lease_ends_not_heard, lease_end_proposed_once});
}

[[nodiscard]] inline std::vector<Mistakes> all_mistakes() {
  return {mutants_of<raft::Mutant>(), slips_of<Slip>(), mutants_of_leases_and_watches()};
}

// Makes the mistake in this process, until another is chosen. False if there is none of that name.
[[nodiscard]] inline bool activate_mutant(std::string_view name) {
  return choose_mistake(all_mistakes(), name);
}

// Runs seeds from 1 on with the mistake in force; nothing if all are clean. Longer histories are
// run than a campaign's when the short ones notice nothing.
inline std::optional<Failure> kill_mutant(std::string_view name, std::uint64_t seeds,
                                          Insight insight) {
  if (!activate_mutant(name)) return std::nullopt;
  const BatchResult result = run_batch({{.seeds = seeds}, {.insight = insight}});
  static_cast<void>(activate_mutant("none"));
  return result.failure;
}

}  // namespace aspen::sim
