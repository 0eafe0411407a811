#include "node/observability/slow_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/observability/keys.h"

namespace aspen::observability {
namespace {

constexpr Duration line_interval = std::chrono::seconds(1);
constexpr std::size_t line_burst = 10;

std::string milliseconds_text(std::uint64_t nanos) {
  const std::uint64_t tenths = nanos / 100'000;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

}  // namespace

struct SlowLog::Omitted final : platform::posix::PeriodicTask {
  explicit Omitted(SlowLog& log) : owner(log) {}
  void on_tick() override { owner.write_omitted(); }

  SlowLog& owner;
  std::uint64_t count = 0;
  v1::RequestSummary slowest;
};

void SlowLog::add(const v1::RequestSummary& request, Instant now) {
  const std::lock_guard lock(mutex_);
  if (paid_until_ - now <= line_interval * std::int64_t{line_burst - 1} && waiting_ < line_burst) {
    paid_until_ = std::max(paid_until_, now) + line_interval;
    ++waiting_;
    return thread_.run([this, request] { write(request); });
  }
  if (omitted_ == nullptr) {
    omitted_ = std::make_shared<Omitted>(*this);
    thread_.add(omitted_);
  }
  ++omitted_->count;
  if (request.nanos() > omitted_->slowest.nanos()) omitted_->slowest = request;
}

void SlowLog::write(const v1::RequestSummary& request) {
  const v1::StageNanos& stages = request.stages();
  log_.warn("requests", "slow request",
            {{"operation", request.operation()},
             {"took_ms", milliseconds_text(request.nanos())},
             {"key", readable(request.key())},
             {"range_end", readable(request.range_end())},
             {"request_bytes", request.request_bytes()},
             {"response_bytes", request.response_bytes()},
             {"status", request.status()},
             {"principal", readable(request.principal())},
             {"address", request.address()},
             {"queue_ms", milliseconds_text(stages.queue())},
             {"disk_ms", milliseconds_text(stages.disk())},
             {"consensus_ms", milliseconds_text(stages.consensus())},
             {"apply_ms", milliseconds_text(stages.apply())},
             {"read_ms", milliseconds_text(stages.read())},
             {"send_ms", milliseconds_text(stages.send())}});
  const std::lock_guard lock(mutex_);
  --waiting_;
}

void SlowLog::write_omitted() {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<Omitted> omitted = std::move(omitted_);
  lock.unlock();
  if (omitted == nullptr) return;
  log_.warn("requests", "more slow requests were not logged: see `aspenctl slow`",
            {{"omitted", omitted->count},
             {"slowest_operation", omitted->slowest.operation()},
             {"slowest_ms", milliseconds_text(omitted->slowest.nanos())}});
}

}  // namespace aspen::observability
