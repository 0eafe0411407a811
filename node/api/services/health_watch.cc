#include "node/api/services/health_watch.h"

namespace aspen::services {

void HealthWatch::on_tick() {
  const std::lock_guard lock(mutex_);
  tell();
}

void HealthWatch::on_sent() {
  const std::lock_guard lock(mutex_);
  sending_ = false;
  if (stopping_) tell();
}

bool HealthWatch::on_stop() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  tell();
  return true;
}

void HealthWatch::on_closed(const Error&) {
  limit_.give_back();
  const std::lock_guard lock(mutex_);
  closed_ = true;
}

void HealthWatch::tell() {
  if (closed_ || sending_) return;
  const ServingStatus status = status_();
  if (sent_ != status) {
    sent_ = status;
    sending_ = true;
    ::grpc::health::v1::HealthCheckResponse response;
    response.set_status(status);
    call_->send({to_bytes(response)});
  } else if (stopping_) {
    call_->end(Error{Code::shutting_down});
  }
}

}  // namespace aspen::services
