// The HTTP/2 keepalive policy of a server. The defaults are etcd's.
#pragma once

#include <chrono>

#include "node/base/time.h"

namespace aspen::net::http {

struct Keepalive {
  // A client that keeps pinging more often, or without an open call, gets GOAWAY. 0: no limit.
  Duration min_time = std::chrono::seconds(5);
  // A client is pinged after `interval` of silence, and disconnected after `timeout` more.
  Duration interval = std::chrono::hours(2);
  Duration timeout = std::chrono::seconds(20);
};

}  // namespace aspen::net::http
