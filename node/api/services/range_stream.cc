#include "node/api/services/range_stream.h"

#include "etcd/rpc.pb.h"
#include "node/api/pipeline/range_parts.h"
#include "node/base/assert.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {

void RangeStream::on_closed(const Error&) {
  const std::lock_guard lock(mutex_);
  next_.reset();
}

void RangeStream::on_sent() {
  {
    const std::lock_guard lock(mutex_);
    ASPEN_ASSERT(untaken_ > 0);
    --untaken_;
  }
  read_next();
}

void RangeStream::read_next() {
  std::optional<kv::RangeRequest> request;
  bool continues = false;
  {
    const std::lock_guard lock(mutex_);
    if (!next_ || untaken_ >= parts_ahead_max) return;
    request = std::exchange(next_, std::nullopt);
    continues = header_.has_value();
  }
  submit(call_, pipeline::RangePart{*request, continues},
         [self = shared_from_this(), asked = *request](auto& part) {
           self->on_part(asked, std::move(part));
         });
}

void RangeStream::on_part(const kv::RangeRequest& asked,
                          pipeline::Reply<kv::RangeResponse>&& part) {
  std::optional<kv::RangeRequest> rest = pipeline::rest_of(asked, part);
  const bool last = !rest;
  etcdserverpb::RangeStreamResponse message;
  etcdserverpb::RangeResponse& response = *message.mutable_range_response();
  wire::encode(std::move(part.body), response);
  {
    const std::lock_guard lock(mutex_);
    if (!header_) header_ = part.header;
    count_ += response.count();
    if (last) {
      set_header(*header_, *response.mutable_header());
      response.set_count(count_);
    } else {
      response.clear_header();
      response.clear_more();
      response.clear_count();
    }
    next_ = std::move(rest);
    ++untaken_;
  }
  call_->send({to_bytes(message)});
  if (last) return call_->end({Code::ok});
  read_next();
}

}  // namespace aspen::services
