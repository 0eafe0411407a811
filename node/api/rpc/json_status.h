// A status of gRPC as etcd's gateway says it in HTTP and JSON.
//
// Thread: any.
#pragma once

#include <string>

#include "node/api/rpc/status.h"

namespace aspen::rpc {

[[nodiscard]] int http_status(StatusCode code) noexcept;

// The body of a refusal. Clients for etcd 3.5 and older read `error`, others `message`.
[[nodiscard]] std::string error_json(const Status& status);
// What ends a stream, in a line of its own. lua-resty-etcd fails without `http_code` and
// `http_status`, which etcd 3.5 and older say.
[[nodiscard]] std::string stream_error_json(const Status& status);

}  // namespace aspen::rpc
