// One line on a terminal that shows how far a long operation is, its rate and the time left.
//
// Owner: the command line. Thread: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <mutex>
#include <string>

#include "node/backup/meter.h"
#include "node/base/time.h"

namespace aspen::cli {

class ProgressBar {
 public:
  // `columns` gives the terminal's current width.
  ProgressBar(std::ostream& terminal, std::function<std::size_t()> columns);
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;
  ~ProgressBar() { clear(); }

  // `now` is monotonic, from any origin. Draws at most ten times a second within one stage.
  void show(const backup::Measure& measure, Duration now);
  // Erases the bar, so that other output starts on an empty line.
  void clear();

 private:
  std::ostream& terminal_;
  const std::function<std::size_t()> columns_;
  std::mutex mutex_;
  std::string stage_;
  std::uint64_t first_done_ = 0;  // the rate is the average since the stage's first measure
  std::uint64_t last_done_ = 0;
  Duration began_{};
  Duration drawn_{};
  bool visible_ = false;
};

}  // namespace aspen::cli
