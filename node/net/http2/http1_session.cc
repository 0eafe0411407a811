#include "node/net/http2/http1_session.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net::http2 {
namespace {

// For a client that leaves off in the middle of its request or its answer.
constexpr Duration rest_time = std::chrono::seconds(30);
// As long as that of HTTP/2: who asks at the moment in which it ends must ask again.
constexpr Duration idle_time = std::chrono::minutes(30);
constexpr std::size_t pipelined_bytes_max = 16 * 1024;

}  // namespace

Http1Session::Http1Session(Home home, Instant now)
    : home_(std::move(home)), held_(home_), last_moved_(now) {}

// ---- from the client

void Http1Session::receive(std::string_view bytes, Instant now) {
  home_.now = last_moved_ = now;
  if (leaving_) return;
  unread_.append(bytes);
  read();
  if (unread_.empty()) unread_ = std::string();  // an idle connection keeps no memory of it
  held_.set(unread_.size());
  if (!held_.crowded()) return;
  leaving_ = true;
  call_.reset();
}

// The client may go on to ask when its request is whole; that waits.
bool Http1Session::listens() const {
  return !whole_ || unread_.size() < pipelined_bytes_max;
}

bool Http1Session::expects_rest() const {
  return !leaving_ && !whole_ && (call_.has_value() || !unread_.empty());
}

void Http1Session::read() {
  if (whole_ || leaving_ || unread_.empty()) return;
  const Http1Reader::State state = reader_.read(unread_);
  if (state == Http1Reader::State::refused) return refuse();
  if (state == Http1Reader::State::in_head) return;
  if (!call_) begin_call();
  const std::string body = reader_.take_body();
  if (!body.empty()) call_->on_body(body);
  whole_ = state == Http1Reader::State::whole;
  if (whole_) call_->on_half_close();
}

void Http1Session::begin_call() {
  ASPEN_ASSERT(!call_);
  if (reader_.hesitates()) words_.append("HTTP/1.1 100 Continue\r\n\r\n");
  last_ = last_ || !reader_.keeps_alive();
  call_.emplace(home_, home_.on_output);
  call_->on_head(reader_.take_head());
}

// What follows cannot be told from the rest. Who gets an answer already is left with half of it.
void Http1Session::refuse() {
  const Http1Reader::Refusal& refusal = reader_.refusal();
  if (!head_sent_) {
    const std::string text = refusal.text + "\n";
    words_.append("HTTP/1.1 " + std::to_string(refusal.status) + " ");
    words_.append(reason_phrase(refusal.status));
    words_.append("\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ");
    words_.append(std::to_string(text.size()) + "\r\nConnection: close\r\n\r\n" + text);
  }
  leaving_ = true;
  call_.reset();
}

// ---- to the client

bool Http1Session::produce(std::string& output, std::size_t bytes_max) {
  const std::size_t before = output.size();
  output.append(std::exchange(words_, {}));
  bool more = true;
  while (more && output.size() < bytes_max) more = answer(output, bytes_max);
  moved_ = moved_ || output.size() > before;
  return more;
}

// False: there is nothing to say for now.
bool Http1Session::answer(std::string& output, std::size_t bytes_max) {
  const WebCall::Head* head = call_ ? call_->head() : nullptr;
  if (head == nullptr) return false;
  if (!std::exchange(head_sent_, true)) write_head(*head, output);
  const WebCall::Rest rest = head->body ? write_body(output, bytes_max) : WebCall::Rest::none;
  if (rest == WebCall::Rest::none) {
    end_answer();
    output.append(std::exchange(words_, {}));
  }
  return rest != WebCall::Rest::later;
}

void Http1Session::write_head(const WebCall::Head& head, std::string& output) {
  // What the client has not said yet could not be told from its next request.
  last_ = last_ || !whole_ || home_.farewell;
  chunked_ = !head.size_bytes && reader_.knows_chunks();
  last_ = last_ || !(head.size_bytes || chunked_);
  output.append("HTTP/1.1 " + std::to_string(head.status) + " ").append(reason_phrase(head.status));
  output.append("\r\nContent-Type: ").append(head.content_type);
  if (head.size_bytes) output.append("\r\nContent-Length: " + std::to_string(*head.size_bytes));
  if (chunked_) output.append("\r\nTransfer-Encoding: chunked");
  if (last_) output.append("\r\nConnection: close");
  output.append("\r\n\r\n");
}

WebCall::Rest Http1Session::write_body(std::string& output, std::size_t bytes_max) {
  if (!chunked_) return call_->produce(output, bytes_max);
  part_.clear();
  // Clients of streams take each chunk for a message.
  const std::size_t room = bytes_max - std::min(output.size(), bytes_max - 1);
  const WebCall::Rest rest = call_->produce(part_, call_->streams() ? SIZE_MAX : room);
  if (!part_.empty()) {
    char size[2 * sizeof(std::size_t)];
    constexpr int hexadecimal = 16;
    const auto [end, error] = std::to_chars(size, std::end(size), part_.size(), hexadecimal);
    ASPEN_ASSERT(error == std::errc());
    output.append(size, end).append("\r\n").append(part_).append("\r\n");
  }
  if (rest == WebCall::Rest::none) output.append("0\r\n\r\n");
  return rest;
}

void Http1Session::end_answer() {
  call_.reset();
  part_ = std::string();
  head_sent_ = false;
  leaving_ = last_;
  if (leaving_) return;
  ASPEN_ASSERT(whole_);
  whole_ = false;
  reader_ = Http1Reader();
  read();
  held_.set(unread_.size());
}

bool Http1Session::over() const {
  return leaving_ && words_.empty();
}

// ---- the end

void Http1Session::go_away() {
  last_ = true;
  leaving_ = leaving_ || !call_;
  home_.on_output();
}

void Http1Session::cancel_all() {
  if (call_) call_->on_stop();
}

// ---- time

// A stream may be silent for long, and so may a service.
Instant Http1Session::due() const {
  if (!call_) return last_moved_ + (unread_.empty() ? idle_time : rest_time);
  const bool awaited = call_->head() == nullptr ? !whole_ : !call_->streams();
  return awaited ? last_moved_ + rest_time : Instant::never();
}

void Http1Session::on_time(Instant now) {
  home_.now = now;
  if (std::exchange(moved_, false)) last_moved_ = now;
  if (now < due()) return;
  leaving_ = true;
  call_.reset();
}

}  // namespace aspen::net::http2
