#include "node/api/rpc/guarded_page.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include "node/api/pipeline/operations.h"
#include "node/api/rpc/json_status.h"
#include "node/auth/errors.h"

namespace aspen::rpc {
namespace {

// A scrape must not time out on a member that has no leader.
constexpr Duration page_login_timeout = std::chrono::seconds(1);

std::string without_users(std::string_view metrics) {
  std::string shown;
  while (!metrics.empty()) {
    const std::size_t end = std::min(metrics.find('\n'), metrics.size() - 1) + 1;
    const std::string_view line = metrics.substr(0, end);
    if (!line.contains("principal=\"") && !line.contains("role=\"") && !line.contains("prefix=\""))
      shown += line;
    metrics.remove_prefix(end);
  }
  return shown;
}

}  // namespace

bool is_guarded_page(std::string_view path) noexcept {
  return path == "/metrics" || path == "/actors" || path == "/actors.json";
}

net::http::PageSources public_pages(const net::http::PageSources& all) {
  return {[&all] { return without_users(all.metrics()); }, all.health, all.version, all.versions};
}

// How another thread reaches the handler. While that exists, so does its executor.
struct GuardedPage::Handle {
  std::mutex mutex;
  GuardedPage* page = nullptr;
};

GuardedPage::GuardedPage(const Parts& parts, net::http::ConnectionState& connection, Notify notify)
    : PageHandler(&parts.for_anyone, connection, std::move(notify)),
      parts_(parts),
      handle_(std::make_shared<Handle>()) {
  handle_->page = this;
}

GuardedPage::~GuardedPage() {
  const std::lock_guard lock(handle_->mutex);
  handle_->page = nullptr;
}

void GuardedPage::on_headers(net::http::Headers&& headers) {
  metrics_ = net::http::path_of(headers.find(":path").value_or("")) == "/metrics";
  context_.client = connection_.client;
  context_.operation = pipeline::find_operation(pipeline::actors_service, "Tree");
  if (const auto token = headers.find("authorization")) context_.token.emplace(*token);
  PageHandler::on_headers(std::move(headers));
}

void GuardedPage::decide() {
  const pipeline::Pipeline& requests = parts_.pipeline;
  // A scrape without the right is no refusal, so it stays out of the audit log.
  const Result<void> admitted =
      metrics_ ? requests.would_admit(context_) : requests.start_call(context_);
  if (admitted) return render_from(parts_.for_root);
  const Error& why = admitted.error();
  const bool may_wait = !metrics_ || context_.token.has_value();
  if (may_wait && requests.is_provisional(why, context_)) return decide_after_refresh();
  if (metrics_) return render_from(parts_.for_anyone);
  const Status status = etcd_status(why);
  const StatusCode code =
      why == auth::errors::user_empty ? StatusCode::unauthenticated : status.code;
  refuse({http_status(code), "text/plain; charset=utf-8", status.text + "\n"});
}

void GuardedPage::decide_after_refresh() {
  context_.deadline = connection_.now + page_login_timeout;
  parts_.pipeline.refresh(context_, [handle = handle_](pipeline::RequestContext&& fresh) {
    const std::lock_guard lock(handle->mutex);
    if (handle->page == nullptr) return;
    handle->page->connection_.server.executor.post([handle, context = std::move(fresh)] {
      if (handle->page == nullptr) return;
      handle->page->context_ = context;
      handle->page->decide();
    });
  });
}

}  // namespace aspen::rpc
