#include "node/api/services/lease_keep_alive.h"

#include <utility>

#include "etcd/rpc.pb.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

rpc::Message encode(const pipeline::Reply<kv::LeaseRenewal>& renewed) {
  etcdserverpb::LeaseKeepAliveResponse response;
  set_header(renewed.header, *response.mutable_header());
  response.set_id(renewed.body.id);
  response.set_ttl(renewed.body.ttl_s);
  return {to_bytes(response)};
}

}  // namespace

void LeaseKeepAlive::on_request(std::string_view message) {
  etcdserverpb::LeaseKeepAliveRequest request;
  if (!parse(message, request)) {
    return call_->end({Code::invalid_argument, "malformed LeaseKeepAliveRequest"});
  }
  std::uint64_t number = 0;
  bool more = false;
  {
    const std::lock_guard lock(mutex_);
    number = first_ + answers_.size();
    answers_.emplace_back();
    more = receiving_ = outstanding() < limits::lease_renewals_max;
  }
  // As in etcd, an error ends the stream, and the client retries on another.
  submit(
      call_, pipeline::RenewLease{request.id()},
      [self = shared_from_this(), number](const auto& reply) { self->on_renewed(number, reply); });
  if (more) call_->receive();
}

void LeaseKeepAlive::on_renewed(std::uint64_t number,
                                const pipeline::Reply<kv::LeaseRenewal>& renewed) {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(number >= first_ && number - first_ < answers_.size());
  answers_[number - first_] = encode(renewed);
  send_answers();
}

void LeaseKeepAlive::send_answers() {
  while (!answers_.empty() && answers_.front()) {
    call_->send(std::move(*answers_.front()));
    answers_.pop_front();
    ++first_;
    ++untaken_;
  }
  if (half_closed_ && answers_.empty()) call_->end({});
}

void LeaseKeepAlive::on_sent() {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(untaken_ > 0);
  --untaken_;
  if (!receiving_ && !half_closed_) {
    receiving_ = true;
    call_->receive();
  }
}

void LeaseKeepAlive::on_half_close() {
  const std::lock_guard lock(mutex_);
  half_closed_ = true;
  send_answers();
}

}  // namespace aspen::services
