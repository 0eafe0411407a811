// /livez, /readyz and /health, with etcd's checks and query parameters. They answer 200, or 503
// with the reason in the body. docs/operations/configuration.md lists the checks.
//
// Thread: pure functions.
#pragma once

#include <string_view>

#include "node/net/http/pages.h"

namespace aspen::net::http {

// A process that serves no etcd API (Versions::own_alone) has the checks `live` and `ready` only.
[[nodiscard]] bool is_health_page(std::string_view path, Versions versions);

// Precondition: is_health_page(request.path, versions).
[[nodiscard]] HttpResponse health_page(const HttpRequest& request, const Health& health,
                                       Versions versions);

}  // namespace aspen::net::http
