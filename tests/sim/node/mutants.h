// The simulator of the whole node judged by the mistakes it notices, one in force at a time: those
// of the core and of the replica (mutants.h of node/raft and node/replica, only where ASPEN_MUTANTS
// is defined) and those of slips.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/links/mutants.h"
#include "node/raft/mutants.h"
#include "node/replica/mutants.h"
#include "tests/sim/mistakes.h"
#include "tests/sim/node/runner.h"
#include "tests/sim/node/slips.h"

namespace aspen::sim::node {

[[nodiscard]] inline std::vector<Mistakes> own_mistakes() {
  return {slips_of<Slip>(), mutants_of<replica::Mutant>(), mutants_of<cluster::Mutant>()};
}
[[nodiscard]] inline std::vector<Mistakes> all_mistakes() {
  std::vector<Mistakes> all = own_mistakes();
  all.push_back(mutants_of<raft::Mutant>());
  return all;
}

// Makes the mistake in this process, until another is chosen. False if there is none of that name.
[[nodiscard]] inline bool activate(std::string_view name) {
  return choose_mistake(all_mistakes(), name);
}

enum class MistakesOf : std::uint8_t { all, this_rung };

// One row of the table; false if nothing notices the mistake.
[[nodiscard]] inline bool tell_mutant(const BatchOptions& options, const std::string& name) {
  const BatchResult result = run_batch(options);
  if (!result.failure) {
    tell_survivor(name, options.seeds);
    return false;
  }
  tell_killed(name, *result.failure);
  return true;
}

// Prints the table; 0 if every mistake is noticed.
[[nodiscard]] inline int tell_mutants(const BatchOptions& options, const std::string& only,
                                      MistakesOf whose) {
  tell_head();
  int survivors = 0;
  const bool all = whose == MistakesOf::all;
  for (const std::string& name : names_of(all ? all_mistakes() : own_mistakes())) {
    if (!only.empty() && only != name) continue;
    if (!activate(name)) return 2;
    survivors += tell_mutant(options, name) ? 0 : 1;
  }
  return survivors == 0 ? 0 : 1;
}

}  // namespace aspen::sim::node
