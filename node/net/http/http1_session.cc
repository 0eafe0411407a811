#include "node/net/http/http1_session.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "node/net/http/buffers.h"

namespace aspen::net::http {
namespace {

// For a client that stalls in its request or its response.
constexpr Duration stall_timeout = std::chrono::seconds(30);
// As long as HTTP/2's, because a request that races with the close has to be repeated.
constexpr Duration idle_timeout = std::chrono::minutes(30);
constexpr std::size_t pipelined_bytes_max = 16 * 1024;

}  // namespace

Http1Session::Http1Session(ConnectionState connection, Instant now)
    : connection_(std::move(connection)),
      held_(connection_),
      opened_(now),
      last_moved_(now),
      last_request_(probes()) {}

// ---- the request

void Http1Session::receive(std::string_view bytes, Instant now) {
  connection_.now = last_moved_ = now;
  if (closing_) return;
  unparsed_.append(bytes);
  parse();
  count_held();
  if (!unparsed_.empty() && held_.over_budget()) close();
}

void Http1Session::count_held() {
  std::size_t parsed_bytes = 0;
  trim_buffer(unparsed_, parsed_bytes);
  held_.set(unparsed_.empty() ? 0 : unparsed_.capacity());
}

// Pipelined requests wait until the current one is answered. A probe has only one.
bool Http1Session::listens() const {
  return !request_complete_ || (!probes() && unparsed_.size() < pipelined_bytes_max);
}

bool Http1Session::expects_rest() const {
  return !closing_ && !request_complete_ && (handler_ != nullptr || !unparsed_.empty());
}

void Http1Session::parse() {
  if (request_complete_ || closing_ || unparsed_.empty()) return;
  const Http1Parser::State state = parser_.read(unparsed_);
  if (state == Http1Parser::State::refused) {
    const Http1Parser::Refusal& why = parser_.refusal();
    // The usual cause is https:// in the URL of a probe.
    const bool hint = probes() && why.status == 400;
    return reject(why.status, (hint ? "this port speaks plain HTTP: " : "") + why.text);
  }
  if (state == Http1Parser::State::in_head) return;
  if (handler_ == nullptr) begin_request();
  const std::string body = parser_.take_body();
  if (!body.empty()) handler_->on_body(body);
  request_complete_ = state == Http1Parser::State::whole;
  if (request_complete_) handler_->on_request_end();
}

void Http1Session::begin_request() {
  if (parser_.expects_continue()) own_output_.append("HTTP/1.1 100 Continue\r\n\r\n");
  last_request_ = last_request_ || !parser_.keeps_alive();
  Headers headers = parser_.take_headers();
  handler_ =
      connection_.server.router.route(headers, Version::http1, connection_, connection_.on_output);
  handler_->on_headers(std::move(headers));
}

// The start of the next request cannot be found, so the connection closes. A response that has
// begun is cut short.
void Http1Session::reject(int status, const std::string& reason) {
  last_request_ = true;
  if (!headers_sent_) {
    write_headers({status, "text/plain; charset=utf-8", reason.size() + 1}, own_output_);
    own_output_.append(reason).append("\n");
  }
  close();
}

void Http1Session::close() {
  closing_ = true;
  handler_.reset();
}

// ---- the response

bool Http1Session::produce(std::string& output, std::size_t bytes_max) {
  const std::size_t before = output.size();
  output.append(std::exchange(own_output_, {}));
  bool more = true;
  while (more && output.size() < bytes_max) more = respond(output, bytes_max);
  moved_ = moved_ || output.size() > before;
  return more;
}

// False if there is nothing to send at the moment.
bool Http1Session::respond(std::string& output, std::size_t bytes_max) {
  const Response* response = handler_ != nullptr ? handler_->response() : nullptr;
  if (response == nullptr) return false;
  if (!std::exchange(headers_sent_, true)) write_headers(*response, output);
  const BodyChunk chunk = response->has_body ? write_body(output, bytes_max) : BodyChunk{0, true};
  if (!chunk.last) return chunk.bytes > 0;
  end_response();
  output.append(std::exchange(own_output_, {}));
  return true;
}

void Http1Session::write_headers(const Response& response, std::string& output) {
  const std::optional<std::size_t>& length = response.content_length;
  chunked_ = !length && parser_.supports_chunks();
  // The rest of an incomplete request could not be told from the next request.
  last_request_ =
      last_request_ || !request_complete_ || connection_.closing || !(length || chunked_);
  output.append("HTTP/1.1 " + std::to_string(response.status) + " ");
  output.append(reason_phrase(response.status));
  output.append("\r\nContent-Type: ").append(response.content_type);
  if (length) output.append("\r\nContent-Length: " + std::to_string(*length));
  if (chunked_) output.append("\r\nTransfer-Encoding: chunked");
  if (probes()) output.append("\r\nCache-Control: no-store");
  if (last_request_) output.append("\r\nConnection: close");
  output.append("\r\n\r\n");
}

BodyChunk Http1Session::write_body(std::string& output, std::size_t bytes_max) {
  const std::size_t room = bytes_max - std::min(output.size(), bytes_max - 1);
  if (chunked_ && chunk_left_ == 0) {
    // Clients of streams take each chunk for one message, so a message is never split.
    chunk_left_ = handler_->peek_body(handler_->response()->streaming ? SIZE_MAX : room).bytes;
    char size[2 * sizeof(std::size_t)];
    constexpr int hexadecimal = 16;
    char* const end = std::to_chars(size, std::end(size), chunk_left_, hexadecimal).ptr;
    if (chunk_left_ > 0) output.append(size, end).append("\r\n");
  }
  const BodyChunk chunk = handler_->peek_body(chunk_left_ > 0 ? std::min(room, chunk_left_) : room);
  if (chunk.bytes > 0) handler_->take_body(output, chunk.bytes);
  if (!chunked_) return chunk;
  chunk_left_ -= chunk.bytes;
  if (chunk_left_ > 0) {
    last_request_ = last_request_ || chunk.last;  // the message was broken off
    return chunk;
  }
  if (chunk.bytes > 0) output.append("\r\n");
  if (chunk.last) output.append("0\r\n\r\n");
  return chunk;
}

void Http1Session::end_response() {
  handler_.reset();
  headers_sent_ = false;
  closing_ = last_request_;
  if (closing_) return;
  ASPEN_ASSERT(request_complete_);
  request_complete_ = false;
  parser_ = Http1Parser();
  parse();
  count_held();
}

// ---- closing, and time

bool Http1Session::over() const {
  return closing_ && own_output_.empty();
}

void Http1Session::go_away() {
  last_request_ = true;
  closing_ = closing_ || handler_ == nullptr;
  connection_.on_output();
}

void Http1Session::cancel_requests() {
  if (handler_ != nullptr) handler_->on_stop();
}

Instant Http1Session::due() const {
  if (probes()) return opened_ + (request_complete_ ? stall_timeout : probe_request_time);
  if (handler_ == nullptr) return last_moved_ + (unparsed_.empty() ? idle_timeout : stall_timeout);
  const bool awaited = handler_->awaits_client(request_complete_);
  return awaited ? last_moved_ + stall_timeout : Instant::never();
}

void Http1Session::on_time(Instant now) {
  connection_.now = now;
  if (std::exchange(moved_, false)) last_moved_ = now;
  if (closing_ || now < due()) return;
  if (probes() && !request_complete_) return reject(408, "timed out reading the request");
  close();
}

}  // namespace aspen::net::http
