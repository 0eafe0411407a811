#include "node/net/http/pages.h"

#include "node/net/http/actors_page.h"
#include "node/net/http/health_pages.h"
#include "node/platform/json/json_text.h"
#include "node/wire/etcd_names.h"

namespace aspen::net::http {
namespace {

constexpr const char* plain = "text/plain; charset=utf-8";
constexpr const char* json_type = "application/json";

constexpr std::string_view metrics_path = "/metrics";
constexpr std::string_view primary_path = "/primary";
constexpr std::string_view actors_path = "/actors";
constexpr std::string_view actors_json_path = "/actors.json";

bool is_page(std::string_view path, const PageSources& sources) {
  if (path == actors_path || path == actors_json_path) return sources.actors != nullptr;
  if (path == primary_path) return sources.role != nullptr;
  return path == metrics_path || path == "/version" || is_health_page(path, sources.versions);
}

HttpResponse nothing_there(const PageSources& sources) {
  return {
      404, plain,
      sources.actors != nullptr
          ? "not found; the paths are /metrics, /livez, /readyz, /health, /version and /actors\n"
          : "not found; the paths are /metrics, /livez, /readyz, /health and /version\n"};
}

// Readiness comes first: a member that has not caught up may not know its cluster's role.
HttpResponse primary_page(const PageSources& sources) {
  if (const Health health = sources.health(); !health.ready)
    return {503, plain, "not ready: " + health.reason + "\n"};
  const ClusterRole role = sources.role();
  return {role == ClusterRole::primary ? 200 : 503, plain, std::string(name_of(role)) + "\n"};
}

HttpResponse version(const std::string& own, Versions versions) {
  std::string body = "{";
  if (versions != Versions::own_alone) {
    for (const char* field : {R"("etcdserver":)", R"("etcdcluster":)", R"("storage":)"}) {
      body.append(field).append(platform::quote_json(wire::etcd_api_version)).append(",");
    }
  }
  return {200, json_type, body + R"("aspen":)" + platform::quote_json(own) + "}\n"};
}

}  // namespace

bool takes_long(std::string_view path) {
  return path == metrics_path || path == actors_json_path;
}

std::string path_of(std::string_view target) {
  target = target.substr(0, target.find('?'));
  constexpr std::string_view scheme = "http://";
  if (target.starts_with(scheme)) {
    const std::size_t path = target.find('/', scheme.size());
    target = path == std::string_view::npos ? "/" : target.substr(path);
  }
  std::string path;
  for (const char c : target) {
    if (c != '/' || path.empty() || path.back() != '/') path.push_back(c);
  }
  return path;
}

HttpResponse page(const HttpRequest& request, const PageSources& sources) {
  if (!is_page(request.path, sources)) return nothing_there(sources);
  // Load balancers check with OPTIONS by default.
  if (request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS") {
    return {405, plain, "only GET, HEAD and OPTIONS are allowed\n"};
  }
  if (request.path == metrics_path) {
    return {200, "text/plain; version=0.0.4; charset=utf-8", sources.metrics()};
  }
  if (request.path == actors_path) {
    return {200, "text/html; charset=utf-8", std::string(actors_page())};
  }
  if (request.path == actors_json_path) return {200, json_type, sources.actors()};
  if (request.path == primary_path) return primary_page(sources);
  if (request.path == "/version") return version(sources.version, sources.versions);
  return health_page(request, sources.health(), sources.versions);
}

}  // namespace aspen::net::http
