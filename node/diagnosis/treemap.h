// The squarified treemap of Bruls, Huizing and van Wijk. Pure.
#pragma once

#include <span>
#include <vector>

namespace aspen::diagnosis {

struct Rectangle {
  double x = 0;
  double y = 0;
  double width = 0;
  double height = 0;
};

// Divides `space` into one rectangle for each size, with areas in proportion. They are closest to
// squares if the sizes descend. Precondition: all sizes are positive.
[[nodiscard]] std::vector<Rectangle> squarify(std::span<const double> sizes, Rectangle space);

}  // namespace aspen::diagnosis
