// What the services' methods share: from the bytes of a request to its message, and from the
// gateway's reply to the bytes of an answer.
//
// Thread: any.
#pragma once

#include <google/protobuf/message_lite.h>

#include <atomic>
#include <cstddef>
#include <type_traits>
#include <utility>

#include "etcd/rpc.pb.h"
#include "node/api/pipeline/method.h"
#include "node/api/pipeline/service.h"
#include "node/base/bytes.h"

namespace aspen::services {

// False: the message is malformed. No part of it is copied but into `out`.
[[nodiscard]] bool parse(pipeline::MessageParts parts, google::protobuf::MessageLite& out);
// Encodes the message once, into the server's memory.
void answer(pipeline::Call& call, const google::protobuf::MessageLite& message);

// For a stream.
[[nodiscard]] Bytes to_bytes(const google::protobuf::MessageLite& message);

void set_header(const pipeline::Header& header, etcdserverpb::ResponseHeader& out);

inline constexpr Error malformed_request{Code::invalid_argument, "malformed request"};

// `start(call, request)` owes the call its end.
template <class Request, class Start>
pipeline::ServeCall on(Start start) {
  return [start = std::move(start)](pipeline::Call& call, pipeline::MessageParts parts) {
    Request request;
    if (!parse(parts, request)) return call.refuse(malformed_request);
    start(call, std::move(request));
  };
}

// `fill(response)` is called unless nobody waits for the answer any more.
template <class Response, class Fill>
void answer_with(pipeline::Call& call, Fill&& fill) {
  if (call.finished()) return call.refuse(Error{Code::cancelled});
  Response response;
  std::forward<Fill>(fill)(response);
  answer(call, response);
}

// The Done of an etcd method: `Fill{}(body, response)` writes the body, the header is set here. A
// Fill without state leaves the Done as small as a pointer, which std::function does not allocate.
template <class Response, class Body, class Fill>
pipeline::Done<Body> etcd_done(pipeline::Call& call, const Fill&) {
  static_assert(std::is_empty_v<Fill>);
  return [to = &call](Result<pipeline::Reply<Body>>&& reply) {
    if (!reply) return to->refuse(reply.error());
    answer_with<Response>(*to, [&reply](Response& response) {
      Fill{}(std::move(reply->body), response);
      set_header(reply->header, *response.mutable_header());
    });
  };
}

// How many streams of a kind may be open at a time.
class Places {
 public:
  explicit Places(std::size_t places_max) : places_max_(places_max) {}
  [[nodiscard]] bool take() noexcept {
    if (taken_.fetch_add(1) < places_max_) return true;
    taken_.fetch_sub(1);
    return false;
  }
  void give_back() noexcept { taken_.fetch_sub(1); }

 private:
  const std::size_t places_max_;
  std::atomic<std::size_t> taken_{0};
};

}  // namespace aspen::services
