// Known mistakes, by which the simulator is judged: those of the product (the mutants.h of its
// modules, only where ASPEN_MUTANTS is defined) and those that a rung makes at its own ports
// (slips.h). They are chosen by name, and one at most is in force.
//
// Thread: a single-threaded simulator, between two runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/mutants.h"
#include "tests/sim/batch.h"
#include "tests/sim/slip.h"
#include "tests/support/enumerators.h"

namespace aspen::sim {

[[nodiscard]] constexpr bool mutants_compiled_in() noexcept {
#ifdef ASPEN_MUTANTS
  return true;
#else
  return false;
#endif
}

// Those of one enumeration, `none` first.
struct Mistakes {
  std::vector<std::string> names;
  std::function<void(std::size_t)> choose;
};

template <class Mistake>
[[nodiscard]] Mistakes mistakes_of(Mistake& in_force) {
  return {support::enumerators<Mistake>(),
          [&in_force](std::size_t number) { in_force = static_cast<Mistake>(number); }};
}

template <class Mutant>
[[nodiscard]] Mistakes mutants_of() {
#ifdef ASPEN_MUTANTS
  return mistakes_of(mutant_in_force<Mutant>);
#else
  return {};
#endif
}

// Only these of a module's mutants.
template <class Mutant>
[[nodiscard]] Mistakes mutants_of(std::initializer_list<Mutant> some) {
  const Mistakes all = mutants_of<Mutant>();
  if (all.names.empty()) return {};
  std::vector<std::size_t> numbers{0};
  for (const Mutant mutant : some) numbers.push_back(static_cast<std::size_t>(mutant));
  std::vector<std::string> names;
  for (const std::size_t number : numbers) names.push_back(all.names[number]);
  return {names, [choose = all.choose, numbers](std::size_t i) { choose(numbers[i]); }};
}

template <class Slip>
[[nodiscard]] Mistakes slips_of() {
  return mistakes_of(slip_in_force<Slip>);
}

// Of all but the `none`s.
[[nodiscard]] inline std::vector<std::string> names_of(const std::vector<Mistakes>& all) {
  std::vector<std::string> names;
  for (const Mistakes& some : all) {
    if (!some.names.empty()) names.insert(names.end(), some.names.begin() + 1, some.names.end());
  }
  return names;
}

// Makes the mistake in this process, until another is chosen. False if there is none of that name.
[[nodiscard]] inline bool choose_mistake(const std::vector<Mistakes>& all, std::string_view name) {
  bool found = false;
  for (const Mistakes& some : all) {
    if (some.names.empty()) continue;
    const auto at = std::find(some.names.begin(), some.names.end(), name);
    found = found || at != some.names.end();
    some.choose(at == some.names.end() ? 0 : static_cast<std::size_t>(at - some.names.begin()));
  }
  return found;
}

// Prints at which seed which check notices each of `listed`, or only the one named. `failure_of`
// runs up to `seeds` seeds with a mistake. The exit status: 0 if every mistake is noticed.
[[nodiscard]] int tell_mutants(const std::vector<Mistakes>& listed, const std::string& only,
                               std::uint64_t seeds, const auto& failure_of) {
  std::printf("%-30s %6s  %s\n", "mutant", "seed", "noticed by");
  int status = 0;
  for (const std::string& name : names_of(listed)) {
    if (!only.empty() && only != name) continue;
    if (const std::optional<Failure> failure = failure_of(name)) {
      const std::string& by = failure->check == "assertion" ? failure->text : failure->check;
      std::printf("%-30s %6lu  %s\n", name.c_str(), failure->seed, by.c_str());
    } else {
      std::printf("%-30s %6s  nothing in %lu seeds\n", name.c_str(), "-", seeds);
      status = 1;
    }
  }
  return status;
}

}  // namespace aspen::sim
