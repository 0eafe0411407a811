// What handlers share. A typical handler decodes its protobuf request into a typed one, submits it
// to the pipeline, and encodes the result; with these helpers it states only the two conversions.
//
// Thread: any.
#pragma once

#include <google/protobuf/message_lite.h>

#include <atomic>
#include <cstddef>
#include <string_view>
#include <utility>

#include "etcd/rpc.pb.h"
#include "node/api/pipeline/pipeline.h"
#include "node/api/rpc/call.h"
#include "node/api/rpc/route.h"
#include "node/base/bytes.h"

namespace aspen::services {

using rpc::CallPtr;

inline constexpr Error malformed_request{Code::invalid_argument, "malformed request"};

// False if the message is malformed.
[[nodiscard]] bool parse(std::string_view encoded, google::protobuf::MessageLite& out);
[[nodiscard]] Bytes to_bytes(const google::protobuf::MessageLite& message);
// Ends a unary call with this response.
void respond(rpc::Call& call, const google::protobuf::MessageLite& response);
void set_header(const pipeline::Header& header, etcdserverpb::ResponseHeader& out);

// A handler that parses the request and calls `start(bound..., call, request)`. `start` may take
// the request as const, or move from it.
template <class Request, class Start, class... Bound>
rpc::Handler on(Start start, Bound... bound) {
  return [start, bound...](const CallPtr& call, std::string_view encoded) {
    Request request;
    if (!parse(encoded, request)) return call->end(malformed_request);
    start(bound..., call, request);
  };
}

// Submits a request for the call. An error ends the call. Otherwise `next(reply)` follows, unless
// the call has ended: then the server, and whatever `next` refers to, may be gone.
template <class Request, class Next>
void submit(const CallPtr& call, Request request, Next next) {
  auto done = [call, next = std::move(next)](auto&& reply) {
    if (!reply) return call->end(reply.error());
    if (!call->ended()) next(*reply);
  };
  call->pipeline().submit(std::move(request), call->context(), std::move(done));
}

// Submits a request and responds with what `encode(body, response)` makes of its result. It may
// move from the body. etcd's response header is added here.
template <class Response, class Request, class Encode>
void serve(const CallPtr& call, Request request, Encode encode) {
  submit(call, std::move(request), [to = call.get(), encode = std::move(encode)](auto& reply) {
    Response response;
    encode(reply.body, response);
    if constexpr (requires { response.mutable_header(); }) {
      set_header(reply.header, *response.mutable_header());
    }
    respond(*to, response);
  });
}

// For a response that is only a header.
inline constexpr auto no_body = [](const auto&, auto&) {};

// Bounds how many streams of one kind are open.
class StreamLimit {
 public:
  explicit StreamLimit(std::size_t streams_max) : streams_max_(streams_max) {}
  [[nodiscard]] bool take() noexcept {
    if (taken_.fetch_add(1) < streams_max_) return true;
    taken_.fetch_sub(1);
    return false;
  }
  void give_back() noexcept { taken_.fetch_sub(1); }

 private:
  const std::size_t streams_max_;
  std::atomic<std::size_t> taken_{0};
};

}  // namespace aspen::services
