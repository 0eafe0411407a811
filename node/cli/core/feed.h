// Rows that are shown as they come: a table whose columns widen when they must, or one JSON object
// a line.
#pragma once

#include <cstddef>
#include <iosfwd>
#include <vector>

#include "node/cli/core/report.h"

namespace aspen::cli {

class Feed {
 public:
  Feed(std::ostream& out, Format format) : out_(out), format_(format) {}

  // `more` stands in JSON only. All rows have the same keys. False: nobody reads them any more.
  bool show(const Facts& row, const Facts& more = {});

 private:
  void put_line(const std::vector<std::string>& cells);

  std::ostream& out_;
  const Format format_;
  std::vector<std::size_t> widths_;  // none before the first row
};

}  // namespace aspen::cli
