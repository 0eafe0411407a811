#include "node/api/services/snapshot_stream.h"

#include <algorithm>
#include <utility>

#include "etcd/rpc.pb.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {

void SnapshotStream::on_open() {
  submit(call_, pipeline::TakeSnapshot{},
         [self = shared_from_this()](auto& opened) { self->on_opened(opened); });
}

void SnapshotStream::on_opened(pipeline::Reply<pipeline::SnapshotResult>& opened) {
  const std::lock_guard lock(mutex_);
  // After the server's stop the background thread may be gone, but no stream is open.
  if (closed_) return;
  header_ = opened.header;
  reader_ = std::move(opened.body.reader);
  ASPEN_ASSERT(reader_ != nullptr);
  if (auto other = wants_aspen_format_ ? nullptr : reader_->for_etcd()) reader_ = std::move(other);
  background_.run([self = shared_from_this()] { self->prepare(); });
}

// In steps, because the background thread also serves other calls.
void SnapshotStream::prepare() {
  const Result<bool> prepared = reader_->prepare();
  if (!prepared) return call_->end(prepared.error());
  if (*prepared) {
    left_bytes_ = reader_->size_bytes();
    return send_next();
  }
  const std::lock_guard lock(mutex_);
  if (!closed_) background_.run([self = shared_from_this()] { self->prepare(); });
}

void SnapshotStream::on_sent() {
  background_.run([self = shared_from_this()] { self->send_next(); });
}

void SnapshotStream::on_closed(const Error&) {
  limit_.give_back();
  const std::lock_guard lock(mutex_);
  closed_ = true;
}

void SnapshotStream::send_next() {
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
  }
  Result<Bytes> message = next_message();
  if (!message) return call_->end(message.error());
  if (message->empty()) return call_->end({});
  call_->send({std::move(*message)});
}

Result<Bytes> SnapshotStream::next_message() {
  if (offset_ == piece_.size()) {
    Result<std::string> next = reader_->next();
    if (!next) return tl::unexpected(next.error());
    if (next->empty()) return Bytes();
    piece_ = std::move(*next);
    offset_ = 0;
  }
  const std::size_t bytes = std::min(limits::snapshot_chunk_bytes, piece_.size() - offset_);
  ASPEN_ASSERT(bytes <= left_bytes_);
  left_bytes_ -= bytes;
  etcdserverpb::SnapshotResponse response;
  set_header(header_, *response.mutable_header());
  response.set_version(wire::etcd_api_version);
  response.set_blob(piece_.data() + offset_, bytes);
  response.set_remaining_bytes(left_bytes_);
  offset_ += bytes;
  return to_bytes(response);
}

}  // namespace aspen::services
