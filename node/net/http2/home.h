// What the calls of one connection share.
//
// Owner: the Conversation. Thread: the server's.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "node/api/pipeline/caller.h"
#include "node/base/time.h"
#include "node/net/http2/carried.h"
#include "node/net/http2/methods.h"

namespace aspen::net::http2 {

struct Home {
  const Methods& methods;
  Calls& calls;
  std::shared_ptr<const pipeline::Connection> peer;
  std::function<void()> on_output;  // there is something to write
  nghttp2_session* http = nullptr;  // of HTTP/2 alone
  Instant now{};
  Instant next_deadline = Instant::never();  // of the first client whose time will be over
  std::string* output = nullptr;             // while frames are made
  std::size_t held_bytes = 0;                // of Calls::held_bytes
  bool farewell = false;                     // a call heard that the node serves nobody any more
  std::size_t awaited = 0;                   // calls that Exchange::stuck() may be about
};

}  // namespace aspen::net::http2
