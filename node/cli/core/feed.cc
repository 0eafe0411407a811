#include "node/cli/core/feed.h"

#include <algorithm>
#include <ostream>

#include "node/base/assert.h"

namespace aspen::cli {

bool Feed::show(const Facts& row, const Facts& more) {
  if (format_ == Format::json) {
    Facts all = row;
    all.insert(all.end(), more.begin(), more.end());
    out_ << render_line(all);
    return static_cast<bool>(out_.flush());
  }
  std::vector<std::string> headings;
  std::vector<std::string> cells;
  for (const auto& [key, cell] : row) {
    headings.push_back(heading_of(key));
    cells.push_back(text_of(cell));
  }
  const bool first = widths_.empty();
  widths_.resize(cells.size(), 0);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    widths_[i] = std::max({widths_[i], headings[i].size(), cells[i].size()});
  }
  if (first) put_line(headings);
  put_line(cells);
  return static_cast<bool>(out_.flush());
}

void Feed::put_line(const std::vector<std::string>& cells) {
  ASPEN_ASSERT(cells.size() == widths_.size());
  std::string line;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    line.append(cells[i]).append(widths_[i] - cells[i].size() + 2, ' ');
  }
  line.erase(line.find_last_not_of(' ') + 1);
  out_ << line << "\n";
}

}  // namespace aspen::cli
