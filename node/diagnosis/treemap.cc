#include "node/diagnosis/treemap.h"

#include <algorithm>
#include <cstddef>
#include <numeric>

namespace aspen::diagnosis {
namespace {

double sum_of(std::span<const double> sizes) {
  return std::accumulate(sizes.begin(), sizes.end(), 0.0);
}

// Of the first `count` sizes in a strip along the shorter side of the space.
double worst_aspect(std::span<const double> sizes, std::size_t count, const Rectangle& space) {
  const double strip = sum_of(sizes.first(count));
  const double thickness = std::max(space.width, space.height) * strip / sum_of(sizes);
  double worst = 1;
  for (const double size : sizes.first(count)) {
    const double length = std::min(space.width, space.height) * size / strip;
    worst = std::max({worst, length / thickness, thickness / length});
  }
  return worst;
}

}  // namespace

std::vector<Rectangle> squarify(std::span<const double> sizes, Rectangle space) {
  std::vector<Rectangle> placed;
  while (!sizes.empty()) {
    std::size_t count = 1;
    while (count < sizes.size() &&
           worst_aspect(sizes, count + 1, space) <= worst_aspect(sizes, count, space))
      ++count;
    const double strip = sum_of(sizes.first(count));
    const double share = strip / sum_of(sizes);
    const bool column = space.width >= space.height;
    double offset = 0;
    for (const double size : sizes.first(count)) {
      const double part = size / strip;
      placed.push_back(column ? Rectangle{space.x, space.y + offset * space.height,
                                          share * space.width, part * space.height}
                              : Rectangle{space.x + offset * space.width, space.y,
                                          part * space.width, share * space.height});
      offset += part;
    }
    (column ? space.x : space.y) += share * (column ? space.width : space.height);
    (column ? space.width : space.height) *= 1 - share;
    sizes = sizes.subspan(count);
  }
  return placed;
}

}  // namespace aspen::diagnosis
