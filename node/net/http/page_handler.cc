#include "node/net/http/page_handler.h"

#include <algorithm>
#include <memory>

#include "node/base/limits.h"

namespace aspen::net::http {
namespace {

// No page takes a body. A client may not read before it has sent one, so this much is waited for.
constexpr std::size_t discarded_bytes_max = limits::grpc_message_bytes_max;

HttpResponse over_budget() {
  return {429, "text/plain; charset=utf-8", "too many requests are in flight\n"};
}

}  // namespace

void PageHandler::on_headers(Headers&& headers) {
  method_ = headers.find(":method").value_or("");
  target_ = headers.find(":path").value_or("");
  held_.set(overhead_bytes + method_.size() + target_.size());
  if (!held_.over_budget()) return;
  rendered_ = true;
  respond(over_budget());
}

void PageHandler::on_body(std::string_view bytes) {
  discarded_bytes_ += bytes.size();
  if (discarded_bytes_ > discarded_bytes_max) render();
}

void PageHandler::render() {
  if (std::exchange(rendered_, true)) return;
  // HAProxy's default health check. etcd's client port answers it for every path, in any state.
  if (method_ == "OPTIONS" && connection_.server.mode == Mode::api) {
    return respond({200, "text/plain", ""});
  }
  if (sources_ == nullptr) return respond({404, "text/plain", "not found\n"});
  const std::string path = path_of(target_);
  const std::size_t mark = target_.find('?');
  const std::string query =
      mark == std::string::npos ? "" : target_.substr(mark + 1, limits::http_query_bytes_max);
  if (!takes_long(path)) return respond(page({method_, path, query}, *sources_));
  const auto made = std::make_shared<HttpResponse>();
  offload(
      [made, method = method_, path, query, sources = sources_] {
        *made = page({method, path, query}, *sources);
      },
      [this, made] { respond(std::move(*made)); });
}

void PageHandler::respond(HttpResponse&& page) {
  const std::size_t request_bytes = overhead_bytes + method_.size() + target_.size();
  // Checked again, and without the page itself: a client may ask for many pages at once and read
  // none, but one page is served however large it is.
  page_ = held_.over_budget() ? over_budget() : std::move(page);
  held_.set(request_bytes + page_.body.size());
  response_ = {page_.status, page_.content_type, page_.body.size(), method_ != "HEAD"};
  notify_();
}

BodyChunk PageHandler::peek_body(std::size_t bytes_max) {
  const std::size_t left = page_.body.size() - sent_bytes_;
  return {std::min(left, bytes_max), left <= bytes_max};
}

void PageHandler::take_body(std::string& output, std::size_t bytes) {
  output.append(page_.body, sent_bytes_, bytes);
  sent_bytes_ += bytes;
}

}  // namespace aspen::net::http
