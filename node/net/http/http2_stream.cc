#include "node/net/http/http2_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/assert.h"

namespace aspen::net::http {
namespace {

// nghttp2 copies both when they are submitted. It takes them as writable, but does not write.
nghttp2_nv name_value(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

ssize_t read_data(nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t bytes_max,
                  std::uint32_t* flags, nghttp2_data_source* source, void*) {
  return static_cast<Http2Stream*>(source->ptr)->offer_frame(bytes_max, *flags);
}

}  // namespace

// ---- the request

void Http2Stream::on_headers_end() {
  ConnectionState& connection = shared_.connection;
  handler_ =
      connection.server.router.route(headers_, Version::http2, connection, [this] { update(); });
  handler_->on_headers(std::exchange(headers_, {}));
  shared_.next_deadline = std::min(shared_.next_deadline, handler_->deadline());
  update();
}

void Http2Stream::on_body(std::string_view bytes) {
  // One slow handler must not block the whole connection.
  ::nghttp2_session_consume_connection(shared_.session, bytes.size());
  if (handler_ == nullptr) return;  // nghttp2 rejected the headers
  unconsumed_bytes_ += bytes.size();
  moved_ = true;
  handler_->on_body(bytes);
  update();
}

void Http2Stream::on_request_end() {
  request_complete_ = true;
  if (handler_ == nullptr) return;
  handler_->on_request_end();
  update();
}

// ---- the response

void Http2Stream::update() {
  if (unconsumed_bytes_ > 0 && !request_complete_ && handler_->wants_body()) {
    ::nghttp2_session_consume_stream(shared_.session, id_, std::exchange(unconsumed_bytes_, 0));
    shared_.connection.on_output();
  }
  if (response_complete_) return;
  set_awaited(handler_->awaits_client(request_complete_));
  const Response* response = handler_->response();
  if (response == nullptr) return;
  // The submissions fail only if the stream is closing, and then nobody waits for them.
  if (response->aborted || response->refused) {
    response_complete_ = true;
    ::nghttp2_submit_rst_stream(
        shared_.session, NGHTTP2_FLAG_NONE, id_,
        response->refused ? NGHTTP2_REFUSED_STREAM : NGHTTP2_INTERNAL_ERROR);
  } else if (!std::exchange(headers_sent_, true)) {
    submit_headers(*response);
  } else if (response->streaming && !response->trailers.empty()) {
    // Not from offer_frame(), which nghttp2 does not call while the client's window is closed.
    submit_trailers(*response);
  } else {
    static_cast<void>(::nghttp2_session_resume_data(shared_.session, id_));
  }
  shared_.connection.on_output();
}

void Http2Stream::submit_headers(const Response& response) {
  const std::string status = std::to_string(response.status);
  const std::string length =
      response.content_length ? std::to_string(*response.content_length) : "";
  std::vector<nghttp2_nv>& fields = shared_.fields;
  fields = {name_value(":status", status), name_value("content-type", response.content_type)};
  if (response.content_length) fields.push_back(name_value("content-length", length));
  if (!response.has_body) {
    response_complete_ = true;
    for (const auto& [name, value] : response.trailers) fields.push_back(name_value(name, value));
  }
  const nghttp2_data_provider provider{{.ptr = this}, read_data};
  static_cast<void>(::nghttp2_submit_response(shared_.session, id_, fields.data(), fields.size(),
                                              response.has_body ? &provider : nullptr));
}

void Http2Stream::submit_trailers(const Response& response) {
  response_complete_ = true;
  std::vector<nghttp2_nv>& fields = shared_.fields;
  fields.clear();
  for (const auto& [name, value] : response.trailers) fields.push_back(name_value(name, value));
  static_cast<void>(::nghttp2_submit_trailer(shared_.session, id_, fields.data(), fields.size()));
}

ssize_t Http2Stream::offer_frame(std::size_t bytes_max, std::uint32_t& flags) {
  const BodyChunk chunk = handler_->peek_body(std::min(bytes_max, shared_.output_bytes_max));
  if (chunk.bytes == 0 && !chunk.last) return NGHTTP2_ERR_DEFERRED;
  if (chunk.bytes > 0) flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (chunk.last) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    response_complete_ = true;
    set_awaited(false);
    if (const Response& response = *handler_->response(); !response.trailers.empty()) {
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      submit_trailers(response);
    }
  }
  return static_cast<ssize_t>(chunk.bytes);
}

void Http2Stream::write_frame(std::string_view frame_header, std::size_t bytes) {
  ASPEN_ASSERT(shared_.output != nullptr);
  shared_.output->append(frame_header);
  moved_ = true;
  handler_->take_body(*shared_.output, bytes);
}

void Http2Stream::on_end_sent() {
  if (request_complete_) return;
  // Nobody needs the rest of the request.
  ::nghttp2_submit_rst_stream(shared_.session, NGHTTP2_FLAG_NONE, id_, NGHTTP2_NO_ERROR);
}

// ---- time

void Http2Stream::on_stop() {
  if (handler_ != nullptr) handler_->on_stop();
}

Instant Http2Stream::deadline() const noexcept {
  return handler_ == nullptr ? Instant::never() : handler_->deadline();
}

void Http2Stream::set_awaited(bool awaited) noexcept {
  if (std::exchange(awaited_, awaited) == awaited) return;
  moved_ = true;
  shared_.awaited = awaited ? shared_.awaited + 1 : shared_.awaited - 1;
}

bool Http2Stream::stalled() noexcept {
  return !std::exchange(moved_, false) && awaited_;
}

}  // namespace aspen::net::http
