// A status of gRPC as etcd's gateway says it in HTTP and JSON.
//
// Thread: any.
#pragma once

#include <string>

#include "node/api/pipeline/status.h"

namespace aspen::net::http2 {

[[nodiscard]] int http_status(pipeline::StatusCode code) noexcept;

// The body of a refusal. Clients for etcd 3.5 and older read `error`, others `message`.
[[nodiscard]] std::string refusal_json(const pipeline::Status& status);
// What ends a stream, in a line of its own. lua-resty-etcd fails without `http_code` and
// `http_status`, which etcd 3.5 and older say.
[[nodiscard]] std::string stream_refusal_json(const pipeline::Status& status);

}  // namespace aspen::net::http2
