// Known bugs, by which a simulator is judged. Mutants are in the product (the mutants.h of its
// modules); slips are in the simulator's own drivers, disks and clients. Each set is an enumeration
// that begins with `none`. At most one bug is active.
//
// Thread: a single-threaded simulator chooses one between two runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/enumerators.h"

namespace aspen::sim {

enum class ClientSlip : std::uint8_t {
  none,
  unknown_repeated,  // a write of unknown outcome is sent again as it is
  refusal_invented,  // an unknown outcome is told as a certain refusal
};

template <class Slip>
inline Slip slip_in_force = Slip::none;

template <class Slip>
[[nodiscard]] bool slips(Slip slip) noexcept {
  return slip == slip_in_force<Slip>;
}

// Those of one enumeration.
struct Mistakes {
  std::vector<std::string> names;
  std::function<void(std::size_t)> choose;
};

template <class Mistake>
[[nodiscard]] Mistakes mistakes_of(Mistake& in_force) {
  return {support::enumerators<Mistake>(),
          [&in_force](std::size_t number) { in_force = static_cast<Mistake>(number); }};
}

// Of all but the `none`s.
[[nodiscard]] inline std::vector<std::string> names_of(const std::vector<Mistakes>& all) {
  std::vector<std::string> names;
  for (const Mistakes& some : all) {
    names.insert(names.end(), some.names.begin() + 1, some.names.end());
  }
  return names;
}

// Activates the bug in this process, until another is chosen. False if none has that name.
inline bool choose_mistake(const std::vector<Mistakes>& all, std::string_view name) {
  bool found = false;
  for (const Mistakes& some : all) {
    const auto at = std::find(some.names.begin(), some.names.end(), name);
    found = found || at != some.names.end();
    some.choose(at == some.names.end() ? 0 : static_cast<std::size_t>(at - some.names.begin()));
  }
  return found;
}

}  // namespace aspen::sim
