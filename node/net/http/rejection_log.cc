#include "node/net/http/rejection_log.h"

#include "node/base/limits.h"

namespace aspen::net::http {
namespace {

constexpr auto repeat_after = std::chrono::seconds(10);

}  // namespace

void RejectionLog::write(const std::string& text, std::string_view detail) {
  {
    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    if (text == last_ && now - last_at_ < repeat_after) return;
    if (now - minute_ > std::chrono::minutes(1)) {
      minute_ = now;
      lines_ = 0;
    }
    if (++lines_ > limits::grpc_log_lines_per_minute_max) return;
    last_ = text;
    last_at_ = now;
  }
  log_.warn(component_, text, {{"detail", std::string(detail)}});
}

}  // namespace aspen::net::http
