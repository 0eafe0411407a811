// Who makes a request, as part of which operation, and until when. It travels with every request
// from the socket to the backend, so that any stage can decide by it.
//
// It is a value: a copy may outlive the call and its connection. Thread: any.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/base/time.h"
#include "node/port/client_info.h"

namespace aspen::pipeline {

struct Operation;

// The authenticated identity behind a request.
struct Principal {
  enum class Kind : std::uint8_t {
    unauthenticated,  // the authenticate stage has not run
    client,           // came through a network listener
    owner,            // came through the control socket, so it owns the data directory
    node,             // the node itself
  };
  Kind kind = Kind::unauthenticated;
  std::string name{};  // the common name of the client's certificate, if it has one
};

struct RequestContext {
  Instant deadline = Instant::never();
  std::shared_ptr<const ClientInfo> client = nullptr;  // null: the node itself makes the request
  // An etcd auth token as the client sent it, not verified. An empty one differs from none.
  std::optional<std::string> token = std::nullopt;
  const Operation* operation = nullptr;  // what the client called; null outside of a call
  Principal principal{};
};

}  // namespace aspen::pipeline
