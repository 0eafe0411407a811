#include "node/net/http2/exchange.h"

#include <algorithm>
#include <utility>

#include "node/api/services/status.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/net/http2/status_fields.h"

namespace aspen::net::http2 {
namespace {

using pipeline::Shape;
using pipeline::Status;
using pipeline::StatusCode;

class GrpcHead final : public services::CallHead {
 public:
  GrpcHead(const RequestHead& head, std::optional<Duration> left, const Home& home)
      : head_(head), left_(left), home_(home) {}
  [[nodiscard]] std::optional<std::string_view> metadata(std::string_view name) const override {
    return head_.find(name);
  }
  [[nodiscard]] std::optional<Duration> time_left() const override { return left_; }
  [[nodiscard]] std::shared_ptr<const pipeline::Connection> connection() const override {
    return home_.peer;
  }

 private:
  const RequestHead& head_;
  const std::optional<Duration> left_;
  const Home& home_;
};

ssize_t offer_frame(nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t bytes_max,
                    std::uint32_t* flags, nghttp2_data_source* source, void*) {
  return static_cast<Exchange*>(source->ptr)->offer(bytes_max, *flags);
}

}  // namespace

Exchange::~Exchange() {
  await_client(false);
  if (call_ != nullptr) std::exchange(call_, nullptr)->on_gone();
}

// ---- from the client

void Exchange::on_head() {
  const bool grpc = is_grpc(head_.find("content-type").value_or(""));
  if (!grpc || head_.find(":method") != "POST") return begin_web();
  if (const std::optional<Status> refused = read_head()) return refuse(*refused);
  count_held();
  if (held_.crowded()) return refuse(no_room());
  if (method_->method.shape == Shape::bidi) return begin_call();
  await_client(true);
}

std::optional<Status> Exchange::read_head() {
  if (head_.too_large()) {
    return Status{StatusCode::resource_exhausted, "the metadata is larger than 16 KiB"};
  }
  method_ = home_.methods.find(head_.find(":path").value_or(""));
  if (method_ == nullptr) return Status{StatusCode::unimplemented, ""};
  const std::string_view encoding = head_.find("grpc-encoding").value_or("identity");
  if (encoding == "gzip") {
    reader_ = MessageReader(Encoding::gzip);
  } else if (encoding != "identity") {
    return Status{StatusCode::unimplemented,
                  "grpc-encoding " + std::string(encoding) + " is not supported",
                  {{"grpc-accept-encoding", "identity,gzip"}}};
  }
  const std::optional<std::string_view> timeout = head_.find("grpc-timeout");
  if (!timeout) return std::nullopt;
  const std::optional<Duration> time = parse_timeout(*timeout);
  if (!time) return Status{StatusCode::internal, "malformed grpc-timeout"};
  deadline_ = arrived_ + std::min<Duration>(*time, std::chrono::hours(24 * 365));
  home_.next_deadline = std::min(home_.next_deadline, deadline_);
  return std::nullopt;
}

void Exchange::on_body(std::string_view bytes) {
  // The whole connection must not wait for one call.
  ::nghttp2_session_consume_connection(home_.http, bytes.size());
  if (web_ != nullptr) {
    ::nghttp2_session_consume_stream(home_.http, stream_, bytes.size());
    web_->moved_bytes += bytes.size();
    return web_->call.on_body(bytes);
  }
  unread_bytes_ += bytes.size();
  if (!ended_) {
    reader_.append(bytes);
    count_held();
    if (held_.crowded()) {
      refuse(no_room());
    } else {
      deliver();
    }
    count_held();
  }
  const bool held = !ended_ && call_ != nullptr && !wanted_;
  if (!held && !half_closed_) {
    ::nghttp2_session_consume_stream(home_.http, stream_, std::exchange(unread_bytes_, 0));
  }
}

void Exchange::on_half_close() {
  half_closed_ = true;
  if (web_ != nullptr) {
    await_client(false);
    return web_->call.on_half_close();
  }
  if (ended_) return;
  await_client(false);
  if (method_->method.shape == Shape::bidi) return deliver();
  begin_call();
}

// Preconditions: the head is accepted, and, if there is but one request, it should be there.
void Exchange::begin_call() {
  std::optional<Duration> left;
  if (deadline_ != Instant::never()) left = std::max(deadline_ - home_.now, Duration::zero());
  const GrpcHead head(head_, left, home_);
  if (method_->method.shape == Shape::bidi) {
    carry_stream(*method_, head, *this);
  } else {
    if (const std::optional<Status> refused = reader_.refusal()) return refuse(*refused);
    const std::optional<std::string_view> request = reader_.next();
    if (const std::optional<Status> refused = reader_.refusal()) return refuse(*refused);
    if (!request || reader_.held_bytes() > 0) {
      return refuse({StatusCode::unimplemented, "the method takes exactly one message"});
    }
    carry_request(*method_, head, *this, *request);
    reader_ = MessageReader();
  }
  head_ = RequestHead();
  count_held();
}

// Hands on what the call has asked for. A call with one request begins when the client says no
// more; until then only a message that is refused anyway is looked for.
void Exchange::deliver() {
  if (const std::optional<Status> refused = reader_.refusal()) return refuse(*refused);
  if (call_ == nullptr || !wanted_) return;
  const std::optional<std::string_view> request = reader_.next();
  if (request) {
    wanted_ = false;
    return call_->on_request(*request);
  }
  if (const std::optional<Status> refused = reader_.refusal()) return refuse(*refused);
  if (!half_closed_) return;
  if (reader_.held_bytes() > 0) {
    return refuse({StatusCode::internal, "the last message is truncated"});
  }
  wanted_ = false;
  call_->on_half_close();
}

// Messages of a stream are not counted: many streams share them.
void Exchange::count_held() {
  held_.set(call_bytes + head_.size_bytes() + reader_.held_bytes() +
            (end_ == nullptr ? 0 : outgoing_.left()));
}

void Exchange::await_client(bool awaited) {
  if (std::exchange(awaited_, awaited) == awaited) return;
  unmoved_bytes_ = SIZE_MAX;
  if (awaited) {
    ++home_.awaited;
  } else {
    --home_.awaited;
  }
}

bool Exchange::stuck() noexcept {
  const std::size_t bytes =
      web_ != nullptr ? web_->moved_bytes : reader_.held_bytes() + outgoing_.left();
  return awaited_ && std::exchange(unmoved_bytes_, bytes) == bytes;
}

// ---- from the call

void Exchange::receive() {
  ASPEN_ASSERT(!wanted_);
  wanted_ = true;
  if (ended_) return;
  deliver();
  count_held();
  if (!wanted_ || half_closed_ || unread_bytes_ == 0) return;
  ::nghttp2_session_consume_stream(home_.http, stream_, std::exchange(unread_bytes_, 0));
  home_.on_output();
}

void Exchange::write(Parts message) {
  if (ended_) return;
  outgoing_.begin(message);
  start_body();
}

void Exchange::finish(const Status& status, std::optional<Parts> last) {
  if (std::exchange(ended_, true)) return;
  if (!last) return submit_end(status);
  ASPEN_ASSERT(outgoing_.left() == 0);
  end_ = &status;
  outgoing_.begin(*last);
  count_held();
  await_client(true);
  start_body();
}

// Without the service's leave: what the client sends makes no sense, or is too much.
void Exchange::refuse(const Status& status) {
  ended_ = true;
  await_client(false);
  head_ = RequestHead();
  reader_ = MessageReader();
  count_held();
  const bool within_message = outgoing_.left() > 0;
  if (Carried* call = std::exchange(call_, nullptr)) call->on_gone();
  if (within_message) {
    outgoing_ = Outgoing();
    ::nghttp2_submit_rst_stream(home_.http, NGHTTP2_FLAG_NONE, stream_, NGHTTP2_INTERNAL_ERROR);
    return home_.on_output();
  }
  submit_end(status);
}

void Exchange::start_body() {
  if (head_sent_) {
    // Fails if it was not told to wait: then it is asked for the message anyway.
    static_cast<void>(::nghttp2_session_resume_data(home_.http, stream_));
    return home_.on_output();
  }
  Fields fields;
  fields.add(":status", "200");
  fields.add("content-type", "application/grpc");
  submit_head(fields, true);
}

void Exchange::submit_head(Fields& fields, bool body) {
  head_sent_ = true;
  const nghttp2_data_provider provider{{.ptr = this}, offer_frame};
  // Fails if the stream is about to close: then nobody waits for it.
  static_cast<void>(::nghttp2_submit_response(home_.http, stream_, fields.data(), fields.size(),
                                              body ? &provider : nullptr));
  home_.on_output();
}

void Exchange::submit_end(const Status& status) {
  home_.farewell = home_.farewell || services::is_farewell(status);
  Fields fields;
  if (!head_sent_) {
    fields.add(":status", "200");
    fields.add("content-type", "application/grpc");
    fields.add(status);
    return submit_head(fields, false);
  }
  fields.add(status);
  static_cast<void>(::nghttp2_submit_trailer(home_.http, stream_, fields.data(), fields.size()));
  home_.on_output();
}

// ---- from the connection

ssize_t Exchange::offer(std::size_t bytes_max, std::uint32_t& flags) {
  if (web_ != nullptr) return offer_web(bytes_max, flags);
  if (outgoing_.left() == 0) return NGHTTP2_ERR_DEFERRED;
  const std::size_t bytes = std::min(bytes_max, outgoing_.left());
  flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (end_ != nullptr && bytes == outgoing_.left()) {
    flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    submit_end(*end_);
  }
  return static_cast<ssize_t>(bytes);
}

void Exchange::put(std::string_view frame_head, std::size_t bytes) {
  ASPEN_ASSERT(home_.output != nullptr);
  home_.output->append(frame_head);
  if (web_ != nullptr) {
    home_.output->append(web_->text, 0, bytes);
    web_->text.erase(0, bytes);
    web_->moved_bytes += bytes;
    return;
  }
  outgoing_.move_to(*home_.output, bytes);
  if (outgoing_.left() > 0) return;
  if (end_ != nullptr) return await_client(false);
  if (call_ != nullptr) call_->on_taken();
}

void Exchange::on_end_sent() {
  if (half_closed_) return;
  // What the client still sends is of no use to anybody.
  ::nghttp2_submit_rst_stream(home_.http, NGHTTP2_FLAG_NONE, stream_, NGHTTP2_NO_ERROR);
}

void Exchange::on_stop() {
  if (web_ != nullptr) return web_->call.on_stop();
  if (!ended_) refuse({StatusCode::unavailable, "the node is stopping"});
}

// ---- for those who do not speak gRPC

void Exchange::begin_web() {
  web_ = std::make_unique<Web>(home_, [this] { on_web_output(); });
  await_client(true);
  web_->call.on_head(std::exchange(head_, {}));
}

void Exchange::on_web_output() {
  const WebCall::Head* head = web_ == nullptr ? nullptr : web_->call.head();
  if (head == nullptr) return;
  await_client(!web_->call.streams() && head->body);
  if (head_sent_) return start_body();
  Fields fields;
  fields.add_text(":status", std::to_string(head->status));
  fields.add("content-type", head->content_type);
  if (head->size_bytes) fields.add_text("content-length", std::to_string(*head->size_bytes));
  submit_head(fields, head->body);
}

ssize_t Exchange::offer_web(std::size_t bytes_max, std::uint32_t& flags) {
  if (web_->text.empty()) web_->rest = web_->call.produce(web_->text, bytes_max);
  const bool last = web_->rest == WebCall::Rest::none;
  if (web_->text.empty() && !last) return NGHTTP2_ERR_DEFERRED;
  const std::size_t bytes = std::min(bytes_max, web_->text.size());
  if (last && bytes == web_->text.size()) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    await_client(false);
  }
  if (bytes > 0) flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  return static_cast<ssize_t>(bytes);
}

