#include "node/api/rpc/router.h"

#include <utility>

#include "node/api/rpc/grpc_handler.h"
#include "node/api/rpc/guarded_page.h"
#include "node/api/rpc/json_handler.h"
#include "node/api/rpc/open_streams.h"
#include "node/base/assert.h"
#include "node/net/http/page_handler.h"

namespace aspen::rpc {
namespace {

constexpr std::string_view json_prefix = "/v3/";
constexpr std::string_view old_json_prefix = "/v3beta/";  // of etcd 3.3, whose clients still exist

// application/grpc, with or without the name of an encoding.
bool is_grpc(std::string_view content_type) noexcept {
  constexpr std::string_view type = "application/grpc";
  if (!content_type.starts_with(type)) return false;
  const std::string_view rest = content_type.substr(type.size());
  return rest.empty() || rest.front() == '+' || rest.front() == ';';
}

// A request is copied several times on its way to the state.
constexpr std::size_t request_copies = 4;

std::size_t bytes_max_of(const MemoryBudget* client_memory) noexcept {
  return client_memory != nullptr ? client_memory->size_bytes() : SIZE_MAX;
}

// Idle streams take at most half of the memory for clients, and leave the rest to requests.
std::size_t streams_max(const MemoryBudget* client_memory) noexcept {
  constexpr std::size_t stream_bytes = 5 * 1024;
  return std::min(limits::watch_streams_max, bytes_max_of(client_memory) / 2 / stream_bytes);
}

}  // namespace

Router::Router(const Ports& ports, std::size_t response_bytes_max, MemoryBudget* client_memory)
    : ports_(ports),
      public_pages_(ports.pages != nullptr ? public_pages(*ports.pages) : net::http::PageSources()),
      streams_(std::make_unique<OpenStreams>(ports.pipeline, streams_max(client_memory))),
      queue_(ports.telemetry),
      shared_{ports.pipeline,
              ports.clock,
              *streams_,
              queue_,
              MessageBudget(response_bytes_max, client_memory, 1),
              MessageBudget(bytes_max_of(client_memory), client_memory, request_copies),
              ports.observer} {}

Router::~Router() = default;

void Router::add(const pipeline::Operation& operation, Handler handler, StatusOf status_of) {
  Route& added = routes_.emplace_back(Route{operation, std::move(handler), std::move(status_of),
                                            MethodMetrics(ports_.telemetry, operation), shared_});
  const std::string service(operation.service);
  const std::string method(operation.method);
  const bool is_new = grpc_routes_.emplace("/" + service + "/" + method, &added).second;
  ASPEN_ASSERT(is_new);
  if (operation.json_routes[0].empty()) return;
  added.schema =
      google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(service + "." + method);
  ASPEN_ASSERT(added.schema != nullptr);
  for (const std::string_view path : operation.json_routes) {
    if (!path.empty()) json_routes_.emplace(path, &added);
  }
}

Route* Router::find_in(const ByPath& routes, std::string_view path) {
  const auto found = routes.find(path);
  return found == routes.end() ? nullptr : found->second;
}

std::unique_ptr<net::http::RequestHandler> Router::route(const net::http::Headers& headers,
                                                         net::http::Version version,
                                                         net::http::ConnectionState& connection,
                                                         net::http::RequestHandler::Notify notify) {
  const std::string_view target = headers.find(":path").value_or("");
  if (version == net::http::Version::http2 && is_grpc(headers.find("content-type").value_or("")) &&
      headers.find(":method") == "POST") {
    return std::make_unique<GrpcHandler>(find(target), connection, std::move(notify));
  }
  if (version == net::http::Version::http2 && connection.over_budget()) {
    return reject_overload(connection, std::move(notify));
  }
  if (!connection.over_tls && !http_access_.allows_host(headers)) {
    return reject_host(connection, std::move(notify));
  }
  std::string path = net::http::path_of(target);
  if (path.starts_with(old_json_prefix)) path.replace(0, old_json_prefix.size(), json_prefix);
  const bool is_options = headers.find(":method") == "OPTIONS";
  if ((path.starts_with(json_prefix) && !is_options) || headers.too_large()) {
    Route* found = http_access_.json_gateway ? find_in(json_routes_, path) : nullptr;
    return std::make_unique<JsonHandler>(found, connection, std::move(notify));
  }
  if (ports_.pages != nullptr && is_guarded_page(path) && !is_options) {
    const GuardedPage::Parts parts{ports_.pipeline, *ports_.pages, public_pages_};
    return std::make_unique<GuardedPage>(parts, connection, std::move(notify));
  }
  return std::make_unique<net::http::PageHandler>(ports_.pages, connection, std::move(notify));
}

void Router::end_streams() {
  streams_->end_all();
}

}  // namespace aspen::rpc
