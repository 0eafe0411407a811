// Logs why clients were rejected, at a limited rate so that they cannot flood the log.
//
// Owner: a server. Any thread. Bound: limits::grpc_log_lines_per_minute_max lines a minute, the
// same one once in ten seconds.
#pragma once

#include <chrono>
#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>

#include "node/port/log.h"

namespace aspen::net::http {

class RejectionLog {
 public:
  // The log outlives it. `component` is a literal.
  RejectionLog(LogSink& log, std::string_view component) : log_(log), component_(component) {}

  void write(const std::string& text, std::string_view detail);

 private:
  using Clock = std::chrono::steady_clock;

  LogSink& log_;
  const std::string_view component_;
  std::mutex mutex_;  // guards the rest
  std::string last_;
  Clock::time_point last_at_;
  Clock::time_point minute_;
  std::size_t lines_ = 0;  // in that minute
};

}  // namespace aspen::net::http
