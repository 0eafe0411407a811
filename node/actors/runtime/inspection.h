// What an actor says when somebody looks at it (System::inspect). An actor adds what its operators
// want to know by a member:
//
//   void describe(Description& of) const { of.show("term", term_); }
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aspen::actor {

class Description {
 public:
  struct Line {
    std::string name;
    std::string value;
  };
  void show(std::string name, std::string value) {
    lines_.push_back({std::move(name), std::move(value)});
  }
  template <std::integral T>
  void show(std::string name, T value) {
    show(std::move(name), std::to_string(value));
  }
  [[nodiscard]] const std::vector<Line>& lines() const noexcept { return lines_; }

 private:
  std::vector<Line> lines_;
};

struct Inspection {
  struct Handled {
    std::string_view message;  // its type; "answers" for all of those
    std::uint64_t count = 0;
  };
  struct Bound {
    std::string_view of;
    std::uint64_t used = 0;
    std::uint64_t max = 0;
  };
  std::vector<Handled> handled;  // since the System was observed first
  std::vector<Bound> bounds;
  // Ids of the actors whose answers it awaits, each once; 0: on another node, or gone.
  std::vector<std::uint64_t> waits_for;
  Description description;
};

}  // namespace aspen::actor
