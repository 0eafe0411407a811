#include "node/cli/core/progress_bar.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <iomanip>
#include <ostream>
#include <sstream>
#include <utility>

namespace aspen::cli {
namespace {

constexpr Duration redraw_interval = std::chrono::milliseconds(100);
constexpr const char* erase_line = "\r\x1b[K";

std::string amount_text(double amount, backup::Measure::Unit unit) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(0);
  if (unit != backup::Measure::Unit::bytes) {
    text << amount << (unit == backup::Measure::Unit::keys ? " keys" : " entries");
    return text.str();
  }
  constexpr std::array names{"B", "KiB", "MiB", "GiB", "TiB"};
  std::size_t power = 0;
  for (; amount >= 1024 && power + 1 < names.size(); ++power) amount /= 1024;
  text << std::setprecision(power == 0 ? 0 : 1) << amount << " " << names[power];
  return text.str();
}

std::string time_left_text(double seconds) {
  const auto whole = static_cast<std::int64_t>(std::ceil(std::min(seconds, 1e9)));
  if (whole < 60) return std::to_string(whole) + "s";
  if (whole < 3600) return std::to_string(whole / 60) + "m" + std::to_string(whole % 60) + "s";
  return std::to_string(whole / 3600) + "h" + std::to_string(whole / 60 % 60) + "m";
}

// At most `width` characters. The bar takes the room that the figures leave.
std::string bar_line(const backup::Measure& measure, double rate, std::size_t width) {
  constexpr std::size_t bar_min = 5;
  constexpr std::size_t bar_max = 20;
  const auto done = static_cast<double>(measure.done);
  const auto total = static_cast<double>(measure.total);
  const std::string speed = rate > 0 ? ", " + amount_text(rate, measure.unit) + "/s" : "";
  std::string line = std::string(measure.stage) + " ";
  if (measure.total == 0) return (line + amount_text(done, measure.unit) + speed).substr(0, width);
  const double share = std::min(done / total, 1.0);
  std::string figures = std::to_string(static_cast<int>(share * 100)) + "% of " +
                        amount_text(total, measure.unit) + speed;
  if (done >= total) {
    figures += ", finishing";
  } else if (rate > 0) {
    figures += ", " + time_left_text((total - done) / rate) + " left";
  }
  const std::size_t used = line.size() + figures.size() + 3;
  if (used + bar_min <= width) {
    const std::size_t cells = std::min(width - used, bar_max);
    const auto filled = static_cast<std::size_t>(share * static_cast<double>(cells));
    line += "[" + std::string(filled, '#') + std::string(cells - filled, '-') + "] ";
  }
  return (line + figures).substr(0, width);
}

}  // namespace

ProgressBar::ProgressBar(std::ostream& terminal, std::function<std::size_t()> columns)
    : terminal_(terminal), columns_(std::move(columns)) {}

void ProgressBar::show(const backup::Measure& measure, Duration now) {
  const std::lock_guard lock(mutex_);
  const bool begins = measure.stage != stage_ || measure.done < last_done_;
  const bool ends = measure.done >= measure.total && last_done_ < measure.total;
  last_done_ = measure.done;
  if (begins) {
    stage_ = measure.stage;
    first_done_ = measure.done;
    began_ = now;
  } else if (!ends && now - drawn_ < redraw_interval) {
    return;
  }
  const double seconds = std::chrono::duration<double>(now - began_).count();
  const double rate = seconds > 0 ? static_cast<double>(measure.done - first_done_) / seconds : 0;
  // Writing to the last column makes some terminals wrap.
  const std::size_t width = std::max<std::size_t>(columns_(), 2) - 1;
  terminal_ << erase_line + bar_line(measure, rate, width) << std::flush;
  drawn_ = now;
  visible_ = true;
}

void ProgressBar::clear() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(visible_, false)) terminal_ << erase_line << std::flush;
}

}  // namespace aspen::cli
