// The few protobuf messages of proto/etcd that the client needs, without generated classes, so that
// the library depends on neither libprotobuf nor gRPC. Pure. Replies are foreign input.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/actors/store/backend.h"
#include "node/base/error.h"

namespace aspen::net {

struct GrpcRequest {
  const char* path = "";
  std::string body;         // its messages, framed
  bool stays_open = false;  // the client does not end its side of the stream
};

[[nodiscard]] GrpcRequest grpc_request(const store::Request& request);
[[nodiscard]] GrpcRequest login_request(const std::string& user, const std::string& password);

// Of a watch: a response without events only tells a revision, which is 0 if it proves nothing.
// Possible errors: connection_lost (malformed), and what the message says: not_found (the lease),
// compacted, or why the watch was cancelled.
[[nodiscard]] Result<store::Response> decode_response(const store::Request& request,
                                                      std::string_view message);
// Empty if there is none.
[[nodiscard]] std::string decode_token(std::string_view message);

// What a gRPC status means to a caller of the store. `text` is percent-encoded.
[[nodiscard]] Error error_of_status(int status, std::string_view text);

}  // namespace aspen::net
