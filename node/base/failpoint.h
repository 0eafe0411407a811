// Failpoints: places where a test can crash or delay a member, or override a number. They exist
// only in aspen-etcd-failpoints (tests/failpoints), which defines ASPEN_FAILPOINTS. In every other
// program the macros leave neither code nor names, and do not evaluate their condition.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace aspen {

// Runs the failpoint's action. Returns N if the action is return(N).
std::optional<std::uint64_t> reach_failpoint(std::string_view name) noexcept;

}  // namespace aspen

#ifdef ASPEN_FAILPOINTS
#define ASPEN_FAILPOINT_IF(name, condition) \
  static_cast<void>((condition) && ::aspen::reach_failpoint(name))
#define ASPEN_FAILPOINT_VALUE(name, fallback) ::aspen::reach_failpoint(name).value_or(fallback)
#else
#define ASPEN_FAILPOINT_IF(name, condition) static_cast<void>(0)
#define ASPEN_FAILPOINT_VALUE(name, fallback) (fallback)
#endif

#define ASPEN_FAILPOINT(name) ASPEN_FAILPOINT_IF(name, true)
