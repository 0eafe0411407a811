#include "node/net/tcp/admission.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::net::tcp {

namespace {

constexpr Duration line_interval = std::chrono::minutes(1);

}  // namespace

Admission::Admission(Options options, Ports ports)
    : options_(std::move(options)),
      ports_(ports),
      refused_(ports.telemetry.counter(
          {"aspen_connections_refused_total",
           "Connections rejected because the connection limit was reached, by port.",
           {{"port", options_.port}}})) {
  ASPEN_ASSERT(options_.files_end > 0);
}

void Admission::turned_away() noexcept {
  refused_.add(1);
  const std::int64_t now = ports_.clock.now().ns;
  std::int64_t next = next_line_ns_.load();
  if (now < next || !next_line_ns_.compare_exchange_strong(next, now + line_interval.count())) {
    return;
  }
  ports_.log.warn(
      "node",
      "too many connections: rejecting new ones. Find the clients that open them, or raise the "
      "limits on open files (ulimit -Hn or LimitNOFILE) and memory (--memory-limit)",
      {{"port", options_.port},
       {"open_files_for_this_port", static_cast<std::uint64_t>(options_.files_end)}});
}

}  // namespace aspen::net::tcp