// ---- the message that is on its way

void Exchange::Outgoing::begin(Parts parts) {
  parts_ = parts;
  std::size_t bytes = 0;
  for (const Bytes& part : parts) bytes += part.size();
  ASPEN_ASSERT(bytes <= UINT32_MAX);
  left_ = message_prefix_bytes + bytes;
  prefix_sent_ = part_sent_ = 0;
  for (std::size_t i = message_prefix_bytes; i > 1; bytes >>= 8U) {
    prefix_[--i] = static_cast<char>(bytes & 0xffU);
  }
}

void Exchange::Outgoing::move_to(std::string& output, std::size_t bytes) {
  ASPEN_ASSERT(bytes <= left_);
  left_ -= bytes;
  const std::size_t of_prefix = std::min(bytes, prefix_.size() - prefix_sent_);
  output.append(prefix_.data() + prefix_sent_, of_prefix);
  prefix_sent_ += of_prefix;
  bytes -= of_prefix;
  while (bytes > 0) {
    const std::string_view part = parts_.front().view().substr(part_sent_, bytes);
    output.append(part);
    part_sent_ += part.size();
    bytes -= part.size();
    if (part_sent_ < parts_.front().size()) return;
    parts_ = parts_.subspan(1);
    part_sent_ = 0;
  }
}

}  // namespace aspen::net::http2
