// What fuzz targets are made of. A target is one file that defines a Target: inputs that the
// product's own encoders make, and a function that gives an input to a decoder and aborts when a
// law is broken. Here are also the laws that hold for every decoder.
//
// An input often begins with a byte or two that choose what is done with the rest.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/error.h"
#include "tests/fuzz/memory_bound.h"

namespace aspen::fuzz {

// Each is a constant of the program that holds it, and found by its name.
struct Target {
  using Seeds = std::vector<std::string> (*)();
  using Attempt = void (*)(std::string_view input);
  struct Trial {
    // False of what a library refuses before it reaches a decoder of ours. Memory that the library
    // takes for this answer does not count.
    using Admits = bool (*)(std::string_view input);
    Trial(Attempt its_attempt, Admits its_admits = nullptr)
        : attempt(its_attempt), admits(its_admits) {}
    Attempt attempt;
    Admits admits;  // null: everything
  };
  Target(const char* its_name, Seeds its_seeds, Trial its_trial, MemoryBound::Law its_memory = {});
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;
  ~Target() = default;

  // Tries the seeds without a bound of memory: what is made once for a whole process, such as
  // tables of a library, is no input's doing. To be called first.
  void warm_up() const;
  // Gives an input to the target, within its bound of memory, if it admits the input.
  void operator()(std::string_view input) const;

  const std::string name;
  const Seeds seeds;

 private:
  const Trial trial_;
  const MemoryBound::Law memory_;
};

// Those of this program.
[[nodiscard]] const std::vector<const Target*>& all_targets();
// Null if there is none.
[[nodiscard]] const Target* find_target(std::string_view name);
// For messages: all names, with a space before each.
[[nodiscard]] std::string target_names();

// An input that begins with these choices.
[[nodiscard]] inline std::string input_of(std::initializer_list<int> choices,
                                          std::string_view rest) {
  std::string input;
  for (const int choice : choices) input.push_back(static_cast<char>(choice));
  return input.append(rest);
}

// What is refused says why. What is accepted comes back: encoded, it is accepted again and means
// the same. True if it was accepted.
template <class Input, class Decode, class Encode>
bool comes_back(const Input& input, Decode decode, Encode encode) {
  const auto first = decode(input);
  if (!first.has_value()) {
    ASPEN_ASSERT(first.error().code != Code::ok);
    ASPEN_ASSERT(!std::string_view(first.error().what).empty());
    return false;
  }
  const auto encoded = encode(*first);
  const auto second = decode(encoded);
  ASPEN_ASSERT(second.has_value());
  ASPEN_ASSERT(encode(*second) == encoded);
  return true;
}

}  // namespace aspen::fuzz
