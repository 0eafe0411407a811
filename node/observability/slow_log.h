// Logs slow requests: a burst of ten, then one a second. Every five seconds it reports how many it
// has left out. The lines are written on a thread of its own, because the log may block.
//
// Owner: the RequestMonitor. Thread: any. Bound: the burst of lines that wait.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>

#include "aspen/v1/diagnostics.pb.h"
#include "node/base/time.h"
#include "node/platform/posix/background_thread.h"
#include "node/port/log.h"

namespace aspen::observability {

class SlowLog {
 public:
  explicit SlowLog(LogSink& log, Duration summary_interval = std::chrono::seconds(5))
      : log_(log), thread_("slow-log", summary_interval) {}

  void add(const v1::RequestSummary& request, Instant now);

 private:
  struct Omitted;
  void write(const v1::RequestSummary& request);
  void write_omitted();

  LogSink& log_;
  std::mutex mutex_;    // of what follows
  Instant paid_until_;  // each line moves it on by a second
  std::size_t waiting_ = 0;
  std::shared_ptr<Omitted> omitted_;          // null: nothing was left out
  platform::posix::BackgroundThread thread_;  // last: its tasks use the rest
};

}  // namespace aspen::observability
