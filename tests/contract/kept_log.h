// A log whose lines a test reads: each is the message, and its fields as ` name=value`.
//
// Owner: the test. Any thread may write and read.
#pragma once

#include <algorithm>
#include <mutex>
#include <string>
#include <vector>

#include "node/port/log.h"

namespace aspen {

class KeptLog final : public LogSink {
 public:
  void write(LogLevel, std::string_view, std::string_view message,
             std::initializer_list<LogField> fields) override {
    std::string line(message);
    for (const LogField& each : fields) line.append(" ").append(each.name).append("=" + each.value);
    const std::lock_guard lock(mutex_);
    lines_.push_back(line);
  }
  [[nodiscard]] bool has(std::string_view text) const { return count(text) > 0; }
  // Of the lines that hold `text`; of all, without one.
  [[nodiscard]] std::size_t count(std::string_view text = {}) const {
    const std::lock_guard lock(mutex_);
    return static_cast<std::size_t>(std::ranges::count_if(
        lines_, [text](const std::string& line) { return line.find(text) != std::string::npos; }));
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;
};

}  // namespace aspen
