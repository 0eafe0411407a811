#include "node/api/rpc/grpc_handler.h"

#include <algorithm>
#include <cstdint>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/kv/errors.h"
#include "node/net/http/buffers.h"

namespace aspen::rpc {
namespace {

constexpr std::string_view grpc_type = "application/grpc";

// For grpc-message: the percent sign and everything but printable ASCII become %XX.
std::string percent_encoded(std::string_view text) {
  return percent_encode(text, [](char c) { return c >= ' ' && c <= '~' && c != '%'; });
}

}  // namespace

// ---- requests

void GrpcHandler::on_headers(net::http::Headers&& headers) {
  headers_ = std::move(headers);
  if (const std::optional<Status> rejected = check_headers()) return reject(*rejected);
  count_held();
  if (held_.over_budget()) return reject(out_of_memory());
  if (!bidirectional()) return;
  start_call({});
  count_held();
}

std::optional<Status> GrpcHandler::check_headers() {
  if (headers_.too_large()) {
    return Status{StatusCode::resource_exhausted, "the metadata is larger than 16 KiB"};
  }
  if (route_ == nullptr) return Status{StatusCode::unimplemented, ""};
  const std::string_view encoding = headers_.find("grpc-encoding").value_or("identity");
  const bool gzip = encoding == "gzip";
  reader_ = MessageReader(gzip ? Encoding::gzip : Encoding::identity, message_bytes_max());
  if (!gzip && encoding != "identity") {
    return Status{StatusCode::unimplemented,
                  "grpc-encoding " + std::string(encoding) + " is not supported",
                  {{"grpc-accept-encoding", "identity,gzip"}}};
  }
  if (!read_timeout()) return Status{StatusCode::internal, "malformed grpc-timeout"};
  return std::nullopt;
}

void GrpcHandler::on_body(std::string_view bytes) {
  if (ended_) return;
  reader_.append(bytes);
  count_held();
  // Ending a Watch stream for a small message would free nothing, and its watches would come back.
  const bool spared = is_watch() && reader_.held_bytes() <= MessageBudget::tiny_bytes;
  if (held_.over_budget() && !spared) return reject(out_of_memory());
  deliver();
  count_held();
}

void GrpcHandler::on_request_end() {
  request_complete_ = true;
  if (ended_) return;
  bidirectional() ? deliver() : start_with_request();
}

// A call with one request starts when the client has sent all of it.
void GrpcHandler::start_with_request() {
  if (const std::optional<Status> rejected = reader_.refusal()) return reject(*rejected);
  const std::optional<std::string_view> request = reader_.next();
  if (const std::optional<Status> rejected = reader_.refusal()) return reject(*rejected);
  if (!request || reader_.held_bytes() > 0) {
    return reject({StatusCode::unimplemented, "the method takes exactly one message"});
  }
  start_call(*request);
  count_held();
}

void GrpcHandler::read_next() {
  ASPEN_ASSERT(!wanted_);
  wanted_ = true;
  if (ended_) return;
  deliver();
  count_held();
  if (wanted_) notify_();
}

// Passes on a request that the call has asked for. An oversized one is rejected by its prefix.
void GrpcHandler::deliver() {
  if (const std::optional<Status> rejected = reader_.refusal()) return reject(*rejected);
  if (call_ == nullptr || !wanted_) return;
  if (reader_.held_bytes() > 0 && asks_too_much()) return reject(out_of_memory());
  if (const std::optional<std::string_view> request = reader_.next()) return pass_request(*request);
  if (const std::optional<Status> rejected = reader_.refusal()) return reject(*rejected);
  if (!request_complete_) return;
  if (reader_.held_bytes() > 0) {
    return reject({StatusCode::internal, "the last message is truncated"});
  }
  wanted_ = false;
  call_->on_half_close();
}

// A stream's messages are not counted, because many streams share them.
void GrpcHandler::count_held() {
  held_.set(request_bytes() + reader_.trim(), ended_ ? unsent_bytes_ : 0);
}

// ---- responses

void GrpcHandler::write(MessageView message) {
  if (!response_) response_ = {.content_type = grpc_type, .streaming = true};
  if (unanswered_ > 0) --unanswered_;
  begin_message(message);
  count_held();
  notify_();
}

// Not `streaming`: the call holds a snapshot, so a client that stops reading is cut off.
void GrpcHandler::write_part(MessageView part, std::size_t later_bytes) {
  if (!response_) response_ = {.content_type = grpc_type};
  begin_message(part, later_bytes);
  notify_();
}

void GrpcHandler::finish(const Status& status, std::optional<MessageView> response) {
  if (response && drops(*response)) return reject(out_of_memory());
  if (later_bytes_ > 0) response_->aborted = true;
  // Without any message the response is trailers only.
  if (!response_) {
    response_ = {.content_type = grpc_type,
                 .has_body = response.has_value(),
                 .refused = refuses_by_reset(status)};
  }
  if (response) begin_message(*response);
  set_trailers(status);
  count_held();
  notify_();
}

void GrpcHandler::set_trailers(const Status& status) {
  note_end(status);
  auto& trailers = response_->trailers;
  trailers.emplace_back("grpc-status", std::to_string(static_cast<unsigned>(status.code)));
  if (!status.text.empty()) trailers.emplace_back("grpc-message", percent_encoded(status.text));
  trailers.insert(trailers.end(), status.metadata.begin(), status.metadata.end());
}

// Ends the response without the call: the request is malformed or too large, or the server stops.
void GrpcHandler::reject(const Status& status) {
  net::http::free_buffer(headers_);
  net::http::free_buffer(reader_);
  // The message is the call's, and trailers cannot follow half of one.
  if (std::exchange(unsent_bytes_, 0) > 0) response_->aborted = true;
  detach();
  finish(status, std::nullopt);
}

void GrpcHandler::on_stop() {
  if (!ended_) reject(stopping());
}

void GrpcHandler::on_misdirected() {
  if (call_ == nullptr) return;
  const pipeline::Operation& called = route_->operation;
  const bool waits = called.service == pipeline::watch_service ||
                     called.shape == pipeline::Shape::long_poll ||
                     (called.service == pipeline::election_service && called.streams());
  if (waits) call_->end(kv::errors::reconnect_to_primary);
}

void GrpcHandler::begin_message(MessageView message, std::size_t later_bytes) {
  ASPEN_ASSERT(unsent_bytes_ == 0);
  parts_ = message;
  part_sent_ = 0;
  unsent_bytes_ = size_bytes(message);
  const bool continues = std::exchange(later_bytes_, later_bytes) > 0;
  if (continues) return;
  std::size_t bytes = unsent_bytes_ + later_bytes;
  ASPEN_ASSERT(bytes <= UINT32_MAX);
  unsent_bytes_ += message_prefix_bytes;
  prefix_sent_ = 0;
  for (std::size_t i = message_prefix_bytes; i > 1; bytes >>= 8U) {
    prefix_[--i] = static_cast<char>(bytes & 0xffU);
  }
}

net::http::BodyChunk GrpcHandler::peek_body(std::size_t bytes_max) {
  const bool last = ended_ && !response_->streaming && unsent_bytes_ <= bytes_max;
  return {std::min(bytes_max, unsent_bytes_), last};
}

void GrpcHandler::take_body(std::string& output, std::size_t bytes) {
  ASPEN_ASSERT(bytes <= unsent_bytes_);
  unsent_bytes_ -= bytes;
  const std::size_t of_prefix = std::min(bytes, prefix_.size() - prefix_sent_);
  output.append(prefix_.data() + prefix_sent_, of_prefix);
  prefix_sent_ += of_prefix;
  for (bytes -= of_prefix; bytes > 0;) {
    const std::string_view part = parts_.front().view().substr(part_sent_, bytes);
    output.append(part);
    part_sent_ += part.size();
    bytes -= part.size();
    if (part_sent_ < parts_.front().size()) break;
    parts_ = parts_.subspan(1);
    part_sent_ = 0;
  }
  if (unsent_bytes_ == 0 && !ended_) call_->on_written();
}

}  // namespace aspen::rpc
