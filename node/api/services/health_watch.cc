#include "node/api/services/health_watch.h"

namespace aspen::services {

void HealthWatch::on_open() {
  has_place_ = ports_.places.take();
  // By the protocol: a client that hears this uses the server without watching its health. Any
  // other refusal would keep it from a server that is well.
  if (!has_place_) return stream_->end(Error{Code::unsupported});
  look();
  ports_.background.add(weak_from_this());
}

void HealthWatch::look() {
  const std::lock_guard lock(mutex_);
  tell();
}

void HealthWatch::on_sent(std::size_t) {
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
  if (has_place_) ports_.places.give_back();
  const std::lock_guard lock(mutex_);
  closed_ = true;
}

void HealthWatch::tell() {
  if (closed_ || sending_) return;
  const ServingStatus status = ports_.status(stream_->caller());
  if (sent_ != status) {
    sent_ = status;
    sending_ = true;
    ::grpc::health::v1::HealthCheckResponse response;
    response.set_status(status);
    stream_->send({to_bytes(response)});
  } else if (stopping_) {
    stream_->end(Error{Code::shutting_down});
  }
}

}  // namespace aspen::services
