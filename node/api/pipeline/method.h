// The methods that clients can call, and what serves each: a table that any server can carry.
//
// Thread: what serves a method is called from any thread, for many calls at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/api/pipeline/call.h"
#include "node/api/pipeline/status.h"
#include "node/api/pipeline/stream.h"

namespace aspen::pipeline {

struct MethodName {
  std::string service;  // with its package
  std::string method;
};

// As gRPC has it: "/service/method".
[[nodiscard]] inline std::string path_of(const MethodName& name) {
  return "/" + name.service + "/" + name.method;
}

// How many messages go each way.
enum class Shape : std::uint8_t {
  unary,          // one request, one answer
  server_stream,  // one request, many answers
  bidi,           // many of both
};

// Whether a call that got no answer may have changed something.
enum class Effect : std::uint8_t {
  none,
  write,
  etcd_write,  // of etcd's services, which any member takes
};

// Nobody serves a method that its service declares: UNIMPLEMENTED.
struct Unserved {};
// For calls that the node answers as soon as it can. `request` is valid until it returns.
using ServeCall = std::function<void(Call& call, MessageParts request)>;
// For streams, and for calls with one answer that may wait for long. `request` is the only one, and
// valid until it returns, or empty if the handler is to ask for requests.
using MakeStreamHandler = std::function<std::shared_ptr<StreamHandler>(
    std::shared_ptr<Stream> stream, std::string_view request)>;

struct Method {
  MethodName name;
  Shape shape = Shape::unary;
  std::variant<Unserved, ServeCall, MakeStreamHandler> serve = {};
  StatusOf status_of = {};  // of its refusals
  Effect effect = Effect::none;
};

using MethodTable = std::vector<Method>;

}  // namespace aspen::pipeline
