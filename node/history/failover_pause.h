// A failover adds a number to the revision. If the standby replayed a revision jump after that
// number was chosen, it would end ahead of the clock. So a failover first takes the replication
// session, with an id that tells followers to wait. Unlike a new command, this needs no answer from
// members that are down or of an older release. Pure.
#pragma once

#include <chrono>
#include <cstdint>

namespace aspen::history {

// Longer than a request lives. After that, a follower takes the failover for abandoned.
inline constexpr std::chrono::seconds failover_pause{10};
inline constexpr std::uint64_t failover_session_marker = 0xfa11'0fe2;

[[nodiscard]] constexpr std::uint64_t failover_session(std::int64_t unix_ns) noexcept {
  return failover_session_marker << 32U | static_cast<std::uint32_t>(unix_ns);
}

[[nodiscard]] constexpr bool is_failover_session(std::uint64_t session) noexcept {
  return session >> 32U == failover_session_marker;
}

}  // namespace aspen::history
