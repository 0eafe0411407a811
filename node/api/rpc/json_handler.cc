#include "node/api/rpc/json_handler.h"

#include <algorithm>
#include <memory>

#include "node/api/rpc/json_status.h"
#include "node/base/assert.h"
#include "node/net/http/buffers.h"

namespace aspen::rpc {
namespace {

// Up to these sizes a text is parsed or rendered in one go, in less than a millisecond.
constexpr std::size_t parsed_at_once_bytes = std::size_t{16} * 1024;
constexpr std::size_t rendered_at_once_bytes = std::size_t{64} * 1024;
// Of a longer text, while the server saves memory.
constexpr std::size_t rendered_ahead_bytes_min = std::size_t{2} * 1024;

// Renders a copy, and keeps none of the text.
std::size_t rest_of_line_bytes(api::json::JsonWriter writer) {
  std::size_t bytes = std::string_view("}\n").size();
  std::string text;
  for (bool more = true; more; text.clear()) {
    more = writer.write(text, rendered_at_once_bytes);
    bytes += text.size();
  }
  return bytes;
}

}  // namespace

// ---- requests

void JsonHandler::on_headers(net::http::Headers&& headers) {
  headers_ = std::move(headers);
  count_held();
  if (const std::optional<Status> rejected = check_headers()) return end_response(*rejected);
  if (held_.over_budget()) return end_response(out_of_memory());
  if (!bidirectional()) return;
  start_call({});
  count_held();
}

std::optional<Status> JsonHandler::check_headers() {
  if (headers_.too_large()) {
    return Status{StatusCode::resource_exhausted, "request headers exceed 16 KiB"};
  }
  if (route_ == nullptr) return Status{StatusCode::not_found, "Not Found"};
  if (headers_.find(":method") != "POST") {
    return Status{StatusCode::unimplemented, "Method Not Allowed"};
  }
  // Otherwise any web page that somebody inside the network visits could write.
  if (headers_.find("origin")) {
    return Status{StatusCode::permission_denied,
                  "browser requests (with an Origin header) are not allowed"};
  }
  if (read_timeout()) return std::nullopt;
  return Status{StatusCode::invalid_argument,
                "invalid grpc-timeout: " + std::string(headers_.find("grpc-timeout").value_or(""))};
}

void JsonHandler::on_body(std::string_view bytes) {
  if (ended_) return discard(bytes.size());
  if (parsed_bytes_ > input_.size() / 2) input_.erase(0, std::exchange(parsed_bytes_, 0));
  input_.append(bytes);
  count_held();
  if (input_.size() > json_request_bytes_max(message_bytes_max())) {
    return reject_early({StatusCode::resource_exhausted, "etcdserver: request is too large"});
  }
  if (held_.over_budget()) return reject_early(out_of_memory());
  if (!bidirectional()) return;
  deliver();
  count_held();
}

// The response waits for the rest of a rejected request, up to the size of a valid one.
void JsonHandler::discard(std::size_t bytes) {
  discarded_bytes_ += bytes;
  if (discarded_bytes_ > json_request_bytes_max(message_bytes_max()) &&
      !std::exchange(respond_early_, true))
    notify_();
}

void JsonHandler::on_request_end() {
  request_complete_ = true;
  if (ended_) return notify_();
  bidirectional() ? deliver() : parse_request();
}

void JsonHandler::parse_request() {
  const auto* type = route_->schema->input_type();
  if (input_.size() <= parsed_at_once_bytes) {
    return start_with_request(api::json::read_json(input_, *type));
  }
  const auto parsed = std::make_shared<tl::expected<std::string, std::string>>();
  const auto text = std::make_shared<std::string>(std::move(input_));
  offload([parsed, type, text] { *parsed = api::json::read_json(*text, *type); },
          [this, parsed] {
            if (!ended_) start_with_request(*parsed);
          });
}

void JsonHandler::start_with_request(const tl::expected<std::string, std::string>& message) {
  net::http::free_buffer(input_);
  if (!message) return reject({StatusCode::invalid_argument, message.error()});
  start_call(*message);
  count_held();
}

void JsonHandler::read_next() {
  ASPEN_ASSERT(!wanted_);
  wanted_ = true;
  deliver();
  count_held();
}

// Passes on a request that the call has asked for.
void JsonHandler::deliver() {
  if (call_ == nullptr || !wanted_) return;
  const std::string_view rest = std::string_view(input_).substr(parsed_bytes_);
  std::size_t end = value_end_.find(rest);
  if (end == std::string_view::npos) {
    if (!request_complete_) return;
    if (rest.find_first_not_of(" \t\r\n") == std::string_view::npos) {
      wanted_ = false;
      return call_->on_half_close();
    }
    end = rest.size();
  }
  if (asks_too_much()) return reject_early(out_of_memory());
  const auto message = api::json::read_json(rest.substr(0, end), *route_->schema->input_type());
  if (!message) return reject({StatusCode::invalid_argument, message.error()});
  parsed_bytes_ += end;
  value_end_ = {};
  pass_request(*message);
}

// Of a stream's messages only the text is counted, because many streams share them.
void JsonHandler::count_held() {
  net::http::trim_buffer(input_, parsed_bytes_);
  held_.set(request_bytes() + input_.capacity() + output_.capacity(), response_bytes_);
}

// ---- responses

void JsonHandler::start_response(int status) {
  response_ = {.status = status, .content_type = "application/json", .streaming = streams()};
}

void JsonHandler::write(MessageView message) {
  ASPEN_ASSERT(!writer_ && streams());
  if (!response_) start_response(200);
  respond_early_ = true;
  if (unanswered_ > 0) --unanswered_;
  output_.append("{\"result\":");
  begin_message(message);
  notify_();
}

void JsonHandler::write_part(MessageView part, std::size_t later_bytes) {
  if (!response_) {
    start_response(200);
    begin_message({});
  }
  writer_->feed(part, later_bytes);
  notify_();
}

void JsonHandler::begin_message(MessageView message) {
  writer_.emplace(*route_->schema->output_type(), message);
}

void JsonHandler::finish(const Status& status, std::optional<MessageView> response) {
  if (!response) return end_response(status);
  if (drops(*response)) return end_response(out_of_memory());
  ended_ = true;
  start_response(200);
  begin_message(*response);
  // A small response gets a Content-Length, unless there is no memory for its text.
  const std::size_t bytes = size_bytes(*response);
  const net::http::ServerState& server = connection_.server;
  const bool at_once = bytes < rendered_at_once_bytes && server.held() <= server.held_bytes_max;
  if (writer_->write(output_, at_once ? rendered_at_once_bytes : rendered_ahead_bytes())) {
    response_bytes_ = bytes;
  } else {
    writer_.reset();
    response_->content_length = output_.size();
    detach();
  }
  count_held();
  notify_();
}

// `status` may be the call's, which detach() releases.
void JsonHandler::end_response(const Status& status) {
  note_end(status);
  writer_.reset();  // a response in parts breaks off, and is no valid JSON
  const bool ok = status.code == StatusCode::ok;
  if (!ok) output_.append(streams() ? stream_error_json(status) : error_json(status));
  if (!response_) {
    start_response(http_status(status.code));
    if (!ok) response_->content_length = output_.size();
  }
  detach();
  count_held();
  notify_();
}

// Ends the response without the call: the request is malformed or too large, or the server stops.
void JsonHandler::reject(const Status& status) {
  if (writer_) {
    // The message is the call's, so its line is completed first. A long one is broken off.
    const bool cut = writer_->write(output_, output_.size() + rendered_ahead_bytes());
    writer_.reset();
    output_.append(cut ? "\n" : "}\n");
  }
  net::http::free_buffer(input_);
  parsed_bytes_ = 0;
  end_response(status);
}

void JsonHandler::reject_early(const Status& status) {
  respond_early_ = true;
  reject(status);
}

void JsonHandler::on_stop() {
  if (!ended_) reject_early(stopping());
}

// A client that is still sending may not be reading yet.
const net::http::Response* JsonHandler::response() const noexcept {
  return response_ && (request_complete_ || respond_early_) ? &*response_ : nullptr;
}

std::size_t JsonHandler::rendered_ahead_bytes() const noexcept {
  return connection_.server.saves_memory() ? rendered_ahead_bytes_min : rendered_at_once_bytes;
}

net::http::BodyChunk JsonHandler::peek_body(std::size_t bytes_max) {
  const bool measures = bytes_max == SIZE_MAX && streams();
  const std::size_t wanted = measures ? rendered_ahead_bytes() : bytes_max;
  if (writer_ && !writer_->awaits_input() && output_.size() - sent_bytes_ < wanted) render(wanted);
  const std::size_t left = output_.size() - sent_bytes_;
  // HTTP/1.1 asks for the size of the whole line, and then peeks at it part by part.
  if (measures && writer_) return {left + rest_of_line_bytes(*writer_), false};
  return {std::min(left, bytes_max), ended_ && !writer_ && left <= bytes_max};
}

// Only as much text as the client can take, so that a large response is never in memory as a whole.
void JsonHandler::render(std::size_t bytes_max) {
  output_.erase(0, std::exchange(sent_bytes_, 0));
  const bool more = writer_->write(output_, bytes_max);
  if (more && !writer_->awaits_input()) return;
  if (!more) writer_.reset();
  if (streams()) output_.append("}\n");
  if (!ended_) call_->on_written();
}

void JsonHandler::take_body(std::string& output, std::size_t bytes) {
  output.append(output_, sent_bytes_, bytes);
  sent_bytes_ += bytes;
  // The next part of the same message reuses the buffer.
  if (!writer_ || connection_.server.saves_memory()) net::http::trim_buffer(output_, sent_bytes_);
  count_held();
}

}  // namespace aspen::rpc
