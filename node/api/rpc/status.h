// How a call ends for its client, and how an Error becomes that. Go clients rebuild typed errors
// from the exact text and retry by the code, so both are etcd's.
//
// Thread: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/error.h"
#include "node/base/reason.h"

namespace aspen::rpc {

// With gRPC's numbers.
enum class StatusCode : std::uint8_t {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};
inline constexpr std::size_t status_codes = 17;

struct Status {
  StatusCode code = StatusCode::ok;
  std::string text;
  // Trailing metadata, with names in lower case.
  std::vector<std::pair<std::string, std::string>> metadata = {};
  Reason reason = Reason::none;  // none: that of the error, by reason_of()
};

using StatusOf = std::function<Status(const Error&)>;

// For etcd's services. A `what` that starts with "etcdserver:" is the text already; other errors
// get etcd's text of their code, or keep their own where etcd has none.
// Precondition: error.code is not ok.
[[nodiscard]] Status etcd_status(const Error& error);
// For a Watch stream. etcd's Go client resumes one only after UNAVAILABLE; any other code ends all
// its watches for good.
[[nodiscard]] Status resumable(Status status);

// For a write or a login that this member refuses and another may take: what makes etcd's client
// for Go try the next endpoint. It repeats these only where it had no connection, and knows that by
// the text alone, so the text cannot include the reason. Empty for other errors; other clients get
// the reason.
[[nodiscard]] std::optional<Status> elsewhere_status(const Error& error);

// For aspen.v1: the same codes, except that an unknown outcome is UNKNOWN, so that no client takes
// it for a refusal; the text is the error's own.
// Precondition: error.code is not ok.
[[nodiscard]] Status aspen_status(const Error& error);

[[nodiscard]] Reason reason_of(const Error& error) noexcept;

// Whether the refusal says that this node serves nobody any more: it stops, or was removed.
[[nodiscard]] bool is_shutdown(const Status& status) noexcept;

// The name of a status code as go-grpc's metrics have it: OK, InvalidArgument, ...
[[nodiscard]] const char* code_name(StatusCode code) noexcept;

}  // namespace aspen::rpc
