#include "node/api/services/lease_keep_alive.h"

#include <utility>

#include "etcd/rpc.pb.h"
#include "node/api/services/messages.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::services {
namespace {

pipeline::StreamMessage encode(const pipeline::Reply<kv::LeaseRenewal>& renewed) {
  etcdserverpb::LeaseKeepAliveResponse response;
  set_header(renewed.header, *response.mutable_header());
  response.set_id(renewed.body.id);
  response.set_ttl(renewed.body.ttl_s);
  return {to_bytes(response)};
}

}  // namespace

void LeaseKeepAlive::on_request(std::string_view message) {
  etcdserverpb::LeaseKeepAliveRequest request;
  if (!request.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return stream_->end({Code::invalid_argument, "malformed LeaseKeepAliveRequest"});
  }
  std::uint64_t number = 0;
  bool more = false;
  {
    const std::lock_guard lock(mutex_);
    number = first_ + answers_.size();
    answers_.emplace_back();
    more = receiving_ = outstanding() < limits::lease_renewals_max;
  }
  pipeline::Caller caller = stream_->caller();
  caller.deadline = service_.latest_deadline();
  service_.renew_lease(request.id(), std::move(caller),
                       [self = shared_from_this(), number](auto&& renewed) {
                         self->on_renewed(number, std::forward<decltype(renewed)>(renewed));
                       });
  if (more) stream_->receive();
}

void LeaseKeepAlive::on_renewed(std::uint64_t number,
                                Result<pipeline::Reply<kv::LeaseRenewal>>&& renewed) {
  // As in etcd: the client asks again on another stream.
  if (!renewed) return stream_->end(renewed.error());
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(number >= first_ && number - first_ < answers_.size());
  answers_[number - first_] = encode(*renewed);
  send_answers();
}

void LeaseKeepAlive::send_answers() {
  while (!answers_.empty() && answers_.front()) {
    stream_->send(std::move(*answers_.front()));
    answers_.pop_front();
    ++first_;
    ++untaken_;
  }
  if (half_closed_ && answers_.empty()) stream_->end({});
}

void LeaseKeepAlive::on_sent(std::size_t) {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(untaken_ > 0);
  --untaken_;
  if (!receiving_ && !half_closed_) {
    receiving_ = true;
    stream_->receive();
  }
}

void LeaseKeepAlive::on_half_close() {
  const std::lock_guard lock(mutex_);
  half_closed_ = true;
  send_answers();
}

}  // namespace aspen::services
