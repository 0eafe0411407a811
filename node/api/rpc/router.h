// Routes the requests of the client port. gRPC paths, JSON paths and metrics all come from the rows
// that add() is given, so a method that has no row cannot be called: it is UNIMPLEMENTED. Any other
// request is for a page, such as /health.
//
// Owner: the ClientServices; it outlives the server. Thread: any, once all routes are added.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "node/api/rpc/http_access.h"
#include "node/api/rpc/route.h"
#include "node/net/http/pages.h"
#include "node/net/http/request_handler.h"
#include "node/port/telemetry.h"

namespace aspen::rpc {

class Router final : public net::http::Router {
 public:
  // All outlive the router.
  struct Ports {
    pipeline::Pipeline& pipeline;
    const Clock& clock;
    Telemetry& telemetry;
    const net::http::PageSources* pages = nullptr;  // null: there are none
    observability::RequestObserver* observer = nullptr;
  };
  Router(const Ports& ports, std::size_t response_bytes_max, MemoryBudget* client_memory = nullptr);
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  // The row outlives the router.
  void add(const pipeline::Operation& operation, Handler handler, StatusOf status_of);
  // Before the server starts.
  void restrict_http(const HttpAccess& access) { http_access_ = access; }
  // By gRPC path, "/service/method". Null if there is none.
  [[nodiscard]] Route* find(std::string_view path) const { return find_in(grpc_routes_, path); }

  [[nodiscard]] std::unique_ptr<net::http::RequestHandler> route(
      const net::http::Headers& headers, net::http::Version version,
      net::http::ConnectionState& connection, net::http::RequestHandler::Notify notify) override;

  [[nodiscard]] const FairQueue& fair_queue() const noexcept { return queue_; }

  // The server is about to stop: ends all streams and rejects new ones. Unary calls go on.
  void end_streams();

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  using ByPath = std::unordered_map<std::string, Route*, Hash, std::equal_to<>>;
  [[nodiscard]] static Route* find_in(const ByPath& routes, std::string_view path);

  const Ports ports_;
  const net::http::PageSources public_pages_;
  const std::unique_ptr<OpenStreams> streams_;
  HttpAccess http_access_;
  FairQueue queue_;
  Route::Shared shared_;
  std::deque<Route> routes_;
  ByPath grpc_routes_;
  ByPath json_routes_;
};

}  // namespace aspen::rpc
