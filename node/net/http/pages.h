// What the plain HTTP port shows: metrics, health in the shapes of Kubernetes and of etcd,
// versions, and the actors. A pure function of the request and of what its sources say.
//
// Owner: whoever assembles the process. Thread: any; the sources are called from HTTP threads, and
// the health on one that serves all probes: it must not block.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "node/base/replication.h"
#include "node/port/health.h"

namespace aspen::net::http {

// Such a page may take long to make: not on a server's thread.
[[nodiscard]] bool takes_long(std::string_view path);

// What /version tells: a node's versions are also those of the etcd API that it serves.
enum class Versions { of_node, own_alone };

struct PageSources {
  std::function<std::string()> metrics;  // in Prometheus's text format
  std::function<Health()> health;
  std::string version;  // Aspen's own
  Versions versions = Versions::of_node;
  // The actors as JSON; empty: this process shows none.
  std::function<std::string()> actors = {};
  std::function<ClusterRole()> role = {};  // empty: there is no /primary
};

struct HttpRequest {
  std::string_view method;
  std::string_view path;
  std::string_view query;  // without the question mark
};

struct HttpResponse {
  int status = 200;
  std::string content_type;
  std::string body;
};

// Of the target of a request, without its query. A proxy sends the whole address, and a base
// address that ends in a slash gives two of them.
[[nodiscard]] std::string path_of(std::string_view target);

// GET, HEAD and OPTIONS of /metrics, /livez, /readyz, /health, /primary and /version.
// health_pages.h describes the three for health; /actors asks for /actors.json. Anything else is
// 404, another method 405.
[[nodiscard]] HttpResponse page(const HttpRequest& request, const PageSources& sources);

}  // namespace aspen::net::http
