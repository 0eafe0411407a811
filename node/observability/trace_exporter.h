// Sends spans to an OTLP collector over gRPC, once a second. What does not fit into the queue, or
// cannot be delivered, is dropped and counted.
//
// Owner: the RequestMonitor. Thread: any; only its own thread blocks. Bound: 4,096 requests.
#pragma once

#include <cstdint>
#include <mutex>
#include <span>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "node/base/prng.h"
#include "node/observability/otlp.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"

namespace aspen::observability {

class TraceExporter {
 public:
  struct Options {
    std::string url;  // http://HOST:PORT or https://HOST:PORT
    TraceResource resource;
    std::uint64_t seed = 0;
  };
  TraceExporter(Options options, Telemetry& telemetry, LogSink& log);

  void add(TracedRequest&& request);

 private:
  void run(const std::stop_token& stop);
  void send(std::span<const TracedRequest> requests, const std::stop_token& stop);

  const Options options_;
  LogSink& log_;
  Counter& exported_;
  Counter& dropped_;
  Prng span_ids_;
  std::mutex mutex_;  // of the queue
  std::vector<TracedRequest> queue_;
  std::jthread thread_;  // last: it uses the rest
};

}  // namespace aspen::observability
