#include "node/api/services/range_stream.h"

#include "etcd/rpc.pb.h"
#include "node/api/pipeline/range_parts.h"
#include "node/base/assert.h"
#include "node/wire/event_codec.h"

namespace aspen::services {

void RangeStream::on_closed(const Error&) {
  const std::lock_guard lock(mutex_);
  closed_ = true;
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
  etcdserverpb::RangeResponse summary;
  rpc::Message message = wire::encode_range_pairs(std::move(part.body.kvs));
  {
    const std::lock_guard lock(mutex_);
    if (!header_) header_ = part.header;
    count_ += part.body.count;
    if (last) {
      set_header(*header_, *summary.mutable_header());
      summary.set_more(part.body.more);
      summary.set_count(count_);
    }
    ++untaken_;
  }
  if (last) message.push_back(to_bytes(summary));
  constexpr std::uint8_t range_response_tag = 0x0a;  // field 1, length-delimited
  message.emplace(message.begin(),
                  Writer().u8(range_response_tag).varint(rpc::size_bytes(message)).view());
  call_->send(std::move(message));
  if (last) return call_->end({Code::ok});
  {
    // Only after the send, or on_sent() could let the next part overtake this one.
    const std::lock_guard lock(mutex_);
    if (!closed_) next_ = std::move(rest);
  }
  read_next();
}

}  // namespace aspen::services
