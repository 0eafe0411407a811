// How a call ends for its client, as gRPC has it. A server sends it as it is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/error.h"

namespace aspen::pipeline {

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
  // Names, in small letters, and values of the trailing metadata.
  std::vector<std::pair<std::string, std::string>> metadata = {};
};

using StatusOf = std::function<Status(const Error&)>;

}  // namespace aspen::pipeline
