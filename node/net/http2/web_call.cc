#include "node/net/http2/web_call.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/api/services/status.h"
#include "node/base/assert.h"
#include "node/net/http2/errand.h"
#include "node/net/http2/web_status.h"

namespace aspen::net::http2 {
namespace {

using pipeline::Shape;
using pipeline::Status;
using pipeline::StatusCode;

constexpr const char* json_type = "application/json";
constexpr std::string_view json_prefix = "/v3/";
// Of etcd 3.3, whose clients may still ask for it.
constexpr std::string_view old_json_prefix = "/v3beta/";

// Up to these sizes a text is read or written in one go, which takes less than a millisecond.
constexpr std::size_t read_at_once_bytes = 16 * 1024;
constexpr std::size_t written_at_once_bytes = 64 * 1024;

Status too_large() {
  return {StatusCode::resource_exhausted, "etcdserver: request is too large"};
}

// What etcd's gateway passes on of a head.
class WebHead final : public services::CallHead {
 public:
  WebHead(const RequestHead& head, std::optional<Duration> left, const Home& home)
      : head_(head), left_(left), home_(home) {}
  [[nodiscard]] std::optional<std::string_view> metadata(std::string_view name) const override {
    if (name == "authorization") return head_.find(name);
    return head_.find("grpc-metadata-" + std::string(name));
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

}  // namespace

WebCall::WebCall(Home& home, std::function<void()> on_output)
    : home_(home), on_output_(std::move(on_output)), held_(home) {}

WebCall::~WebCall() {
  let_go();
}

void WebCall::let_go() {
  if (call_ != nullptr) std::exchange(call_, nullptr)->on_gone();
}

bool WebCall::streams() const noexcept {
  return method_ != nullptr && method_->served->method.shape != Shape::unary;
}

// ---- from the client

void WebCall::on_head(RequestHead&& head) {
  request_ = std::move(head);
  count_held();
  if (const std::optional<Status> refused = read_head()) return tell_end(*refused);
  if (held_.crowded()) return tell_end(no_room());
  if (method_ != nullptr && method_->served->method.shape == Shape::bidi) begin_call({});
}

std::optional<Status> WebCall::read_head() {
  if (request_.too_large()) {
    return Status{StatusCode::resource_exhausted, "request headers exceed 16 KiB"};
  }
  path_ = path_of(request_.find(":path").value_or(""));
  if (path_.starts_with(old_json_prefix)) {
    path_.replace(0, old_json_prefix.size(), json_prefix);
  }
  if (!path_.starts_with(json_prefix)) return std::nullopt;
  method_ = home_.methods.find_json(path_);
  if (method_ == nullptr) return Status{StatusCode::not_found, "Not Found"};
  if (request_.find(":method") != "POST") {
    return Status{StatusCode::unimplemented, "Method Not Allowed"};
  }
  // Browsers say which page asks. Any site that somebody inside the network looks at could write.
  if (request_.find("origin")) {
    return Status{StatusCode::permission_denied,
                  "browser requests (with an Origin header) are not allowed"};
  }
  const std::optional<std::string_view> timeout = request_.find("grpc-timeout");
  if (!timeout) return std::nullopt;
  const std::optional<Duration> time = parse_timeout(*timeout);
  if (!time) {
    return Status{StatusCode::invalid_argument, "invalid grpc-timeout: " + std::string(*timeout)};
  }
  deadline_ = home_.now + std::min<Duration>(*time, std::chrono::hours(24 * 365));
  return std::nullopt;
}

void WebCall::on_body(std::string_view bytes) {
  if (ended_ || method_ == nullptr) return drop(bytes.size());
  if (read_bytes_ > said_.size() / 2) said_.erase(0, std::exchange(read_bytes_, 0));
  said_.append(bytes);
  count_held();
  if (said_.size() > json_request_bytes_max) return refuse_early(too_large());
  if (held_.crowded()) return refuse_early(no_room());
  deliver();
}

// Nobody wants to know what the client says there, but it may go on for a while.
void WebCall::drop(std::size_t bytes) {
  dropped_bytes_ += bytes;
  if (dropped_bytes_ <= json_request_bytes_max || told_early_) return;
  if (!ended_) return refuse_early(too_large());
  told_early_ = true;
  on_output_();
}

void WebCall::refuse_early(const Status& status) {
  told_early_ = true;
  refuse(status);
}

void WebCall::on_half_close() {
  half_closed_ = true;
  if (ended_) return on_output_();
  if (method_ == nullptr) return serve_page();
  if (method_->served->method.shape == Shape::bidi) return deliver();
  read_request();
}

// Messages of a stream are not counted: many streams share them.
void WebCall::count_held() {
  held_.set(call_bytes + request_.size_bytes() + said_.size() + text_.size() + answer_bytes_);
}

// ---- pages

void WebCall::serve_page() {
  const PageSources* sources = home_.methods.pages();
  const std::string_view target = request_.find(":path").value_or("");
  const std::size_t mark = std::min(target.find('?'), target.size());
  auto make = [method = std::string(request_.find(":method").value_or("")), path = path_,
               query = std::string(target.substr(std::min(mark + 1, target.size()))), sources] {
    if (sources == nullptr) return HttpResponse{404, "text/plain", "not found\n"};
    return page({method, path, query}, *sources);
  };
  if (sources == nullptr || !takes_long(path_)) return tell_page(make());
  const auto made = std::make_shared<HttpResponse>();
  run_errand(
      *this, [made, make = std::move(make)] { *made = make(); },
      [this, made] {
        call_ = nullptr;
        tell_page(std::move(*made));
      });
}

void WebCall::tell_page(HttpResponse&& page) {
  const bool body = request_.find(":method") != "HEAD";
  head_ = {page.status, std::move(page.content_type), page.body.size(), body};
  if (body) text_ = std::move(page.body);
  ended_ = true;
  count_held();
  on_output_();
}

// ---- requests

// Of a method that has one.
void WebCall::read_request() {
  const auto* type = method_->request;
  if (said_.size() <= read_at_once_bytes) return on_request(api::json::read_json(said_, *type));
  const auto made = std::make_shared<tl::expected<std::string, std::string>>();
  run_errand(
      *this,
      [made, type, text = std::make_shared<std::string>(std::move(said_))] {
        *made = api::json::read_json(*text, *type);
      },
      [this, made] {
        call_ = nullptr;
        on_request(std::move(*made));
      });
}

void WebCall::on_request(tl::expected<std::string, std::string>&& message) {
  said_ = std::string();
  count_held();
  if (!message) return refuse({StatusCode::invalid_argument, message.error()});
  begin_call(*message);
}

void WebCall::begin_call(std::string_view request) {
  std::optional<Duration> left;
  if (deadline_ != Instant::never()) left = std::max(deadline_ - home_.now, Duration::zero());
  const WebHead head(request_, left, home_);
  if (method_->served->method.shape == Shape::bidi) {
    carry_stream(*method_->served, head, *this);
  } else {
    carry_request(*method_->served, head, *this, request);
  }
}

// Of a method that asks for them: one value of JSON is one request.
void WebCall::deliver() {
  if (call_ == nullptr || !wanted_) return;
  const std::string_view rest = std::string_view(said_).substr(read_bytes_);
  std::size_t end = next_end_.find(rest);
  if (end == std::string_view::npos) {
    if (!half_closed_) return;
    if (rest.find_first_not_of(" \t\r\n") == std::string_view::npos) {
      wanted_ = false;
      return call_->on_half_close();
    }
    end = rest.size();
  }
  const auto message = api::json::read_json(rest.substr(0, end), *method_->request);
  if (!message) return refuse({StatusCode::invalid_argument, message.error()});
  read_bytes_ += end;
  next_end_ = {};
  count_held();
  wanted_ = false;
  call_->on_request(*message);
}

// Without the service's leave: what the client says makes no sense, or is too much.
void WebCall::refuse(const Status& status) {
  if (message_) static_cast<void>(message_->write(text_, SIZE_MAX));
  if (std::exchange(message_, std::nullopt)) text_.append("}\n");
  said_ = std::string();
  read_bytes_ = 0;
  tell_end(status);
}

// ---- from the call

void WebCall::receive() {
  ASPEN_ASSERT(!wanted_);
  wanted_ = true;
  if (!ended_) deliver();
}

void WebCall::write(Parts message) {
  ASPEN_ASSERT(!message_ && streams());
  if (ended_) return;
  if (!head_) head_ = {200, json_type, std::nullopt};
  told_early_ = true;
  text_.append("{\"result\":");
  begin_message(message);
  on_output_();
}

void WebCall::begin_message(Parts message) {
  if (message.size() == 1) {
    message_.emplace(*method_->answer, message.front().view());
    return;
  }
  joined_.clear();
  for (const Bytes& part : message) joined_.append(part.view());
  message_.emplace(*method_->answer, joined_);
}

void WebCall::finish(const Status& status, std::optional<Parts> last) {
  if (ended_) return;
  if (!last) return tell_end(status);
  ASPEN_ASSERT(!streams() && !head_);
  begin_message(*last);
  ended_ = true;
  head_ = {200, json_type, std::nullopt};
  if (!message_->write(text_, written_at_once_bytes)) {
    message_.reset();
    head_->size_bytes = text_.size();
    let_go();
  } else {
    for (const Bytes& part : *last) answer_bytes_ += part.size();
  }
  count_held();
  on_output_();
}

// Nothing follows but what is under way. `status` may be the call's.
void WebCall::tell_end(const Status& status) {
  ended_ = true;
  home_.farewell = home_.farewell || services::is_farewell(status);
  const bool good = status.code == StatusCode::ok;
  if (head_) {
    if (!good) text_.append(stream_refusal_json(status));
  } else if (good) {
    head_ = {200, json_type, std::nullopt};
  } else {
    text_ = streams() ? stream_refusal_json(status) : refusal_json(status);
    head_ = {http_status(status.code), json_type, text_.size()};
  }
  count_held();
  let_go();
  on_output_();
}

void WebCall::on_stop() {
  if (!ended_) refuse_early({StatusCode::unavailable, "the node is stopping"});
}

// ---- to the client

// A client that still speaks may not listen yet.
const WebCall::Head* WebCall::head() const noexcept {
  return head_ && (half_closed_ || told_early_) ? &*head_ : nullptr;
}

WebCall::Rest WebCall::produce(std::string& output, std::size_t bytes_max) {
  ASPEN_ASSERT(head() != nullptr && head_->body);
  while (output.size() < bytes_max) {
    if (taken_bytes_ < text_.size()) {
      const std::size_t before = output.size();
      output.append(text_, taken_bytes_, bytes_max - before);
      taken_bytes_ += output.size() - before;
      continue;
    }
    text_.clear();
    taken_bytes_ = 0;
    if (!message_) return ended_ ? Rest::none : Rest::later;
    if (message_->write(output, bytes_max)) return Rest::more;
    message_.reset();
    if (!streams()) continue;
    text_ = "}\n";
    if (call_ != nullptr) call_->on_taken();
  }
  return Rest::more;
}

}  // namespace aspen::net::http2
